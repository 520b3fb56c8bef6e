"""FIX queries, in the venue's CPU time; and orders and trades for the commands that need one."""

import time
from collections.abc import Callable

from ..history import BUY, SELL, Member
from . import meter
from .exchange import Exchange
from .row import CALL_US, Figures, Row


def log_on(exchange: Exchange) -> Member:
    member = Member(f"127.0.0.1:{exchange.venue.fix}", "CLIENT6", time.time_ns())
    exchange.site.servers.callback(member.close)
    return member


def new_order_id(exchange: Exchange) -> int:
    """Of a resting order."""
    member = exchange.once(log_on)
    member.send_order("ETH-USD", BUY, time.time_ns(), price=10)
    return int(member.expect(150, "0", 1)[37])


def new_trade_id(exchange: Exchange) -> int:
    member = exchange.once(log_on)
    for side in (BUY, SELL):
        member.send_order("ETH-USD", side, time.time_ns())
    return int(member.expect(150, "F", 2)[527])


def query_cpu_us(exchange: Exchange, query: Callable[[Member], None]) -> float:
    with exchange.member("CLIENT1") as member:
        return meter.servers_cpu_us(lambda: query(member), exchange.venue.process)


def mass_status(exchange: Exchange, _calls: int) -> Figures:
    def query(member: Member) -> None:
        member.send("AF", {584: exchange.new_name(), 585: 7})
        member.expect(150, "I", exchange.open_orders)

    return {"µs per order": query_cpu_us(exchange, query) / exchange.open_orders}


def security_list(exchange: Exchange, _calls: int) -> Figures:
    def query(member: Member) -> None:
        member.send("x", {320: exchange.new_name(), 559: 4})
        member.expect(893, "Y", 1)

    return {CALL_US: query_cpu_us(exchange, query)}


ROWS = [Row("fix mass status", mass_status), Row("fix security list", security_list)]
