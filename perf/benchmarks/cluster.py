"""Three portcullis nodes beside a three-member Aeron Cluster that only echoes.

Both respond once a quorum has written the request to the page cache, and exchange messages of the
same lengths with one client. They take turns in the shuffled rounds of `rounds.py`: Aeron Cluster is warm,
and portcullis is a new cluster in each turn.
"""

import json
import re
import socket
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from functools import partial
from tempfile import TemporaryDirectory

from scripts.rig.ports import free_ports

from . import rivals, rounds, shadow, tables, waiting
from .bench import ROOT, WARM_UP_S, Bench, Result
from .processes import Child, cpu_ns_by_thread, fail, spawn

# The result of each round, by cluster.
Results = dict[str, list[Result]]

MEMBERS = 3
DEPTH = 256
ROUND_S = 1
AERON = "Aeron Cluster echo"
# Which one is faster depends on the number of cores, so both are measured.
IDLE_STRATEGIES = ("yielding", "backoff")
# Ingress, consensus, log, catch-up and archive.
ENDPOINTS_PER_MEMBER = 5
SBE_REFERENCE = ROOT / "docs/wire/sbe-messages.md"
SBE_MESSAGES = ("NewOrderShort", "ExecutionReportNew", "Cancel", "ExecutionReportCanceled")
SBE_FRAME_AND_HEADER_BYTES = 12


@dataclass(frozen=True)
class Aeron:
    members: Sequence[Child]
    client: Child

    @property
    def pids(self) -> list[int]:
        return [child.pid for child in [*self.members, self.client]]

    def turns(self, bench: Bench, load: str) -> dict[str, rounds.Turn[Result]]:
        """One for each idle strategy. `load`: the requests in flight, or `RATE/s`."""

        def take_turn(idle: str, _seed: int) -> Result:
            return self.load(idle, load, WARM_UP_S, bench.seconds)

        return {f"{AERON}, {idle}": rounds.Turn(self.pids, partial(take_turn, idle)) for idle in IDLE_STRATEGIES}

    def load(self, idle: str, load: str, warm_up_s: float, seconds: float) -> Result:
        for member in self.members:
            member.ask(idle)
        before = [cpu_ns_by_thread(member.pid) for member in self.members]
        result: Result = json.loads(self.client.ask(f"{load} {warm_up_s} {seconds}"))
        leader = result["leader"]
        requests = max(result["answered_per_s"] * (warm_up_s + seconds), 1)
        result["venue_cpu_ns_per_request_by_thread"] = {
            thread: round((ns - before[leader].get(thread, 0)) / requests)
            for thread, ns in cpu_ns_by_thread(self.members[leader].pid).items()
        }
        return result


def measure(bench: Bench, depth: int = DEPTH) -> Results:
    options = [*bench.new_venue("process"), "--hosts", str(MEMBERS), "--protocol", "sbe", "--depth", str(depth)]
    own = {"portcullis": rounds.Turn([], lambda _: bench.load([*options, "--watch"]))}
    with suspended_aeron(bench, str(depth)) as aeron:
        return rounds.play(bench, "clusters", own | (aeron.turns(bench, str(depth)) if aeron else {}))


@contextmanager
def suspended_aeron(bench: Bench, warm_up_load: str) -> Iterator[Aeron | None]:
    """None without Java."""
    if not rivals.has_java():
        yield None
        return
    with ExitStack() as stack:
        aeron = start_aeron(bench, stack)
        rivals.warm_up(AERON, aeron.pids, lambda: [aeron.load(idle, warm_up_load, 0, 0.5) for idle in IDLE_STRATEGIES])
        rounds.suspend(aeron.pids)
        yield aeron


def start_aeron(bench: Bench, stack: ExitStack) -> Aeron:
    """Starts the members and a connected client, which end with `stack`."""
    java = [*bench.taskset, *rivals.java("aeron", "256m"), *rivals.AERON_TIMEOUTS]
    data = stack.enter_context(TemporaryDirectory(dir=bench.scratch))
    shared_memory = stack.enter_context(rivals.aeron_directory())
    addresses = [f"127.0.0.1:{port}" for port in free_ports(MEMBERS * ENDPOINTS_PER_MEMBER, socket.SOCK_DGRAM)]
    endpoints = {str(number): addresses[number::MEMBERS] for number in range(MEMBERS)}
    membership = "|".join(",".join([member, *own]) for member, own in endpoints.items())
    members = []
    for member in endpoints:
        command = [*java, "Member", member, f"{shared_memory}/{member}", f"{data}/{member}", membership]
        members.append(stack.enter_context(spawn(f"Aeron Cluster member {member}", command)))
    for child in members:
        child.wait_until_ready()
    ingress = ",".join(f"{member}={own[0]}" for member, own in endpoints.items())
    command = [*java, "Client", f"{shared_memory}/client", ingress, *map(str, message_lengths())]
    client = stack.enter_context(spawn("the Aeron Cluster client", command))
    client.wait_until_ready()
    return Aeron(members, client)


def message_lengths() -> list[int]:
    """Bytes on the wire of the load generator's SBE requests and their responses."""
    lengths = dict(re.findall(r"^### (\w+) \(\d+\), (\d+) bytes", SBE_REFERENCE.read_text(), re.MULTILINE))
    if missing := [name for name in SBE_MESSAGES if name not in lengths]:
        fail(f"{SBE_REFERENCE} gives no length for {', '.join(missing)}", f"adapt message_lengths in {__file__}")
    return [int(lengths[name]) + SBE_FRAME_AND_HEADER_BYTES for name in SBE_MESSAGES]


def report(bench: Bench, results: Results, depth: int = DEPTH) -> str:
    def row(name: str) -> list[str]:
        threads = tables.busy_threads(results[name])
        mark = tables.oversubscription_mark(MEMBERS * threads, bench.cores)
        rate_mark = shadow.mark(results[name]) if name == "portcullis" else ""
        rate = tables.with_interval(tables.rates(results[name])) + rate_mark
        times = (tables.with_interval(tables.latencies_us(results[name], at)) for at in ("p50", "p99"))
        return [name, f"{MEMBERS} × {threads}{mark}", rate, *times]

    table = tables.table(["cluster", "busy threads", "requests/s", "p50 µs", "p99 µs"], map(row, results))
    order, acknowledgement, cancel, confirmation = message_lengths()
    notes = tables.paragraph(
        rounds.method(bench),
        f"{depth} requests are in flight.",
        f"Requests have {order} and {cancel} bytes, responses {acknowledgement} and {confirmation}.",
        f"The idle strategy of portcullis's leader is `{waiting.of_venue(results['portcullis'][0]['venue'])}`.",
        f"Aeron {rivals.version('aeron')} cannot block, and runs with two idle strategies." if len(results) > 1 else "",
        "Threads are counted, and the shadow engine is checked, on the leader.",
        tables.oversubscription_note(table, bench.cores),
        shadow.note(table),
    )
    return f"{table}\n\n{notes}"
