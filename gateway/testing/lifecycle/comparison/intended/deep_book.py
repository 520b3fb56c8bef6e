"""The random book with market orders. Its price and each order's total stay, but the orders pair differently."""

from collections.abc import Iterator
from dataclasses import dataclass
from functools import partial

from clients.fix import SIDES
from clients.schema import ABSENT
from comparison.differences import Intended
from comparison.intended.patterns import as_before, executed, filled, on_feed
from comparison.requests import CENT, LOT
from comparison.scripts.trading import TRADERS
from comparison.transcript import Message, Step
from model.amounts import units

DROP_COPIES = {"FIX44": "FIX-COPY", "FIX42": "SBE-COPY", "SBE": "FIX-COPY"}


@dataclass
class TradedOrder:
    session: str
    name: str  # Of a limit order: a number that rises with time.
    side: str
    limit: int | None
    left: int

    def rank(self, price: int) -> tuple[int, int]:
        """Better limits, then the side's only market order, then limits at the price (rulebook §4.3)."""
        if self.limit is None:
            return 0, 0
        return -abs(self.limit - price), int(self.name)


def _is_trade(message: Message) -> bool:
    return message["type"] in ("Trade", "OrderExecute", "ExecutionReportTrade") or message.get("32", "0") != "0"


def _order_of(session: str, fill: Message) -> TradedOrder:
    """The order as it was before the uncross."""
    if session == "SBE":
        limit = None if int(fill["price"]) == ABSENT else int(fill["price"]) // CENT
        return TradedOrder(session, fill["clOrdId"], fill["side"], limit, int(fill["orderQty"]) // LOT)
    side = "Buy" if fill["54"] == str(SIDES["Buy"]) else "Sell"
    limit = units(fill["44"]) // CENT if "44" in fill else None
    return TradedOrder(session, fill["11"], side, limit, int(fill["38"]))


def _queue(earlier: Step, side: str, price: int) -> list[TradedOrder]:
    orders = [_order_of(session, it) for session in TRADERS for it in earlier.received[session] if _is_trade(it)]
    by_name = {order.name: order for order in orders if order.side == side}
    return sorted(by_name.values(), key=lambda order: order.rank(price))


def _trades(earlier: Step) -> Iterator[tuple[str, str]]:
    """The first buyer trades with the first seller. Yields each message's receiver and pattern."""
    (result,) = earlier.find("feed", "AuctionResult")
    price = int(result["price"]) // CENT
    queues = [_queue(earlier, side, price) for side in ("Buy", "Sell")]
    while all(queues):
        pair = [queue[0] for queue in queues]
        qty = min(order.left for order in pair)
        if all(order.limit is None for order in pair):
            yield "feed", on_feed("Trade", qty, price)
        for order in pair:
            order.left -= qty
            if order.limit is not None:
                yield "feed", executed(order.side, qty, price, left=order.left)
            for session in (order.session, DROP_COPIES[order.session]):
                yield session, filled(order.name, qty, price, left=order.left).to(session)
        queues = [[order for order in queue if order.left] for queue in queues]


def _uncross(session: str, earlier: Step) -> list[str]:
    trades = [pattern for receiver, pattern in _trades(earlier) if receiver == session]
    earlier_trades = sum(map(_is_trade, earlier.received[session]))
    return trades + as_before(earlier, session)[earlier_trades:]


ENTRIES = [
    Intended(
        release="0.4.0",
        reason="Limits better than the auction price are filled before market orders",
        script="market-auctions",
        step="deep book: uncross",
        sends={session: partial(_uncross, session) for session in (*TRADERS, *DROP_COPIES.values(), "feed")},
    )
]
