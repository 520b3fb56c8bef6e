"""Prints the delays of new orders in a capture of `portcullis listen --record`, as JSON. Runs on the client's host.

  capture.py FILE ORDERS OFFSET_NS

It takes the last ORDERS, which leaves out the warm-up. OFFSET_NS is how far the venue's clock is ahead.
`listen --stats` counts a negative delay as 0, which no offset can correct. Format: docs/wire/feed.md.
"""

import json
import struct
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

FILE_HEADER_BYTES = 24
IP_AND_UDP_BYTES = 28
# Seconds, nanoseconds, length.
RECORD = struct.Struct("<III4x")
# Flags, message count, header length, sequence, time.
PACKET = struct.Struct("<xB2xHH8xQQ")
# Length, template.
MESSAGE = struct.Struct("<H4xH")
SNAPSHOT_OR_CONTROL = 1 | 8
ORDER_ADD = 20
PERCENTILES = {"p50": 0.5, "p99": 0.99, "p99_9": 0.999, "max": 1}


def packets(capture: bytes) -> Iterator[tuple[int, int]]:
    """Arrival time and offset."""
    at = FILE_HEADER_BYTES
    while at < len(capture):
        seconds, ns, length = RECORD.unpack_from(capture, at)
        yield seconds * 10**9 + ns, at + RECORD.size + IP_AND_UDP_BYTES
        at += RECORD.size + length


def summarise(capture: bytes, orders: int, offset_ns: int) -> dict[str, Any]:
    delays_ns: dict[int, int] = {}
    is_caught_up = False
    for arrival_ns, at in packets(capture):
        flags, count, header_bytes, first, batch_ns = PACKET.unpack_from(capture, at)
        if flags & SNAPSHOT_OR_CONTROL:
            continue
        at += header_bytes
        is_caught_up |= count == 0  # A heartbeat: the venue has nothing else to send.
        for sequence in range(first, first + count):
            length, template = MESSAGE.unpack_from(capture, at)
            at += length
            if template == ORDER_ADD and sequence not in delays_ns:  # The first copy counts.
                delays_ns[sequence], is_caught_up = arrival_ns + offset_ns - batch_ns, False
    measured = sorted(delays_ns[sequence] for sequence in sorted(delays_ns)[-orders:])
    if not measured:
        sys.exit("the subscriber has received no order")
    delay = {f"{name}_ns": measured[int(share * (len(measured) - 1))] for name, share in PERCENTILES.items()}
    return {"delay": delay, "orders": len(measured), "caught_up": is_caught_up}


if __name__ == "__main__":
    print(json.dumps(summarise(Path(sys.argv[1]).read_bytes(), int(sys.argv[2]), int(sys.argv[3]))))
