"""The code of scripts/benchmark. It starts servers, searches and reports; `portcullis-perf` sends and times most loads.

commands/         the subcommands and their options
bench.py          options, scratch directory and load generator of one run
open_loop.py      options and table columns of the open-loop benchmarks
rounds.py         compares running servers in short shuffled rounds
estimate.py       the median of such rounds or of their ratios, with its confidence interval
bisection.py      the search for the highest rate that holds, with any kind of trial
venue.py          starts a venue of one or more hosts; its ports, journal and background work
floor.py          repeats and rejects rounds whose floor is disturbed
shadow.py         whether the shadow engine kept up with a load
waiting.py        the same idle strategy and cores for all servers of a comparison
network.py        a network namespace with a route for the feed
processes.py      errors, progress and the servers of a run; scripts/rig starts the servers
demo.py           the demo venue and a recorder; postgres.py starts its database
rest_load.py      starts the HTTP load generator, and reads the outcome of each request
history.py        a log with trades on each of 400 days
realistic_log.py  the realistic flow on a demo venue, for the recorder and the web gateway
tables.py         Markdown tables and their figures
page.py           the generated blocks of a Markdown page
cpu.py            the CPU that each block names
rivals.py         builds the programs in perf/rival; JVM options and warm-up

realistic.py      latency of the realistic flow at a fixed rate, beside its floor
rate_search/      the saturation rate: the highest with a p99 of at most 10 ms; latency against rate
sustained.py      latency of long open-loop runs at a fixed rate, beside their floor
disk.py           open-loop latency with durability `disk`
curves.py         open-loop latency against rate; uses xdp.py and plot.py
bypass.py         the realistic flow over AF_XDP and io_uring
throughput.py     closed-loop throughput
threads.py        CPU time of the busiest threads
builds.py         latency and CPU times of two builds on the realistic flow
latency.py        one order in flight, beside its baseline
components.py     partitions, failover, engine, subscriber, worst cases and recovery
instructions.py   the recorded instruction counts
accounts.py       memory and time as accounts and instruments grow
fan_out/          market data with many subscribers
interfaces/       CPU time of every interface at two sizes, and in two builds
client_programs.py  the programs that send orders through the C and Rust libraries
web.py            the web gateway
http_floor.py     an HTTP server that does no work
availability/     REST requests while the leader and a web gateway are killed
records.py        the recorder with PostgreSQL and SQLite, in both layouts
stores.py         the recorder with Redis, Kafka and an archive
records_age.py    readers of a PostgreSQL database that is 400 days old
fix_open_loop.py  portcullis beside Philadelphia, Artio and an older build in an open loop
fix_servers.py    portcullis beside other FIX servers in a closed loop
engines.py        the engine beside exchange-core
cluster.py        three nodes beside Aeron Cluster
cluster_latency.py  the same in an open loop, and beside a floor
limits.py         the table of limits, derived from the other tables
readme.py         the README's figures, copied from the page
standing.py       which rivals are ahead, derived from the page
hosts/            the curves and the feed across hosts
"""
