"""What support looks up in the records through the admin API: an order, and an account's past."""

from urllib.parse import urlencode

from checks.registry import check
from expect import same
from model.amounts import units
from model.trading import Terms
from scripts.rig.failure import require
from scripts.rig.venue import Json
from world import World

NEWEST_TRADES = 10


def _items(world: World, path: str, **query: object) -> list[Json]:
    query |= {"partition": world.partition} if len(world.rig.partitions) > 1 else {}
    status, response = world.admin.call(world.rig.proxy.http, world.admin.token, f"GET {path}?{urlencode(query)}")
    require(status == 200, f"{path}: {response}")
    return list(response["data"]["items"])


@check(may_lag=True, per_partition=True)
def newest_order(world: World) -> None:
    for order_id, order in list(world.trading.orders.items())[-1:]:
        rows = [row for row in _items(world, "orders", search=order_id) if row["matched"] == "order_id"]
        found = [(int(row["order_id"]), units(row["price"]), units(row["filled"])) for row in rows]
        same("the order found by its id", found, [(order_id, order.terms.price, order.filled)])


def rejection_is_found(world: World, terms: Terms, reason: str) -> None:
    """In whichever partition has recorded it."""
    found = set()
    for number in world.rig.partitions:
        with world.rig.select(number):
            rows = _items(world, "rejected-orders", search=terms.cl_ord_id)
        found |= {(row["symbol"], units(row["quantity"]), reason in row["reason"]) for row in rows}
    same(f"the rejected order {terms.cl_ord_id}", found, {(terms.symbol, terms.qty, True)})


@check(may_lag=True, per_partition=True)
def account_trades(world: World) -> None:
    trading, account = world.trading, world.members[0].account
    own = {key: fill for key, fill in trading.fills.items() if trading.orders[fill.order_id].account == account}
    newest = sorted({trade_id for trade_id, _ in own})[-NEWEST_TRADES:]
    expected = {key: (fill.qty, fill.fee, key[0] in trading.busted) for key, fill in own.items() if key[0] in newest}
    found = {
        (int(row["trade_id"]), row["side"].title()): (units(row["quantity"]), units(row["fee"]), row["is_busted"])
        for row in _items(world, f"account-trades/{account}", limit=NEWEST_TRADES)
    }
    same(f"the newest trades of {account}", found, expected)


@check(may_lag=True, per_partition=True)
def newest_deposit(world: World) -> None:
    accounts = {member.account for member in world.members}
    deposits = [it for it in world.funds.entries.values() if it["kind"] == "deposit" and it["to"] in accounts]
    for deposit in deposits[-1:]:
        rows = _items(world, f"account-movements/{deposit['to']}", limit=1000)
        rows = [row for row in rows if (row["kind"], row["reference"]) == ("deposit", deposit["reference"])]
        same(f"the movement of {deposit}", [units(row["amount"]) for row in rows], [units(deposit["amount"])])
