"""Imported customers, who have an API key and no session, and changes of positions."""

from actions.credentials import await_key
from actions.funds import fund
from actions.registry import action
from actions.settings import make_room
from actions.trading import trade
from clients import rest
from clients.commands import Command, position
from expect import eventually, same
from model.amounts import decimal, units
from model.reference import comparable, id_of
from world import World


@action("http")
def import_customer(world: World) -> None:
    """Not through the CLI, whose import sends several requests and so has no one id to retry."""
    firm, name, key = world.member().firm, world.name("C"), rest.ApiKey(world.name("KEY"), world.secret())
    account = f"{firm}/{name}"
    tables = {
        "account": [{"firm": firm, "name": name}],
        "api_key": [{"key": key.name, "account": account, "secret": key.secret}],
    }
    edits = [(kind.replace("_", "-"), fields) for kind in tables for fields in tables[kind]]
    command = Command("import", [], "POST import", tables, [(kind, id_of(kind, it), it) for kind, it in edits])
    make_room(world, sessions_max=1, accounts_max=2)
    for change in world.execute(command)["changes"]:
        if change["kind"] == "session":
            world.model.reference.entities["session", change["id"]] = comparable(change["after"])
    fund(world, account, "USD")
    await_key(world, key, is_valid=True)

    def has_funds() -> None:
        balances = rest.get(world.rig.proxy.http, "account", key, omitZeroBalances="true")["balances"]
        found = [(row["asset"], units(row["free"])) for row in balances]
        same(f"the balances of {account}", found, [("USD", world.model.funds.balances[account, "USD"])])

    eventually(has_funds)


@action()
def move_positions(world: World) -> None:
    trade(world, 5)
    world.settle()
    positions, symbol = world.model.trading.positions, world.random.choice(world.symbols)
    account, quantity = world.member().account, world.random.randint(1, 9) * 10**8
    world.execute(position(symbol, account=account, adjust_by=decimal(quantity)))
    positions[account, symbol] += quantity
    settled = world.member().account
    world.execute(position(symbol, account=settled))
    positions[settled, symbol] = 0
