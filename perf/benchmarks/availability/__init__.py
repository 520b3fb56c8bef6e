"""REST requests through a whole deployment, while its leader and then a web gateway are killed.

deployment.py   starts the servers, and kills them
one_host.py     starts one host and one web gateway instead
mix.py          the requests
load.py         the open loop, which never repeats a request
connection.py   one of its HTTP connections
audit.py        compares the responses with the journals and the records
cpu_time.py     the CPU time of the servers
search.py       finds the highest rate that holds the target for p99, with `portcullis-perf rest`
steal.py        takes a share of each core away, with spinner.py
report.py       tables and targets
block.py        the runs, and the table of the page
"""
