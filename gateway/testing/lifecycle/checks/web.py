"""The REST API of each web instance."""

from collections import Counter
from itertools import product

from checks.registry import check
from clients.rest import get
from expect import same
from model.amounts import nonzero, units
from model.trading import Trading
from scripts.rig.venue import Json
from world import World

RECENT_TRADES = 200


@check(may_lag=True, every_step=True)
def instruments(world: World) -> None:
    expected = {
        fields["base"]: (units(fields["tick"]), units(fields["lot"]), "TRADING" if symbol in world.symbols else "BREAK")
        for symbol, fields in world.model.reference.of_kind("instrument").items()
    }
    for web in world.rig.webs:
        found = {}
        for row in get(web.http, "exchangeInfo")["symbols"]:
            filters = {entry["filterType"]: entry for entry in row["filters"]}
            tick, lot = units(filters["PRICE_FILTER"]["tickSize"]), units(filters["LOT_SIZE"]["stepSize"])
            found[row["baseAsset"]] = (tick, lot, row["status"])
        same(f"instruments of {web.name}", found, expected)


@check(may_lag=True, every_step=True)
def books(world: World) -> None:
    expected: Counter[tuple[str, str, int]] = Counter()
    for order in world.model.trading.open_orders().values():
        expected[order.terms.symbol, order.terms.side, order.terms.price] += order.leaves
    for web in world.rig.webs:
        found: dict[tuple[str, str, int], int] = {}
        for symbol in world.symbols:
            depth = get(web.http, "depth", symbol=symbol)
            for side, levels in (("Buy", depth["bids"]), ("Sell", depth["asks"])):
                found |= {(symbol, side, units(price)): units(qty) for price, qty in levels}
        same(f"books of {web.name}", found, dict(expected))


@check(may_lag=True)
def balances(world: World) -> None:
    """The venue's totals, and the funds placed in each partition. One that is down keeps its last state."""
    trading = world.model.trading
    partitions = world.rig.partitions
    placement = {number: world.read_placed(number) for number in partitions} if len(partitions) > 1 else {}
    for web, member in product(world.rig.webs, world.members):
        response = get(web.http, "account", member.key)
        same(f"unavailable partitions on {web.name}", response.get("unavailablePartitions", []), sorted(world.rig.lost))
        rows = response["balances"]
        _compare_balances(web.name, member.account, rows, world.model.balances(), trading)
        for number, placed in placement.items():
            parts = [row | part for row in rows for part in row["partitions"] if part["partition"] == number]
            _compare_balances(f"{web.name}, partition {number}", member.account, parts, placed, trading.within(number))


def _compare_balances(
    place: str, account: str, rows: list[Json], owned: Counter[tuple[str, str]], trading: Trading
) -> None:
    for columns, amounts in ((["free", "locked"], owned), (["locked"], trading.reserved())):
        found = {row["asset"]: sum(units(row[column]) for column in columns) for row in rows}
        expected = {asset: amount for (owner, asset), amount in amounts.items() if owner == account}
        same(f"{' + '.join(columns)} of {account} on {place}", nonzero(found), nonzero(expected))


@check(may_lag=True)
def open_orders(world: World) -> None:
    for member in world.members:
        orders = world.model.trading.open_orders().values()
        own = [order for order in orders if order.terms.session in member.sessions()]
        expected = {order.terms.cl_ord_id: [order.terms.price, order.terms.qty, order.filled] for order in own}
        order_ids = []
        for web in world.rig.webs:
            rows = {row["clientOrderId"]: row for row in get(web.http, "openOrders", member.key)}
            found = {name: [units(rows[name][field]) for field in ("price", "origQty", "executedQty")] for name in rows}
            same(f"open orders of {member.account} on {web.name}", found, expected)
            order_ids.append({name: row["orderId"] for name, row in rows.items()})
        same("order ids on the two instances", *order_ids)


@check(may_lag=True)
def trades(world: World) -> None:
    trading = world.model.trading
    standing = sorted(item for item in trading.trades().items() if item[0] not in trading.busted)
    for web, symbol in product(world.rig.webs, world.symbols):
        recent = [item for item in standing if item[1][0] == symbol][-RECENT_TRADES:]
        rows = get(web.http, "historicalTrades", symbol=symbol, fromId=recent[0][0] if recent else 0, limit=1000)
        found = [(row["id"], (symbol, units(row["price"]), units(row["qty"]))) for row in rows]
        same(f"trades in {symbol} on {web.name}", Counter(found), Counter(recent))


@check(may_lag=True, per_partition=True)
def own_fills(world: World) -> None:
    trading = world.trading
    symbols = [symbol for symbol in world.symbols if world.model.reference.partition_of(symbol) == world.partition]
    first = sorted(trading.trades())[-RECENT_TRADES:][0] if trading.fills else 0
    for web, member in product(world.rig.webs, world.members):
        rows = [
            row
            for symbol in symbols
            for row in get(web.http, "myTrades", member.key, symbol=symbol, fromId=first, limit=1000)
        ]
        found = Counter((row["id"], row["isBuyer"], units(row["qty"]), units(row["commission"])) for row in rows)
        expected = Counter(
            (trade_id, side == "Buy", fill.qty, fill.fee)
            for (trade_id, side), fill in trading.fills.items()
            if trade_id >= first and trade_id not in trading.busted and fill.symbol in world.symbols
            if trading.orders[fill.order_id].terms.session in member.sessions()
        )
        same(f"fills of {member.account} on {web.name}", found, expected)
