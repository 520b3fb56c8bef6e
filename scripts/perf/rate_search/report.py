"""The tables of a search. All figures of a case but its limit are from the run that confirmed its rate."""

from .. import tables
from ..bench import Bench
from ..processes import fail
from .search import RATE_MIN, Bracket, Case, Plan, measure
from .verdict import Trial

HEADER = [
    "case",
    "sustained requests/s",
    "end-to-end p50 µs",
    "end-to-end p99 µs",
    "run, s",
    "snapshots",
    "failed at",
    "limited by",
]
# Threads that stay below this CPU time per request share one row.
LISTED_NS_MIN = 5


def generate(bench: Bench, plan: Plan) -> str:
    """The block of the page, which takes only confirmed rates. Latency near the limit does not repeat."""
    brackets = measure(bench, plan)
    require_confirmed(brackets, evidence=f"\n\n{render(bench, plan, brackets)}\n")
    rows = [HEADER, *([", ".join(case), *rate_cells(bracket, bench.cores)] for case, bracket in brackets.items())]
    header, *body = ([cell for title, cell in zip(HEADER, row, strict=True) if "µs" not in title] for row in rows)
    return f"{tables.table(header, body)}\n\n{notes(bench, plan)}"


def require_confirmed(brackets: dict[Case, Bracket], evidence: str = "") -> None:
    for case, bracket in brackets.items():
        name = ", ".join(case)
        if not bracket.held:
            fail(f"{name}: no rate held, down to {RATE_MIN} requests/s{evidence}", "use an idle machine")
        if not bracket.held.snapshots:
            cause = f"{name}: the rate is not confirmed, because its run had no snapshot{evidence}"
            fail(cause, "run longer, or --set a lower host.snapshot_commands")


def render(bench: Bench, plan: Plan, brackets: dict[Case, Bracket]) -> str:
    rows = ([", ".join(case), *rate_cells(bracket, bench.cores)] for case, bracket in brackets.items())
    held = {", ".join(case): bracket.held for case, bracket in brackets.items() if bracket.held}
    return "\n\n".join([tables.table(HEADER, rows), *([thread_table(held)] if held else []), notes(bench, plan)])


def notes(bench: Bench, plan: Plan) -> str:
    settings = ", ".join(f"`{setting}`" for setting in plan.all_settings())
    return tables.paragraph(
        f"One search for each case, to within {plan.precision_percent:g} %, with {tables.whole(plan.book)} open orders",
        f"and placement `{plan.placement}` on {bench.cores} cores.",
        "The generator and the hot thread are pinned." if plan.cores else "No thread is pinned by the benchmark.",
        f"portcullis ran with {settings}." if settings else "",
    )


def rate_cells(bracket: Bracket, cores: int) -> list[str]:
    limit = ["", "range of the search"]
    if bracket.failed:
        limit = [tables.whole(bracket.failed.rate), bracket.failed.bottleneck(cores)]
    held = bracket.held
    if not held:
        return ["none", "", "", "", "", *limit]
    rate = tables.whole(held.rate) + ("" if held.snapshots else " (unconfirmed: no snapshot)")
    times = [tables.figure(tables.latency_us([held.result], at)) for at in ("p50", "p99")]
    return [rate, *times, f"{held.seconds:g}", str(held.snapshots), *limit]


def thread_table(trials: dict[str, Trial]) -> str:
    def row(title: str, times_ns: list[int]) -> list[str]:
        return [title, *(tables.hundredths(ns / 1000) for ns in times_ns)]

    cases = [trial.cpu_ns_by_thread for trial in trials.values()]
    listed = {name for threads in cases for name, ns in threads.items() if ns >= LISTED_NS_MIN}
    by_thread = {name: [threads.get(name, 0) for threads in cases] for name in sorted(listed)}
    rows = [row(f"`{name}`", by_thread[name]) for name in sorted(by_thread, key=lambda name: -sum(by_thread[name]))]
    rows += [
        row("Other threads", [sum(threads[name] for name in threads.keys() - listed) for threads in cases]),
        row("Whole venue", [sum(threads.values()) for threads in cases]),
        row("Generator, busy time", [trial.result["client_busy_ns_per_request"] for trial in trials.values()]),
        ["Computed: requests/s of the busiest thread on its own core", *map(computed_rate, cases)],
    ]
    return tables.table(["CPU µs per request", *trials], rows)


def computed_rate(threads: dict[str, int]) -> str:
    busiest = max(threads, key=lambda name: threads[name])
    return f"{tables.figure(1e9 / threads[busiest])} (`{busiest}`)"
