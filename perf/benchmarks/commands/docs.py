"""Measures, and rewrites the generated blocks of docs/performance.md, performance-services.md and the README.

A block lies between the lines `<!-- generated: NAME -->` and `<!-- end -->`, and is written as soon as it is measured.
One whose floor stays disturbed is written without the floor and the ratios to it. One that fails keeps its content.
The run continues in both cases, lists these blocks at its end, and exits with status 1.

Without --only, the run is a sitting: it tries failed blocks again if they fit in --minutes, and otherwise notes in them
that their figures are older. With the default loads, --minutes is then 60.

`curves`, `disk` and `sustained` do not repeat on a shared machine. They run only with --only, and are printed unless
the page has a block for them. `availability` and `bypass` do not fit in a sitting, and need --only too.
Each measured block names the CPU of this machine.
`realistic-latency` has a fixed rate, duration and configuration, and is not written if a round stays disturbed.
The comparisons with rivals, and `bypass`, have several short rounds for each of --rounds.
--against adds an old build to the comparisons with rivals; `engines` needs its `portcullis-perf` too.
Other rounds of latency last 10 s, or --seconds if that is longer.
`readme`, `limits` and `standing` are derived from the other blocks, and run whenever one of their sources is measured.
The plots go to images/ beside the page. Veth pairs need root, ip and ethtool; without them, `curves` uses loopback and
leaves out xdp, and `fix-afar` and `bypass` fail. `records` and `records-age` need PostgreSQL, and
`web` needs haproxy. `stores` needs redis-server, a JDK, Maven, and a recorder with its default features.
`benchmark rival --help` lists what the comparisons need.
"""

import math
import platform
import signal
import time
import traceback
from argparse import Namespace
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from .. import (
    accounts,
    bypass,
    cluster_latency,
    components,
    cpu,
    curves,
    disk,
    engines,
    fix_open_loop,
    fix_servers,
    instructions,
    latency,
    limits,
    page,
    readme,
    realistic,
    records,
    records_age,
    standing,
    stores,
    sustained,
    tables,
    threads,
    throughput,
    web,
)
from ..availability import block as availability
from ..bench import (
    BASIC_PROGRAMS,
    PACKAGES,
    ROOT,
    Bench,
    Cores,
    add_against,
    core_pair,
    new_parser,
    open_bench,
    rates,
    subset_of,
    within,
)
from ..fan_out import block as fan_out
from ..open_loop import OpenLoop
from ..processes import OutOfTime, fail, run, warn
from ..rate_search import block as rate_block
from ..rate_search import options as rate_options
from ..rate_search.search import FLOWS, Plan

README = "readme"
DERIVED = (limits.BLOCK, standing.BLOCK, README)
SITTING_MINUTES = 60
STALE = "These figures are from an earlier build than the other tables."
FAILED, NOT_STARTED = "failed", "not started"
# With --minutes, a block may take this many times its estimate: with repeated rounds, and at most.
REPEAT_FACTOR, TIMEOUT_FACTOR = 1.75, 2.5
# Repeated rounds leave this much of --minutes to blocks that take longer than their estimates.
RESERVE_S = 75


@dataclass(frozen=True)
class Block:
    # With the default options on two cores, without repeated rounds.
    estimate_s: int
    generate: Callable[[Bench, Namespace], str]


def version(server: Path) -> str:
    return " ".join(run([server, "--version"]).split()[:2])


def machine(bench: Bench, old_server: Path | None = None) -> str:
    cells = {
        "CPU": f"{cpu.model()} ({platform.machine()})",
        "cores": str(bench.cores),
        "kernel": f"{platform.system()} {platform.release()}",
        "version": version(bench.portcullis),
    }
    if old_server:
        cells["old build"] = version(old_server)
    return tables.table(list(cells), [list(cells.values())])


def old_build(bench: Bench, args: Namespace) -> Bench | None:
    return bench.with_server(args.against) if args.against else None


def cores(bench: Bench, args: Namespace) -> Cores:
    return args.cores or bench.default_cores


def loop(bench: Bench, args: Namespace) -> OpenLoop:
    return OpenLoop(cores(bench, args), args.rates, args.set)


def for_latency(bench: Bench) -> Bench:
    return replace(bench, seconds=bench.latency_seconds)


def replicated_latency(bench: Bench, args: Namespace) -> str:
    return cluster_latency.generate_block(bench, args.rates or cluster_latency.RATES, old_build(bench, args))


def open_loop_servers(comparison: fix_open_loop.Comparison, bench: Bench, args: Namespace) -> str:
    return fix_open_loop.generate_block(bench, loop(bench, args), comparison, args.page, old_build(bench, args))


def matching_engines(bench: Bench, args: Namespace) -> str:
    return engines.generate_block(bench, replace(bench, programs=args.against.parent) if args.against else None)


