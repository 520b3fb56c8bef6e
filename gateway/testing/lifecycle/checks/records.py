"""The recorder's SQLite database (docs/records.md)."""

import json
import sqlite3
from collections import Counter
from contextlib import closing
from typing import Any

from checks.admin import compare_audit
from checks.registry import check
from expect import same
from model.amounts import nonzero, units
from model.reference import COLLECTIONS, SETTINGS
from scripts.rig.venue import Json
from scripts.rig.waiting import TIMEOUT_S
from world import World

ACCOUNT = "firm || '/' || name"


def sql(world: World, statement: str, *values: object) -> list[Any]:
    with closing(sqlite3.connect(world.rig.selected.database, TIMEOUT_S)) as database, database:
        return database.execute(statement, values).fetchall()


def sums(world: World, statement: str) -> dict[tuple[str, str], int]:
    return nonzero({(account, name): int(amount) for account, name, amount in sql(world, statement)})


@check(may_lag=True, every_step=True, per_partition=True)
def balances(world: World) -> None:
    """The booked balances, which no move between partitions changes."""
    funds = world.funds
    for table in ("balances", "ledger"):
        totals = f"SELECT {ACCOUNT}, asset, SUM(amount_e8) FROM {table} JOIN accounts USING (account)"
        same(f"recorded {table}", sums(world, f"{totals} WHERE account > 0 GROUP BY 1, 2"), nonzero(funds.booked))
        fees = sql(world, f"SELECT asset, SUM(amount_e8) FROM {table} WHERE account = 0 GROUP BY 1")
        same(f"fees in the recorded {table}", nonzero(dict(fees)), nonzero(funds.fees))
    same("unbalanced entries", sql(world, "SELECT seq FROM ledger GROUP BY seq, asset HAVING SUM(amount_e8) != 0"), [])
    same("commands set aside", sql(world, "SELECT * FROM set_aside"), [])


@check(may_lag=True, per_partition=True)
def trades(world: World) -> None:
    trading = world.trading
    columns = "trade_id, side, order_id, symbol, price_e8, quantity_e8, fee_e8"
    rows = sql(world, f"SELECT {columns} FROM fills JOIN instruments USING (instrument)")
    expected = {
        key: (fill.order_id, fill.symbol, fill.price, fill.qty, fill.fee) for key, fill in trading.fills.items()
    }
    same("recorded fills", {row[:2]: row[2:] for row in rows}, expected)
    same("recorded busts", {row[0] for row in sql(world, "SELECT trade_id FROM busts")}, trading.busted)
    joined = "positions JOIN accounts USING (account) JOIN instruments USING (instrument)"
    positions = sums(world, f"SELECT {ACCOUNT}, symbol, quantity_e8 FROM {joined}")
    same("recorded positions", positions, nonzero(trading.positions))


@check(may_lag=True, per_partition=True)
def candles(world: World) -> None:
    trading = world.trading
    expected: dict[str, tuple[int, int, int]] = {}
    for trade_id, (symbol, price, qty) in trading.trades().items():
        if trade_id not in trading.busted:
            high, low, volume = expected.get(symbol, (price, price, 0))
            expected[symbol] = (max(high, price), min(low, price), volume + qty)
    totals = "SELECT symbol, MAX(high_e8), MIN(low_e8), SUM(volume_e8) FROM candles JOIN instruments USING (instrument)"
    for seconds in (1, 86_400):
        rows = sql(world, f"{totals} WHERE seconds = ? GROUP BY 1", seconds)
        same(f"recorded candles of {seconds} s", {row[0]: row[1:] for row in rows}, expected)


@check(may_lag=True, per_partition=True)
def orders(world: World) -> None:
    columns = "order_id, comp_id, side, filled_e8, status IN ('New', 'PartiallyFilled')"
    rows = sql(world, f"SELECT {columns} FROM orders JOIN sessions USING (session)")
    expected = {
        order_id: (order.terms.session, order.terms.side, order.filled, order.leaves > 0)
        for order_id, order in world.trading.orders.items()
    }
    same("recorded orders", {row[0]: row[1:] for row in rows}, expected)


@check(may_lag=True, per_partition=True)
def reference_data(world: World) -> None:
    of_kind = world.model.reference.of_kind
    steps = {(symbol, units(fields["tick"]), units(fields["lot"])) for symbol, fields in of_kind("instrument").items()}
    same("recorded instruments", set(sql(world, "SELECT symbol, tick_e8, lot_e8 FROM instruments")), steps)
    same("recorded sessions", {row[0] for row in sql(world, "SELECT comp_id FROM sessions")}, set(of_kind("session")))
    accounts = sql(world, f"SELECT {ACCOUNT} FROM accounts WHERE account > 0 AND name != ''")
    same("recorded accounts", {row[0] for row in accounts}, set(of_kind("account")))


@check(may_lag=True, per_partition=True)
def bookings(world: World) -> None:
    accounts = dict(sql(world, f"SELECT account, {ACCOUNT} FROM accounts WHERE account > 0"))
    columns = "from_account, to_account, amount_e8, reference, asset, NULLIF(hold, '')"
    between_partitions = [(kind, reference) for kind, reference, *_ in world.funds.transfers]  # See `transfers`.
    rows = sql(world, f"SELECT kind, {columns} FROM bookings")
    rows = [row[1:] for row in rows if (row[0], row[4]) not in between_partitions]
    found = [(accounts.get(payer), accounts.get(payee), int(amount), *rest) for payer, payee, amount, *rest in rows]
    expected = [
        (entry.get("from"), entry.get("to"), units(entry["amount"]), *map(entry.get, ("reference", "asset", "hold")))
        for entry in [*world.funds.entries.values(), *world.funds.reversals]
    ]
    same("recorded bookings", Counter(found), Counter(expected))


@check(may_lag=True, per_partition=True)
def audit_trail(world: World) -> None:
    columns = ["seq", "request_id", "author", "command", "arguments", "result", "affected"]
    rows = sql(world, f"SELECT {', '.join(columns)} FROM audit")
    entries: dict[int, Json] = {
        row[0]: dict(zip(columns, row, strict=True), sequence=row[0], changes=[]) for row in rows
    }
    statement = "SELECT seq, kind, name, value_before, value_after, effects FROM audit_changes ORDER BY seq, entry"
    for sequence, kind, name, *cells in sql(world, statement):
        if sequence in entries and kind in [*COLLECTIONS, *SETTINGS]:
            values = zip(("before", "after", "effects"), (json.loads(cell or "null") for cell in cells), strict=True)
            entries[sequence]["changes"].append({"kind": kind, "id": name or ""} | {k: v for k, v in values if v})
    compare_audit("recorded audit trail", world, list(entries.values()))
