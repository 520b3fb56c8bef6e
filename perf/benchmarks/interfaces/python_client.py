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


def order() -> None:
    """An immediate-or-cancel bid that finds no seller, with both of its reports."""
    immediate = portcullis.TimeInForce.IMMEDIATE_OR_CANCEL
    session().new_order("ACME", portcullis.Side.BUY, quantity=5, price="1.25", time_in_force=immediate)
    for kind in (portcullis.ReportKind.NEW, portcullis.ReportKind.CANCELED):
        report = session().poll(TIMEOUT_S)
        if not report or report.kind != kind:
            sys.exit(f"expected a report of the kind {kind.name}, and got {report}")


def book(depth: int | None) -> None:
    if not feed().book("BTC-USD", depth=depth):
        sys.exit("the book is not live")


CALLS: dict[str, Callable[[], None]] = {"order": order, "book(10)": partial(book, 10), "book()": partial(book, None)}


def main() -> None:
    for line in sys.stdin:
        name, count = line.split()
        before_ns = time.process_time_ns()
        for _ in range(int(count)):
            CALLS[name]()
        print((time.process_time_ns() - before_ns) / 1000 / int(count), flush=True)


if __name__ == "__main__":
    main()
