"""The benchmarks behind scripts/perf-rival and scripts/perf-docs.

bench.py        options, scratch directory and load generator of one run
processes.py    child processes, errors and progress
tables.py       Markdown tables and their figures
rivals.py       builds the programs in perf/rival; JVM options and warm-up

fix_servers.py  portcullis beside other FIX servers
engines.py      the engine beside exchange-core
cluster.py      three nodes beside Aeron Cluster
throughput.py   closed-loop throughput
curves.py       open-loop latency against rate; uses xdp.py and plot.py
page.py         the generated blocks of a Markdown page
"""
