"""All hosts of one partition are down, while the other partition trades (docs/partitions.md)."""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from functools import partial

from actions.funds import fund
from actions.registry import action
from actions.settings import make_room
from actions.trading import MID, PRICE_STEP, accepted, bid, cross, trade, while_trading
from actions.transfers import ROUTES, Instruction, await_arrival, execute, follow, prepare
from checks import admin, feed, records, transfers, web
from clients import rest
from clients.commands import change, create, partition_transfer, rename_asset
from clients.session import ACCEPTED, PARTITION_DOWN
from expect import eventually, same
from model.transfers import CREDITED, IN_TRANSIT, RETURNED
from scripts.rig.failure import require
from scripts.rig.waiting import wait_for
from world import World

LONG_OUTAGE_MS = 3_600_000
OF_TRANSFERS = (transfers.conservation, transfers.states, transfers.recorded_transfers, transfers.recorded_totals)


@action("http", is_fault=True, partitions_min=2, only_in=2)
def lose_second_partition(world: World) -> None:
    """Routed sessions trade on in partition 1. Funds stay in transit, also those for an account that is new.

    One asset is renamed meanwhile. Partition 2 then lacks the name under which it was sent, and returns it.
    """
    asset, renamed = world.name("OLD"), world.name("RENAMED")
    make_room(world, accounts_max=1, assets_max=1)
    world.execute(create("asset", name=asset))
    with world.rig.select(1):
        for member in world.members:
            fund(world, member.account, asset)
    with _lost(world):
        for session in (world.member().fix, world.member().sbe):
            same(f"the answer to {session.name}", session.place_once(bid(world, session)), PARTITION_DOWN)
        sent = _send_into_outage(world)
        returning = _send_into_outage(world, asset, ("cli", "http"))
        name = world.name("NEW")
        world.execute(create("account", firm=1, name=name, funded=True))
        early = execute(world, prepare(world, "cli", 1, 2, payee=f"1/{name}"))
        _require_unavailable(world, "--partition", "all", "show", "balances")
        trade(world, 15)
        cross(world, "BTC-USD")
        for compare in (*OF_TRANSFERS, admin.reservations, feed.books_and_trades, web.balances, records.balances):
            eventually(partial(compare, world))
        world.execute(rename_asset(asset, renamed))
    for instruction in [*sent, early]:
        await_arrival(world, instruction, CREDITED)
    for instruction in returning:
        instruction.transfer.returned_as = renamed
        follow(world, instruction)
    world.execute(rename_asset(renamed, asset))
    for instruction in returning:
        await_arrival(world, instruction, RETURNED)


@action("http", is_fault=True, partitions_min=2, only_in=1)
def lose_first_partition(world: World) -> None:
    """REST clients and a direct session trade on in partition 2, also against the orders of routed sessions.

    Those get their reports afterwards, so the model is current only before these trades and after the outage.
    """
    member, direct, trading = world.member(), world.sessions["DIRECT"], world.model.trading
    offer = replace(bid(world, member.sbe, "ETH-USD", MID + 7 * PRICE_STEP), side="Sell")
    accepted(world, replace(offer, qty=2 * offer.qty))
    # After `outage_ms`, partition 2 would halt, because the routed sessions cannot cancel.
    outage_ms = world.model.reference.entities["venue", ""].get("outage_ms")
    world.execute(change("venue", outage_ms=LONG_OUTAGE_MS))
    with _lost(world):
        sent = _send_into_outage(world)
        to_another_account = replace(sent[0].transfer, reference=world.name("ref-"), payee="1/D1")
        _require_unavailable(world, *partition_transfer(to_another_account).words)
        for compare in (*OF_TRANSFERS, admin.reservations, web.balances, records.balances):
            eventually(partial(compare, world))
        fills = len(trading.fills)
        taker = replace(offer, side="Buy", time_in_force="ImmediateOrCancel")
        accepted(world, replace(taker, session=direct.name, cl_ord_id=world.name("o")))
        direct.synchronize()
        require(len(trading.fills) > fills, "the direct session has not traded")
        terms = replace(taker, session=member.fix.name, cl_ord_id=world.name("o"))
        trading.unanswered[terms.cl_ord_id] = terms
        same(f"the REST response to {terms}", rest.place(world.rig.proxy.http, member.key, terms), ACCEPTED)
    for instruction in sent:
        await_arrival(world, instruction, CREDITED)
    world.settle()
    same("filled over REST", [it.filled for it in trading.orders.values() if it.terms is terms], [terms.qty])
    world.execute(change("venue", outage_ms=outage_ms))


@contextmanager
def _lost(world: World) -> Iterator[None]:
    """Kills the selected partition, once its placed funds are read and the log consumers have caught up."""
    rig, survivor = world.rig, 3 - world.partition
    world.settle()
    for compare in (transfers.conservation, web.balances, records.balances):
        eventually(partial(compare, world))
    for host in rig.hosts:
        host.stop()
    rig.lost.add(world.partition)
    wait_for("the link to be down", lambda: rig.links(survivor) == [False])
    yield
    rig.lost.clear()
    while_trading(world, rig.heal)


def _require_unavailable(world: World, *words: str) -> None:
    """The surviving partition must name the lost one."""
    lost = world.partition
    with world.rig.select(3 - lost):
        response = world.rig.operate(world.rig.leader(), *words)
    require(response.get("outcome") == "unavailable", f"{words}: {response}")
    require(f"partition {lost}" in response["error"], f"{words}: {response}")


def _send_into_outage(world: World, asset: str = "USD", routes: tuple[str, ...] = ROUTES) -> list[Instruction]:
    sent = [execute(world, prepare(world, route, 3 - world.partition, world.partition, asset)) for route in routes]
    same("the states of transfers to a partition that is down", {it.transfer.state for it in sent}, {IN_TRANSIT})
    return sent
