"""Orders and the feed across the tap: transports, busy polling, and AF_XDP on several queues."""

import re
import select
import socket
import time
from contextlib import ExitStack, closing

from scripts.rig.failure import require
from testbed.feed import Line
from testbed.fix import ADDRESS, trade
from testbed.guest import QUEUES, Guest
from testbed.venue import Server, configure

TRADES = 100
CONNECTIONS = 32
CONNECT_TIMEOUT_S = 20


def transports(guest: Guest, orders: str, feed: str) -> str:
    set_queues(guest, QUEUES)
    configure(guest, transport=orders, feed=feed)
    with closing(Line("A")) as line_a, closing(Line("B")) as line_b:
        server = Server(guest)
        trade(TRADES)
        published = line_a.require_complete(2 * TRADES)
        line_b.require_complete(published)
    log = server.log()
    require(re.search(rf"(?im)^  transport +\w*{orders}", log), f"the banner does not name {orders}")
    require(not re.search("use sockets|sent one by one", log), f"the feed fell back from {feed}")
    return f"{2 * TRADES} of {2 * TRADES} fills; all {published} messages on both lines"


def busy_polling(guest: Guest, orders: str) -> str:
    set_queues(guest, 1)
    configure(guest, transport=orders, waiting="poll", placement="fused", durability="process")
    # Without this, interrupts fetch the packets first. The manual's timeout is scaled for emulation.
    defer_interrupts(guest, polls=2, timeout_ns=200_000_000)
    try:
        before = polled_packets(guest)
        server = Server(guest)
        trade(1, rounds=10)
        polled = polled_packets(guest) - before
    finally:
        defer_interrupts(guest, polls=0, timeout_ns=0)
    if polled:
        return f"BusyPollRxPackets rose by {polled}"
    warnings = [line for line in server.warnings("busy poll") if "cores to others" not in line]
    require(warnings, 'BusyPollRxPackets did not rise, and no warning has "busy poll"')
    return f"no packet was polled, and the server warns:{warnings[0].partition('WARN')[2]}"


def xdp_queues(guest: Guest, queues: int) -> str:
    set_queues(guest, queues)
    configure(guest, transport="xdp", durability="process")
    server = Server(guest)
    opened = count_connections_that_open()
    if opened == CONNECTIONS:
        trade(20)
        # Two heartbeats give the server, which looks at its card once a second, time to attach again.
        with closing(Line("A")) as line:
            line.read_to_end()
    attachments = server.log().count("AF_XDP on eth0: zero-copy")
    seen = f"{opened} of {CONNECTIONS} connections opened; attachments: {attachments}"
    require(opened == CONNECTIONS and attachments == 1, seen)
    return f"{seen}; 20 trades"


def count_connections_that_open() -> int:
    """They come from different ports, which the card spreads over its queues."""
    opened = 0
    deadline = time.monotonic() + CONNECT_TIMEOUT_S
    with ExitStack() as stack:
        waiting = [stack.enter_context(socket.socket()) for _ in range(CONNECTIONS)]
        for client in waiting:
            client.setblocking(False)
            client.connect_ex(ADDRESS)
        while waiting and time.monotonic() < deadline:
            for client in select.select([], waiting, [], 1)[1]:
                waiting.remove(client)
                if client.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) == 0:
                    opened += 1
    return opened


def set_queues(guest: Guest, count: int) -> None:
    # The kernel releases the AF_XDP sockets of the previous scenario in the background.
    guest.check(f"until ethtool -L eth0 combined {count}; do ((SECONDS < 60)); sleep 1; done")


def defer_interrupts(guest: Guest, polls: int, timeout_ns: int) -> None:
    guest.check(f"cd /sys/class/net/eth0; echo {polls} >napi_defer_hard_irqs; echo {timeout_ns} >gro_flush_timeout")


def polled_packets(guest: Guest) -> int:
    names, counts = guest.check("grep ^TcpExt /proc/net/netstat").splitlines()
    return int(counts.split()[names.split().index("BusyPollRxPackets")])
