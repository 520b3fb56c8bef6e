"""Proves on a real transcript that the comparison can fail."""

from dataclasses import replace

from comparison.differences import Intended, compare
from comparison.transcript import Step, as_pattern, without_counters
from scripts.rig.failure import require


def require_detection(steps: list[Step]) -> int:
    """Plants differences in the busiest step of each session. Returns their number."""
    return sum(_plant(steps, session) for session in steps[0].received)


def _plant(steps: list[Step], session: str) -> int:
    step = max(steps, key=lambda step: len(step.received[session]))
    messages = without_counters(step.received[session])
    first, second, *rest = step.received[session]
    faults = {
        "a lost message": [second, *rest],
        "a repeated message": [first, first, second, *rest],
        "swapped messages": [second, first, *rest],
        "a new field": [first | {"planted": "1"}, second, *rest],
    }
    faults |= {f"a change of {name}": [first | {name: "planted"}, second, *rest] for name in first}
    planted = {name: replace(step, received=step.received | {session: faults[name]}) for name in faults}
    for name, faulty in planted.items():
        require(compare([step], [faulty], []), f"{name} of {session} is not detected")

    # An entry excuses only its right result, and only while the earlier release has another.
    entry = Intended("", "planted", "", step.name, {session: [as_pattern(message) for message in messages]})
    earlier = planted["a lost message"]
    require(not compare([earlier], [step], [entry]), f"the right result of {session} is not accepted")
    elsewhere = replace(step, received=step.received | {"OTHER": [first]})
    misuses = {
        "a wrong result": compare([earlier], [planted["a change of type"]], [entry]),
        "an unchanged result": compare([earlier], [earlier], [entry]),
        "a stale entry": compare([step], [step], [entry]),
        "an entry without a step": compare([step], [step], [replace(entry, step="unknown")]),
        "a difference beside the entry": compare([earlier], [elsewhere], [entry]),
    }
    for name, differences in misuses.items():
        require(differences, f"{name} of {session} is not detected")
    return len(faults) + len(misuses)