def rate_plan(bench: Bench, args: Namespace) -> Plan:
    flow = "realistic"
    return replace(rate_options.plan(args, flow), book=bench.scaled(Plan.book, FLOWS[flow].book_min))


# In the order of a run: by importance, in case the time runs out.
BLOCKS = {
    "machine": Block(0, lambda bench, args: machine(bench, args.against)),
    "instructions": Block(0, lambda *_: instructions.generate()),
    realistic.BLOCK: Block(205, lambda bench, args: realistic.generate(bench, cores(bench, args))),
    threads.BLOCK: Block(165, lambda bench, _: threads.generate_block(bench)),
    "records": Block(170, lambda bench, _: records.generate(bench, seconds=4)),
    stores.BLOCK: Block(120, lambda bench, _: stores.generate(bench)),
    "web": Block(160, lambda bench, _: web.generate(bench)),
    fan_out.BLOCK: Block(160, lambda bench, _: fan_out.generate(bench)),
    "cluster-latency": Block(450, replicated_latency),
    "realistic-rate": Block(450, lambda it, args: rate_block.generate(it, rate_plan(it, args), args.page)),
    "fix-open-loop": Block(250, partial(open_loop_servers, fix_open_loop.LOOPBACK)),
    "fix-afar": Block(360, partial(open_loop_servers, fix_open_loop.AFAR)),
    bypass.BLOCK: Block(270, lambda bench, args: bypass.generate(bench, rate_plan(bench, args))),
    "failover": Block(35, lambda bench, _: components.failover(bench)),
    "engines": Block(150, matching_engines),
    "latency": Block(110, lambda bench, args: latency.generate(bench, cores(bench, args))),
    "curves": Block(110, lambda bench, args: curves.generate(for_latency(bench), loop(bench, args), args.page)),
    "partitions": Block(60, lambda bench, _: components.partitions(bench)),
    "subscriber": Block(25, lambda bench, _: components.subscriber(bench)),
    "throughput": Block(30, lambda bench, _: throughput.generate(bench)),
    "engine": Block(35, lambda bench, _: components.engine(bench)),
    "worst-cases": Block(45, lambda bench, _: components.worst_cases(bench)),
    "recovery": Block(35, lambda bench, _: components.recovery(bench)),
    "accounts": Block(60, lambda bench, _: accounts.generate(bench)),
    "fix-servers": Block(190, lambda it, args: fix_servers.generate(it, cores(it, args), old_build(it, args))),
    "records-age": Block(90, lambda bench, _: records_age.generate(bench)),
    availability.BLOCK: Block(620, lambda bench, _: availability.generate(bench)),
    "disk": Block(20, lambda bench, args: disk.generate(bench, loop(bench, args))),
    "sustained": Block(130, lambda bench, args: sustained.generate(bench, loop(bench, args), args.sustained_seconds)),
}
NEED_SERVICES = {"web", "records", "records-age", "accounts", stores.BLOCK, availability.BLOCK}
NEED_PLOTS = {"realistic-rate", "fix-open-loop", "curves"}
NEED_DOWNLOADS = {"fix-afar", "fix-servers", "engines", "cluster-latency", stores.BLOCK, *NEED_PLOTS}
# The first has the CPU in its table, and the second is not measured on this machine.
WITHOUT_CPU_NOTE = {"machine", "instructions"}
UNPUBLISHED = {"curves", "disk", "sustained"}
OUTSIDE_SITTING = {*UNPUBLISHED, availability.BLOCK, bypass.BLOCK}


def page_of(name: str, main: Path) -> Path | None:
    """None: the block is printed."""
    return page.find(main, name) or (None if name in UNPUBLISHED else main)


def parse() -> Namespace:
    parser = new_parser(__doc__, seconds=1.5)
    listed = "".join(f"\n  {name:18}{block.estimate_s:4} s" for name, block in BLOCKS.items())
    listed += "".join(f"\n  {name:18}   0 s" for name in DERIVED)
    parser.epilog = f"blocks, with their approximate durations on two cores:{listed}"
    add_against(parser, required=False)
    add = parser.add_argument
    add("--only", metavar="BLOCK,...", type=subset_of([*BLOCKS, *DERIVED]), help="default: all, except as above")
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
    parser.set_defaults(searches=1, search_protocol="fix", search_durability="process")
    args = parser.parse_args()
    defaults = vars(parser.parse_args([]))
    changed = {name for name, value in vars(args).items() if value != defaults[name]}
    if changed <= {"bin", "against", "page", "cores", "attempts", "search_first_rate"}:
        args.minutes = SITTING_MINUTES
    return args


