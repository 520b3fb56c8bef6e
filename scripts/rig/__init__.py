"""Starts servers and talks to them, for the benchmarks and for the tests that are written in Python.

failure.py        the exception that ends a test or a measurement
waiting.py        waits for a condition
ports.py          free ports on loopback
programs.py       programs that run to their end
process.py        servers, their logs and their use of CPU and memory
namespaces.py     network and PID namespaces for tests that need fixed ports
configuration.py  edits and writes TOML
venue.py          one `portcullis serve`, and the operator's commands
cluster.py        the configuration and the members of a cluster
postgres.py       a PostgreSQL server
kafka.py          a Kafka broker
haproxy.py        the manual's load balancer
fix.py            a FIX client
http.py           an HTTP client

A script adds the repository's root to `sys.path`, and imports `scripts.rig.MODULE`. The rig needs
only Python's standard library, and imports nothing from its users.
"""

from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
