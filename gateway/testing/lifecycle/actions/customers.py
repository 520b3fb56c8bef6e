"""Imported customers, who have an API key and no session, and changes of positions."""

from dataclasses import dataclass, replace

from actions.credentials import await_key
from actions.funds import fund
from actions.registry import action
from actions.settings import make_room
from actions.trading import MID, PRICE_STEP, QTY_STEP, accepted, bid, trade
from checks.records import sql
from clients import rest
from clients.commands import Command, position
from expect import eventually, same
from model.amounts import decimal, units
from model.reference import comparable, id_of
from model.trading import Report, Terms
from scripts.rig.failure import require
from scripts.rig.venue import Json
from scripts.rig.waiting import wait_for
from world import World


@dataclass(frozen=True)
class Customer:
    firm: int
    account: str
    key: rest.ApiKey


def trade_as_customers(world: World, customers: list[Customer]) -> None:
    """Each buys from a member. The model gets the customer's side from the REST response."""
    symbol = world.first_symbol
    placed: list[tuple[Customer, Terms, Json]] = []
    for customer in customers:
        price, qty = MID + 7 * PRICE_STEP, world.random.randint(1, 100) * QTY_STEP
        seller = world.random.choice(world.members).sbe
        accepted(world, replace(bid(world, seller, price=price), side="Sell", qty=qty))
        terms = Terms(f"CUSTOMERS-{customer.firm}", world.name("o"), symbol, "Buy", price, qty, "ImmediateOrCancel")
        status, response = rest.call(world.rig.proxy.http, "POST", "order", customer.key, rest.order_of(terms))
        require(status == 200 and response["status"] == "FILLED", f"{terms}: {status} {response}")
        placed.append((customer, terms, response))
    world.settle()

    def recorded_order_ids() -> dict[str, int] | None:
        """REST has other order ids than the other interfaces."""
        names = [terms.cl_ord_id for _, terms, _ in placed]
        statement = f"SELECT cl_ord_id, order_id FROM orders WHERE cl_ord_id IN ({', '.join('?' * len(names))})"
        rows = sql(world, statement, *names)
        return dict(rows) if len(rows) == len(names) else None

    order_ids, trading = wait_for("the customers' orders in the records", recorded_order_ids), world.model.trading
    for customer, terms, response in placed:
        trading.enter(order_id := order_ids[terms.cl_ord_id], terms, customer.account)
        for fill in response["fills"]:
            price, qty, fee = (units(fill[field]) for field in ("price", "qty", "commission"))
            trading.apply(Report("Trade", terms.cl_ord_id, order_id, fill["tradeId"], price, qty, fee, is_taker=True))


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
        same(f"the balances of {account}", found, [("USD", world.model.balances()[account, "USD"])])

    eventually(has_funds)
    trade_as_customers(world, [Customer(firm, account, key)])


@action()
def move_positions(world: World) -> None:
    trade(world, 5)
    world.settle()
    positions, symbol = world.model.trading.positions, world.symbol()
    account, quantity = world.member().account, world.random.randint(1, 9) * 10**8
    world.execute(position(symbol, account=account, adjust_by=decimal(quantity)))
    positions[account, symbol] += quantity
    settled = world.member().account
    world.execute(position(symbol, account=settled))
    positions[settled, symbol] = 0
