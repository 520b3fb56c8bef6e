"""Reductions while a request waits for funds: "Funds for orders" in docs/partitions.md."""

from functools import partial

from comparison.differences import Intended
from comparison.intended.patterns import (
    Report,
    accepted,
    cancelled,
    deleted,
    executed,
    filled,
    mass_cancel_report,
    on_feed,
    reports,
)
from comparison.requests import CENT, LOT
from comparison.scripts.funds import SESSIONS

_entry = partial(Intended, release="0.4.0", script="funds", venues="*-2")


def _two_replaces(session: str) -> Intended:
    superseded = Report(
        "9|11=raised|41=bid|39=0|434=2|102=99|58=superseded by a later replace while it waited for funds",
        "BusinessReject|refSeqNum=raised|refId=raised|reason=110",
    )
    reduced = Report(
        "8|11=lowered|41=bid|150=5|44=99|151=10",
        f"ExecutionReportReplaced|clOrdId=lowered|origClOrdId=bid|price={9900 * CENT}|leavesQty={10 * LOT}",
    )
    return _entry(
        reason="A superseded replace is rejected before the report of the reduction",
        step=f"two replaces of {session}",
        sends=reports({session: [superseded, reduced]}),
    )


def _reduced_offer(session: str) -> Intended:
    """Only the bid leaves the book during the wait. So the offer trades, and is the older side at the mass cancel."""
    price = 10_100
    acknowledged = Report("AI|117=2|297=0", "QuoteAck|quoteId=2|withdrawn=1|bidReason=0|offerReason=0")
    sold = filled("2/4S", 1, price, left=4)
    quote_ends = [cancelled("2/4S"), cancelled("2/4B")]
    lift = accepted(f"lift-{session}")
    bought = filled(f"lift-{session}", 1, price)
    rival_ends = cancelled(f"behind-{session}")
    sessions = {
        session: [acknowledged, sold, *quote_ends, mass_cancel_report(2)],
        "FIX44": [lift, bought, rival_ends, mass_cancel_report(1)],
    }
    if session == "FIX-FUNDED":
        sessions["FIX-COPY"] = [lift, sold, bought, *quote_ends, rival_ends]
    else:
        sessions["FIX-COPY"] = [lift, bought, rival_ends]
        sessions["SBE-COPY"] = [sold, *quote_ends]
    feed = [
        f"OrderReduce|side=Sell|qty={5 * LOT}",
        *deleted("Buy"),
        on_feed("OrderAdd|side=Buy", 90_000, 9900),
        on_feed("TradeSummary", 1, price),
        executed("Sell", 1, price, left=4),
        *deleted("Sell", "Buy", "Sell"),
    ]
    return _entry(
        reason="A side that a waiting quote reduces at the same price keeps its place",
        step=f"reduced offer of {session}",
        sends=reports(sessions) | {"feed": feed},
    )


ENTRIES = [*map(_two_replaces, SESSIONS), *map(_reduced_offer, SESSIONS)]
