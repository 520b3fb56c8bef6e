"""One open loop with a subscriber on the client's host, which verifies the books and times each new order.

Unicast and TCP need no multicast between the hosts. The delay begins on the venue's clock and ends on the client's, so
their offset is measured before and after the load.
"""

import json
import time
from dataclasses import dataclass

from .. import tables
from ..bench import Result
from ..open_loop import Point
from . import config
from .host import Program, ProgramFailure
from .testbed import Testbed

DELIVERIES = ("unicast", "tcp")
UNICAST_PORT = 9111
# A heartbeat after the load shows that the subscriber has everything.
HEARTBEAT_MS = 100
CATCH_UP_S = 0.4
HEADER = ["delivery", "offered requests/s", "orders received", "p50 µs", "p99 µs", "p99.9 µs", "clock error, ± µs"]
HEADER += ["messages from the replay service", "messages lost"]
DEFINITION = (
    "The delay of a new order runs from its log batch on the venue to the subscriber's thread on the client's host. "
    "It is corrected for the offset between the two clocks, and the clock error bounds what remains. The subscriber "
    "verifies every book. By TCP, all messages come from the replay service; by unicast, those that were dropped. "
    f"The subscriber is behind if it needs more than {CATCH_UP_S:g} s after the load to catch up."
)


def measure(testbed: Testbed, delivery: str, rate: int) -> Result:
    """The load's result, with the subscriber's under `feed`."""
    client, leader = testbed.client, testbed.leader
    replay, unicast = f"{leader.address}:{config.REPLAY_PORT}", f"{client.address}:{UNICAST_PORT}"
    keys = {"replay": replay, "heartbeat_ms": HEARTBEAT_MS, "unicast": [unicast] if delivery == "unicast" else []}
    listen = ["taskset", "-c", ",".join(map(str, testbed.spare_client_cores)), str(client.programs / "portcullis")]
    listen += ["listen", "--replay", replay, "--verify", "--json", "--record", "feed.pcap"]
    listen += ["--unicast", unicast] if delivery == "unicast" else ["--tcp"]
    with (
        testbed.venue("auto", keys) as venue,
        leader.start("clock", ["python3", "clock.py", "serve", leader.address]) as clock,
        client.start("the subscriber", listen) as subscriber,
    ):
        subscriber.wait_for("ACME")
        bounds_ns = offset_bounds_ns(testbed, clock)
        result = testbed.load(venue, rate)
        time.sleep(CATCH_UP_S)
        subscriber.interrupt()
        lines = {line["type"]: line for line in map(json.loads, subscriber.output(statuses=(0, 1)).splitlines())}
        bounds_ns += offset_bounds_ns(testbed, clock)
    if "verify" not in lines or lines["summary"]["checksumsFailed"]:
        raise ProgramFailure(f"the subscriber has not verified the books: {lines.get('verify', 'it has failed')}")
    low_ns, high_ns = min(bounds_ns), max(bounds_ns)
    arguments = ["feed.pcap", str(result["order"]["count"]), str((low_ns + high_ns) // 2)]
    result["feed"] = json.loads(client.run("capture", ["python3", "capture.py", *arguments]))
    result["feed"] |= {"clock_offset_ns": (low_ns + high_ns) // 2, "clock_error_ns": (high_ns - low_ns + 1) // 2}
    result["feed"] |= {"problems": lines["verify"]["problems"], "summary": lines["summary"]}
    return result


def offset_bounds_ns(testbed: Testbed, clock: Program) -> list[int]:
    port = clock.wait_for("\n").strip()
    command = ["python3", "clock.py", "probe", testbed.leader.address, port]
    return list(json.loads(testbed.client.run("clock probe", command)))


@dataclass(frozen=True)
class FeedPoint(Point):
    @property
    def feeds(self) -> list[Result]:
        return [result["feed"] for result in self.rounds]

    def total(self, counter: str) -> int:
        return sum(feed["summary"][counter] for feed in self.feeds)

    @property
    def saturation(self) -> str:
        if problems := [problem for feed in self.feeds for problem in feed["problems"]]:
            return f"not verified: {problems[0]}"
        if self.total("messagesLost") or not all(feed["caught_up"] for feed in self.feeds):
            return "saturated, subscriber behind"
        return super().saturation

    def cells(self) -> list[str]:
        """For HEADER, after its first column."""
        received = tables.whole(sum(feed["orders"] for feed in self.feeds))
        delays = [tables.with_range(tables.latencies_us(self.feeds, at, "delay")) for at in ("p50", "p99", "p99_9")]
        error = tables.figure(max(feed["clock_error_ns"] for feed in self.feeds) / 1000)
        counts = [tables.whole(self.total(counter)) for counter in ("messagesReplayed", "messagesLost")]
        note = f" ({self.saturation})" if self.saturation else ""
        return [tables.figure(self.rate), received + note, *delays, error, *counts]
