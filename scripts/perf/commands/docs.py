"""Measures, and rewrites the generated blocks of docs/performance.md, performance-services.md and the README.

A block lies between the lines `<!-- generated: NAME -->` and `<!-- end -->`, and is written as soon as it is measured.
One that fails keeps its content. One whose floor stays disturbed is written without the floor and the ratios to it.
The run continues in both cases, lists these blocks at its end, and exits with status 1.

`disk` and `sustained` do not repeat on a shared machine, and `sustained-rate` is `realistic-rate` with a lighter flow.
These run only with --only, and are printed unless the page has a block for them.
`realistic-latency`, the README's first figure, also runs only with --only, because it is of a plain release build.
It has a fixed rate, duration and configuration, and is not written if a round stays disturbed.
`readme` copies the headline figures, and also runs whenever one of its sources is measured.
The plots go to images/ beside the page. The veth pair of `curves` needs root, ip and ethtool; without them, it uses
loopback and leaves out xdp. `records` and `records-age` need PostgreSQL.
`benchmark rival --help` lists what the comparisons need.
"""

import math
import platform
import re
import signal
import time
import traceback
from argparse import Namespace
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path

from .. import (
    accounts,
    cluster,
    cluster_latency,
    components,
    curves,
    disk,
    engines,
    fix_open_loop,
    fix_servers,
    instructions,
    latency,
    page,
    readme,
    realistic,
    records,
    records_age,
    sustained,
    tables,
    throughput,
    web,
)
from ..bench import (
    BASIC_PROGRAMS,
    PACKAGES,
    ROOT,
    Bench,
    Cores,
    core_pair,
    new_parser,
    open_bench,
    rates,
    subset_of,
    within,
)
from ..open_loop import OpenLoop
from ..processes import fail, run, warn
from ..rate_search import options as rate_options
from ..rate_search import report as rate_report
from ..rate_search.search import FLOWS, Plan

README = "readme"
# With --minutes, a block may take this many times its estimate: with repeated rounds, and at most.
REPEAT_FACTOR, TIMEOUT_FACTOR = 2, 4
# Repeated rounds leave this much of --minutes to blocks that take longer than their estimates.
RESERVE_S = 75


@dataclass(frozen=True)
class Block:
    # With the default options on two cores, without repeated rounds.
    estimate_s: int
    generate: Callable[[Bench, Namespace], str]


def machine(bench: Bench) -> str:
    model = re.search(r"^Model name:\s*(.+)", run(["env", "LC_ALL=C", "lscpu"]), re.MULTILINE)
    cpu = f"{model[1]} ({platform.machine()})" if model else platform.machine()
    version = " ".join(run([bench.portcullis, "--version"]).split()[:2])
    row = [cpu, str(bench.cores), f"{platform.system()} {platform.release()}", version]
    return tables.table(["CPU", "cores", "kernel", "version"], [row])


def cores(bench: Bench, args: Namespace) -> Cores:
    return args.cores or bench.default_cores


def loop(bench: Bench, args: Namespace) -> OpenLoop:
    return OpenLoop(cores(bench, args), args.rates, args.set)


def realistic_latency(bench: Bench, args: Namespace) -> str:
    """Names its own machine, because it is measured apart from the other blocks."""
    return f"{realistic.generate(bench, cores(bench, args))}\n\n{machine(bench)}"


def replicated_latency(bench: Bench, args: Namespace) -> str:
    seconds = max(bench.seconds, bench.scaled(cluster_latency.SECONDS))
    return cluster_latency.generate(bench, args.rates or cluster_latency.RATES, seconds)


def sustained_rate(bench: Bench, args: Namespace, flow: str) -> str:
    plan = replace(rate_options.plan(args, flow), book=bench.scaled(Plan.book, FLOWS[flow].book_min))
    return rate_report.generate(bench, plan)


# In the order of a run. The README's sources come first, in case the time runs out.
BLOCKS = {
    "machine": Block(0, lambda bench, _: machine(bench)),
    "instructions": Block(0, lambda *_: instructions.generate()),
    realistic.BLOCK: Block(200, realistic_latency),
    "disk": Block(20, lambda bench, args: disk.generate(bench, loop(bench, args))),
    "failover": Block(35, lambda bench, _: components.failover(bench)),
    "fix-servers": Block(190, lambda bench, args: fix_servers.generate(bench, cores(bench, args))),
    "engines": Block(75, lambda it, _: engines.report(it, engines.measure(it, engines.PAGE_FLOWS, parts=False))),
    "cluster": Block(115, lambda bench, _: cluster.report(bench, cluster.measure(bench))),
    "cluster-latency": Block(450, replicated_latency),
    "throughput": Block(30, lambda bench, _: throughput.generate(bench)),
    "latency": Block(45, lambda bench, args: latency.generate(bench, cores(bench, args))),
    "fix-open-loop": Block(150, lambda bench, args: fix_open_loop.generate(bench, loop(bench, args), args.page)),
    "curves": Block(75, lambda bench, args: curves.generate(bench, loop(bench, args), args.page)),
    "sustained": Block(130, lambda bench, args: sustained.generate(bench, loop(bench, args), args.sustained_seconds)),
    "partitions": Block(25, lambda bench, _: components.partitions(bench)),
    "engine": Block(35, lambda bench, _: components.engine(bench)),
    "worst-cases": Block(45, lambda bench, _: components.worst_cases(bench)),
    "recovery": Block(35, lambda bench, _: components.recovery(bench)),
    "web": Block(95, lambda bench, _: web.generate(bench)),
    "records": Block(300, lambda bench, _: records.generate(bench, seconds=4)),
    "records-age": Block(90, lambda bench, _: records_age.generate(bench)),
    "accounts": Block(60, lambda bench, _: accounts.generate(bench)),
    "realistic-rate": Block(2400, lambda bench, args: sustained_rate(bench, args, "realistic")),
    "sustained-rate": Block(1400, lambda bench, args: sustained_rate(bench, args, "market")),
}
NEED_SERVICES = {"web", "records", "records-age", "accounts"}
NEED_DOWNLOADS = {"fix-servers", "engines", "cluster", "cluster-latency", "fix-open-loop", "curves"}
UNPUBLISHED = {"disk", "sustained", "sustained-rate"}
# Beside the page; it has the blocks that the page lacks.
SERVICES_PAGE = "performance-services.md"


