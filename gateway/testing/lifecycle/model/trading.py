"""Orders, trades and positions, from execution reports. Fees and reservations follow docs/rulebook.md.

The reports of one session must arrive in order; those of different sessions in any order.
"""

from collections import Counter
from dataclasses import dataclass, replace

from expect import same
from model.amounts import ONE, fee_of
from model.funds import Funds
from model.reference import Reference
from scripts.rig.failure import require


@dataclass(frozen=True)
class Terms:
    """A limit order as its client sent it."""

    session: str
    cl_ord_id: str
    symbol: str
    side: str
    price: int
    qty: int
    time_in_force: str = "GoodTillCancel"


@dataclass(frozen=True)
class Report:
    """An execution report of either protocol. `kind` is its SBE name after `ExecutionReport`."""

    kind: str
    cl_ord_id: str
    order_id: int
    trade_id: int
    last_px: int
    last_qty: int
    fee: int
    is_taker: bool


@dataclass
class Order:
    terms: Terms
    account: str
    fee_rates: tuple[int, int]
    leaves: int
    partition: int  # Where it was entered. Its instrument may have moved since.
    filled: int = 0
    paid: int = 0  # The sum of price times quantity of its fills, in units of 10^-16.


@dataclass(frozen=True)
class Fill:
    order_id: int
    symbol: str
    price: int
    qty: int
    fee: int


class Trading:
    def __init__(self, reference: Reference, funds: dict[int, Funds]) -> None:
        self.reference, self.funds = reference, funds
        self.unanswered: dict[str, Terms] = {}  # By ClOrdID.
        self.orders: dict[int, Order] = {}
        self.fills: dict[tuple[int, str], Fill] = {}  # By trade id and side.
        self.busted: set[int] = set()
        self.positions: Counter[tuple[str, str]] = Counter()  # By account and symbol.

    def apply(self, report: Report) -> None:
        match report.kind:
            case "New":
                terms = self._answer(report)
                self.enter(report.order_id, terms, self.reference.account_of(terms.session))
            case "Replaced":
                order, terms = self.orders[report.order_id], self._answer(report)
                if terms.qty <= order.filled:  # It ends at its filled quantity, and keeps its price.
                    terms = replace(terms, qty=order.filled, price=order.terms.price)
                order.terms, order.fee_rates = terms, self.reference.fee_rates()
                order.leaves = max(0, terms.qty - order.filled)
            case "Canceled" | "Expired":
                require(self.orders[report.order_id].leaves, f"an order ended twice: {report}")
                self.orders[report.order_id].leaves = 0
            case "Trade":
                self._fill(self.orders[report.order_id], report)
            case "TradeBust":
                self._bust(self.orders[report.order_id], report)
            case _:
                same("the kind of a report", report.kind, "Rejected")
                self.unanswered.pop(report.cl_ord_id, None)

    def enter(self, order_id: int, terms: Terms, account: str) -> None:
        require(order_id not in self.orders, f"OrderID {order_id} is used twice: {terms}")
        partition = self.reference.partition_of(terms.symbol)
        self.orders[order_id] = Order(terms, account, self.reference.fee_rates(), terms.qty, partition)

    def within(self, partition: int) -> "Trading":
        """The orders and fills of this partition, and the positions that it has now. Only for reading."""
        symbols = {it for it in self.reference.of_kind("instrument") if self.reference.partition_of(it) == partition}
        part = Trading(self.reference, {partition: self.funds[partition]})
        part.orders = {order_id: order for order_id, order in self.orders.items() if order.partition == partition}
        part.fills = {key: fill for key, fill in self.fills.items() if fill.order_id in part.orders}
        part.busted = self.busted & part.trades().keys()
        part.positions = Counter({key: qty for key, qty in self.positions.items() if key[1] in symbols})
        return part

    def open_orders(self) -> dict[int, Order]:
        return {order_id: order for order_id, order in self.orders.items() if order.leaves}

    def trades(self) -> dict[int, tuple[str, int, int]]:
        """Symbol, price and quantity by trade id, busted trades included."""
        return {trade_id: (fill.symbol, fill.price, fill.qty) for (trade_id, _), fill in self.fills.items()}

    def reserved(self) -> Counter[tuple[str, str]]:
        """What open orders and holds reserve, by account and asset."""
        total = sum((funds.holds() for funds in self.funds.values()), Counter[tuple[str, str]]())
        for order in self.open_orders().values():
            base, quote = self.reference.assets_of(order.terms.symbol)
            if order.terms.side == "Buy":
                notional = order.terms.price * order.leaves // ONE
                total[order.account, quote] += notional + fee_of(notional, max(0, *order.fee_rates))
            else:
                total[order.account, base] += order.leaves
        return total

    def _answer(self, report: Report) -> Terms:
        require(report.cl_ord_id in self.unanswered, f"executed twice, or never sent: {report}")
        return self.unanswered.pop(report.cl_ord_id)

    def _fill(self, order: Order, report: Report) -> None:
        terms, price, qty = order.terms, report.last_px, report.last_qty
        require((report.trade_id, terms.side) not in self.fills, f"a fill is reported twice: {report}")
        is_within_limit = price <= terms.price if terms.side == "Buy" else price >= terms.price
        require(is_within_limit and qty <= order.leaves, f"{report} exceeds {order}")
        same(f"the fee of {report}", report.fee, fee_of(price * qty // ONE, order.fee_rates[report.is_taker]))
        fill = self.fills[report.trade_id, terms.side] = Fill(report.order_id, terms.symbol, price, qty, report.fee)
        order.leaves -= qty
        self._settle(order, fill, 1)

    def _bust(self, order: Order, report: Report) -> None:
        fill = self.fills[report.trade_id, order.terms.side]
        self.busted.add(report.trade_id)
        order.terms = replace(order.terms, qty=order.terms.qty - fill.qty)
        self._settle(order, fill, -1)

    def _settle(self, order: Order, fill: Fill, sign: int) -> None:
        base, quote = self.reference.assets_of(fill.symbol)
        funds = self.funds[order.partition]
        direction = sign if order.terms.side == "Buy" else -sign
        order.filled += sign * fill.qty
        order.paid += sign * fill.price * fill.qty
        self.positions[order.account, fill.symbol] += direction * fill.qty
        funds.booked[order.account, base] += direction * fill.qty
        funds.booked[order.account, quote] -= direction * (fill.price * fill.qty // ONE) + sign * fill.fee
        funds.fees[quote] += sign * fill.fee
