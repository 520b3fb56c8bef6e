"""A subscriber for `deploy verify`: `portcullis listen --tcp` on a host, and what has become of its order books.

It needs only a shell there, because the host may have the agent of an earlier release.
"""

import json
from dataclasses import dataclass
from typing import Any

from agent.configuration import FEED_PORT

from .hosts import Host

DURATIONS_S = (3, 15, 90)
"""Of successive attempts. A late joiner waits for up to two snapshot cycles, and large books make them long."""
LISTEN = r"""
address=$(getent ahostsv4 "$1" | head -n 1 | cut -d " " -f 1)
portcullis listen --tcp --replay "$address:$2" --seconds "$3" --json 2>&1 | awk '
    BEGIN { summary = "{}" }
    /"type":"bookSummary"/ { books++; if (/"state":"live"/) live++ }
    /"type":"summary"/ { summary = $0 }
    /^(portcullis|error):/ { complaint = $0 }
    END { printf "{\"books\":%d,\"live\":%d,\"summary\":%s}\n%s\n", books, live, summary, complaint }'
"""
"""Prints counts, and the last error. `listen` takes no host name, and Systems Manager would truncate its output."""


@dataclass(frozen=True)
class Books:
    """What a subscriber has when it stops."""

    count: int
    live: int
    summary: dict[str, Any]
    """The counters of `listen`. Empty if it could not start."""
    complaint: str

    @property
    def are_live(self) -> bool:
        return 0 < self.live == self.count

    @property
    def contradictions(self) -> int:
        return int(self.summary.get("checksumsFailed", 0) + self.summary.get("refused", 0))

    @property
    def has_feed(self) -> bool:
        """A subscriber that begins with snapshots gets only heartbeats from a quiet venue."""
        return any(self.summary.get(key) for key in ("messages", "packetsReplay", "packetsSnapshot", "heartbeats"))

    @property
    def has_snapshots(self) -> bool:
        return bool(self.summary.get("packetsSnapshot"))


def build_books(client: Host, address: str, seconds: int) -> Books:
    output = client.run(["sh", "-c", LISTEN, "-", address, str(FEED_PORT), str(seconds)], timeout_s=seconds + 60)
    counts, _, complaint = output.partition("\n")
    found = json.loads(counts)
    return Books(found["books"], found["live"], found["summary"], complaint.strip())
