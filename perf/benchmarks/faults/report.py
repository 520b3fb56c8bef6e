"""The table, and the findings that fail a run."""

from collections import Counter
from collections.abc import Iterable, Mapping

from ..availability.audit import REFUSED_BUT_EXECUTED
from ..rest_load import Outcome
from ..tables import hundredths, table, tenths
from .pauses import Pause
from .trial import RECOVERY_S_MAX, Result

COUNTS = ("failed orders", "lost", "doubled", REFUSED_BUT_EXECUTED, "failed REST requests", "new leaders")
EXAMPLES_MAX = 3


def render_table(results: Mapping[str, Result]) -> str:
    """`results` are by the title of their row."""
    clients = next(iter(results.values())).pauses
    rows = [[title, *render_cells(result)] for title, result in results.items()]
    return table(["fault", *clients, "account query", *COUNTS], rows)


def render_cells(result: Result) -> list[str]:
    orders = [outcome for outcome in result.fix_outcomes + result.rest_outcomes if outcome.kind == "order"]
    lost = {order for kind, ids in result.violations.items() if kind.startswith("lost") for order in ids}
    doubled = result.violations.get("doubled", [])
    refused = result.violations.get(REFUSED_BUT_EXECUTED, [])
    failed_requests = count_failures(result.rest_outcomes)
    counts = [count_failures(orders), len(lost), len(doubled), len(refused), failed_requests, result.new_leaders]
    account_query_s = max((it.latency_s for it in result.rest_outcomes if it.kind == "account"), default=0)
    return [*map(render_pause, result.pauses.values()), render_seconds(account_query_s), *map(str, counts)]


def render_pause(pause: Pause) -> str:
    if not pause.has_recovered:
        return f"no recovery within {RECOVERY_S_MAX} s"
    return render_seconds(pause.longest_s)


def render_seconds(seconds: float) -> str:
    return hundredths(seconds) if seconds < 1 else tenths(seconds)


def describe_slowdowns(result: Result) -> list[str]:
    return [describe_slowdown(client, slowdown) for client, slowdown in result.slowdowns.items()]


def describe_slowdown(client: str, slowdown: Pause) -> str:
    if not slowdown.has_recovered:
        return f"{client} orders are still slow after {RECOVERY_S_MAX} s"
    return f"{client} orders are fast again after {slowdown.longest_s:.0f} s"


def count_failures(outcomes: Iterable[Outcome]) -> int:
    return sum(outcome.failure is not None for outcome in outcomes)


def list_failure_causes(result: Result) -> list[str]:
    """The most frequent ones, and then those of the orders that were executed despite a refusal."""
    outcomes = result.fix_outcomes + result.rest_outcomes
    refused = set(result.violations.get(REFUSED_BUT_EXECUTED, []))
    executed = [outcome for outcome in outcomes if outcome.kind == "order" and outcome.cl_ord_id in refused]
    return count_causes(outcomes) + [f"{REFUSED_BUT_EXECUTED}: {cause}" for cause in count_causes(executed)]


def count_causes(outcomes: Iterable[Outcome]) -> list[str]:
    causes = Counter(f"{outcome.kind}: {outcome.failure}" for outcome in outcomes if outcome.failure)
    return [f"{count} × {cause}" for cause, count in causes.most_common(EXAMPLES_MAX)]


def list_defects(result: Result) -> list[str]:
    defects = [f"{client} did not recover" for client, pause in result.pauses.items() if not pause.has_recovered]
    defects += [describe_slowdown(client, it) for client, it in result.slowdowns.items() if not it.has_recovered]
    defects += [f"host {name} has exited; --log shows why" for name in result.exited_hosts]
    for kind, ids in result.violations.items():
        defects.append(f"{kind}: {len(ids)}, such as {', '.join(ids[:EXAMPLES_MAX])}")
    return defects
