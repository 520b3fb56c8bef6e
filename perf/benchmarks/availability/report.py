"""The tables of a run, and its targets. A failed request counts in the latencies with the time until it failed."""

import math
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence

from .. import tables
from ..rest_load import Outcome, Run
from .audit import Evidence

P99_MS_MAX = 100
FAILED_PERCENT_MAX = 0.1
AFTER_KILL_S = 5


def render_load(run: Run) -> str:
    parts = [latency_table(run.outcomes)]
    for kill in run.kills:
        end_s = kill.time_s + AFTER_KILL_S
        affected = [it for it in run.outcomes if it.due_s + it.latency_s >= kill.time_s and it.due_s < end_s]
        parts.append(f"The {AFTER_KILL_S} s after SIGKILL of {kill.victim}, at {kill.time_s:.2f} s:")
        parts.append(latency_table(affected))
    parts.append(failure_table(run.outcomes))
    lag_ms = percentile_ms((outcome.send_lag_s for outcome in run.outcomes), 99)
    cpu_percent = 100 * run.generator_cpu_share
    parts.append(f"The generator used {cpu_percent:.0f} % of a core, and sent {lag_ms:.1f} ms late at p99.")
    return "\n\n".join(parts)


def render_cpu_time(requests: int, cpu_s_by_group: Mapping[str, float], generator_cpu_s: float) -> str:
    totals_s = {"whole deployment": sum(cpu_s_by_group.values()), "generator, not included": generator_cpu_s}
    rows = []
    for name, cpu_s in {**cpu_s_by_group, **totals_s}.items():
        rows.append([name, tables.whole(1e6 * cpu_s / requests)])
    return tables.table(["processes", "CPU time for a request, µs"], rows)


def render_audit(outcomes: Sequence[Outcome], evidence: Evidence, violations: dict[str, list[str]]) -> str:
    orders = [outcome for outcome in outcomes if outcome.kind == "order"]
    counts = {
        "acknowledged": sum(order.status == 200 for order in orders),
        "not acknowledged, but executed": sum(it.status != 200 and it.cl_ord_id in evidence.records for it in orders),
        "in the records": sum(map(len, evidence.records.values())),
        "in the journal": len(evidence.journals[0]),
        "in the journal more than once": sum(copies > 1 for copies in evidence.journals[0].values()),
    }
    counts |= {f"VIOLATION: {name}, such as {ids[0]}": len(ids) for name, ids in violations.items()}
    return tables.table(["orders", "count"], ([name, tables.whole(count)] for name, count in counts.items()))


def check_targets(outcomes: Sequence[Outcome], violations: dict[str, list[str]]) -> dict[str, bool]:
    """Whether each target is met."""
    p99_ms = percentile_ms((outcome.latency_s for outcome in outcomes), 99)
    failed_percent = 100 * sum(outcome.failure is not None for outcome in outcomes) / len(outcomes)
    return {
        f"p99 below {P99_MS_MAX} ms ({p99_ms:.1f} ms)": p99_ms < P99_MS_MAX,
        f"at most {FAILED_PERCENT_MAX} % fail ({failed_percent:.3f} %)": failed_percent <= FAILED_PERCENT_MAX,
        "no order is lost or doubled": not violations,
    }


def latency_table(outcomes: Sequence[Outcome]) -> str:
    groups = defaultdict(list)
    for outcome in sorted(outcomes, key=lambda outcome: outcome.kind):
        groups["all"].append(outcome)
        groups[outcome.kind].append(outcome)
    rows = []
    for kind, group in groups.items():
        failed = sum(outcome.failure is not None for outcome in group)
        latencies_ms = (percentile_ms((outcome.latency_s for outcome in group), at) for at in (50, 99, 100))
        rows.append([kind, tables.whole(len(group)), tables.whole(failed), *map(tables.tenths, latencies_ms)])
    return tables.table(["requests", "count", "failed", "p50 ms", "p99 ms", "max ms"], rows)


def failure_table(outcomes: Sequence[Outcome]) -> str:
    """A row for each burst of failures with the same cause. A second without them ends a burst."""
    bursts: list[list[Outcome]] = []
    latest: dict[str, list[Outcome]] = {}
    for outcome in outcomes:
        if not (cause := outcome.failure):
            continue
        if cause not in latest or outcome.due_s - latest[cause][-1].due_s > 1:
            latest[cause] = []
            bursts.append(latest[cause])
        latest[cause].append(outcome)
    rows = []
    for burst in bursts:
        kinds = ", ".join(sorted({outcome.kind for outcome in burst}))
        rows.append([f"{burst[0].due_s:.2f} to {burst[-1].due_s:.2f}", str(len(burst)), kinds, str(burst[0].failure)])
    return tables.table(["scheduled at s", "failed", "requests", "cause"], rows) if rows else "No request failed."


def percentile_ms(times_s: Iterable[float], percentile: int) -> float:
    """By nearest rank."""
    ordered = sorted(times_s)
    return 1000 * ordered[math.ceil(len(ordered) * percentile / 100) - 1]
