"""Orders and the feed over AF_XDP on one card. Each scenario fails if a queue is in copy mode."""

import json
import re
from contextlib import closing

from scenarios.network import set_queues
from scripts.rig.cluster import has_three_current_voters
from scripts.rig.configuration import as_toml
from scripts.rig.failure import require
from scripts.rig.waiting import wait_for
from testbed import STEP_TIMEOUT_S
from testbed.feed import Line
from testbed.fix import ADDRESS, BUY, EXEC_ID, NEW, SELL, TRADE, Member, trade
from testbed.guest import Guest
from testbed.venue import START_TIMEOUT_S, Server, configuration, configure, host_config

TRADES = 100
# With this many, every frame of the card's rings is used several times.
ROUNDS = 10
# Their reports exceed the send window of 128 KiB.
RESENT_REPORTS = 1000
POSS_DUP_FLAG = 43
# Orders are sent between the two commands of each pair.
RESETS = [
    ("ip link set eth0 down", "sleep 5; ip link set eth0 up"),
    ("ethtool -G eth0 rx 128 tx 128", "ethtool -G eth0 rx 256 tx 256"),
]
HOSTS = {"a": "10.77.0.11", "b": "10.77.0.12", "c": "10.77.0.13"}
LOG_STREAM_PORT = 9005


def trading(guest: Guest, queues: int, feed_has_thread: bool) -> str:
    with closing(Line("A")) as line_a, closing(Line("B")) as line_b:
        server = start(guest, queues, feed_has_thread)
        trade(TRADES, ROUNDS)
        published = line_a.require_complete(2 * TRADES * ROUNDS)
        line_b.require_complete(published)
    feed_queue = 1 if feed_has_thread and queues > 1 else 0
    mode = require_zero_copy(server, feed_queue)
    return f"{mode}; {2 * TRADES * ROUNDS} fills; all {published} messages on both lines, from queue {feed_queue}"


def resend(guest: Guest) -> str:
    server = start(guest)
    with closing(Member(1)) as member:
        member.await_open_market()
        member.enter(RESENT_REPORTS, SELL, price=10)
        reports = member.reports_until(RESENT_REPORTS, NEW)
        member.send("2", {7: reports[0][34], 16: 0})
        copies = member.reports_until(RESENT_REPORTS, NEW)
    for report, copy in zip(reports, copies, strict=True):
        require(copy[EXEC_ID] == report[EXEC_ID] and copy.get(POSS_DUP_FLAG) == "Y", f"{report} was resent as {copy}")
    return f"{require_zero_copy(server)}; {len(copies)} of {RESENT_REPORTS} reports resent in order"


def link_reset(guest: Guest) -> str:
    with closing(Line("A")) as line:
        server = start(guest)
        with closing(Member(1)) as seller, closing(Member(2)) as buyer:
            buyer.await_open_market()
            for begin, end in RESETS:
                guest.check(begin)
                seller.enter(TRADES, SELL, price=10)
                guest.check(end)
                seller.reports_until(TRADES, NEW)
                buyer.enter(TRADES, BUY, price=10)
                buyer.reports_until(TRADES, TRADE)
                seller.reports_until(TRADES, TRADE)
        # A reset may lose packets of the feed, but none afterwards.
        first = line.read_to_end().next_sequence
        trade(TRADES)
        published = set(range(first, line.read_to_end().next_sequence))
        require(published and published <= line.sequences, "line A is incomplete after the resets")
    return f"{require_zero_copy(server)}; both connections and the feed survive a link down and new ring sizes"


def failover(guest: Guest) -> str:
    """The lead goes from a to b and back by hand-overs, and then to another host by a crash."""
    with closing(Line("A")) as line_a, closing(Line("B")) as line_b:
        servers = start_cluster(guest)
        leaders = ["a"]
        trade(TRADES, address=order_address("a"))
        for host in ("b", "a"):
            guest.check(f"{operate(leaders[-1])} cluster hand-over {host}")
            await_voters(guest, host)
            trade(TRADES, address=order_address(host))
            leaders.append(host)
        line_b.require_complete(line_a.require_complete(2 * TRADES * len(leaders)))

        guest.check(f"kill -KILL -- -{servers['a'].pid}")
        leaders.append(wait_for("a new leader", lambda: find_leader("b", "c"), timeout_s=STEP_TIMEOUT_S))
        trade(TRADES, address=order_address(leaders[-1]))
        published = line_a.require_complete(2 * TRADES * len(leaders))
        line_b.require_complete(published)
    modes = [require_zero_copy(servers[host]) for host in leaders]
    return f"{modes[-1]}; {TRADES} trades each with {', '.join(leaders)}; all {published} messages on both lines"


def start(guest: Guest, queues: int = 2, feed_has_thread: bool = False) -> Server:
    set_queues(guest, queues)
    configure(guest, transport="xdp", placement="fused", feed="xdp", feed_has_thread=feed_has_thread)
    return Server(guest)


def require_zero_copy(server: Server, feed_queue: int = 0) -> str:
    """Returns the mode as the server has last logged it."""
    log = server.log()
    modes = list(re.finditer(r"zero-copy on (\d+) of (\d+) queues", log))
    require(modes, "the log does not name the mode of AF_XDP")
    for mode in modes:
        require(mode[1] == mode[2], mode[0])
    has_feed = re.search(rf"AF_XDP on eth\d, queue {feed_queue}", log) and "use sockets" not in log
    require(has_feed, f"the feed does not use AF_XDP on queue {feed_queue}")
    return modes[-1][0]


def start_cluster(guest: Guest) -> dict[str, Server]:
    """Each host has a card in a network namespace of its own, so replication passes the XDP program too."""
    streams = {host: f"{address}:{LOG_STREAM_PORT}" for host, address in HOSTS.items()}
    guest.check("umask 077; printf %032d 1 >/run/member.key; mkdir -p /data/venue")
    servers = {}
    for card, (host, address) in enumerate(HOSTS.items()):
        guest.check(f"""
            ip netns add {host}
            ip link set eth{card} netns {host} up
            ip -n {host} link set lo up
            ip -n {host} address add {address}/24 dev eth{card}""")
        config = configuration(
            guest, address=address, data=f"/data/venue/{host}", transport="xdp", feed="xdp", feed_has_thread=False
        )
        config["host"] |= {"durability": "process", "segment_kib": 1024, "message_log_mib": 1}
        config["limits"] |= {"orders_max": 1024, "pages_max": 256, "trailing_stops_max": 16}
        config["log_stream"] = {"listen": streams[host], "key": "file:/run/member.key"}
        config["cluster"] = {"name": host, "hosts": streams, "election_ms": 10000, "clock_skew_ms": 60000}
        guest.write(host_config(host), as_toml(config))
        servers[host] = Server(guest, host=host, is_first_host=host == "a")
    await_voters(guest, "a")
    return servers


def await_voters(guest: Guest, leader: str) -> None:
    def are_current() -> bool:
        # Starting the program more often would take the emulated CPUs from the hosts.
        code, output = guest.run(f"sleep 1; {operate(leader)} --json cluster")
        return code == 0 and has_three_current_voters(json.loads(output))

    wait_for(f"three current voters with {leader}", are_current, timeout_s=START_TIMEOUT_S)


def find_leader(*hosts: str) -> str | None:
    """Only the leader accepts a connection."""
    for host in hosts:
        try:
            Member(1, order_address(host)).close()
        except ConnectionError:
            continue
        return host
    return None


def operate(host: str) -> str:
    return f"portcullis operate --data /data/venue/{host}"


def order_address(host: str) -> tuple[str, int]:
    return HOSTS[host], ADDRESS[1]
