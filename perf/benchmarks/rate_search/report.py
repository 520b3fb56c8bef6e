"""The tables of a search. All figures of a case but its limit are from the run that confirmed its median rate."""

from collections.abc import Sequence

from .. import tables
from ..bench import Bench
from ..processes import fail
from .search import RATE_MIN, Bracket, Case, Plan, median
from .verdict import P99_NS_MAX, ShortTrial, Trial, limit_text

RATE = "highest rate, requests/s"
HEADER = [
    "case",
    "p99 limit",
    RATE,
    "end-to-end p50 µs",
    "end-to-end p99 µs",
    "run, s",
    "snapshots",
    "failed at",
    "limited by",
]
# Threads that stay below this CPU time per request have no row.
LISTED_NS_MIN = 100


def require_confirmed(searches: dict[Case, list[Bracket]], evidence: str = "") -> None:
    for case, brackets in searches.items():
        bracket = median(brackets)
        name = ", ".join(case)
        if not bracket.held:
            fail(f"{name}: no rate held, down to {RATE_MIN} requests/s{evidence}", "use an idle machine")
        if not bracket.held.snapshots:
            cause = f"{name}: the rate is not confirmed, because its run had no snapshot{evidence}"
            fail(cause, "run longer, or --set a lower host.snapshot_commands")


def render(bench: Bench, plan: Plan, searches: dict[Case, list[Bracket]], more_rows: Sequence[list[str]] = ()) -> str:
    rows = [*(rate_row(case, P99_NS_MAX, brackets, bench.cores) for case, brackets in searches.items()), *more_rows]
    held = {", ".join(case): trial for case, brackets in searches.items() if (trial := median(brackets).held)}
    threads = [thread_table(held)] if held else []
    return "\n\n".join([tables.table(HEADER, rows), *threads, notes(bench, plan)])


def notes(bench: Bench, plan: Plan) -> str:
    settings = ", ".join(f"`{setting}`" for setting in plan.all_settings())
    method = f"the median and range of {plan.searches} searches" if plan.searches > 1 else "one search"
    return tables.paragraph(
        f"The {plan.flow} flow: {method} for each case, to within {plan.precision_percent:g} %,",
        f"with {tables.whole(plan.book)} open orders and placement `{plan.placement}` on {bench.cores} cores.",
        f"Requests are sent in ticks of {plan.tick_us / 1000:g} ms, and timed from their tick." if plan.tick_us else "",
        "The generator and the hot thread are pinned." if plan.cores else "No thread is pinned by the benchmark.",
        f"portcullis ran with {settings}." if settings else "",
    )


def rate_row(case: Case, p99_ns_max: int, brackets: list[Bracket], cores: int) -> list[str]:
    return [", ".join(case), limit_text(p99_ns_max), *rate_cells(brackets, cores)]


def rate_cells(brackets: list[Bracket], cores: int) -> list[str]:
    bracket = median(brackets)
    limit = ["", "range of the search"]
    if bracket.failed:
        limit = [tables.whole(bracket.failed.rate), bracket.failed.bottleneck(cores)]
    held = bracket.held
    if not held:
        return ["none", "", "", "", "", *limit]
    rate = tables.with_range((each.rate for each in brackets), tables.whole)
    if not held.snapshots and not isinstance(held, ShortTrial):
        rate += " (unconfirmed: no snapshot)"
    times = [tables.figure(held.latency_us(at)) for at in ("p50", "p99")]
    return [rate, *times, f"{held.seconds:g}", str(held.snapshots), *limit]


def thread_table(trials: dict[str, Trial]) -> str:
    """It computes no rate: the manual's table of limits has one, from full batches."""

    def row(title: str, times_ns: list[int]) -> list[str]:
        return [title, *(tables.hundredths(ns / 1000) for ns in times_ns)]

    cases = [trial.cpu_ns_by_thread for trial in trials.values()]
    listed = {name for threads in cases for name, ns in threads.items() if ns >= LISTED_NS_MIN}
    by_thread = {name: [threads.get(name, 0) for threads in cases] for name in sorted(listed)}
    rows = [row(f"`{name}`", by_thread[name]) for name in sorted(by_thread, key=lambda name: -sum(by_thread[name]))]
    rows += [
        row("Whole venue", [sum(threads.values()) for threads in cases]),
        row("Generator", [trial.generator_cpu_ns for trial in trials.values()]),
    ]
    return tables.table(["CPU µs per request", *trials], rows)
