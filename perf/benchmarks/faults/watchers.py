"""Notes when commands appear in a feed subscriber's order books, and in the records."""

import json
import threading
import time
from abc import ABC, abstractmethod
from collections.abc import Iterable
from contextlib import ExitStack

from scripts.rig.programs import Command

from ..availability.deployment import Deployment
from ..processes import spawn
from .pauses import Sighting

RECORDS_INTERVAL_S = 0.05
NEWEST_EXECUTION = "SELECT time_ns FROM executions ORDER BY exec_id DESC LIMIT 1"
BOOK_MESSAGES = ("OrderAdd", "OrderDelete", "OrderExecute")


class Watcher(ABC):
    """Reads the output of a program on a thread, until `stack` ends. If the program exits, nothing more is seen."""

    def __init__(self, stack: ExitStack, command: Command, stdin: str = "") -> None:
        self.sightings: list[Sighting] = []
        child = stack.enter_context(spawn(str(command[0]), command))
        assert child.process.stdin
        child.process.stdin.write(stdin)
        child.process.stdin.flush()
        reader = threading.Thread(target=self.read_lines, args=[child.process.stdout])
        reader.start()
        stack.callback(reader.join)
        stack.callback(child.kill)

    def read_lines(self, lines: Iterable[str]) -> None:
        for line in lines:
            # The kill can cut off the last line.
            if line.endswith("\n") and (logged_ns := self.parse_log_time_ns(line)):
                age_s = (time.time_ns() - logged_ns) / 1e9
                seen_s = time.monotonic()
                self.sightings.append(Sighting(seen_s, seen_s - age_s))

    @abstractmethod
    def parse_log_time_ns(self, line: str) -> int | None:
        """The time of the command that this line shows, since 1970."""


class FeedWatcher(Watcher):
    """`portcullis listen` on multicast lines A and B. A change counts only while all order books are live."""

    def __init__(self, stack: ExitStack, deployment: Deployment) -> None:
        self.states: dict[str, str] = {}
        options = ["--print", "--json", f"--interface={deployment.services_address}"]
        super().__init__(stack, [deployment.programs / "portcullis", "listen", *options])

    def parse_log_time_ns(self, line: str) -> int | None:
        event = json.loads(line)
        # Until its definition arrives, an instrument has its number for a symbol.
        if event["type"] == "instrument" and (state := self.states.pop(f"#{event['instrument']}", None)):
            self.states[event["symbol"]] = state
        if event["type"] == "state":
            self.states[event["symbol"]] = event["state"]
        if event["type"] in BOOK_MESSAGES and set(self.states.values()) == {"live"}:
            return int(event["time"])
        return None


class RecordsWatcher(Watcher):
    def __init__(self, stack: ExitStack, deployment: Deployment) -> None:
        super().__init__(stack, deployment.postgres.psql(), f"{NEWEST_EXECUTION} \\watch {RECORDS_INTERVAL_S}\n")

    def parse_log_time_ns(self, line: str) -> int | None:
        return int(line) if line.strip() else None
