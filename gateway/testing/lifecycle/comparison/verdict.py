"""Plays one case on both sides, and decides whether they differ."""

from dataclasses import dataclass, field
from fnmatch import fnmatch
from pathlib import Path

from comparison.differences import Difference, Intended, compare
from comparison.planted import require_detection
from comparison.play import Case, play
from expect import Unsupported

ATTEMPTS_MAX = 3


@dataclass
class Verdict:
    case: Case
    differences: list[Difference] = field(default_factory=list)
    unrepeated: list[Difference] = field(default_factory=list)  # The first of each attempt that was not confirmed.
    messages: int = 0
    planted: int = 0
    skip_reason: str = ""


def applies(entry: Intended, case: Case) -> bool:
    return entry.script == case.script and fnmatch(str(case.venue), entry.venues)


def judge(case: Case, earlier: Path, new: Path, intended: list[Intended], root: Path) -> Verdict:
    """A difference must occur twice: a server that gets no CPU for a second rightly drops its links."""
    verdict = Verdict(case)
    for attempt in range(1, ATTEMPTS_MAX + 1):
        directory = root / f"{case.script}-{case.venue}" / str(attempt)
        try:
            before = play(case, earlier, earlier, directory / "earlier")
            after = play(case, earlier, new, directory / "new")
        except Unsupported as reason:
            return Verdict(case, skip_reason=str(reason))
        found = [
            Difference(f"the script failed on the {side} side", [recording.failure])
            for side, recording in (("earlier", before), ("new", after))
            if recording.failure
        ]
        found += compare(before.steps, after.steps, [entry for entry in intended if applies(entry, case)])
        verdict.differences = found
        if not found:
            break
        if found[0] in verdict.unrepeated:
            verdict.unrepeated.remove(found[0])
            break
        if attempt < ATTEMPTS_MAX:
            verdict.unrepeated.append(found[0])
    verdict.messages = sum(len(messages) for step in after.steps for messages in step.received.values())
    if case.script == "bursts" and not after.failure:
        verdict.planted = require_detection(after.steps)
    return verdict
