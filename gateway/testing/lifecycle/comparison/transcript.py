"""What the clients have received, step by step, and the only normalisations that it undergoes."""

from dataclasses import dataclass, field

Message = dict[str, str]  # By FIX tag or SBE field. "type" is the MsgType, or the name of the template.

TIMES = {"52", "60", "75", "122", "time", "received", "requestTimestamp", "versionId"}
FRAMING = {"9"}  # The FIX client has already removed the CheckSum.
# Timers, markers and heartbeats take numbers too. The clients detect gaps.
SEQUENCE_NUMBERS = {"34", "36", "789", "1369", "5022", "msgSeqNum", "nextSeqNo", "lastIncomingSeqNo", "seq"}
IGNORED = TIMES | FRAMING | SEQUENCE_NUMBERS

# One more order or report shifts all later values of these fields.
COUNTERS = {"17", "37", "527", "880", "1003", "orderId", "execId", "tradeId", "bidOrderId", "offerOrderId", "rptSeq"}
END_OF_EVENT = 1  # A flag of feed messages.


@dataclass
class Step:
    name: str
    requests: list[str] = field(default_factory=list)
    received: dict[str, list[Message]] = field(default_factory=dict)  # By session, or "feed".

    def find(self, session: str, pattern: str) -> list[Message]:
        return [message for message in self.received.get(session, []) if matches(message, pattern)]


def matches(message: Message, pattern: str) -> bool:
    """A pattern is a type and some fields, such as `8|11=bid|150=4`."""
    kind, *fields = pattern.split("|")
    return message["type"] == kind and set(fields) <= {f"{name}={value}" for name, value in message.items()}


def as_pattern(message: Message) -> str:
    return "|".join([message["type"], *(f"{name}={value}" for name, value in message.items() if name != "type")])


def normalised(message: Message) -> Message:
    if message["type"] == "r":  # The OrderID of an OrderMassCancelReport is a log sequence.
        message = without(message, {"37"})
    return without(message, IGNORED)


def without(message: Message, names: set[str]) -> Message:
    return {name: value for name, value in message.items() if name not in names}


def without_counters(messages: list[Message]) -> list[Message]:
    """Also drops the checksums, which cover OrderIDs. The message before one may then end its event."""
    kept: list[Message] = []
    for message in messages:
        if message["type"] != "BookChecksum":
            kept.append(without(message, COUNTERS))
        elif kept and int(message["flags"]) & END_OF_EVENT:
            kept[-1]["flags"] = str(int(kept[-1]["flags"]) | END_OF_EVENT)
    return kept


def by_partition(messages: list[Message], partitions: dict[str, int]) -> list[Message]:
    """Sorts the reports of several partitions, which have no order between them. Summaries come last."""

    def partition_of(message: Message) -> int | None:
        return partitions.get(message.get("55") or message.get("instrument", ""))

    if len(set(map(partition_of, messages)) - {None}) < 2:
        return messages
    return sorted(messages, key=lambda message: partition_of(message) or max(partitions.values()) + 1)


def with_last_indicative(messages: list[Message]) -> list[Message]:
    """A timer publishes indicative prices, so only the last one of a step is repeatable. It goes to the end."""
    last = {message["instrument"]: message for message in messages if message["type"] == "AuctionIndicative"}
    others = [message for message in messages if message["type"] != "AuctionIndicative"]
    return others + [last[symbol] for symbol in sorted(last)]