def cpu_ticks() -> list[int]:
    """The first eight counters of /proc/stat, which add up to all CPU time. The last is steal time."""
    return [int(field) for field in Path("/proc/stat").read_text().split()[1:9]]


def raise_out_of_time(*_: object) -> None:
    raise OutOfTime


@contextmanager
def isolated(name: str, problems: dict[str, str], timeout_s: float = math.inf) -> Iterator[None]:
    """Records a failure in `problems` instead of ending the script. A signal still ends it."""
    signal.signal(signal.SIGALRM, raise_out_of_time)
    start, ticks = time.monotonic(), cpu_ticks()
    try:
        signal.alarm(math.ceil(timeout_s) if math.isfinite(timeout_s) else 0)
        yield
    except SystemExit as ended:
        if ended.code != 1:
            raise
        problems[name] = FAILED
    except OutOfTime:
        warn(f"{name}: out of time\n  fix: measure it with --only, and without --minutes")
        problems[name] = FAILED
    except Exception:
        warn(f"{name}: {traceback.format_exc()}")
        problems[name] = FAILED
    finally:
        signal.alarm(0)
    elapsed = [now - then for now, then in zip(cpu_ticks(), ticks, strict=True)]
    steal = f"steal time {100 * elapsed[-1] / max(sum(elapsed), 1):.0f} %"
    print(f"{name}: {problems.get(name, 'written')} after {time.monotonic() - start:.0f} s; {steal}", flush=True)


def measure(opened: Bench, args: Namespace, names: list[str], deadline: float, problems: dict[str, str]) -> None:
    """Writes or prints each block, and updates its entry in `problems`."""
    for index, name in enumerate(names):
        now, block = time.monotonic(), BLOCKS[name]
        if now >= deadline:
            problems[name] = NOT_STARTED
            continue
        problems.pop(name, None)
        allowed_s = max(block.estimate_s, 60) if args.minutes else math.inf
        later_s = RESERVE_S + sum(BLOCKS[later].estimate_s for later in names[index + 1 :])
        repeat_until = min(now + REPEAT_FACTOR * allowed_s, deadline - later_s)
        bench = replace(opened, scale_down=args.scale_down, repeat_until=repeat_until, omitted_floors=[])
        with isolated(name, problems, min(TIMEOUT_FACTOR * allowed_s, deadline - now)):
            text = block.generate(bench, args)
            if name not in WITHOUT_CPU_NOTE:
                text = cpu.with_note(text, cpu.model())
            if file := page_of(name, args.page):
                page.replace(file, name, text)
            else:
                print(text)
            if bench.omitted_floors:
                problems[name] = "written without its disturbed floor"


def finish_sitting(opened: Bench, args: Namespace, deadline: float, problems: dict[str, str]) -> None:
    """Tries the failed blocks again, and marks those that keep older figures."""
    for name in list(problems):
        if problems[name] == FAILED and time.monotonic() + BLOCKS[name].estimate_s < deadline:
            measure(opened, args, [name], deadline, problems)
        file = page_of(name, args.page)
        if problems.get(name) in (FAILED, NOT_STARTED) and file and page.has_table(file, name):
            page.add_note(file, name, STALE)


def main() -> None:
    args = parse()
    chosen = args.only or [name for name in BLOCKS if name not in OUTSIDE_SITTING]
    names = [name for name in chosen if name not in DERIVED]
    for name in names:
        if file := page_of(name, args.page):
            page.check(file, [name])
    readme_file = args.page.resolve().parent.parent / "README.md"
    has_readme = readme_file.exists() and (README in chosen or not readme.SOURCES.isdisjoint(names))
    if has_readme:
        page.check(readme_file, readme.BLOCKS)
    problems: dict[str, str] = {}
    needed = PACKAGES if NEED_SERVICES.intersection(names) else BASIC_PROGRAMS
    if names:
        with open_bench(args, needed=needed, downloads=not NEED_DOWNLOADS.isdisjoint(names)) as opened:
            deadline = time.monotonic() + 60 * (args.minutes or math.inf)
            measure(opened, args, names, deadline, problems)
            if not args.only:
                finish_sitting(opened, args, deadline, problems)
    if limits.BLOCK in chosen or (page.has(args.page, limits.BLOCK) and limits.SOURCES.keys() & names):
        with isolated(limits.BLOCK, problems):
            limits.write(args.page)
    if standing.BLOCK in chosen or (page.has(args.page, standing.BLOCK) and standing.SOURCES.intersection(names)):
        with isolated(standing.BLOCK, problems):
            standing.write(args.page)
    if has_readme:
        with isolated(README, problems):
            readme.write(readme_file, args.page)
    if problems:
        listed = "".join(f"\n  {name}: {problem}" for name, problem in problems.items())
        fail(f"incomplete blocks:{listed}", f"see the messages above, and repeat with --only {','.join(problems)}")
