"""Plants faults that the checks must find. Each is undone, after which the same checks must pass."""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from functools import partial

from actions.trading import MID, accepted, bid
from actions.transfers import await_arrival, execute, prepare
from checks import admin, credentials, feed, records, transfers, web
from checks.registry import Compare
from clients.commands import Command, change, ledger
from deployment import FILE_PASSWORD
from expect import eventually
from model.trading import Report
from model.transfers import CREDITED
from scripts.rig.failure import Mismatch
from scripts.rig.waiting import wait_for
from world import World


@contextmanager
def unnoticed_deposit(world: World) -> Iterator[list[Compare]]:
    with _unnoticed(world, ledger("deposit", 1, "USD", world.name("ref-"), {"to": world.member().account})):
        yield [admin.balances, admin.positions_and_fees, web.balances, records.balances, records.bookings]


@contextmanager
def unnoticed_tick_change(world: World) -> Iterator[list[Compare]]:
    with _unnoticed(world, change("instrument", world.first_symbol, tick="0.005")):
        audit_trails: list[Compare] = [admin.audit_trail, records.audit_trail]
        yield [admin.reference_data, feed.instruments, web.instruments, records.reference_data, *audit_trails]


@contextmanager
def lost_fill(world: World) -> Iterator[list[Compare]]:
    member, deliver = world.member(), world.model.trading.apply
    lost: list[Report] = []
    # Sweeps the offers, so that the next sell order fills completely against this bid.
    offered = sum(order.leaves for order in world.trading.open_orders().values())
    sweep = bid(world, member.sbe, price=2 * MID)
    accepted(world, replace(sweep, qty=sweep.qty + offered))
    world.settle()
    member.fix.on_report = lambda report: lost.append(report) if report.kind == "Trade" else deliver(report)
    accepted(world, replace(bid(world, member.fix, price=2 * MID), side="Sell"))
    world.settle()
    member.fix.on_report = deliver
    of_web: list[Compare] = [web.books, web.open_orders, web.own_fills]
    yield [admin.balances, admin.reservations, admin.open_orders, feed.books_and_trades, records.orders, *of_web]
    deliver(*lost)


@contextmanager
def deleted_record(world: World) -> Iterator[list[Compare]]:
    trade_id, _ = world.random.choice(list(world.trading.fills))
    # A database that release 0.2.0 has begun has the compact layout, where `fills` is a view.
    layout = "SELECT (SELECT is_compact FROM progress) FROM (SELECT 1 AS is_compact) a"
    is_compact = records.sql(world, layout) == [(1,)]
    table = "fills_stored" if is_compact else "fills"
    one_side = f"trade_id = ?1 AND side = (SELECT MIN(side) FROM {table} WHERE trade_id = ?1)"
    (row,) = records.sql(world, f"DELETE FROM {table} WHERE {one_side} RETURNING *", trade_id)
    yield [records.trades]
    records.sql(world, f"INSERT INTO {table} VALUES ({', '.join('?' * len(row))})", *row)


@contextmanager
def resurrected_password(world: World) -> Iterator[list[Compare]]:
    session = world.sessions["FIX1"]
    current, session.secret = session.secret, FILE_PASSWORD
    world.execute(change("session", session.name, password=FILE_PASSWORD))
    yield [credentials.revoked]
    world.execute(change("session", session.name, password=current))
    session.secret = current


@contextmanager
def transfer_credited_twice(world: World) -> Iterator[list[Compare]]:
    """The second credit is a deposit of which the model is not told."""
    instruction = execute(world, prepare(world, "http", 1, world.partition))
    await_arrival(world, instruction, CREDITED)
    it = instruction.transfer
    with _unnoticed(world, ledger("deposit", it.amount, it.asset, world.name("ref-"), {"to": it.payee})):
        of_records: list[Compare] = [transfers.recorded_totals, records.balances, records.bookings]
        of_admin: list[Compare] = [admin.balances, admin.exported_balances, admin.positions_and_fees]
        yield [transfers.conservation, web.balances, *of_admin, *of_records]


def verify(world: World) -> None:
    """Plants them in the last partition."""
    faults = [unnoticed_deposit, unnoticed_tick_change, lost_fill, deleted_record, resurrected_password]
    partitions = len(world.rig.partitions)
    for fault in faults + ([transfer_credited_twice] if partitions > 1 else []):
        with world.rig.select(partitions), fault(world) as checks:
            for check in checks:
                subject = f"{check.__module__}.{check.__name__} to find the planted {fault.__name__}"
                wait_for(subject, partial(_fails, check, world))
        for check in checks:
            eventually(partial(check, world))
        print(f"found the planted {fault.__name__}")


@contextmanager
def _unnoticed(world: World, command: Command) -> Iterator[None]:
    """Executes a command, but tells the model only afterwards."""
    request_id, command = world.name("request-"), world.addressed(command)
    response = world.admin.send(command, request_id)
    yield
    world.record(request_id, command, response)


def _fails(check: Compare, world: World) -> bool:
    try:
        check(world)
    except Mismatch:
        return True
    return False
