"""What `deploy` does. It keeps no state of its own: each command reads AWS, and does what is still missing.

main.py          the commands
cli.py           calls of the AWS CLI, with retries
stacks.py        CloudFormation: state, create or update, and the reasons for a failure
declarations.py  the parameters of each template: valid values and help
parameters.py    checks of the operator's parameters, and those that follow from other stacks
preflight.py     checks of quotas, instance offerings and engine versions
accounts.py      checks of the web gateway's accounts secrets
provision.py     `deploy STACK` and `deploy delete`
core.py          `deploy core`: the stack of each partition, and adding one
partitions.py    which partitions there are, and what other stacks must know of them
proxy.py         turns the load balancer's PROXY protocol on when the hosts accept it
earlier.py       refuses stacks, hosts and packages that are too old to upgrade
release.py       `deploy files`: validates and publishes package, configuration and secrets
venue_file.py    reads the operator's configuration
secrets.py       Secrets Manager
hosts.py         commands on hosts through Systems Manager, and the state of the cluster
rolling.py       `deploy replace` and `deploy upgrade`
standby.py       `deploy standby` and `deploy promote`
link_epoch.py    reconciles the partitions after a promotion
verify.py        `deploy verify`
lab.py           temporary hosts that terminate themselves. prices.py: what they cost
trial.py         `deploy try`
bench.py         `deploy bench`
"""
