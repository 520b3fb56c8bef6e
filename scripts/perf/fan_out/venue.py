"""A venue for the realistic flow, whose serving thread has a core of its own.

The ports are fixed, since the script has its own network namespace.
"""

import os
import re
import time
from dataclasses import dataclass
from pathlib import Path

from ..processes import Process, Servers, cpu_ns_by_thread_id, fail, http_get, run, wait_for

LOOPBACK = "127.0.0.1"
FIX_MARKET_DATA = (LOOPBACK, 9003)
REPLAY = (LOOPBACK, 9104)
SBE_PORT, METRICS_PORT = 9002, 9006
# The most active instrument comes first.
SYMBOLS = [f"STOCK{rank}" for rank in range(1, 1001)]
SESSIONS = 16
DEMO_FIRMS = 8
# A lease takes two requests, and the replay service responds to bursts of 256.
SUBSCRIBERS_MAX = 128
# The generator is killed before this: at its end, it would cancel the whole book in a burst.
LOAD_S = 120


@dataclass(frozen=True)
class Options:
    """The same for every build."""

    generator: Path
    serving_core: int
    seconds: float
    warm_up_s: float
    book: int
    snapshot_kib_per_s: int
    profile: Path | None


@dataclass(frozen=True)
class Counters:
    time_s: float
    commands: int
    feed_messages: int
    serving_cpu_s: float
    script_cpu_s: float


class Venue:
    def __init__(self, servers: Servers, programs: Path, options: Options, thread: str) -> None:
        self.servers = servers
        self.options = options
        self.thread = thread
        self.history = servers.directory / "venue/feed"
        (servers.directory / "venue.toml").write_text(configuration(programs, options))
        self.process = servers.start(programs / "portcullis", "serve", "venue.toml", "--data", "venue")
        wait_for(lambda: "ready\n" in servers.output() and self.find_thread(), self.process)
        [self.thread_id] = self.find_thread()
        os.sched_setaffinity(self.thread_id, {options.serving_core})

    def find_thread(self) -> list[int]:
        tasks = Path(f"/proc/{self.process.child.pid}/task").iterdir()
        return [int(task.name) for task in tasks if (task / "comm").read_text().strip() == self.thread]

    def start_load(self, words: str) -> Process:
        common = f"--connect {LOOPBACK}:{SBE_PORT} --protocol sbe --prefix SESSION --seconds {LOAD_S} --json"
        return self.servers.start(self.options.generator, "load", *common.split(), *words.split())

    def read_counters(self) -> Counters:
        commands, feed_messages = read_metrics("commands_total", "feed_messages_total")
        cpu_ns = cpu_ns_by_thread_id(self.process.child.pid)[self.thread_id]
        return Counters(time.monotonic(), commands, feed_messages, cpu_ns / 1e9, time.process_time())

    def is_lagging(self) -> bool:
        return read_metrics(f'feed_lag_messages{{thread="{self.thread}"}}') != [0]


def read_metrics(*names: str) -> list[int]:
    lines = http_get(METRICS_PORT, "/metrics").decode().splitlines()
    values = dict(line.removeprefix("portcullis_").rsplit(" ", 1) for line in lines if line)
    if missing := set(names) - set(values):
        fail(f"the venue's metrics lack {', '.join(missing)}", "use release 0.4.0 or later, on an idle machine")
    return [int(values[name]) for name in names]


def configuration(programs: Path, options: Options) -> str:
    text = run([programs / "portcullis", "serve", "--print-config"])
    replaced = {
        "durability": '"process"',
        "placement": '"fused"',
        "connections_max": SUBSCRIBERS_MAX,
        "instruments_max": 64 + len(SYMBOLS),
        "pages_max": 32 * len(SYMBOLS),
    }
    for key, value in replaced.items():
        text = re.sub(rf"(?m)^{key} = .*", f"{key} = {value}", text)
    text = text.replace("\n[host]", f'\n[host]\nready = "{LOOPBACK}:{METRICS_PORT}"')
    text = text.replace(
        "\n[feed]",
        f'\n[feed]\nreplay = "{LOOPBACK}:{REPLAY[1]}"\nreplay_connections_max = {2 * SUBSCRIBERS_MAX}\n'
        f"unicast_leases_max = {SUBSCRIBERS_MAX}\nsnapshot_kib_per_s = {options.snapshot_kib_per_s}",
    )
    for symbol in SYMBOLS:
        text += f'\n[[instrument]]\nsymbol = "{symbol}"\n'
        text += 'tick = "0.01"\nlot = "1"\nquantity_max = "1000000"\nprice_max = "1000"\n'
    for number in range(1, SESSIONS + 1):
        firm = 1 + number % DEMO_FIRMS
        text += f'[[session]]\ncomp_id = "SESSION{number}"\nprotocol = "sbe"\nhmac_key = "text:session{number}"\n'
        text += f'account = "CLIENT{firm}"\nfirm = {firm}\n'
    return text
