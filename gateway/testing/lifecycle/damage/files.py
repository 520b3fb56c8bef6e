"""The kinds of files in a data directory, and the ways to damage one."""

import re
import struct
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from scripts.rig.failure import Failure

KINDS = {
    "segment": r"journal/\d+\.log",
    "feed epoch": r"journal/feed\.epoch",
    "retired epoch": r"journal/retired\.epoch",
    "log id": r"journal/log\.id",
    "boot mark": r"journal/unsynced\.boot",
    "synced position": r"log\.synced",
    "snapshot": r"snapshots/\d+\.snap",
    "message store": r"sessions/\d+/\d+\.out",
    "message store after a skip": r"sessions/\d+/\d+\.\d+-\d+\.out",
    "report details": r"sessions/\d+/\d+\.details\.out",
    "feed history": r"feed/\d+\.hist",
    "feed index": r"feed/\d+\.idx",
    "message log": r"messages\.log",
    "original of a truncation": r"truncated/.*",
    "lock": r"lock",
}
# Whether a sample has these depends on the moment of its stop.
TRANSIENT_KINDS = {"spare segment": r"journal/.*\.spare", "unfinished file": r".*\.tmp"}

SECTOR_BYTES = 512
# Magic, first sequence, length, position (docs/wire/journal.md).
BATCH_HEADER = struct.Struct("<4s20xQ16xI8xI")


def kind_of(name: str) -> str:
    for kind, pattern in (KINDS | TRANSIENT_KINDS).items():
        if re.fullmatch(pattern, name):
            return kind
    raise Failure(f"{name} is an unknown kind of file: add it to damage/files.py")


def files_in(data: Path) -> list[str]:
    """Every file, but only one of those that a truncation has put aside."""
    names = sorted(str(path.relative_to(data)) for path in data.rglob("*") if path.is_file())
    aside = [name for name in names if name.startswith("truncated/")]
    return [name for name in names if name not in aside[1:]]


@dataclass(frozen=True)
class Batch:
    segment: str
    first_seq: int
    start: int
    end: int


def batches_in(segment: Path) -> list[Batch]:
    """Without the stale batches of a reused file."""
    content = segment.read_bytes()
    batches = []
    for start in range(0, len(content), SECTOR_BYTES):
        magic, first_seq, length, position = BATCH_HEADER.unpack_from(content, start)
        if magic == b"PRGB" and position * SECTOR_BYTES == int(segment.stem) * len(content) + start:
            batches.append(Batch(f"journal/{segment.name}", first_seq, start, start + BATCH_HEADER.size + length))
    return batches


def middle_of(path: Path) -> int:
    """The offset of the middle one of the bytes that mean something."""
    content = path.read_bytes()
    if path.match("journal/*.log") and (batches := batches_in(path)):
        content = content[: batches[-1].end]
    offsets = [match.start() for match in re.finditer(rb"[^\0]", content)]
    return offsets[len(offsets) // 2] if offsets else len(content) // 2


def overwrite(path: Path, offset: int, content: bytes) -> None:
    with path.open("r+b") as file:
        file.seek(offset)
        file.write(content)


def flip_bit(path: Path, offset: int) -> None:
    overwrite(path, offset, bytes(byte ^ 1 for byte in path.read_bytes()[offset : offset + 1]))


def shorten(path: Path, length: int) -> None:
    path.write_bytes(path.read_bytes()[:length])


DAMAGES: dict[str, Callable[[Path], None]] = {
    "flipped": lambda path: flip_bit(path, middle_of(path)),
    "flipped-head": lambda path: flip_bit(path, 0),
    "shortened": lambda path: shorten(path, middle_of(path)),
    # A segment of such a length looks like a whole one.
    "power-of-two": lambda path: shorten(path, 2 ** (middle_of(path) * 3 // 2).bit_length() // 2),
    "empty": lambda path: shorten(path, 0),
    "missing": Path.unlink,
}
