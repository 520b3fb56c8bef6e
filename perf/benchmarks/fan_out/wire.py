"""The subscribers' requests, and the parsers that run after the load. No sockets.

Formats: docs/wire/feed.md, docs/wire/feed-replay.md and docs/fix/market-data.md.
"""

import bisect
import re
import struct
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

from ..hosts.capture import MESSAGE, PACKET, SNAPSHOT_OR_CONTROL
from .delivery import Received

CONTROL = 8
SBE_ENCODING, TCP_ENCODING, SCHEMA = 0xEB50, 0x5046, 2
INSTRUMENT_DEFINITION, ORDER_EXECUTE, TRADE, REPLAY_REQUEST, LEASE_REQUEST = 10, 23, 24, 50, 55
TRADE_ID_OFFSETS = {ORDER_EXECUTE: 30, TRADE: 14}
FRAME_BYTES, SBE_HEADER_BYTES, HISTORY_HEADER_BYTES = 4, 8, 64
# Length, time, template.
HISTORY_RECORD = struct.Struct("<H6xQ2xH4x")
LEASE_S = 60
# The end of a Lease: seconds, token and next sequence.
LEASE = struct.Struct("<HQ8x")
FIX_COMP_ID = "CLIENT1"
FIX_TRADE = re.compile(rb"\x01279=0\x01269=2\x01278=(\d+)\x01")
FIX_TRAILER, FIX_TRAILER_BYTES = b"\x0110=", 8


class Packet(NamedTuple):
    data: bytes
    arrival_ns: int


class Record(NamedTuple):
    """A message of the feed's history."""

    sequence: int
    logged_ns: int
    template: int
    body: bytes


@dataclass
class Stream:
    """The bytes of a TCP connection, and when they arrived."""

    chunks: list[bytes] = field(default_factory=list)
    segment_ends: list[int] = field(default_factory=list)
    segment_arrivals_ns: list[int] = field(default_factory=list)

    def add_segment(self, end: int, arrival_ns: int) -> None:
        if not self.segment_ends or end > self.segment_ends[-1]:
            self.segment_ends.append(end)
            self.segment_arrivals_ns.append(arrival_ns)

    def arrival_ns(self, length: int) -> int:
        """When the first `length` bytes were complete."""
        return self.segment_arrivals_ns[bisect.bisect_left(self.segment_ends, length)]


def control_packet(template: int, body: bytes) -> bytes:
    header = struct.pack("<BBHHH24x", 1, CONTROL, 0, 1, PACKET.size)
    length = FRAME_BYTES + SBE_HEADER_BYTES + len(body)
    return header + struct.pack("<6H", length, SBE_ENCODING, len(body), template, SCHEMA, 0) + body


def lease_request(token: int, *, lines_only: bool = False) -> bytes:
    return control_packet(LEASE_REQUEST, struct.pack("<IIHQ?", 1, 0, LEASE_S, token, lines_only))


def live_feed_request() -> bytes:
    packet = control_packet(REPLAY_REQUEST, struct.pack("<IIHqq", 1, 0, 1, -1, -1))
    return struct.pack("<HH", FRAME_BYTES + len(packet), TCP_ENCODING) + packet


def trade_id(template: int, data: bytes, body_at: int = 0) -> int:
    return int(struct.unpack_from("<Q", data, body_at + TRADE_ID_OFFSETS[template])[0])


def parse_feed(packets: Iterable[Packet]) -> Received:
    received = Received()
    for data, arrival_ns in packets:
        flags, count, at, first, _ = PACKET.unpack_from(data)
        if flags & SNAPSHOT_OR_CONTROL:
            continue
        received.sequences.update(range(first, first + count))
        for _ in range(count):
            length, template = MESSAGE.unpack_from(data, at)
            if template in TRADE_ID_OFFSETS:
                trade = trade_id(template, data, at + FRAME_BYTES + SBE_HEADER_BYTES)
                received.arrival_ns_by_trade.setdefault(trade, arrival_ns)
            at += length
    return received


def split_packets(stream: Stream) -> Iterator[Packet]:
    data = b"".join(stream.chunks)
    at = 0
    while at + FRAME_BYTES <= len(data):
        end = at + struct.unpack_from("<H", data, at)[0]
        if end > len(data):
            return
        yield Packet(data[at + FRAME_BYTES : end], stream.arrival_ns(end))
        at = end


def parse_fix(stream: Stream) -> Received:
    """A trade arrives with the last byte of its message."""
    received = Received()
    data = b"".join(stream.chunks)
    for trade in FIX_TRADE.finditer(data):
        trailer = data.find(FIX_TRAILER, trade.start())
        if 0 <= trailer <= len(data) - FIX_TRAILER_BYTES:
            received.arrival_ns_by_trade.setdefault(int(trade[1]), stream.arrival_ns(trailer + FIX_TRAILER_BYTES))
    return received


def read_history(directory: Path) -> Iterator[Record]:
    for file in sorted(directory.glob("*.hist")):
        data = file.read_bytes()
        sequence = int(file.stem)
        at = HISTORY_HEADER_BYTES
        while at + HISTORY_RECORD.size <= len(data):
            length, logged_ns, template = HISTORY_RECORD.unpack_from(data, at)
            end = at + HISTORY_RECORD.size - SBE_HEADER_BYTES + length
            if length == 0 or end > len(data):
                break
            yield Record(sequence, logged_ns, template, data[at + HISTORY_RECORD.size : end])
            sequence += 1
            at = end + -end % 8


def logged_trades(history: Iterable[Record], sequences: range, symbols: Collection[str]) -> dict[int, int] | None:
    """The log time of each trade of `symbols` within `sequences`. None: the history ends too early."""
    instruments: set[bytes] = set()
    trades: dict[int, int] = {}
    for sequence, logged_ns, template, body in history:
        if template == INSTRUMENT_DEFINITION and body[6:22].rstrip(b"\0").decode() in symbols:
            instruments.add(body[:4])
        elif template in TRADE_ID_OFFSETS and sequence in sequences and body[:4] in instruments:
            trades[trade_id(template, body)] = logged_ns
        if sequence + 1 >= sequences.stop:
            return trades
    return None
