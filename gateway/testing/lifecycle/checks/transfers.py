"""Money across partitions: the state of each transfer, and the conservation of every asset."""

import sqlite3
from collections import Counter
from contextlib import closing

from checks.records import ACCOUNT, sql
from checks.registry import check
from expect import same
from model.amounts import ONE, nonzero, units
from model.transfers import IN_TRANSIT
from scripts.rig.waiting import TIMEOUT_S
from world import World

NEWEST = 2


@check(may_lag=True, every_step=True, partitions_min=2)
def conservation(world: World) -> None:
    """Placed funds and those in transit add up to each account's balance, and with the fees to the net deposits."""
    model = world.model
    owned: Counter[tuple[str, str]] = Counter()
    deposited: Counter[str] = Counter()
    found: Counter[str] = Counter()
    for number, funds in model.funds.items():
        deposited.update(funds.deposited)
        owned.update(world.read_placed(number))
        if number in world.rig.lost:
            found.update(funds.fees)
            continue
        with world.rig.select(number):
            for row in world.admin.show("transfers"):
                owned[row["to"], row["asset"]] += units(row["amount"])
            for row in world.admin.show("fees"):
                found[row["asset"]] += units(row["fees"])
    for move in model.transfers.of_clients:
        owned[move.payee, move.asset] += move.amount if move.state == IN_TRANSIT else 0
    same("funds placed and in transit", nonzero(owned), nonzero(model.balances()))
    for (_, asset), amount in owned.items():
        found[asset] += amount
    same("all funds of the venue", nonzero(found), nonzero(deposited))


@check(may_lag=True, per_partition=True, partitions_min=2)
def states(world: World) -> None:
    """Lists those in transit, and looks up the newest transfers and a random one."""
    sent = [it for it in world.model.transfers.booked.values() if it.source == world.partition]
    found = {
        row["reference"]: (units(row["amount"]), row["asset"], row["from"], row["to"], row["toPartition"])
        for row in world.admin.show("transfers")
    }
    expected = {
        it.reference: (it.amount, it.asset, it.payer, it.payee, it.target) for it in sent if it.state == IN_TRANSIT
    }
    same("transfers in transit", found, expected)
    for it in sent[-NEWEST:] + world.random.sample(sent, min(1, len(sent))):
        booking = world.admin.query(f"get ledger {it.reference}", f"ledger/{it.reference}")
        entry = booking["entry"]
        found_entry = (booking["state"], booking["to_partition"], units(entry["amount"]), entry["from"], entry["to"])
        same(f"transfer {it.reference}", found_entry, (it.state, it.target, it.amount, it.payer, it.payee))


@check(may_lag=True, every_step=True, per_partition=True, partitions_min=2)
def recorded_transfers(world: World) -> None:
    joined = "bookings JOIN accounts ON account = COALESCE(from_account, to_account)"
    rows = sql(world, f"SELECT kind, reference, {ACCOUNT}, asset, amount_e8 FROM {joined} WHERE kind LIKE 'transfer-%'")
    same("recorded transfers", Counter((*row[:4], int(row[4])) for row in rows), Counter(world.funds.transfers))


@check(may_lag=True, partitions_min=2)
def recorded_totals(world: World) -> None:
    """The views of the whole venue. SQLite computes them as floats, so the model's sums are divided alike."""
    with closing(sqlite3.connect(":memory:", TIMEOUT_S)) as database:
        database.executescript((world.rig.directory / "records-venue.sql").read_text())
        in_transit = dict(database.execute("SELECT asset, amount FROM in_transit"))
        rows = database.execute("SELECT firm || '/' || account, asset, balance FROM total_balances").fetchall()
    totals = world.model.balances()
    same("recorded funds that no account owns", nonzero(in_transit), {})
    found = nonzero({(account, asset): balance for account, asset, balance in rows})
    same("recorded total balances", found, {key: float(amount) / ONE for key, amount in nonzero(totals).items()})
