"""Rejects a comparison whose floor was disturbed, since a slow floor makes every ratio to it look good.

The floor does no work, so its tail is the machine's. Each rule compares it with itself, with the venue of the same
round or with the elapsed time, and none has a constant of the machine.
"""

import statistics
import time
from collections.abc import Callable, Iterator, Sequence
from typing import TypeVar

from .bench import Bench, Result
from .processes import fail, warn
from .tables import figure

# On an idle machine, the floor's p99 is about 5 times its p50.
TAIL_FACTOR_MAX = 10
BEST_P99_FACTOR_MAX = 2
# The responder polls, so it would use all of its core.
CORE_SHARE_MIN = 0.85
FIX = "stop other work on these cores, use a host without steal time, or raise --attempts"

OMITTED = "The floor is left out, because it was disturbed."

Round = TypeVar("Round")


def typical_round(results: Sequence[Result], measure: str = "wire") -> Result:
    """The median of each figure by which a floor is judged."""
    times = {key: statistics.median(result[measure][key] for result in results) for key in ("p50_ns", "p99_ns")}
    keys = ("venue_cpu_ns_per_request", "answered_per_s", "steal_ms")
    return {measure: times} | {key: statistics.median(result[key] for result in results) for key in keys}


def has_long_tail(times: Result) -> bool:
    return bool(times["p99_ns"] > TAIL_FACTOR_MAX * times["p50_ns"])


def best_p99_ns(floors: Sequence[Result], measure: str) -> float:
    """Of the best round, or of the lower quartile of a round's seconds: a single second can be lucky."""
    candidates = [floor[measure]["p99_ns"] for floor in floors]
    for floor in floors:
        spread = (floor.get("spread") or {}).get(f"{measure}_p99")
        seconds = sorted(filter(None, spread["each_ns"])) if spread else []
        if len(seconds) >= 4:
            candidates.append(seconds[len(seconds) // 4])
    return float(min(candidates))


def latency_flaws(floor: Result, venues: Sequence[Result], others: Sequence[Result], measure: str) -> Iterator[str]:
    """`venues`: portcullis in the same round. `others`: the floor's other rounds under the same load."""

    def us(ns: float) -> str:
        return f"{figure(ns / 1000)} µs"

    times = floor[measure]
    p99 = f"its p99 of {us(times['p99_ns'])}"
    if has_long_tail(times):
        yield f"{p99} is more than {TAIL_FACTOR_MAX} times its p50 of {us(times['p50_ns'])}"
    if times["p99_ns"] > BEST_P99_FACTOR_MAX * (best := best_p99_ns([floor, *others], measure)):
        yield f"{p99} is more than {BEST_P99_FACTOR_MAX} times its own best of {us(best)}"
    for at in ("p50", "p99"):
        fastest = min((venue[measure][f"{at}_ns"] for venue in venues), default=float("inf"))
        if times[f"{at}_ns"] > fastest:
            yield f"its {at} of {us(times[f'{at}_ns'])} is above the venue's {us(fastest)}"


def throughput_flaws(floor: Result, venues: Sequence[Result]) -> Iterator[str]:
    """The same for a closed loop that measures capacity."""
    rate = floor["answered_per_s"]
    if rate < (fastest := max((venue["answered_per_s"] for venue in venues), default=0)):
        yield f"its {figure(rate)} requests/s are below the venue's {figure(fastest)}"


def skeleton_disturbance(result: Result) -> str:
    """For `portcullis-perf latency --with-floor`, which measures its floor before and after the venue."""

    def total(parts: Result) -> Result:
        added = [parts[part] for part in ("skeleton", "durable_write") if part in parts]
        return {"latency": {key: sum(times[key] for times in added) for key in ("p50_ns", "p99_ns")}}

    floors = {when: total(result[f"floor_{when}"]) for when in ("before", "after")}
    venue = {"latency": result["order_to_ack"]}
    return "; ".join(
        f"{when} the round, {flaw}"
        for when, floor in floors.items()
        for flaw in latency_flaws(floor, [venue], list(floors.values()), "latency")
    )


def core_flaws(floor: Result) -> Iterator[str]:
    """A competitor for the core raises p50 and p99 alike, in every round, so the other rules can miss it."""
    share = floor["venue_cpu_ns_per_request"] * floor["answered_per_s"] / 1e9
    if share < CORE_SHARE_MIN:
        yield f"it had {share * 100:.0f} % of its core, less than {CORE_SHARE_MIN * 100:.0f} %"


def evidence(floor: Result, flaws: Iterator[str]) -> str:
    """Adds the rule for every run of the responder. Empty without a flaw."""
    found = "; ".join([*flaws, *core_flaws(floor)])
    return found and f"{found} (steal time: {floor['steal_ms']} ms)"


def settle(
    title: str,
    rounds: list[Round],
    bench: Bench,
    judge: Callable[[int, Round, Sequence[Round]], str],
    repeat: Callable[[], Round],
) -> bool:
    """Replaces the rounds that have a disturbed floor. Returns whether the floor may be published.

    If one remains after the last attempt, the script ends, unless `bench` collects such floors.

    `judge` gets a round's index, the round and all that were measured, and returns the evidence of a disturbance.
    """
    seen = list(rounds)
    for attempt in range(1, bench.attempts + 1):
        verdicts = {index: found for index, each in enumerate(rounds) if (found := judge(index, each, seen))}
        if not verdicts:
            return True
        listed = "".join(f"\n  round {index + 1}: {found}" for index, found in verdicts.items())
        cause = f"because the floor is disturbed in attempt {attempt} of {bench.attempts}:{listed}"
        if attempt == bench.attempts or time.monotonic() > bench.repeat_until:
            break
        warn(f"{title}: repeating, {cause}")
        for index in verdicts:
            if time.monotonic() <= bench.repeat_until:
                rounds[index] = repeat()
                seen.append(rounds[index])
    omit(title, bench, cause)
    return False


def omit(title: str, bench: Bench, cause: str) -> None:
    """Ends the script, unless `bench` collects the floors that are left out."""
    if bench.omitted_floors is None:
        fail(f"{title}: rejected, {cause}", FIX)
    warn(f"{title}: no floor and no ratio, {cause}")
    bench.omitted_floors.append(title)
