"""Order flow over FIX, SBE and REST, for the other actions to use."""

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, wait
from dataclasses import replace
from random import Random

from clients import rest
from clients.commands import Command
from clients.session import ACCEPTED, Session
from expect import T, same
from model.amounts import ONE, units
from model.trading import Order, Terms
from scripts.rig.failure import require
from scripts.rig.waiting import wait_for
from world import World

MID, PRICE_STEP, QTY_STEP = 100 * ONE, units("0.05"), units("0.01")
FAR_BID = 50 * ONE
OPEN_ORDERS_MAX = 80
CONCURRENT_REQUESTS_MAX = 100


def trade(world: World, requests: int) -> None:
    for _ in range(requests):
        _random_request(world, Random(world.random.random()))


def while_trading(world: World, work: Callable[[], T]) -> T:
    """Runs `work` on another thread. It must not use sessions, book funds or get orders rejected."""
    random = Random(world.random.random())
    with ThreadPoolExecutor(1) as pool:
        future = pool.submit(work)
        for sent in range(CONCURRENT_REQUESTS_MAX):
            _random_request(world, random)
            if wait([future], sent / 2000).done:  # Densest at the start, when a fault strikes.
                break
        return future.result()


def fill_log(world: World, is_enough: Callable[[], bool]) -> None:
    """Sends commands that change nothing to the selected partition."""

    def fill() -> bool:
        if is_enough():
            return True
        for _ in range(250):
            world.members[0].sbe.synchronize_with(world.partition)
        return False

    wait_for("the log to grow", fill)


def place(world: World, terms: Terms, replaces: Terms | None = None) -> str:
    world.model.trading.unanswered[terms.cl_ord_id] = terms
    return world.sessions[terms.session].place(terms, replaces)


def bid(world: World, session: Session, symbol: str = "", price: int = FAR_BID) -> Terms:
    """By default an order that never trades, in the selected partition."""
    return Terms(session.name, world.name("o"), symbol or world.first_symbol, "Buy", price, ONE)


def accepted(world: World, terms: Terms) -> None:
    same(f"the answer to {terms}", place(world, terms), ACCEPTED)


def rejected(world: World, terms: Terms, reason: str) -> None:
    answer = place(world, terms)
    require(reason.lower() in answer.lower(), f"{terms}: {answer}, expected a rejection with '{reason}'")


def cross(world: World, symbol: str = "") -> None:
    """Causes at least one trade."""
    accepted(world, bid(world, world.member().sbe, symbol, MID))
    accepted(world, replace(bid(world, world.member().fix, symbol, MID), side="Sell"))
    world.settle()


def cancels(world: World, command: Command, is_affected: Callable[[Order], bool]) -> None:
    """Executes a command that must cancel exactly these orders, as its dry run must predict."""
    world.settle()
    before = world.model.trading.open_orders()
    affected = {order_id for order_id, order in before.items() if is_affected(order)}
    same(
        f"orders in the dry run of {command.words}", world.admin.send(command, dry_run=True)["affected"], len(affected)
    )
    same(f"orders affected by {command.words}", world.execute(command)["affected"], len(affected))
    world.settle()
    same(f"orders cancelled by {command.words}", before.keys() - world.model.trading.open_orders().keys(), affected)


def _random_request(world: World, random: Random) -> None:
    member, protocol = random.choice(world.members), random.choice(["fix", "sbe", "rest"])
    session, proxy = member.sbe if protocol == "sbe" else member.fix, world.rig.proxy.http
    price, qty = MID + random.randint(-6, 6) * PRICE_STEP, random.randint(1, 300) * QTY_STEP
    book = world.model.trading.open_orders().values()
    symbols = [it for it in world.symbols if world.model.reference.partition_of(it) not in world.rig.lost]
    own = [order for order in book if order.terms.session == session.name and order.terms.symbol in symbols]
    if own and (random.random() < 0.25 or len(book) > OPEN_ORDERS_MAX):
        order = random.choice(own)
        old = order.terms
        if protocol == "rest":
            answer = rest.cancel(proxy, member.key, old)
        elif random.random() < 0.5:
            answer = session.cancel(old)
        else:
            answer = place(world, replace(old, cl_ord_id=world.name("o"), price=price, qty=qty), old)
        session.synchronize()
        require(
            not order.leaves or order.terms is not old, f"{order} is unchanged after a {protocol} request: {answer}"
        )
        return
    side, symbol = random.choice(["Buy", "Sell"]), random.choice(symbols)
    time_in_force = random.choice(["GoodTillCancel", *rest.TIMES_IN_FORCE, *([] if protocol == "rest" else ["Day"])])
    terms = Terms(session.name, world.name("o"), symbol, side, price, qty, time_in_force)
    if protocol == "rest":
        world.model.trading.unanswered[terms.cl_ord_id] = terms
        same(f"the REST response to {terms}", rest.place(proxy, member.key, terms), ACCEPTED)
    else:
        accepted(world, terms)
