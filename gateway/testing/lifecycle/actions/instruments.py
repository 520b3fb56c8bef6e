"""Lists, changes, moves, suspends and delists instruments and their assets."""

from actions.funds import fund
from actions.registry import action
from actions.settings import make_room
from actions.trading import FAR_BID, accepted, bid, cancels, cross, rejected, trade, while_trading
from checks import admin, web
from clients import rest
from clients.commands import Command, change, create, ledger, toml_table
from expect import eventually, same
from model.amounts import units
from model.trading import Order
from scripts.rig.venue import Json
from world import World

TERMS = {"quote": "USD", "tick": "0.01", "lot": "0.001", "quantity_max": "1000", "price_max": "1000"}


@action()
def list_and_delist(world: World) -> None:
    fields = _prepare(world)
    while_trading(world, lambda: world.execute(create("instrument", **fields)))
    _open(world, fields["symbol"])
    _delist(world, _listed(world)[0])


@action("cli")
def list_from_files(world: World) -> None:
    fields = _prepare(world)
    for host in world.rig.all_hosts:
        host.file.write_text(host.file.read_text() + toml_table("instrument", fields))
    world.execute(Command("add-instruments", ["add-instruments"], edits=[("instrument", fields["symbol"], fields)]))
    world.execute_on_each_host("add-instruments")
    _open(world, fields["symbol"])
    if len(_listed(world)) > 1:
        _delist(world, _listed(world)[0])


@action(is_fault=True, partitions_min=2)
def move_instrument(world: World) -> None:
    """It trades in the selected partition, and then in the other one."""
    fields = _prepare(world)
    symbol, target = fields["symbol"], 3 - world.partition
    world.execute(create("instrument", **fields))
    _open(world, symbol)
    move = change("instrument", symbol, partition=target)
    world.execute(move, "Invalid")
    cancels(world, change("instrument", symbol, status="closed"), lambda order: order.terms.symbol == symbol)
    world.symbols.remove(symbol)
    before = _trade_ids(world, symbol)

    while_trading(world, lambda: world.execute(move))
    world.departed.add((symbol, world.partition))
    world.settle()
    eventually(lambda: admin.positions_and_fees(world))
    world.execute(change("instrument", symbol, status="active"))
    eventually(lambda: _compare_listing(world, symbol, target))
    _open(world, symbol)
    world.settle()
    history = sorted(before) + sorted(_trade_ids(world, symbol) - before)
    eventually(lambda: _compare_history(world, symbol, history))
    _delist(world, symbol)


@action()
def change_tick(world: World) -> None:
    symbol, session, odd_price = world.symbol(), world.member().sbe, FAR_BID + units("0.05")
    accepted(world, bid(world, session, symbol, odd_price))
    coarser = change("instrument", symbol, tick="0.1")
    new_tick, old_lot = units("0.1"), units(world.model.reference.entities["instrument", symbol]["lot"])

    def does_not_fit(order: Order) -> bool:
        return order.terms.price % new_tick != 0 or order.paid % (new_tick * old_lot) != 0

    cancels(world, coarser, lambda order: order.terms.symbol == symbol and does_not_fit(order))
    rejected(world, bid(world, session, symbol, odd_price), "PriceIncrement")
    eventually(lambda: web.instruments(world))
    tick, lot = world.random.choice(["0.01", "0.05"]), world.random.choice(["0.001", "0.01"])
    cancels(world, change("instrument", symbol, tick=tick, lot=lot), lambda _: False)
    world.execute(change("instrument", symbol, tick="0"), "Invalid")


@action()
def suspend_instrument_and_asset(world: World) -> None:
    symbol, member = world.symbol(), world.member()
    world.execute(change("instrument", symbol, status="suspended"))
    rejected(world, bid(world, member.sbe, symbol), "Halted")
    world.execute(change("instrument", symbol, status="active"))
    deposit = ledger("deposit", 1, "BTC", world.name("ref-"), {"to": member.account})
    for status, result in (("suspended", "NotActive"), ("active", "Done")):
        world.execute(change("asset", "BTC", status=status))
        world.execute(deposit, result)


def _prepare(world: World) -> Json:
    """Creates an asset that all members own, and returns the fields of its instrument."""
    asset = world.name("COIN")
    make_room(world, instruments_max=1, assets_max=1)
    world.execute(create("asset", name=asset))
    for member in world.members:
        fund(world, member.account, asset)
    home = {"partition": world.partition} if world.partition > 1 else {}
    return {"symbol": f"{asset}-USD", "base": asset} | TERMS | home


def _trade_ids(world: World, symbol: str) -> set[int]:
    return {trade_id for trade_id, trade in world.model.trading.trades().items() if trade[0] == symbol}


def _compare_listing(world: World, symbol: str, partition: int) -> None:
    for instance in world.rig.webs:
        (row,) = rest.get(instance.http, "exchangeInfo", symbol=symbol)["symbols"]
        same(f"{symbol} on {instance.name}", (row["partition"], row["status"]), (partition, "TRADING"))


def _compare_history(world: World, symbol: str, trade_ids: list[int]) -> None:
    for instance in world.rig.webs:
        rows = rest.get(instance.http, "historicalTrades", symbol=symbol, fromId=trade_ids[0], limit=1000)
        same(f"trades in {symbol} on {instance.name}", [row["id"] for row in rows], trade_ids)


def _listed(world: World) -> list[str]:
    """The symbols that actions have added, oldest first."""
    return world.symbols[len(world.rig.partitions) :]


def _open(world: World, symbol: str) -> None:
    world.symbols.append(symbol)
    cross(world, symbol)
    eventually(lambda: web.instruments(world))
    trade(world, 15)


def _delist(world: World, symbol: str) -> None:
    accepted(world, bid(world, world.member().fix, symbol))
    cancels(world, change("instrument", symbol, status="closed"), lambda order: order.terms.symbol == symbol)
    world.symbols.remove(symbol)
    rejected(world, bid(world, world.member().fix, symbol), "closed")
    world.execute(change("asset", world.model.reference.assets_of(symbol)[0], status="closed"))
