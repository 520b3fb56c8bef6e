"""Sessions that exceed `rate_soft`."""

import time

from comparison.members import UNRECORDED
from comparison.requests import Order, Quote, Status
from comparison.scripts.trading import SYMBOLS, cancel_all, clear_books
from comparison.stage import Stage
from scripts.rig.failure import require

RATE_SOFT = 40
SESSIONS = ("FIX44", "SBE")
# Empties the session's token bucket, so the rest of the same burst is throttled.
FILLER = [Status(UNRECORDED, "MARK1")] * (RATE_SOFT + 5)


def throttle(stage: Stage) -> None:
    clear_books(stage)
    for symbol in SYMBOLS:
        plain = Order(f"plain-{symbol}", symbol, "Buy", 5, 9000)
        bid = Order(f"bid-{symbol}", symbol, "Buy", 5, 9100)
        repriced = bid.replaced(f"repriced-{symbol}", 5, 9200)
        time.sleep(1)  # Refills the buckets. A longer pause changes nothing.
        with stage.step(f"orders in {symbol}") as step:
            for session in SESSIONS:
                stage.send(session, plain, bid)
        require(len(step.find("feed", "OrderAdd")) == 2 * len(SESSIONS), "an order does not rest")

        with stage.step(f"throttled order and quote in {symbol}"):
            excess = Order(f"excess-{symbol}", symbol, "Buy", 1, 9000)
            quote = Quote(stage.new_name(), symbol, 1, 9000, 11_000, 1)
            for session in SESSIONS:
                stage.send(session, *FILLER, excess, quote, plain.cancel(f"cancel-plain-{symbol}"))
        stage.require_seen("FIX44", f"j|45={excess.name}|380=0")
        stage.require_seen("SBE", f"BusinessReject|refSeqNum={excess.name}")

        with stage.step(f"cancel after a throttled replace in {symbol}") as step:
            for session in SESSIONS:
                stage.send(session, *FILLER, repriced, repriced.cancel(f"cancel-{symbol}"))
            time.sleep(0.2)  # Some releases throttle mass cancels too.
            cancel_all(stage, SESSIONS)
        require(not step.find("feed", "OrderAdd"), "a replace was not throttled")
