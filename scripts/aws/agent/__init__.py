"""`portcullis-aws`: what a host does for `hosts/first-boot` and, through Systems Manager, for `deploy`.

`deploy` uploads this package as one file. It needs only Python and the AWS CLI, and every command can be repeated.

    main.py           the commands
    system.py         settings, programs, files and services of this host
    release.py        the package, configuration and secrets that `deploy files` has published
    configuration.py  the operator's venue.toml as a host needs it; `deploy` validates with the same code
    partitions.py     the same for its [[partition]] tables
    volume.py         the data volume, which outlives its host
    exchange.py       role: a member of the cluster. tuning.py: its kernel and second interface
    records.py        role: the recorder
    follower.py       role: the copy in the second region
    sandbox.py        role: the host of `deploy try`
    bench.py          role: a host of `deploy bench`
    metrics.py        CloudWatch metrics. problems.py: which problems raise an alarm, and when
    allowances.py     ENA's counters, for the metrics
    journal.py        the system journal to CloudWatch Logs
    trade.py          the test trade of `deploy verify`
"""
