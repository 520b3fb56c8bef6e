"""scripts/tune-host on a host with NVMe disks, whose interrupts the kernel does not move."""

import json
from collections.abc import Iterator
from contextlib import contextmanager

from scripts.rig.failure import require
from testbed.fix import trade
from testbed.guest import Guest
from testbed.venue import CONFIG, Server, configure, kill_servers

ISOLATED_CPU = 1
APPLY = f"tune-host --apply --cores {ISOLATED_CPU} --interface eth0"
UNDO_FILE = "/run/portcullis-tune-host.json"
SWAPPINESS = "/proc/sys/vm/swappiness"
DEFAULT_AFFINITY = "/proc/irq/default_smp_affinity"
SETTINGS = [
    DEFAULT_AFFINITY,
    "/proc/irq/*/smp_affinity_list",
    "/proc/sys/kernel/{numa_balancing,timer_migration}",
    "/proc/sys/net/core/{busy_*,?mem_max}",
    "/proc/sys/net/ipv4/tcp_slow_start_after_idle",
    "/proc/sys/vm/{stat_interval,swappiness}",
    "/sys/kernel/mm/transparent_hugepage/{enabled,khugepaged/defrag}",
]


def apply_and_undo(guest: Guest) -> str:
    with undone_afterwards(guest) as original:
        guest.check(f"tune-host --apply; echo 7 >{SWAPPINESS}")
        output = guest.check(APPLY)
        require(" 0 refused" in output and output.count("does not move") == 1, f"unexpected output\n{output}")
        changed = changes(guest, original)
        require({SWAPPINESS, DEFAULT_AFFINITY} <= changed, f"only {changed} changed")
        recorded = {path for path, _ in json.loads(guest.check(f"cat {UNDO_FILE}"))["files"]}
        require(recorded == changed, f"the undo file and the changes differ in {recorded ^ changed}")
    with undone_afterwards(guest):
        guest.check(APPLY)
        require(changes(guest, original) == changed, "--apply changes other settings after --undo")
    return f"{len(changed)} settings changed and restored twice; {output.splitlines()[-2].strip()}"


def killed_half_way(guest: Guest) -> str:
    with undone_afterwards(guest) as original:
        guest.run(f"strace --trace-path={SWAPPINESS} --inject=write:signal=KILL {APPLY}")
        changed = changes(guest, original)
        require(changed and DEFAULT_AFFINITY not in changed, f"the run did not end half-way: {changed} changed")
    return f"killed after {len(changed)} changes, which --undo restored"


def feed_routes(guest: Guest) -> str:
    """scripts/aws/tests/test_feed_routes.py has the cases that need no venue."""
    configure(guest, durability="process")
    Server(guest)
    original = guest.check("ip route")
    apply = f"tune-host --apply --feed-routes {CONFIG}"
    with undone_afterwards(guest):
        before = routes_built_per_order(guest)
        guest.check(apply)
        after = routes_built_per_order(guest)
        kill_servers(guest)
        require("\n0 changed, 0 refused" in guest.check(apply), "a second run changed something")
    require(guest.check("ip route") == original, "--undo did not restore the routes")
    seen = f"Linux built {before:.2f} routes per order before, and {after:.2f} after"
    require(before > 1 and after < 0.5, seen)
    return seen


def routes_built_per_order(guest: Guest) -> float:
    rounds = 25
    before = routes_built(guest)
    trade(1, rounds)
    return (routes_built(guest) - before) / (2 * rounds)


def routes_built(guest: Guest) -> int:
    names, *cpus = map(str.split, guest.check("cat /proc/net/stat/rt_cache").splitlines())
    return sum(int(cpu[names.index("out_slow_tot")], 16) for cpu in cpus)


def advice_of_doctor(guest: Guest) -> str:
    configure(guest, transport="mio")
    with undone_afterwards(guest):
        findings = findings_for_tune_host(guest)
        require(findings, "`doctor` does not advise tune-host on an untuned host")
        for options in sorted({finding["fix"].partition("tune-host")[2] for finding in findings}):
            guest.check("tune-host" + options.replace("LIST", str(ISOLATED_CPU)).replace("CONFIG", CONFIG))
        remaining = [f"{finding['what']}: {finding['seen']}" for finding in findings_for_tune_host(guest)]
        require(not remaining, f"`doctor` still advises tune-host for {'; '.join(remaining)}")
    return f"its advice resolved: {', '.join(finding['what'] for finding in findings)}"


def findings_for_tune_host(guest: Guest) -> list[dict[str, str]]:
    output = guest.check(f"portcullis doctor --json {CONFIG} || [ $? = 1 ]")
    return [finding for finding in json.loads(output)["findings"] if "tune-host" in (finding["fix"] or "")]


@contextmanager
def undone_afterwards(guest: Guest) -> Iterator[dict[str, str]]:
    """Yields the settings, and requires that `--undo` restores them and leaves no undo file."""
    original = read_settings(guest)
    try:
        yield original
    finally:
        guest.check(f"tune-host --undo; test ! -e {UNDO_FILE}")
    remaining = changes(guest, original)
    require(not remaining, f"--undo did not restore {remaining}")


def read_settings(guest: Guest) -> dict[str, str]:
    return dict(line.split(":", 1) for line in guest.check(f"grep . {' '.join(SETTINGS)}").splitlines())


def changes(guest: Guest, original: dict[str, str]) -> set[str]:
    return {path for path, value in read_settings(guest).items() if original.get(path, value) != value}
