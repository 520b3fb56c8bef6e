"""Market operations: auctions, mass actions and busts."""

from actions.registry import action
from actions.trading import MID, PRICE_STEP, accepted, bid, cancels, cross, rejected
from checks.support import rejection_is_found
from clients.commands import cancel_order, market, mass_action
from expect import eventually, same
from model.amounts import decimal
from model.trading import Order
from scripts.rig.failure import require
from scripts.rig.waiting import wait_for
from world import World, is_applied_everywhere


@action()
def hold_auction(world: World) -> None:
    symbol, fills = world.symbol(), len(world.model.trading.fills)
    price = decimal(MID + world.random.randint(-3, 3) * PRICE_STEP)
    world.execute(market("phase", instrument=symbol, phase="opening-auction"))
    world.execute(market("reference", instrument=symbol, price=price))
    row = next(row for row in world.admin.show("instruments") if row["symbol"] == symbol)
    same("phase and reference price", (row["phase"], row["reference"]), ("OpeningAuction", price))
    cross(world, symbol)
    world.execute(market("uncross", instrument=symbol, price=price), "NotActive")  # It is not extended.
    same("fills during the call phase", len(world.model.trading.fills), fills)
    world.execute(market("phase", instrument="*", phase="continuous"))
    world.settle()
    require(len(world.model.trading.fills) > fills, "the auction ended without a trade")


@action()
def halt_and_resume(world: World) -> None:
    symbol = world.symbol()
    for instrument in (symbol, "*"):
        world.execute(market("phase", instrument=instrument, phase="halted"))
    world.execute(market("resume", instrument=symbol))
    terms = bid(world, world.member().sbe, symbol)
    rejected(world, terms, "Halted")
    eventually(lambda: rejection_is_found(world, terms, "Halted"))
    world.execute(market("resume", instrument="*"))
    accepted(world, bid(world, world.member().sbe, symbol))


@action()
def reopen_without_recovery(world: World) -> None:
    command = market("reopen")
    response = world.execute(command)
    if not response.get("repeated"):  # The log does not store the warning.
        require("not in recovery" in str(response.get("warnings")), f"reopen did not warn: {response}")
    # A partition that has missed this command does not catch up by itself.
    request_id = response["request_id"]
    wait_for("reopen in every partition", lambda: is_applied_everywhere(world.admin.send(command, request_id)))
    accepted(world, bid(world, world.member().sbe))


@action()
def cancel_and_block(world: World) -> None:
    member = world.member()
    firm = str(member.firm)
    targets = {"session": member.sbe.name, "user": firm, "firm": firm, "account": member.account, "everyone": ""}
    scope = world.random.choice(list(targets))

    def is_in_scope(order: Order) -> bool:
        if scope == "session":
            return order.terms.session == member.sbe.name
        return scope == "everyone" or order.account == member.account

    for verb in ("block", "cancel", "kill"):
        accepted(world, bid(world, member.sbe))
        cancels(world, mass_action(verb, scope, targets[scope]), (lambda _: False) if verb == "block" else is_in_scope)
        if verb != "cancel":
            rejected(world, bid(world, member.sbe), "Blocked")
            world.execute(mass_action("unblock", scope, targets[scope]))


@action()
def cancel_one_order(world: World) -> None:
    accepted(world, bid(world, world.member().sbe))
    world.settle()
    *_, (order_id, order) = world.trading.open_orders().items()
    cancels(world, cancel_order(order_id), lambda other: other is order)
    world.execute(cancel_order(order_id), "NotActive")


@action()
def bust_trade(world: World) -> None:
    cross(world)
    trade_id = max(world.trading.trades())
    world.execute(market("bust", trade_id=trade_id))
    world.execute(market("bust", trade_id=trade_id), "UnknownTrade")
    world.settle()
    require(trade_id in world.model.trading.busted, f"no client was told of the bust of trade {trade_id}")
