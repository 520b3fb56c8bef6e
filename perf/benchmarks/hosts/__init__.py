"""The benchmark behind `scripts/benchmark hosts`: a venue on one or three hosts, and its client on another.

host.py      a connection to a host, and the programs that it runs
agent.py     the other end of that connection; cleans up when it closes
testbed.py   prepares the hosts, and starts the venue or the floor
config.py    the venue's configuration
sweep.py     the open loops for the floor, the transports and the feed
feed.py      a subscriber beside the load; uses clock.py and capture.py, which run on the hosts
report.py    the HTML report
"""
