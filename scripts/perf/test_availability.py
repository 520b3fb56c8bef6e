"""`benchmark availability` finds planted faults. Nothing is measured.

Run by `scripts/test benchmark-rules`.
"""

import asyncio
import unittest
from collections import Counter
from contextlib import closing

from .availability import report
from .availability.audit import Evidence, RecordedOrder, find_violations
from .availability.load import Generator, Outcome

ACKNOWLEDGED = Outcome("order", "a", 0, status=200, web_order_id=1)
ORDER, OTHER_ORDER = RecordedOrder(1, "New"), RecordedOrder(2, "New")


def check(outcome: Outcome, *recorded: RecordedOrder, logged: int = 1) -> list[str]:
    journals = [Counter(["a"]), Counter(["a"] * logged)]
    return list(find_violations([outcome], Evidence(journals, {"a": list(recorded)})))


class Audits(unittest.TestCase):
    def test_an_acknowledged_order_must_be_in_each_journal_and_in_the_records(self) -> None:
        self.assertEqual(check(ACKNOWLEDGED, ORDER), [])
        self.assertEqual(check(ACKNOWLEDGED, ORDER, logged=0), ["lost from a journal"])
        self.assertEqual(check(ACKNOWLEDGED), ["lost from the records"])
        self.assertEqual(check(ACKNOWLEDGED, OTHER_ORDER), ["lost from the records"])

    def test_a_second_copy_may_be_logged_but_not_executed(self) -> None:
        self.assertEqual(check(ACKNOWLEDGED, ORDER, logged=2), [])
        self.assertEqual(check(ACKNOWLEDGED, ORDER, OTHER_ORDER, logged=2), ["doubled"])

    def test_an_order_with_an_unknown_outcome_is_executed_at_most_once(self) -> None:
        for status in (None, 503):
            unknown = Outcome("order", "a", 0, status=status)
            self.assertEqual(check(unknown) + check(unknown, ORDER), [])
            self.assertEqual(check(unknown, ORDER, OTHER_ORDER), ["doubled"])

    def test_rejected_and_unsent_orders_must_not_exist(self) -> None:
        self.assertEqual(check(Outcome("order", "a", 0, status=400), ORDER), ["rejected, but executed"])
        self.assertEqual(check(Outcome("order", "b", 0), ORDER), ["recorded, but never sent"])

    def test_an_acknowledged_cancel_must_end_its_order(self) -> None:
        cancel = Outcome("cancel", "a", 0, status=200)
        self.assertEqual(check(cancel, RecordedOrder(1, "Canceled")), [])
        self.assertEqual(check(cancel, ORDER), ["lost cancel"])

    def test_each_target_can_be_missed(self) -> None:
        bad = Outcome("public", "", 0, latency_s=0.1, failure="503")
        self.assertTrue(all(report.check_targets([ACKNOWLEDGED] * 999 + [bad], {}).values()))
        self.assertFalse(any(report.check_targets([ACKNOWLEDGED] * 98 + [bad] * 2, {"doubled": ["a"]}).values()))


class Loads(unittest.IsolatedAsyncioTestCase):
    async def test_failures_are_counted_and_never_retried(self) -> None:
        responses = [b"", b"HTTP/1.1 503 \r\nConnection: close\r\nContent-Length: 4\r\n\r\nbusy"]

        async def respond(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            with closing(writer):
                await reader.readuntil(b"\r\n\r\n")
                writer.write(responses.pop())

        async with await asyncio.start_server(respond, "127.0.0.1", 0) as server:
            run = await Generator(server.sockets[0].getsockname()[1]).play(100, 0.02, [])
        self.assertCountEqual([outcome.failure for outcome in run.outcomes], ["503: busy", "connection closed"])
