"""Patterns of frequent messages. Prices are in cents and quantities in lots, as in the requests."""

from collections.abc import Callable
from typing import NamedTuple

from comparison.requests import CENT, LOT
from comparison.transcript import Step, as_pattern, without_counters
from model.amounts import decimal

CANCEL_TEXTS = {
    "MassCancel": "mass cancel",
    "DeadMan": "dead-man timer (5023) expired",
    "AuctionOver": "the auction is over",
}


class Report(NamedTuple):
    fix: str
    sbe: str

    def to(self, session: str) -> str:
        return self.sbe if session.startswith("SBE") else self.fix


def reports(by_session: dict[str, list[Report]]) -> dict[str, list[str]]:
    return {session: [report.to(session) for report in sent] for session, sent in by_session.items()}


def accepted(order: str) -> Report:
    return Report(f"8|11={order}|150=0", f"ExecutionReportNew|clOrdId={order}")


def filled(order: str, qty: int, price: int, *, left: int = 0) -> Report:
    """Has OrdStatus instead of ExecType, which differs in FIX 4.2."""
    return Report(
        f"8|11={order}|39={1 if left else 2}|32={qty}|31={decimal(price * CENT)}|151={left}",
        f"ExecutionReportTrade|clOrdId={order}|lastQty={qty * LOT}|lastPx={price * CENT}|leavesQty={left * LOT}",
    )


def cancelled(order: str, cause: str = "MassCancel") -> Report:
    return Report(
        f"8|11={order}|150=4|58={CANCEL_TEXTS[cause]}", f"ExecutionReportCanceled|clOrdId={order}|cause={cause}"
    )


def mass_cancel_report(orders: int) -> Report:
    return Report(f"r|533={orders}", f"MassActionReport|affected={orders}")


def on_feed(kind: str, qty: int, price: int) -> str:
    return f"{kind}|qty={qty * LOT}|price={price * CENT}"


def executed(side: str, qty: int, price: int, *, left: int = 0) -> str:
    return f"{on_feed('OrderExecute', qty, price)}|side={side}|leavesQty={left * LOT}"


def deleted(*sides: str) -> list[str]:
    return [f"OrderDelete|side={side}" for side in sides]


def as_before(earlier: Step, session: str) -> list[str]:
    return [as_pattern(message) for message in without_counters(earlier.received[session])]


def with_last(session: str, pattern: str) -> Callable[[Step], list[str]]:
    """Only the last message of the step changes."""
    return lambda earlier: [*as_before(earlier, session)[:-1], pattern]
