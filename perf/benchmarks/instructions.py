"""The counts that scripts/instructions has recorded. They are deterministic, so nothing is measured here."""

from . import tables
from .bench import ROOT

NOTE = "Counted on the CPU that valgrind simulates, so the speed of the machine has no effect."
CASES = {
    "book": "Order book operation",
    "engine/unfunded": "Engine operation",
    "engine/funded": "Engine operation with funded accounts",
    "engine/funded/named-account": "The same with Parties and a named account",
    "decode/new/plain/4.4": "Decode an order",
    "decode/new/parties/4.4": "Decode an order with two Parties",
    "decode/cancel/plain/4.4": "Decode a cancel",
    "decode/replace/plain/4.4": "Decode a replace",
    "decode/general-decoder/4.4": "Decode an order without a learned shape",
    "encode/new/plain/4.4": "Encode an acknowledgement",
    "encode/fill/plain/4.4": "Encode a fill",
    "encode/fill/full/4.4": "Encode a fill with two Parties, OrderCapacity, the venue's tags and a fee",
    "path/lone-order": "A lone FIX order from receive to send, without timestamps, timers and the log's clock",
}


def generate() -> str:
    counts = dict(line.split() for line in (ROOT / "scripts/instructions.txt").read_text().splitlines())
    table = tables.table(["operation", "instructions"], ([title, counts[key]] for key, title in CASES.items()))
    return f"{table}\n\n{NOTE}"
