"""The lifecycle test's feed subscriber, changed to record the messages between two markers."""

import select

from clients.feed import Feed
from comparison.members import from_sbe
from comparison.transcript import Message
from comparison.venue import Venue
from scripts.rig.venue import Json
from scripts.rig.waiting import wait_for


class Subscriber(Feed):
    def __init__(self, venue: Venue, partition: int) -> None:
        super().__init__(venue, partition)
        self.received: list[Message] = []
        self.has_marker = False

    def await_marker(self) -> None:
        """A marker is the cancel of an order in an instrument that serves nothing else."""

        def has_arrived() -> bool:
            select.select(self.sockets, [], [], 0.1)
            self.poll()
            return self.has_marker

        wait_for(f"a marker on the feed of partition {self.partition}", has_arrived)
        self.has_marker = False

    def _apply(self, name: str, message: Json) -> None:
        super()._apply(name, message)
        recorded = from_sbe(name, message)
        if not recorded["instrument"].startswith("MARK"):
            self.received.append(recorded)
        elif name == "OrderDelete":
            self.has_marker = True
