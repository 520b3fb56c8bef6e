"""The table, and the findings that fail a run."""

from collections import Counter
from collections.abc import Iterable, Mapping

from ..availability.load import Outcome
from ..tables import hundredths, table, tenths
from .pauses import Pause
from .trial import RECOVERY_S_MAX, Result

COUNTS = ("failed orders", "lost", "doubled", "failed REST requests")
EXAMPLES_MAX = 3


def render_table(results: Mapping[str, Result]) -> str:
    """`results` are by the title of their row."""
    clients = next(iter(results.values())).pauses
    rows = [[title, *render_cells(result)] for title, result in results.items()]
    return table(["fault", *clients, *COUNTS], rows)


def render_cells(result: Result) -> list[str]:
    orders = [outcome for outcome in result.fix_outcomes + result.rest_outcomes if outcome.kind == "order"]
    lost = {order for kind, ids in result.violations.items() if kind.startswith("lost") for order in ids}
    doubled = result.violations.get("doubled", [])
    counts = [count_failures(orders), len(lost), len(doubled), count_failures(result.rest_outcomes)]
    return [*map(render_pause, result.pauses.values()), *map(str, counts)]


def render_pause(pause: Pause) -> str:
    if not pause.has_recovered:
        return f"no recovery within {RECOVERY_S_MAX} s"
    return hundredths(pause.longest_s) if pause.longest_s < 1 else tenths(pause.longest_s)


def count_failures(outcomes: Iterable[Outcome]) -> int:
    return sum(outcome.failure is not None for outcome in outcomes)


def list_failure_causes(result: Result) -> list[str]:
    """The most frequent ones."""
    outcomes = result.fix_outcomes + result.rest_outcomes
    causes = Counter(f"{outcome.kind}: {outcome.failure}" for outcome in outcomes if outcome.failure)
    return [f"{count} × {cause}" for cause, count in causes.most_common(EXAMPLES_MAX)]


def list_defects(result: Result) -> list[str]:
    defects = [f"{client} did not recover" for client, pause in result.pauses.items() if not pause.has_recovered]
    for kind, ids in result.violations.items():
        defects.append(f"{kind}: {len(ids)}, such as {', '.join(ids[:EXAMPLES_MAX])}")
    return defects
