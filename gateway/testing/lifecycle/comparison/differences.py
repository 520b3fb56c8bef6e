"""Compares two transcripts, and checks the right results of intended differences. Starts no server."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from difflib import SequenceMatcher

from comparison.transcript import Message, Step, as_pattern, matches, without_counters

LINES_MAX = 5
# Printed with the fields that differ, to identify a message.
KEY_FIELDS = {"type", "11", "41", "45", "55", "58", "117", "150", "clOrdId", "refSeqNum", "instrument", "price", "qty"}
KEY_FIELDS |= {"31", "32", "lastPx", "lastQty", "cause", "reason", "phase", "side"}


@dataclass(frozen=True)
class Intended:
    release: str  # The version of the earlier program.
    reason: str
    script: str
    step: str
    # For each session that differs, or "feed": a pattern for every message that it must now get in
    # this step, in order. A function computes the patterns from the step of the earlier program.
    sends: Mapping[str, list[str] | Callable[[Step], list[str]]]
    venues: str = "*"  # Such as `*-2` or `inherited-*`.


@dataclass(frozen=True)
class Difference:
    subject: str
    details: list[str]


def compare(earlier: list[Step], new: list[Step], intended: list[Intended]) -> list[Difference]:
    """One difference for each step that has any. A side has fewer steps only if its script has failed."""
    differences = []
    has_diverged = False
    for before, after in zip(earlier, new, strict=False):
        entries = [entry for entry in intended if entry.step == after.name]
        details = [line for entry in entries for line in _check(entry, before, after)]
        has_diverged |= bool(entries)
        listed = {session for entry in entries for session in entry.sends}
        for session in sorted((before.received.keys() | after.received.keys()) - listed):
            sides = [step.received.get(session, []) for step in (before, after)]
            if has_diverged:
                sides = [without_counters(messages) for messages in sides]
            if sides[0] != sides[1]:
                details += [f"session {session}:", *_describe(*sides)]
        if details:
            has_diverged = True
            differences.append(Difference(f"step '{after.name}'", _labelled("sent", after.requests) + details))
    for entry in intended:
        if all(step.name != entry.step for step in new):
            differences.append(Difference(f"step '{entry.step}'", [f"listed, but not played: {entry.reason}"]))
    return differences


def _check(entry: Intended, before: Step, after: Step) -> list[str]:
    lines = []
    is_earlier_right = True
    for session, result in entry.sends.items():
        patterns = result(before) if callable(result) else result
        earlier, new = (without_counters(step.received.get(session, [])) for step in (before, after))
        is_earlier_right &= _satisfies(earlier, patterns)
        if not _satisfies(new, patterns):
            lines.append(f"session {session} lacks the right result: {entry.reason}")
            lines += [f"  right   {pattern}" for pattern in patterns]
            lines += [f"  earlier {_brief(message, set())}" for message in earlier]
            lines += [f"  new     {as_pattern(message)}" for message in new]
    if is_earlier_right:
        lines.append(f"listed, but the earlier release has this result too: {entry.reason}")
    return lines


def _satisfies(messages: list[Message], patterns: list[str]) -> bool:
    return len(messages) == len(patterns) and all(map(matches, messages, patterns))


def _describe(earlier: list[Message], new: list[Message]) -> list[str]:
    """The messages from the first one that differs to the last."""
    texts = [[str(sorted(message.items())) for message in side] for side in (earlier, new)]
    edits = [edit for edit in SequenceMatcher(None, texts[0], texts[1], False).get_opcodes() if edit[0] != "equal"]
    _, start, _, _, _ = edits[0]
    _, _, earlier_end, _, new_end = edits[-1]
    earlier = earlier[start:earlier_end]
    new = new[start:new_end]
    changed: set[str] = set()
    for before, after in zip(earlier[:LINES_MAX], new, strict=False):
        if before["type"] == after["type"]:
            changed |= {name for name, _ in before.items() ^ after.items()}
    lines = _labelled("earlier", [_brief(message, changed) for message in earlier])
    return lines + _labelled("new", [_brief(message, changed) for message in new])


def _brief(message: Message, changed: set[str]) -> str:
    return as_pattern({name: value for name, value in message.items() if name in KEY_FIELDS | changed})


def _labelled(label: str, lines: list[str]) -> list[str]:
    if len(lines) > LINES_MAX:
        lines = [*lines[:LINES_MAX], f"and {len(lines) - LINES_MAX} more"]
    return [f"  {label:7} {line}" for line in lines or ["nothing"]]
