"""What cancels an order: the dead-man timer and a throttled session do, and a journal stall does not."""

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
from comparison.scripts import stall, throttling
from comparison.scripts.trading import SYMBOLS
from comparison.transcript import END_OF_EVENT


def _dead_man() -> Intended:
    price = 10_000
    bought = filled("bid", 1, price, left=99)
    expired = cancelled("bid", "DeadMan")
    sessions = {
        "FIX-GUARDED": [bought, expired, mass_cancel_report(0)],
        "FIX-COPY": [accepted("hit"), bought, filled("hit", 1, price), expired],
    }
    feed = [on_feed("TradeSummary", 1, price), executed("Buy", 1, price, left=99), *deleted("Buy", "Sell")]
    return Intended(
        release="0.4.0",
        reason="The response to a venue's TestRequest does not restart the dead-man timer",
        script="dead-man",
        step="silence",
        sends=reports(sessions) | {"feed": feed},
    )


def _throttled_replace(symbol: str) -> Intended:
    throttled = Report(f"j|45=repriced-{symbol}|380=0", f"BusinessReject|refSeqNum=repriced-{symbol}|throttled=1")
    found = Report(
        f"8|11=cancel-{symbol}|41=bid-{symbol}|150=4",
        f"ExecutionReportCanceled|clOrdId=cancel-{symbol}|origClOrdId=bid-{symbol}|cause=Client",
    )
    sessions = {session: [throttled, found, mass_cancel_report(0)] for session in throttling.SESSIONS}
    return Intended(
        release="0.4.0",
        reason="A cancel finds its order by the ClOrdID of a throttled replace",
        script="throttling",
        step=f"cancel after a throttled replace in {symbol}",
        sends=reports(sessions | {"FIX-COPY": [found, found]}),
    )


def _stall(partition: int) -> Intended:
    """All orders rest until their sessions' mass cancels, each of which is an event of its own on the feed."""
    cancels = [cancelled(f"stall{partition}-{symbol}") for symbol in SYMBOLS]
    sessions = {session: [*cancels, mass_cancel_report(2)] for session in stall.SESSIONS}
    sessions |= {"SBE-COPY": cancels, "FIX-COPY": cancels}
    first, second = ([f"OrderDelete|instrument={symbol}|flags={END_OF_EVENT}"] * 2 for symbol in SYMBOLS)
    if partition == 1:
        sessions["FIX-COPY"] = [accepted("slow1"), *cancels]
        feed = [on_feed("OrderAdd|side=Sell", 1, 11_000), *first, *second]
    else:
        feed = [*first, *_recovery_of_second_partition(), *second]
    return Intended(
        release="0.4.0",
        reason="A journal stall shorter than `outage_ms` is no disconnect",
        script="stall",
        step=f"stall of partition {partition}",
        sends=reports(sessions) | {"feed": feed},
        venues="*-2",
    )


def _recovery_of_second_partition() -> list[str]:
    """As before, its stall begins a recovery with the cause `link` (docs/outages.md)."""
    return [
        f"TradingStatus|instrument={symbol}|phase={phase}|reason=Start"
        for phase in ("Halted", "Continuous")
        for symbol in ("TWO", "CALL", "THIN", "JUMP")
    ]


ENTRIES = [_dead_man(), *map(_throttled_replace, SYMBOLS), _stall(1), _stall(2)]
