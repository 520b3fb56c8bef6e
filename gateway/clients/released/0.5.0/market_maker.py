"""A market maker for ETH-USD in the demo: it joins the best prices of others with one lot.

python market_maker.py [HOSTS LINE_A LINE_B SNAPSHOT [SYMBOL]]

With addresses, the default symbol is ACME.
"""

from __future__ import annotations

import asyncio
import contextlib
import signal
import sys
from decimal import Decimal

from portcullis import AsyncFeed, AsyncSession, Conditions, DisconnectedError, Level, Quote, Report, ReportKind, Side

DEMO = ["127.0.0.1:9002", "239.255.42.1:9101", "239.255.42.2:9102", "239.255.42.3:9103"]
TIMEOUT_S = 60
POSITION_LOTS_MAX = 100
RETRY_S = 0.5
# After these, or any report with a reason, the quote may be missing. An immediate retry could fail again.
RETRY_AFTER = {ReportKind.CANCELED, ReportKind.EXPIRED, ReportKind.MASS_ACTION, ReportKind.NOT_APPLIED}
REQUOTE_AFTER = {ReportKind.TRADE, ReportKind.BUST, ReportKind.RECONNECTED, ReportKind.LOST, ReportKind.RESET}


class MarketMaker:
    def __init__(self, session: AsyncSession, symbol: str) -> None:
        self.session = session
        self.info = session.instruments[symbol]
        self.position = Decimal(0)
        self.is_recovering = True
        self.best_bid: Decimal | None = None
        self.best_offer: Decimal | None = None
        self.quoted: Quote | None = None
        self.needs_retry = False

    async def run(self, feed: AsyncFeed) -> None:
        tasks = [asyncio.create_task(job) for job in (self.follow_reports(), self.follow_book(feed), self.retry())]
        try:
            await asyncio.gather(*tasks)
        finally:
            for task in tasks:
                task.cancel()
            self.session.cancel_quotes()
            await self.session.wait_for_cancels()  # It raises if a quote may have stayed.

    async def follow_reports(self) -> None:
        await self.recover()
        self.requote()
        async for report in self.session:
            if report.kind == ReportKind.TRADE:
                self.position += signed_quantity(report)
            elif report.kind == ReportKind.BUST:
                self.position -= signed_quantity(report)
            elif report.kind == ReportKind.LOST:
                await self.recover()
            if report.kind in REQUOTE_AFTER:
                self.requote()
            elif report.kind in RETRY_AFTER or report.reason:
                self.needs_retry = True

    async def follow_book(self, feed: AsyncFeed) -> None:
        async for _, book in feed.books(self.info.symbol, depth=10):
            # A book that is not live has no prices, which pulls the quote.
            self.best_bid = self.best_of_others(book.bids if book else ())
            self.best_offer = self.best_of_others(book.asks if book else ())
            self.quote()

    async def retry(self) -> None:
        while True:
            await asyncio.sleep(RETRY_S)
            if self.needs_retry:
                self.needs_retry = False
                self.requote()

    async def recover(self) -> None:
        """Pulls the quotes of an earlier run, and reads the position. It includes every fill so far."""
        self.is_recovering = True
        self.session.cancel_quotes()
        rows = await self.session.positions()
        while await self.session.poll(0):
            pass
        self.position = next((row.wide_position for row in rows if row.instrument == self.info.number), Decimal(0))
        self.is_recovering = False

    def best_of_others(self, levels: tuple[Level, ...]) -> Decimal | None:
        """A level with a single lot may be this program's own."""
        return next((level.price for level in levels if level.quantity > self.info.lot), None)

    def requote(self) -> None:
        print("position", self.position, flush=True)
        self.quoted = None
        self.quote()

    def quote(self) -> None:
        lot = self.info.lot
        bid = self.best_bid if self.position < POSITION_LOTS_MAX * lot else None
        offer = self.best_offer if self.position > -POSITION_LOTS_MAX * lot else None
        wanted = Quote(self.info.symbol, bid, lot, offer, lot)
        if self.is_recovering or wanted == self.quoted:
            return
        # Without a connection, RECONNECTED brings the next attempt.
        with contextlib.suppress(DisconnectedError):
            self.session.mass_quote([wanted], conditions=Conditions.POST_ONLY)
            self.quoted = wanted


def signed_quantity(fill: Report) -> Decimal:
    return fill.last_quantity if fill.side == Side.BUY else -fill.last_quantity


async def main(hosts: str, line_a: str, line_b: str, snapshot: str, symbol: str = "ACME") -> None:
    async with AsyncFeed(line_a, line_b, snapshot, interface="127.0.0.1") as feed:
        async with AsyncSession(hosts, "BINARY1", hmac_key="binary1", timeout=TIMEOUT_S) as session:
            maker = asyncio.create_task(MarketMaker(session, symbol).run(feed))
            asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, maker.cancel)
            await maker


if __name__ == "__main__":
    arguments = sys.argv[1:] or [*DEMO, "ETH-USD"]
    with contextlib.suppress(KeyboardInterrupt, asyncio.CancelledError):
        asyncio.run(main(*arguments, *DEMO[len(arguments) :]))
