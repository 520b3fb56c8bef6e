"""Executes the steps of a page. `Player.actions` is the notation of the examples."""

import re
import shlex
from collections import Counter
from collections.abc import Callable
from decimal import Decimal

from scripts.rig.failure import Failure, Mismatch

from .expect import expect_excerpt, expect_fields, expect_lines, wait_for
from .feed import STATUS_MESSAGES, Subscriber
from .fix import Session
from .page import Step
from .venues import Venue

PARTITION_UNAVAILABLE = "58=a partition that the request needs is down"
LATE_FUNDS = "the funds or the link of a partition were not there in time"


class Player:
    def __init__(self, venue: Venue, *, shows_reports: bool) -> None:
        self.venue = venue
        self.shows_reports = shows_reports
        self.sessions = {name: Session(name, venue) for name in ("BUYER", "SELLER")}
        self.subscriber = Subscriber(venue.feed)
        self.shown_output: list[str] = []
        self.actions: dict[str, Callable[..., object]] = {
            r"(BUYER|SELLER) > (35=.*)\|": self.send,
            r"(BUYER|SELLER) < (35=.*)\|": self.expect_fix,
            r"\$ portcullis operate (.*)": self.operate,
            r"\$ portcullis listen (.*)": self.listen,
            r"price bids offers demand supply volume": self.expect_auction_table,
            r"feed (\d+) (.*)": self.expect_change,
            r"status (.*)": self.expect_status,
            r"snapshot (.*)": self.expect_snapshot,
            r"replay > ReplayRequest channel=(\d+) from=(\d+) to=(\d+)": self.request_replay,
            r"replay < (.*)": self.expect_replayed,
            r"book (.*)": self.expect_book,
            r"# The time is (\d\d:\d\d)\.": venue.advance_clock,
            r"# The network loses the next message to (BUYER|SELLER)\.": self.lose_response,
            r"# The network loses the next message from (BUYER|SELLER)\.": self.lose_request,
            r"# The network loses the next feed packet on both lines\.": self.subscriber.line.lose_packet,
            r"# The connection of (BUYER|SELLER) breaks\.": lambda name: self.sessions[name].disconnect(),
            r"# Host (\w) is killed\.": self.kill_host,
            r"# Host (\w) is restarted\.": venue.start_host,
        }

    def play(self, step: Step) -> None:
        self.shown_output = step.output
        for pattern, action in self.actions.items():
            if match := re.fullmatch(pattern, step.text):
                action(*match.groups())
                return
        raise Failure(f"nothing checks this line: {step.text}")

    def expect_no_more_messages(self) -> None:
        for session in self.sessions.values():
            if session.connection and (unread := session.drain()):
                raise Mismatch(f"the page lacks a message to {session.comp_id}: {'|'.join(unread[0])}")
        if unread_feed := self.subscriber.snapshot or self.subscriber.replayed:
            raise Mismatch(f"the page ends within a snapshot or replay: {unread_feed}")

    def close(self) -> None:
        self.subscriber.close()
        for session in self.sessions.values():
            session.close()

    def send(self, name: str, message: str) -> None:
        self.sessions[name].send_shown(message.split("|"))
        if not self.shows_reports:
            # The sender comes first: its request must be executed before the other side can have a fill.
            for session in [self.sessions[name], *self.sessions.values()]:
                session.drain()

    def expect_fix(self, name: str, message: str) -> None:
        actual = self.sessions[name].receive_shown()
        if PARTITION_UNAVAILABLE in actual and PARTITION_UNAVAILABLE not in message:
            raise Failure(f"{LATE_FUNDS}: {'|'.join(actual)}")
        expect_fields(message.split("|"), actual)

    def lose_response(self, name: str) -> None:
        self.sessions[name].receive_shown()

    def lose_request(self, name: str) -> None:
        self.sessions[name].loses_next_request = True

    def operate(self, arguments: str) -> None:
        expect_lines(self.shown_output, self.venue.operate(*shlex.split(arguments)).splitlines())

    def listen(self, arguments: str) -> None:
        output = ""

        # On an overloaded machine, `--seconds` can end before the book is live.
        def has_live_book() -> bool:
            nonlocal output
            output = self.venue.listen(*shlex.split(arguments))
            return " live, " in output

        wait_for("a live order book", has_live_book)
        expect_excerpt(self.shown_output, output.splitlines())

    def kill_host(self, host: str) -> None:
        has_clients = host == self.venue.leader
        self.venue.kill_host(host)
        for session in self.sessions.values():
            if has_clients and session.connection:
                session.expect_close()

    def expect_auction_table(self) -> None:
        """Computes the table from the venue's open orders."""
        bids: Counter[Decimal] = Counter()
        offers: Counter[Decimal] = Counter()
        for order in self.venue.show("orders"):
            side = bids if order["side"].lower() == "buy" else offers
            side[Decimal(order["price"])] += int(order["quantity"])
        rows = []
        for price in sorted(bids | offers, reverse=True):
            demand = sum(qty for limit, qty in bids.items() if limit >= price)
            supply = sum(qty for limit, qty in offers.items() if limit <= price)
            rows.append(f"{price} {bids[price]} {offers[price]} {demand} {supply} {min(demand, supply)}")
        expect_lines(self.shown_output, rows)

    def expect_change(self, sequence: str, shown: str) -> None:
        message = self.subscriber.next_change(joins_at=int(sequence))
        expect_fields([sequence, *shown.split()], [str(message.sequence), *message.words()])

    def expect_status(self, shown: str) -> None:
        expect_fields(shown.split(), self.subscriber.line.take(STATUS_MESSAGES).words())

    def expect_snapshot(self, shown: str) -> None:
        expect_fields(shown.split(), self.subscriber.next_of_snapshot().words())

    def request_replay(self, channel: str, first: str, last: str) -> None:
        self.subscriber.request_replay(int(channel), int(first), int(last))

    def expect_replayed(self, shown: str) -> None:
        expect_fields(shown.split(), self.subscriber.next_replayed().words())

    def expect_book(self, shown: str) -> None:
        expect_lines([shown], [self.subscriber.format_book()])
