"""Three portcullis nodes beside a three-member Aeron Cluster that only echoes.

Both respond once a quorum has written the request to the page cache, and exchange messages of the
same lengths with one client.
"""

import json
import re
import socket
from collections.abc import Sequence
from contextlib import ExitStack
from tempfile import TemporaryDirectory

from scripts.rig.ports import free_ports

from . import rivals, shadow, tables, waiting
from .bench import ROOT, WARM_UP_S, Bench, Result
from .processes import Child, cpu_ns_by_thread, fail, spawn

# The result of each round, by cluster.
Results = dict[str, list[Result]]

MEMBERS = 3
DEPTH = 256
# Which one is faster depends on the number of cores, so both are measured.
IDLE_STRATEGIES = ("yielding", "backoff")
# Ingress, consensus, log, catch-up and archive.
ENDPOINTS_PER_MEMBER = 5
SBE_REFERENCE = ROOT / "docs/wire/sbe-messages.md"
SBE_MESSAGES = ("NewOrderShort", "ExecutionReportNew", "Cancel", "ExecutionReportCanceled")
SBE_FRAME_AND_HEADER_BYTES = 12


def measure(bench: Bench, depth: int = DEPTH) -> Results:
    options = [*bench.new_venue("process"), "--hosts", str(MEMBERS), "--protocol", "sbe", "--depth", str(depth)]
    results: Results = {}
    for _ in bench.each_round("clusters"):
        own = {"portcullis": bench.load([*options, "--watch"])}
        for name, result in (own | (measure_aeron(bench, depth) if rivals.has_java() else {})).items():
            results.setdefault(name, []).append(result)
    return results


def measure_aeron(bench: Bench, depth: int) -> dict[str, Result]:
    with ExitStack() as stack:
        members, client = start_aeron(bench, stack)

        def load(idle: str, warm_up_s: float, seconds: float) -> Result:
            for member in members:
                member.ask(idle)
            before = [cpu_ns_by_thread(member.pid) for member in members]
            result: Result = json.loads(client.ask(f"{depth} {warm_up_s} {seconds}"))
            leader = result["leader"]
            requests = max(result["answered_per_s"] * (warm_up_s + seconds), 1)
            result["venue_cpu_ns_per_request_by_thread"] = {
                thread: round((ns - before[leader].get(thread, 0)) / requests)
                for thread, ns in cpu_ns_by_thread(members[leader].pid).items()
            }
            return result

        pids = [child.pid for child in [*members, client]]
        jit_s = rivals.warm_up("Aeron Cluster", pids, lambda: [load(idle, 0, 0.5) for idle in IDLE_STRATEGIES])
        return {
            f"Aeron Cluster echo, {idle}": load(idle, WARM_UP_S, bench.seconds) | {"jit_warm_up_s": jit_s}
            for idle in IDLE_STRATEGIES
        }


def start_aeron(bench: Bench, stack: ExitStack) -> tuple[Sequence[Child], Child]:
    """Starts the members and a connected client, which end with `stack`."""
    java = [*bench.taskset, *rivals.java("aeron", "256m")]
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
    return members, client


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
        return [name, f"{MEMBERS} × {threads}{mark}", *tables.rate_and_latency(results[name], rate_mark)]

    table = tables.table(["cluster", "busy threads", "requests/s", "p50 µs", "p99 µs"], map(row, results))
    order, acknowledgement, cancel, confirmation = message_lengths()
    notes = tables.paragraph(
        f"{bench.method()} of {bench.seconds:g} s, with {depth} requests in flight.",
        f"Requests have {order} and {cancel} bytes, responses {acknowledgement} and {confirmation}.",
        f"The idle strategy of portcullis's leader is `{waiting.of_venue(results['portcullis'][0]['venue'])}`.",
        f"Aeron {rivals.version('aeron')} cannot block, and runs with two idle strategies." if len(results) > 1 else "",
        "Threads are counted, and the shadow engine is checked, on the leader.",
        tables.oversubscription_note(table, bench.cores),
        shadow.note(table),
    )
    return f"{table}\n\n{notes}"
