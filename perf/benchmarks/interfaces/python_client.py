"""Times calls of the Python package that is on PYTHONPATH: python_client.py SBE_ADDRESS LINE_A LINE_B SNAPSHOT

`clients.py` runs it, and it imports nothing from the benchmarks. It reads lines of the form `CALL COUNT`, and responds
to each with its own CPU time for one call, in microseconds.
"""

import sys
import time
from collections.abc import Callable
from functools import cache, partial
from typing import Any

import portcullis  # type: ignore[import-not-found]

TIMEOUT_S = 60


@cache
def session() -> Any:
    return portcullis.Session([sys.argv[1]], "BINARY3", hmac_key="binary3")


@cache
def feed() -> Any:
    joined = portcullis.Feed(*sys.argv[2:], interface="127.0.0.1")
    deadline = time.monotonic() + TIMEOUT_S
    while not joined.book("BTC-USD", depth=1) and time.monotonic() < deadline:
        joined.poll(0.05)
    return joined


def expect(kind: Any, count: int = 1) -> None:
    for _ in range(count):
        report = session().poll(TIMEOUT_S)
        if not report or report.kind != kind:
            sys.exit(f"expected a report of the kind {kind.name}, and got {report}")


def bid(time_in_force: Any, *, flush: bool = True) -> Any:
    """It finds no seller."""
    return session().new_order("ACME", portcullis.Side.BUY, 5, "1.25", time_in_force=time_in_force, flush=flush)


def burst(count: int) -> int:
    """Sends resting orders together, and then reads their reports. Cancelling them is not timed."""
    before_ns = time.process_time_ns()
    orders = [bid(portcullis.TimeInForce.GOOD_TILL_CANCEL, flush=False) for _ in range(count)]
    session().flush()
    expect(portcullis.ReportKind.NEW, count)
    cpu_ns = time.process_time_ns() - before_ns
    for order in orders:
        session().cancel(order)
    expect(portcullis.ReportKind.CANCELED, count)
    return cpu_ns


def round_trip() -> None:
    bid(portcullis.TimeInForce.IMMEDIATE_OR_CANCEL)
    expect(portcullis.ReportKind.NEW)
    expect(portcullis.ReportKind.CANCELED)


def book(depth: int | None) -> None:
    if not feed().book("BTC-USD", depth=depth):
        sys.exit("the book is not live")


def repeat(call: Callable[[], None], count: int) -> int:
    before_ns = time.process_time_ns()
    for _ in range(count):
        call()
    return time.process_time_ns() - before_ns


# Each makes a number of calls, and returns their CPU time in nanoseconds.
CALLS: dict[str, Callable[[int], int]] = {
    "burst": burst,
    "round-trip": partial(repeat, round_trip),
    "book(10)": partial(repeat, partial(book, 10)),
    "book()": partial(repeat, partial(book, None)),
}


def main() -> None:
    for line in sys.stdin:
        name, count = line.split()
        print(CALLS[name](int(count)) / 1000 / int(count), flush=True)


if __name__ == "__main__":
    main()