def page_of(name: str, main: Path) -> Path | None:
    """None: the block is printed."""
    for file in main, main.with_name(SERVICES_PAGE):
        if page.has(file, name):
            return file
    return None if name in UNPUBLISHED else main


def parse() -> Namespace:
    parser = new_parser(__doc__, seconds=1.5)
    listed = "".join(f"\n  {name:18}{block.estimate_s:4} s" for name, block in BLOCKS.items())
    parser.epilog = f"blocks, with their approximate durations on two cores:{listed}\n  {README:18}   0 s"
    add, names = parser.add_argument, [*BLOCKS, README]
    published = [name for name in names if name not in {*UNPUBLISHED, realistic.BLOCK}]
    add("--only", metavar="BLOCK,...", type=subset_of(names), default=published, help="default: all, except as above")
    add("--page", metavar="FILE", type=Path, default=ROOT / "docs/performance.md", help="default: docs/performance.md")
    add("--cores", metavar="CLIENT,SERVER", type=core_pair, help="of the generator and the hot thread (default: 1,0)")
    add("--minutes", metavar="M", type=within(float, 0.01, 1440), help="a limit; blocks that do not fit in it fail")
    add("--scale-down", metavar="N", type=within(int, 1, 1000), default=1, help="divide fixed sizes by N, for a trial")
    add = parser.add_argument_group("open loops").add_argument
    add("--rates", metavar="R,...", type=rates, help="requests/s instead of each block's own; sustained uses the first")
    add("--set", metavar="KEY=VALUE", action="append", default=[], help="a configuration key of portcullis; repeatable")
    seconds = within(float, 1, 3600)
    add("--sustained-seconds", metavar="S", type=seconds, default=sustained.SECONDS, help="default: %(default)s")
    rate_options.add_to(parser, prefix="search-")
    return parser.parse_args()


def cpu_ticks() -> list[int]:
    """The first eight counters of /proc/stat, which add up to all CPU time. The last is steal time."""
    return [int(field) for field in Path("/proc/stat").read_text().split()[1:9]]


@contextmanager
def isolated(name: str, problems: dict[str, str], timeout_s: float = math.inf) -> Iterator[None]:
    """Records a failure in `problems` instead of ending the script. A signal still ends it."""
    signal.signal(signal.SIGALRM, lambda *_: fail(f"{name}: out of time", "raise --minutes, or leave it out"))
    start, ticks = time.monotonic(), cpu_ticks()
    try:
        signal.alarm(math.ceil(timeout_s) if math.isfinite(timeout_s) else 0)
        yield
    except SystemExit as ended:
        if ended.code != 1:
            raise
        problems[name] = "failed"
    except Exception:
        warn(f"{name}: {traceback.format_exc()}")
        problems[name] = "failed"
    finally:
        signal.alarm(0)
    elapsed = [now - then for now, then in zip(cpu_ticks(), ticks, strict=True)]
    steal = f"steal time {100 * elapsed[-1] / max(sum(elapsed), 1):.0f} %"
    print(f"{name}: {problems.get(name, 'written')} after {time.monotonic() - start:.0f} s; {steal}", flush=True)


def main() -> None:
    args = parse()
    names = [name for name in args.only if name != README]
    pages = {name: page_of(name, args.page) for name in names}
    for name, file in pages.items():
        if file:
            page.check(file, [name])
    readme_file = args.page.resolve().parent.parent / "README.md"
    has_readme = readme_file.exists() and (README in args.only or not readme.SOURCES.isdisjoint(names))
    if has_readme:
        page.check(readme_file, readme.BLOCKS)
    problems: dict[str, str] = {}
    needed = PACKAGES if NEED_SERVICES.intersection(names) else BASIC_PROGRAMS
    with open_bench(args, needed=needed, downloads=not NEED_DOWNLOADS.isdisjoint(names)) as opened:
        deadline = time.monotonic() + 60 * (args.minutes or math.inf)
        for index, name in enumerate(names):
            now, block = time.monotonic(), BLOCKS[name]
            if now >= deadline:
                problems[name] = "not started"
                continue
            allowed_s = max(block.estimate_s, 30) if args.minutes else math.inf
            later_s = RESERVE_S + sum(BLOCKS[later].estimate_s for later in names[index + 1 :])
            repeat_until = min(now + REPEAT_FACTOR * allowed_s, deadline - later_s)
            bench = replace(opened, scale_down=args.scale_down, repeat_until=repeat_until, omitted_floors=[])
            with isolated(name, problems, min(TIMEOUT_FACTOR * allowed_s, deadline - now)):
                text = block.generate(bench, args)
                if file := pages[name]:
                    page.replace(file, name, text)
                else:
                    print(text)
                if bench.omitted_floors:
                    problems[name] = "written without its disturbed floor"
    if has_readme:
        with isolated(README, problems):
            readme.write(readme_file, args.page)
    if problems:
        listed = "".join(f"\n  {name}: {problem}" for name, problem in problems.items())
        fail(f"incomplete blocks:{listed}", f"see the messages above, and repeat with --only {','.join(problems)}")
