"""A venue for the realistic flow, whose serving thread has a core of its own.

The ports are fixed, since the script has its own network namespace.
"""

import bisect
import os
import socket
import time
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path

from scripts.rig.configuration import demo_configuration, with_settings
from scripts.rig.http import http_get
from scripts.rig.process import Process

from ..hosts.capture import PACKET
from ..processes import Servers, cpu_ns_by_thread_id, fail, wait_for
from ..venue import Venue

LOOPBACK = "127.0.0.1"
FIX_MARKET_DATA = (LOOPBACK, 9003)
REPLAY = (LOOPBACK, 9104)
LINE_A = ("239.255.42.1", 9101)
LINE_A_TIMEOUT_S = 10
SBE_PORT, METRICS_PORT = 9002, 9006
# The most active instrument comes first.
SYMBOLS = [f"STOCK{rank}" for rank in range(1, 1001)]
SESSIONS = 16
DEMO_FIRMS = 8
# A lease takes two requests, and the replay service responds to bursts of 256.
SUBSCRIBERS_MAX = 128
# The generator is suspended before this: at its end, it would cancel the whole book in a burst.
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


@dataclass(frozen=True)
class Counters:
    # Since 1970, like the times in the log.
    time_s: float
    serving_cpu_s: float
    script_cpu_s: float


class ServingThread:
    """Starts the venue, and pins its thread with this name."""

    def __init__(self, servers: Servers, programs: Path, options: Options, name: str) -> None:
        self.servers = servers
        self.options = options
        self.name = name
        self.venue = Venue.start(servers, programs / "portcullis", configuration(programs, options))
        wait_for(self.find_thread, self.venue.process)
        [self.thread_id] = self.find_thread()
        os.sched_setaffinity(self.thread_id, {options.serving_core})

    def find_thread(self) -> list[int]:
        tasks = Path(f"/proc/{self.venue.process.pid}/task").iterdir()
        return [int(task.name) for task in tasks if (task / "comm").read_text().strip() == self.name]

    def start_load(self, words: str) -> Process:
        common = f"--connect {LOOPBACK}:{SBE_PORT} --protocol sbe --prefix SESSION --seconds {LOAD_S} --json"
        return self.servers.start(self.options.generator, "load", *common.split(), *words.split())

    def read_counters(self) -> Counters:
        cpu_ns = cpu_ns_by_thread_id(self.venue.process.pid)[self.thread_id]
        return Counters(time.time(), cpu_ns / 1e9, time.process_time())

    def is_lagging(self) -> bool:
        return read_metrics(f'feed_lag_messages{{thread="{self.name}"}}') != [0]


def read_shadow_commands() -> int:
    """Trails the log under overload."""
    return read_metrics("commands_total")[0]


def stop_and_read_rate(venue: Venue, start_s: float, end_s: float) -> float:
    """Commands a second by their log times, in the part of this interval that the journal still has."""

    def read_log_time_s(seq: int) -> float:
        command = venue.read_journal("dump", f"--from={seq}", f"--to={seq}")
        return datetime.fromisoformat(f"{command['time']}Z").timestamp()

    venue.process.stop()  # It could delete a segment during the search.
    stats = venue.read_journal("stats")
    retained = range(stats["firstSeq"], stats["firstSeq"] + stats["commands"])
    start_s = max(start_s, read_log_time_s(retained[0]))
    first, end = (bisect.bisect_left(retained, time_s, key=read_log_time_s) for time_s in (start_s, end_s))
    if end <= first:
        fail("the journal has no command of the measured time", "lower --rate")
    return (end - first) / (end_s - start_s)


def read_next_sequence() -> int:
    """From the next packet of line A. `feed_messages_total` trails with the shadow engine under overload."""
    with socket.socket(type=socket.SOCK_DGRAM) as line:
        line.bind(LINE_A)
        membership = socket.inet_aton(LINE_A[0]) + socket.inet_aton(LOOPBACK)
        line.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, membership)
        line.settimeout(LINE_A_TIMEOUT_S)
        try:
            _, count, _, first, _ = PACKET.unpack(line.recv(PACKET.size))
        except TimeoutError:
            fail(f"line A was silent for {LINE_A_TIMEOUT_S} s", "see the venue's messages below")
    return int(first + count)


def read_metrics(*names: str) -> list[int]:
    lines = http_get(METRICS_PORT, "/metrics").decode().splitlines()
    values = dict(line.removeprefix("portcullis_").rsplit(" ", 1) for line in lines if line)
    if missing := set(names) - set(values):
        fail(f"the venue's metrics lack {', '.join(missing)}", "use release 0.8.0 or later, on an idle machine")
    return [int(values[name]) for name in names]


def configuration(programs: Path, options: Options) -> str:
    replaced = {
        "durability": '"process"',
        "placement": '"fused"',
        "connections_max": SUBSCRIBERS_MAX,
        "instruments_max": 64 + len(SYMBOLS),
        "pages_max": 32 * len(SYMBOLS),
    }
    text = with_settings(demo_configuration(programs / "portcullis"), replaced)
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
