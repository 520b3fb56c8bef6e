"""Writes the log of a demo venue that has traded on each of many days, up to today.

The venue's process is that of a sandbox, whose clock is set through a pipe: see
gateway/sandbox/driver/src/venue/protocol.rs. `demo.start_venue` then continues the log in real time.
"""

import json
import socket
import time
from contextlib import closing

from . import demo
from .bench import Bench
from .processes import RESPONSE_TIMEOUT_S, Servers, fail, progress, spawn

DAYS = 400
DAY_NS = 86_400 * 10**9
TRADES_PER_DAY = 20
# Today has a whole page of fills in BTC-USD. Those in ETH-USD then evict it from a web gateway's memory.
TRADES_TODAY = {"BTC-USD": 510, "ETH-USD": 250}
# Without snapshots, the venue keeps its whole log.
SETTINGS = {"snapshot_commands": "0", "durability": '"process"'}


class Member:
    """A FIX session of the demo venue."""

    def __init__(self, address: str, comp_id: str, time_ns: int) -> None:
        host, port = address.split(":")
        self.connection = socket.create_connection((host, int(port)), RESPONSE_TIMEOUT_S)
        self.connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.comp_id = comp_id
        self.sent = 0
        self.send("A", f"98=0|108=3600|553={comp_id}|554={comp_id.lower()}|", time_ns)
        self.expect("35=A", 1)

    def close(self) -> None:
        self.connection.close()

    def send(self, kind: str, fields: str, time_ns: int) -> None:
        self.sent += 1
        body = f"35={kind}|49={self.comp_id}|56=PORTCULLIS|34={self.sent}|52={timestamp(time_ns)}|{fields}"
        message = f"8=FIX.4.4|9={len(body)}|{body}".replace("|", "\x01").encode()
        self.connection.sendall(message + f"10={sum(message) % 256:03}\x01".encode())

    def send_order(self, terms: str, time_ns: int) -> None:
        self.send("D", f"11=past{self.sent}|{terms}|38=0.01|40=2|44=100|59=1|60={timestamp(time_ns)}|", time_ns)

    def expect(self, field: str, count: int) -> None:
        """Reads until this many messages have had the field."""
        received = ""
        while received.count(f"|{field}|") < count:
            chunk = self.connection.recv(1 << 16)
            received += chunk.decode().replace("\x01", "|")
            if not chunk or any(reject in received for reject in ("|35=3|", "|35=j|", "|150=8|")):
                fail(f"{self.comp_id} expected {field}, and got {received[-500:]!r}", "see the venue's messages")


def trades_per_day(bench: Bench) -> int:
    return bench.scaled(TRADES_PER_DAY)


def write(bench: Bench, servers: Servers, days: int = DAYS) -> None:
    """CLIENT1 buys from CLIENT2 on each day. The last day is today."""
    time_ns = time.time_ns() - (days - 1) * DAY_NS
    settings = SETTINGS | {"data": f'"{servers.directory}/venue"', "transport": '"mio"', "placement": '"fused"'}
    config = demo.configuration(bench.programs, 0, 0, settings)
    config = config.replace("\n[feed]\n", '\n[feed]\nreplay = "127.0.0.1:0"\n')
    start = {"config": config, "clock": {"time_ns": time_ns}, "directory": f"{servers.directory}/sandbox"}
    with spawn("the venue", [bench.portcullis, "sandbox-venue"]) as venue:
        address = json.loads(venue.ask(json.dumps(start)))["fix"]
        with (
            closing(Member(address, "CLIENT1", time_ns)) as buyer,
            closing(Member(address, "CLIENT2", time_ns)) as seller,
        ):
            for day in range(1, days):
                progress(f"history: day {day} of {days}")
                trade(buyer, seller, "BTC-USD", trades_per_day(bench), time_ns)
                time_ns += DAY_NS
                venue.ask(json.dumps({"clock": {"time_ns": time_ns}, "is_step": True}))
            for symbol, count in TRADES_TODAY.items():
                trade(buyer, seller, symbol, count, time_ns)
    progress("")


def trade(buyer: Member, seller: Member, symbol: str, count: int, time_ns: int) -> None:
    for _ in range(count):
        buyer.send_order(f"55={symbol}|54=1", time_ns)
        seller.send_order(f"55={symbol}|54=2", time_ns)
    buyer.expect("150=F", count)
    seller.expect("150=F", count)


def timestamp(time_ns: int) -> str:
    return time.strftime("%Y%m%d-%H:%M:%S", time.gmtime(time_ns // 10**9))
