"""An application hangs while its bid is hit. Its FIX engine still responds to TestRequests.

The FIX session has a daily reset, so a fill brings it a TestRequest. The timer of a silent SBE
session is the clock of the script:

    0 s  last requests    2.5 s  fill    5 s  the FIX timer is due    5.2 s  the SBE timer expires

A timer that the TestRequest has restarted is not due before 7.5 s, so both margins exceed 2 s.
"""

import time

from comparison.requests import Order
from comparison.scripts.trading import cancel_all, clear_books
from comparison.stage import Stage

TIMER_MS = 5000


def hang(stage: Stage) -> None:
    clear_books(stage)
    with stage.step("guarded orders"):
        stage.log_on("FIX-GUARDED", dead_man_ms=TIMER_MS)
        stage.log_on("SBE-GUARDED", dead_man_ms=TIMER_MS + 200)
        stage.send("FIX-GUARDED", Order("bid", "TWO", "Buy", 100, 10_000))
        stage.send("SBE-GUARDED", Order("clock", "TWO", "Sell", 1, 11_000))
    with stage.step("silence"):
        halfway = time.monotonic() + TIMER_MS / 2000
        stage.listen_until("half of the timer", lambda: time.monotonic() > halfway)
        stage.send("FIX44", Order("hit", "TWO", "Sell", 1, 10_000, "ImmediateOrCancel"))
        stage.await_feed("OrderDelete|instrument=TWO|side=Sell")
        cancel_all(stage, ["FIX-GUARDED"])
    stage.require_seen("FIX-GUARDED", "8|11=bid|150=F")
    stage.require_seen("SBE-GUARDED", "ExecutionReportCanceled|clOrdId=clock")
