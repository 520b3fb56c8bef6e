"""portcullis-aws COMMAND

prepare              first boot: installs the release and sets up the host
start                first boot: starts the role and waits until it works
upgrade              installs the published release and restarts the role
release              prints the release that runs here, or {}
metrics              publishes metrics until it is stopped
journal              ships the system journal until it is stopped
proxied              exchange: prints whether a health check with a PROXY header passes
trade HOST PORT      exchange: makes a test trade
trade HOST PORT K routed|direct
                     exchange, partition 1: the same in partition K
recorded ID SYMBOL [K]
                     recorder: looks for a trade in the database, by default of partition 1
position [K]         follower: prints the last command of the copy, by default of partition 1
export               follower: stops for good and uploads the copy of each partition
bench-key            bench: prints the client's public key
bench-admit KEY      bench: lets that key log in
bench OPTION…        bench: runs scripts/benchmark hosts and uploads its report
"""

import fcntl
import json
import sys

from . import bench, exchange, follower, journal, metrics, records, release, sandbox, trade
from .system import START_TIMEOUT_S, Failure, check_running, run, settings

ROLES = {"exchange": exchange, "records": records, "follower": follower, "sandbox": sandbox, "bench": bench}


def change(command: str) -> None:
    role = ROLES[settings()["ROLE"]]
    # A `deploy` that was interrupted and run again may find its earlier command still running.
    with open("/run/portcullis-aws.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if command == "prepare":
            role.install(release.Release())
            role.prepare()
            return
        if command == "upgrade":
            role.install(release.Release())
        run("systemctl", "daemon-reload")
        if role in (exchange, records, follower):  # First, so that the reasons for a failed start are shipped too.
            journal.start()
        if command == "upgrade":
            run("systemctl", "restart", role.UNIT, timeout_s=START_TIMEOUT_S)
        role.start()
        if role in (exchange, records):
            check_running(role.UNIT)
            metrics.start()
        release.commit()


def main() -> None:
    try:
        match sys.argv[1:]:
            case ["prepare" | "start" | "upgrade" as command]:
                change(command)
            case ["release"]:
                print(release.running())
            case ["metrics"]:
                metrics.publish_for_ever()
            case ["journal"]:
                journal.ship_for_ever()
            case ["proxied"]:
                print(json.dumps(exchange.passes_proxied_check(exchange.place().address)))
            case ["trade", host, port]:
                print(json.dumps(trade.test_trade(host, int(port))))
            case ["trade", host, port, partition, "routed" | "direct" as kind]:
                print(json.dumps(trade.test_trade(host, int(port), int(partition), is_direct=kind == "direct")))
            case ["recorded", trade_id, symbol]:
                print(json.dumps(records.recorded(int(trade_id), symbol)))
            case ["recorded", trade_id, symbol, partition]:
                print(json.dumps(records.recorded(int(trade_id), symbol, int(partition))))
            case ["position"]:
                print(follower.position())
            case ["position", partition]:
                print(follower.position(int(partition)))
            case ["export"]:
                print(json.dumps(follower.export()))
            case ["bench-key"]:
                print(json.dumps(bench.public_key()))
            case ["bench-admit", key]:
                bench.admit(key)
            case ["bench", *options]:
                print(json.dumps(bench.measure(options)))
            case _:
                sys.exit(__doc__)
    except (Failure, OSError) as failure:
        sys.exit(str(failure))
