"""REST requests through a whole deployment, while its leader and then a web gateway are killed.

../rest_load.py starts the generator, which never repeats a request.

deployment.py   starts the servers, and kills them
one_host.py     starts one host and one web gateway instead
audit.py        compares the responses with the journals and the records
cpu_time.py     the CPU time of the servers
search.py       finds the highest rate that holds the target for p99
steal.py        takes a share of each core away, with spinner.py
report.py       tables and targets
block.py        the runs, and the table of the page
"""
