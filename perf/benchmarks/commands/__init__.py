"""The subcommands of scripts/benchmark. Each module has a `main`, and its docstring is its help."""

import argparse
import importlib
import sys

COMMANDS = {
    "availability": "REST requests through a whole deployment, while the leader and a web gateway are killed",
    "clients": "the round trip of an order through the C library and through the Rust client",
    "cluster": "open-loop latency of three hosts, beside Aeron Cluster and a floor",
    "docs": "regenerate the figures of docs/performance.md and the README",
    "fanout": "market data with up to 100 subscribers of unicast, TCP and FIX; compares builds",
    "faults": "how long clients pause when a host or web gateway dies, hangs or is cut off; needs root",
    "fix-open-loop": "open-loop latency beside Philadelphia and Artio, on loopback or from afar; compares two builds",
    "full": "run most measurements once, and keep their results in a directory",
    "goals": "latency and throughput against their goals, in about two minutes",
    "growth": "the engine and whole processes, as orders, instruments and accounts grow",
    "hosts": "open loops from a client host against one venue host or three",
    "interfaces": "CPU time and growth of every route, command, tool, store and client library; compares two builds",
    "quick": "start here: the latency of two loads beside their floors, in about 90 s",
    "realistic": "latency of the realistic flow, pinned and unpinned; compares two builds",
    "records": "the recorder and its databases; compares their layouts",
    "rival": "other FIX servers, exchange-core and Aeron Cluster",
    "sustained": "the saturation rate: the highest with a p99 of at most 10 ms, in a run with a snapshot",
    "threads": "CPU time of the busiest threads on the realistic flow; compares two builds",
    "web": "the web gateway",
}


def main() -> None:
    parser = argparse.ArgumentParser(description="The benchmarks of portcullis. `COMMAND --help` describes each.")
    commands = parser.add_subparsers(dest="command", metavar="COMMAND", required=True)
    for name, summary in COMMANDS.items():
        commands.add_parser(name, help=summary)
    name = parser.parse_args(sys.argv[1:2]).command
    # The subcommand takes its name for usage and errors from here.
    sys.argv[:2] = [f"{parser.prog} {name}"]
    importlib.import_module(f".{name.replace('-', '_')}", __name__).main()
