"""Writes the log of a demo venue that has traded on each of many days, up to today.

The venue's process is that of a sandbox, whose clock is set through a pipe: see
gateway/sandbox/driver/src/venue/protocol.rs. `demo.start_venue` then continues the log in real time.
"""

import json
import time
from contextlib import closing

from scripts.rig.fix import Fields, FixClient, Message, timestamp

from . import demo
from .bench import Bench
from .processes import RESPONSE_TIMEOUT_S, Servers, fail, progress, spawn

BUY, SELL = 1, 2
DAYS = 400
DAY_NS = 86_400 * 10**9
TRADES_PER_DAY = 20
# Today has a whole page of fills in BTC-USD. Those in ETH-USD then evict it from a web gateway's memory.
TRADES_TODAY = {"BTC-USD": 510, "ETH-USD": 250}
# Without snapshots, the venue keeps its whole log.
SETTINGS = {"snapshot_commands": "0", "durability": '"process"'}


class Member(FixClient):
    """A FIX session of the demo venue. Its messages have the time of the venue's clock."""

    def __init__(self, address: str, comp_id: str, time_ns: int, *, resets: bool = False) -> None:
        super().__init__(comp_id)
        host, port = address.split(":")
        self.connect(host, int(port), RESPONSE_TIMEOUT_S)
        credentials: Fields = {553: comp_id, 554: comp_id.lower()}
        further: Fields = {141: "Y"} if resets else {}
        self.send("A", {52: timestamp(time_ns // 10**9), 98: 0, 108: 3600, **further, **credentials})
        self.expect(35, "A", 1)

    def send_order(self, symbol: str, side: int, time_ns: int, price: int = 100) -> None:
        now = timestamp(time_ns // 10**9)
        terms: Fields = {55: symbol, 54: side, 38: "0.01", 40: 2, 44: price, 59: 1, 60: now}
        self.send("D", {52: now, 11: f"past{self.next_number - 1}", **terms})

    def expect(self, tag: int, value: str, count: int) -> Message:
        """Reads until this many messages have had the field, and returns the last."""
        message: Message = {}
        while count:
            message = self.receive()
            if message[35] in ("3", "j") or message.get(150) == "8":
                fail(f"{self.comp_id} expected {tag}={value}, and got {message}", "see the venue's messages")
            if message.get(tag) == value:
                count -= 1
        return message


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
        buyer.send_order(symbol, BUY, time_ns)
        seller.send_order(symbol, SELL, time_ns)
    buyer.expect(150, "F", count)
    seller.expect(150, "F", count)
