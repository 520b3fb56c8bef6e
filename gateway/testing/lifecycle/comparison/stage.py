"""What a script acts on: a venue, its clients, and the transcript so far.

A step ends when markers have passed through every session, partition and feed. So each message
belongs to the same step in every run, however slow the machine is.
"""

import itertools
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from random import Random

from comparison.configuration import partitions_of_symbols
from comparison.members import UNRECORDED, FixMember, Member, SbeMember
from comparison.requests import Order, Request
from comparison.subscriber import Subscriber
from comparison.transcript import Step, by_partition, matches, with_last_indicative
from comparison.venue import Venue
from scripts.rig.failure import require
from scripts.rig.waiting import wait_for


class Stage:
    def __init__(self, venue: Venue, random: Random) -> None:
        self.venue = venue
        self.random = random
        self.steps: list[Step] = []
        self.members: dict[str, Member] = {}
        self.marker = FixMember(venue, "MARKER")
        self.feeds = [Subscriber(venue, number) for number in venue.partitions]
        self.sent_orders: dict[str, list[Order]] = {}  # By session: what random requests may name.
        self._names = itertools.count(1000)

    def new_name(self) -> str:
        return str(next(self._names))

    @contextmanager
    def step(self, name: str) -> Iterator[Step]:
        """The step has its messages after the block."""
        step = Step(name)
        self.steps.append(step)
        yield step
        self._mark_feeds()
        partitions = partitions_of_symbols(len(self.venue.partitions))
        for session, member in self.members.items():
            member.drain()
            step.received[session] = by_partition(member.received, partitions)
            member.received = []
        step.received["feed"] = with_last_indicative([message for feed in self.feeds for message in feed.received])
        for feed in self.feeds:
            feed.received = []

    def log_on(self, session: str, *, dead_man_ms: int = 0, cancels_on_disconnect: bool = False) -> None:
        member = SbeMember(self.venue, session) if session.startswith("SBE") else FixMember(self.venue, session)
        member.dead_man_ms = dead_man_ms
        member.cancels_on_disconnect = cancels_on_disconnect
        member.log_on()
        self.members[session] = member

    def send(self, session: str, *requests: Request) -> None:
        """Sends one burst, and waits for its responses."""
        self.send_only(session, *requests)
        self.members[session].synchronize()

    def send_only(self, session: str, *requests: Request) -> None:
        self.steps[-1].requests += [f"{session} {request}" for request in requests if request.name != UNRECORDED]
        self.members[session].send(*requests)

    def operate(self, words: str) -> None:
        self.steps[-1].requests.append(f"operate {words}")
        self.venue.operate(words)

    def listen_until(self, subject: str, condition: Callable[[], bool]) -> None:
        """The clients only read meanwhile, and respond to TestRequests."""

        def holds() -> bool:
            for member in self.members.values():
                member.poll()
            for feed in self.feeds:
                feed.poll()
            return condition()

        wait_for(subject, holds)

    def await_feed(self, pattern: str) -> None:
        self.listen_until(pattern, lambda: any(matches(it, pattern) for feed in self.feeds for it in feed.received))

    def require_seen(self, session: str, *patterns: str) -> None:
        """Asserts that the script has reached its situation, in any step so far."""
        for pattern in patterns:
            require(any(step.find(session, pattern) for step in self.steps), f"{session} has received no {pattern}")

    def _mark_feeds(self) -> None:
        for feed in self.feeds:
            order = Order(self.new_name(), f"MARK{feed.partition}", "Buy", 1, 100)
            self.marker.send(order, order.cancel(self.new_name()))
        self.marker.drain()
        responses = self.marker.received[-2 * len(self.feeds) :]
        require(all(it.get("150") in ("0", "4") for it in responses), f"a marker was rejected: {responses}")
        for feed in self.feeds:
            feed.await_marker()
