"""Funded accounts. Deposits are placed in partition 1, so requests for TWO wait while the venue fetches funds."""

from comparison import configuration
from comparison.requests import Order, Quote
from comparison.scripts.trading import SYMBOLS, cancel_all, clear_books, order_request
from comparison.stage import Stage
from scripts.rig.failure import require
from scripts.rig.waiting import wait_for

SESSIONS = ("FIX-FUNDED", "SBE-FUNDED")


def run_short(stage: Stage) -> None:
    clear_books(stage)
    with stage.step("small deposits"):
        for session in SESSIONS:
            _deposit(stage, session, "4000 USD")
            _deposit(stage, session, "40 COIN")
            stage.log_on(session)
    _trade_with_scarce_funds(stage)
    for session in SESSIONS:
        with stage.step(f"deposits of {session}"):
            _deposit(stage, session, "2000 USD")
            _deposit(stage, session, "1000 COIN")
        _replace_twice(stage, session)
        _reduce_one_side(stage, session)


def _trade_with_scarce_funds(stage: Stage) -> None:
    for _ in range(40):
        session = stage.random.choice(SESSIONS)
        with stage.step(f"scarce request {len(stage.steps)}"):
            stage.send(session, order_request(stage, session, stage.random.choice(SYMBOLS)))
    with stage.step("uncovered orders"):
        cancel_all(stage, SESSIONS)
        for session in SESSIONS:
            stage.send(session, Order("uncovered", "TWO", "Buy", 100, 10_000))
    stage.require_seen("FIX-FUNDED", "8|150=0", "8|11=uncovered|150=8")
    stage.require_seen("SBE-FUNDED", "ExecutionReportNew", "ExecutionReportRejected|clOrdId=uncovered")


def _replace_twice(stage: Stage, session: str) -> None:
    """The first replace waits for funds. The second is a reduction, and needs none."""
    bid = Order("bid", "TWO", "Buy", 10, 10_000)
    raised = bid.replaced("raised", 1000, 10_000)
    with stage.step(f"bid of {session}") as step:
        stage.send(session, bid)
        _deposit(stage, session, "1000000 USD")
    require(step.find("feed", "OrderAdd"), "the bid does not rest")
    waits = stage.venue.funds_waits()
    with stage.step(f"two replaces of {session}"):
        stage.send(session, raised, raised.replaced("lowered", 10, 9900))
    _require_wait(stage, waits)
    with stage.step(f"cancel the bid of {session}"):
        cancel_all(stage, [session])


def _reduce_one_side(stage: Stage, session: str) -> None:
    """A quote waits for the funds of its bid. A trade shows whether its reduced offer has kept its place."""
    with stage.step(f"quote of {session}"):
        stage.send(session, Quote("1", "TWO", 10, 9900, 10_100, 10))
        stage.send("FIX44", Order(f"behind-{session}", "TWO", "Sell", 10, 10_100))
        _deposit(stage, session, "100000000 USD")
    waits = stage.venue.funds_waits()
    with stage.step(f"reduced offer of {session}") as step:
        stage.send(session, Quote("2", "TWO", 90_000, 9900, 10_100, 5))
        stage.send("FIX44", Order(f"lift-{session}", "TWO", "Buy", 1, 10_100))
        cancel_all(stage, [session, "FIX44"])
    _require_wait(stage, waits)
    require(step.find("feed", "OrderExecute"), "no offer has traded")


def _deposit(stage: Stage, session: str, amount: str) -> None:
    stage.operate(f"deposit {amount} {configuration.SESSIONS[session]['firm']}/{session}")


def _require_wait(stage: Stage, waits_before: int) -> None:
    if len(stage.venue.partitions) > 1:
        wait_for("a wait for funds in the metrics", lambda: stage.venue.funds_waits() > waits_before)
