"""Where the kernel lets the threads of two partitions run, on a dedicated host with isolated cores."""

import json
import re
from dataclasses import dataclass

from scripts.rig.failure import require
from testbed.fix import trade
from testbed.guest import Guest, parse_cpus
from testbed.venue import CONFIG, Server, configure

PARTITIONS = (1, 2)
SUPERVISOR = 0
LIST_THREADS = """
    for process in /proc/[0-9]*; do
        read name <$process/comm && [ "$name" = portcullis ] || continue
        mapfile -d '' words <$process/cmdline
        echo "Command: ${words[*]}"
        grep -shE '^(Name|Tgid|Pid|Cpus_allowed_list):' $process/task/*/status || true
    done"""
THREAD_STATUS = re.compile(r"Name:\t(.*)\nTgid:\t(\d+)\nPid:\t(\d+)\nCpus_allowed_list:\t(.*)")


@dataclass
class Thread:
    partition: int
    name: str
    cpus: set[int]

    @property
    def is_hot(self) -> bool:
        return self.name in ("gateway", "engine")

    def __str__(self) -> str:
        owner = "the supervisor" if self.partition == SUPERVISOR else f"partition {self.partition}"
        return f"{self.name} of {owner} on {sorted(self.cpus)}"


def two_partitions(guest: Guest, is_supervised: bool) -> str:
    configure(guest, partitions=len(PARTITIONS), dedicated=True, durability="process")
    output = guest.check(f"portcullis check --json {CONFIG}")
    rows = [json.loads(line) for line in output.splitlines() if line.startswith("{")]
    plans = {row["partition"]: row.get("cpus") for row in rows}
    if is_supervised:
        Server(guest)
    else:
        for partition in PARTITIONS:
            Server(guest, only=partition)
    # The orders pass through both partitions, so their threads have started and pinned themselves.
    trade(1)

    threads = list_threads(guest)
    problems = shared_hot_cores(guest, threads)
    for partition in PARTITIONS:
        if plan := plans.get(partition):
            problems += deviations(plan, [thread for thread in threads if thread.partition == partition])
        else:
            problems.append(f"`check` has no plan for partition {partition}")
    require(not problems, "; ".join(problems))
    return f"{len(threads)} threads as planned: {' | '.join(plans.values())}"


def list_threads(guest: Guest) -> list[Thread]:
    threads = []
    for process in guest.check(LIST_THREADS).split("Command: ")[1:]:
        only = re.search(r"--only[ =](\d+)", process)
        partition = int(only[1]) if only else SUPERVISOR
        for name, process_id, thread_id, cpus in THREAD_STATUS.findall(process):
            # A partition's main thread is its first gateway, fused or not.
            is_gateway = name.startswith("gateway ") or (only and thread_id == process_id)
            threads.append(Thread(partition, "gateway" if is_gateway else name, parse_cpus(cpus)))
    return threads


def shared_hot_cores(guest: Guest, threads: list[Thread]) -> list[str]:
    """Judges by the kernel's topology alone, without the plan."""
    siblings = guest.check("cat /sys/devices/system/cpu/cpu*/topology/thread_siblings_list").split()
    isolated = parse_cpus(guest.check("cat /sys/devices/system/cpu/isolated"))
    hot = [thread for thread in threads if thread.is_hot]
    problems = [f"{it} is not pinned to an isolated CPU" for it in hot if len(it.cpus) > 1 or it.cpus - isolated]
    for core in map(parse_cpus, sorted(set(siblings))):
        owners = [thread for thread in hot if thread.cpus & core]
        if len(owners) > 1:
            problems.append(f"one core has {' and '.join(map(str, owners))}")
        for thread in threads:
            if thread.is_hot or not owners or not thread.cpus & core:
                continue
            # With few cores, a plan may pin these to the sibling of a hot thread.
            is_pinned = thread.name in ("shadow engine", "publisher") and len(thread.cpus) == 1
            if not is_pinned or thread.cpus == owners[0].cpus:
                problems.append(f"{thread} may run on a hot core")
    return problems


def deviations(plan: str, threads: list[Thread]) -> list[str]:
    """From a plan such as `gateway and engine 2 · shadow engine 3 · others 0-1`."""
    planned = {}
    for part in plan.split(" · "):
        name, _, cpu_list = part.rpartition(" ")
        planned["gateway" if name.startswith("gateway") else name] = parse_cpus(cpu_list)
    others = planned.pop("others")
    unpinned = [thread for thread in threads if thread.name not in planned]
    problems = [f"{thread}, but the plan has {sorted(others)}" for thread in unpinned if thread.cpus - others]
    for name, cpus in planned.items():
        actual = sorted(cpu for thread in threads if thread.name == name for cpu in thread.cpus)
        if actual != sorted(cpus):
            problems.append(f"{name} on {actual}, but the plan is {plan}")
    return problems
