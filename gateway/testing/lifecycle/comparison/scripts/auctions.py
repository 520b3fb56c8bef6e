"""Call auctions: random books of limit orders, and fixed books in which market orders decide the price."""

import time

from comparison.configuration import CALL
from comparison.requests import MassCancel, Order
from comparison.scripts.trading import TRADERS
from comparison.stage import Stage
from scripts.rig.failure import require


def with_limit_orders(stage: Stage) -> None:
    for number, (call, phase) in enumerate([("opening-auction", "Continuous"), ("closing-auction", "Closed")] * 2):
        enter_call(stage, f"call {number}", call)
        uncross(stage, f"uncross {number}", "CALL", phase)


def with_market_orders(stage: Stage) -> None:
    enter_call(stage, "deep book: limit orders", "opening-auction")
    with stage.step("deep book: call"):
        for session, side in (("FIX42", "Buy"), ("SBE", "Sell")):
            stage.send(session, Order("deep", "CALL", side, stage.random.randint(1, 20), None))
        _await_indicative()
    uncross(stage, "deep book: uncross", "CALL", "Continuous")

    # The market is quoted 10 % above the last price.
    with stage.step("gap: call"):
        stage.operate("phase GAP opening-auction")
        stage.send("FIX44", Order("gap-bid", "GAP", "Buy", 300, 10_990), Order("gap-offer", "GAP", "Sell", 300, 11_010))
        stage.send("SBE", *(Order(f"gap-{side}", "GAP", side, 500, None, "AtTheOpening") for side in ("Buy", "Sell")))
        _await_indicative()
    uncross(stage, "gap: uncross", "GAP", "Continuous")

    # Only a far bid could take the last lot.
    with stage.step("forgotten bid: call"):
        stage.operate("phase THIN closing-auction")
        stage.send("SBE", Order("near", "THIN", "Buy", 1000, 9990), Order("far", "THIN", "Buy", 1, 5100))
        stage.send("FIX44", Order("close", "THIN", "Sell", 1001, None, "AtTheClose"))
        _await_indicative()
    uncross(stage, "forgotten bid: uncross", "THIN", "Closed")

    # The first market order starts the auction, and competes with the second.
    with stage.step("volatility auction"):
        stage.send("SBE", Order("high", "JUMP", "Sell", 100, 10_300))
        stage.send("FIX44", *(Order(name, "JUMP", "Buy", 100, None) for name in ("first", "second")))
        stage.await_feed("TradingStatus|instrument=JUMP|phase=Continuous")
    stage.require_seen("feed", "AuctionResult|instrument=JUMP")

    # Nothing can trade with this order, and it is not displayed.
    with stage.step("no match: empty call"):
        stage.operate("phase THIN opening-auction")
    with stage.step("no match: market order"):
        stage.send("FIX44", Order("alone", "THIN", "Sell", 500, None, "AtTheOpening"))
        _await_indicative()


def enter_call(stage: Stage, name: str, phase: str) -> None:
    """Fills the order book of CALL with random limit orders, of which some cross."""
    between = stage.random.randint
    with stage.step(name) as step:
        stage.operate(f"phase CALL {phase}")
        for session in TRADERS:
            terms = [("Buy", 10_001), ("Sell", 9999)]
            terms += [(side, between(9990, 10_010)) for side in ("Buy", "Sell") * 2]
            orders = [Order(stage.new_name(), "CALL", side, between(10, 40), price) for side, price in terms]
            stage.send(session, *orders)
        _await_indicative()
    require(step.find("feed", "AuctionIndicative"), "the call has no indicative price")


def uncross(stage: Stage, name: str, symbol: str, phase: str) -> None:
    with stage.step(name) as step:
        stage.operate(f"phase {symbol} {phase.lower()}")
        stage.await_feed(f"TradingStatus|instrument={symbol}|phase={phase}")
        for session in TRADERS:
            stage.send(session, MassCancel(stage.new_name(), symbol))
    require(step.find("feed", "AuctionResult"), "the auction has no result")


def _await_indicative() -> None:
    """Afterwards the timer is due, so it fires before the step's marker. A longer pause changes nothing."""
    time.sleep(2 * CALL["indicative_ms"] / 1000)
