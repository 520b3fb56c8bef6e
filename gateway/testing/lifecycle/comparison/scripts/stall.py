"""One write to the journal is slow, while members with cancel on disconnect stay connected."""

import time

from comparison.requests import Order
from comparison.scripts.trading import SYMBOLS, cancel_all, clear_books
from comparison.stage import Stage
from deployment.faults import hung_disk
from scripts.rig.failure import require

# Well above the timeout of a link, and far below `outage_ms`.
STALL_S = 3
SESSIONS = ("FIX-GUARDED", "SBE-GUARDED")


def stall_journals(stage: Stage) -> None:
    clear_books(stage)
    with stage.step("log on"):
        for session in SESSIONS:
            stage.log_on(session, cancels_on_disconnect=True)
    for partition in stage.venue.partitions:
        _rest_orders(stage, f"stall{partition}")
        with stage.step(f"stall of partition {partition}"):
            _stall(stage, partition)
            cancel_all(stage, SESSIONS)

    # Proves that the protection was on.
    _rest_orders(stage, "disconnect")
    for session in SESSIONS:
        with stage.step(f"disconnect of {session}"):
            stage.members.pop(session).close()
            for symbol in SYMBOLS:
                stage.await_feed(f"OrderDelete|instrument={symbol}")


def _rest_orders(stage: Stage, name: str) -> None:
    with stage.step(f"orders before {name}") as step:
        for session in SESSIONS:
            stage.send(session, *(Order(f"{name}-{symbol}", symbol, "Buy", 1, 9000) for symbol in SYMBOLS))
    require(len(step.find("feed", "OrderAdd")) == len(SESSIONS) * len(SYMBOLS), "an order does not rest")


def _stall(stage: Stage, partition: int) -> None:
    sender = stage.members["FIX44"]
    order = Order(f"slow{partition}", SYMBOLS[partition - 1], "Sell", 1, 11_000)
    # A further partition halts, and accepts an order only if it happens to be in the stalled write.
    # The cancel of an unknown order has the same response either way.
    request = order if partition == 1 else order.cancel(f"cancel-{order.name}")
    with hung_disk(stage.venue.leader(partition)):
        stage.send_only("FIX44", request)
        time.sleep(STALL_S)
        sender.poll()
        require(not sender.received, "the request was answered while the journal stalled")
    sender.await_message()
    sender.synchronize()
    stage.venue.await_trading()
