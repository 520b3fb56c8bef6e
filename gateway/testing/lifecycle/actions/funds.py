"""Ledger entries of every kind, and those that must be rejected."""

from dataclasses import replace

from actions.registry import action
from actions.trading import cross
from clients.commands import adjust, change, ledger, market, reverse
from expect import same
from model.amounts import ONE
from scripts.rig.waiting import wait_for
from world import World


def fund(world: World, account: str, asset: str) -> None:
    """Deposits more than trading can use up."""
    world.execute(ledger("deposit", 10**7 * ONE, asset, world.name("ref-"), {"to": account}))


@action()
def move_funds(world: World) -> None:
    payer, payee = (member.account for member in world.random.sample(world.members, 2))
    asset, amount, reference = (
        world.random.choice(["USD", world.first_base_asset]),
        world.random.randint(1, 99 * ONE),
        world.name("ref-"),
    )
    deposit = ledger("deposit", amount, asset, reference, {"to": payer})
    world.execute(deposit)
    world.execute(deposit, "AlreadyBooked")
    world.execute(ledger("deposit", amount + 1, asset, reference, {"to": payer}), "ReferenceReused")
    world.execute(ledger("transfer", 2 * amount, asset, world.name("ref-"), {"from": payer, "to": payee}))
    available = world.model.available(payee, asset)
    reference = world.name("ref-")
    world.execute(ledger("withdrawal", available + 1, asset, reference, {"from": payee}), "InsufficientBalance")
    world.execute(ledger("withdrawal", amount, asset, reference, {"from": payee}))


@action()
def hold_funds(world: World) -> None:
    """A suspended account can only settle its holds. A part stays held for the rest of the run."""
    account, hold, part = world.member().account, world.name("ref-"), world.random.randint(1, 99 * ONE)
    world.execute(ledger("hold", 3 * part, "USD", hold, {"from": account}))
    world.execute(change("account", account, status="suspended"))
    world.execute(ledger("hold", part, "USD", world.name("ref-"), {"from": account}), "NotActive")
    from_hold = {"from": account, "hold": hold}
    world.execute(ledger("release", part, "USD", world.name("ref-"), from_hold))
    world.execute(ledger("withdrawal", part, "USD", world.name("ref-"), from_hold))
    world.execute(ledger("release", part + 1, "USD", world.name("ref-"), from_hold), "InsufficientBalance")
    world.execute(change("account", account, status="active"))


@action()
def reverse_deposit(world: World) -> None:
    deposit = ledger("deposit", 7 * ONE, "USD", world.name("ref-"), {"to": world.member().account})
    world.execute(deposit)
    world.execute(reverse(deposit))
    world.execute(reverse(deposit), "AlreadyBooked")


@action("http")
def approve_and_reject(world: World) -> None:
    """A user of the CLI asks, and the admin key decides."""
    world.execute(change("asset", "BTC", approval_above="1000"))
    for verb in ("approve", "reject"):
        deposit = ledger("deposit", 1001 * ONE, "BTC", world.name("ref-"), {"to": world.member().account})
        (approval,) = world.execute(replace(deposit, route=""), "ApprovalPending")["data"]["approvals"]
        same("pending commands", [row["approval"] for row in world.admin.show("approvals")], [approval])
        world.execute(replace(market(verb, approval=approval), booking=deposit.booking if verb == "approve" else None))
    loosen = change("asset", "BTC", approval_above=None)  # This needs a second administrator too.
    (approval,) = world.execute(replace(loosen, route="", edits=[]))["data"]["approvals"]
    with world.rig.select(1):
        world.execute(replace(market("approve", approval=approval), edits=loosen.edits))
    wait_for("the threshold to end", lambda: not world.admin.query("get asset BTC", "assets/BTC").get("approval_above"))


@action()
def pay_out_fees(world: World) -> None:
    while world.funds.fees["USD"] < 100:
        cross(world)
    for payee in ({"to": world.member().account}, {}):
        world.execute(ledger("fee-payout", world.funds.fees["USD"] // 10, "USD", world.name("ref-"), payee))


@action("cli")
def adjust_without_reference(world: World) -> None:
    for verb in ("deposit", "withdraw"):
        world.execute(adjust(verb, world.random.randint(1, 99 * ONE), "USD", world.member().account))
