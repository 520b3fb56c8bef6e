"""The examples of earlier releases run unchanged with the current package and venue."""

from __future__ import annotations

import contextlib
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Callable, Iterator
from pathlib import Path

from portcullis import Feed, Side
from venue import GROUPS, PROGRAM, ROOT, Host, log_on, run, wait_until

RELEASED = ROOT / "gateway/clients/released"
# A subset of the certification, for speed: orders, rejects, busts and recovery.
CERTIFICATION_CASES = ["order-lifecycle", "order-reject", "cancel-reject", "bust", "lost-order", "reconnect"]


class ReleasedExamples(unittest.TestCase):
    def test_every_example_works(self) -> None:
        examples = sorted(RELEASED.glob("*/*.py"))
        self.assertTrue(examples)
        for example in examples:
            with self.subTest(str(example.relative_to(RELEASED))):
                # An example without a check fails here.
                getattr(self, f"check_{example.stem}")(example)

    def check_certify(self, example: Path) -> None:
        cases = [f"--case={case}" for case in CERTIFICATION_CASES]
        run(PROGRAM, "certify", "--timeout=60s", "--protocol=sbe", *cases, "--", sys.executable, example)

    def check_first_trade(self, example: Path) -> None:
        host = Host()
        with host.running():
            self.assertEqual(run(sys.executable, example, host.address), "5 ACME traded at 100.25\n")

    def check_live_book(self, example: Path) -> None:
        host = Host()
        with host.running(), log_on([host], 1) as session, running(example, *GROUPS) as wait_for_line:
            session.new_order("ACME", Side.BUY, 7, "99.5")
            wait_for_line("ACME bids [7 @ 99.5] asks []")
            session.new_order("ACME", Side.SELL, 3, "100.5")
            wait_for_line("ACME bids [7 @ 99.5] asks [3 @ 100.5]")

    def check_market_maker(self, example: Path) -> None:
        host = Host()
        with contextlib.ExitStack() as stack:
            stack.enter_context(host.running())
            taker = stack.enter_context(log_on([host], 2))
            anchor = stack.enter_context(log_on([host], 3))
            feed = stack.enter_context(Feed(*GROUPS, interface="127.0.0.1"))
            wait_for_line = stack.enter_context(running(example, host.address, *GROUPS))
            wait_for_line("position 0")

            # It joins the best prices with one lot.
            anchor.new_order("ACME", Side.BUY, 2, 98)
            anchor.new_order("ACME", Side.BUY, 2, 99)
            anchor.new_order("ACME", Side.SELL, 2, 101)
            wait_until(lambda: levels(feed) == ["3 @ 99", "2 @ 98", "3 @ 101"], "the quote")

            # It counts a fill, and joins the next bid.
            taker.new_order("ACME", Side.SELL, 3, 99)
            wait_for_line("position 1")
            wait_until(lambda: levels(feed) == ["3 @ 98", "3 @ 101"], "the quote after a fill")


def levels(feed: Feed) -> list[str]:
    """The current bids of ACME, then its asks."""
    while feed.poll(0):
        pass
    book = feed.book("ACME", depth=3)
    return [f"{level.quantity} @ {level.price}" for level in (*book.bids, *book.asks)] if book else []


@contextlib.contextmanager
def running(example: Path, *arguments: str) -> Iterator[Callable[[str], None]]:
    """Yields a function that waits until the example has printed a line."""
    with tempfile.NamedTemporaryFile() as file:
        output = Path(file.name)
        process = subprocess.Popen([sys.executable, str(example), *arguments], stdout=file, stderr=file)

        def has_printed(line: str) -> bool:
            assert process.poll() is None, f"{example.name} has exited"
            return line in output.read_text().splitlines()

        try:
            yield lambda line: wait_until(lambda: has_printed(line), line)
        except Exception:
            print(output.read_text())
            raise
        finally:
            process.kill()
            process.wait()
