"""Random continuous trading around a price of 100, by accounts that never wait for funds."""

from collections.abc import Sequence

from comparison.requests import MassCancel, MassStatus, Order, Quote, QuoteCancel, Request
from comparison.stage import Stage

TRADERS = ("FIX44", "FIX42", "SBE")
SYMBOLS = ("ONE", "TWO")
TIMES_IN_FORCE = ["Day"] * 5 + ["GoodTillCancel"] * 2 + ["ImmediateOrCancel", "FillOrKill"]


def one_at_a_time(stage: Stage) -> None:
    trade(stage, 150)
    _finish(stage)


def in_bursts(stage: Stage) -> None:
    """A burst has one session and one instrument, so that its order of execution is fixed."""
    for session in TRADERS * 2:
        for symbol in SYMBOLS:
            with stage.step(f"burst {len(stage.steps)}"):
                stage.send(session, *(_order_or_quote(stage, session, symbol) for _ in range(60)))
    _finish(stage)


def trade(stage: Stage, count: int) -> None:
    for _ in range(count):
        session = stage.random.choice(TRADERS)
        symbol = stage.random.choice(SYMBOLS)
        with stage.step(f"request {len(stage.steps)}"):
            if stage.random.random() < 0.05:
                name = stage.new_name()
                cancels = [MassCancel(name, symbol), MassCancel(name, ""), QuoteCancel(name, symbol)]
                stage.send(session, stage.random.choice(cancels))
            else:
                stage.send(session, _order_or_quote(stage, session, symbol))


def clear_books(stage: Stage) -> None:
    with stage.step("clear the books"):
        cancel_all(stage, TRADERS)


def cancel_all(stage: Stage, sessions: Sequence[str]) -> None:
    for session in sessions:
        stage.send(session, MassCancel(stage.new_name(), ""))


def order_request(stage: Stage, session: str, symbol: str) -> Request:
    """A new order, or a replace or cancel of a recent order, which may have ended."""
    random = stage.random
    name = stage.new_name()
    orders = stage.sent_orders.setdefault(session, [])
    recent = [order for order in orders if order.symbol == symbol][-4:]
    qty = random.randint(1, 30)
    if recent and random.random() < 0.45:
        earlier = random.choice(recent)
        orders.remove(earlier)
        if random.random() < 0.4:
            return earlier.cancel(name)
        assert earlier.price
        order = earlier.replaced(name, qty, earlier.price + random.choice([-2, 0, 0, 2]))
    else:
        side = random.choice(["Buy", "Sell"])
        if random.random() < 0.08:
            return Order(name, symbol, side, qty, None, "ImmediateOrCancel")
        distance = random.randint(-3, 6)
        price = 10_000 - distance if side == "Buy" else 10_000 + distance
        order = Order(name, symbol, side, qty, price, random.choice(TIMES_IN_FORCE), random.choice([0] * 7 + [4]))
    orders.append(order)
    return order


def _order_or_quote(stage: Stage, session: str, symbol: str) -> Request:
    if stage.random.random() > 0.2:
        return order_request(stage, session, symbol)
    between = stage.random.randint
    bid = between(9996, 10_000)
    return Quote(stage.new_name(), symbol, between(1, 20), bid, bid + between(2, 5), between(1, 20))


def _finish(stage: Stage) -> None:
    with stage.step("open orders"):
        for session in TRADERS:
            stage.send(session, MassStatus(stage.new_name(), ""))
    clear_books(stage)
    stage.require_seen("FIX44", "8|150=F", "AI|297=0", "r")
    stage.require_seen("SBE", "ExecutionReportTrade", "QuoteAck", "MassActionReport")
    stage.require_seen("FIX-COPY", "8|150=F", "8|150=4", "8|150=5")
    stage.require_seen("SBE-COPY", "ExecutionReportTrade")
    stage.require_seen("feed", *(f"OrderExecute|instrument={symbol}" for symbol in SYMBOLS))
