"""Limits the writes of one process to one file system, as a cloud volume without credits does."""

import os
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

CGROUPS = Path("/sys/fs/cgroup")


@dataclass(frozen=True)
class Controller:
    """The I/O controller of one version of cgroups."""

    root: Path
    limit_file: str
    limit_prefix: str
    no_limit: str


VERSION_1 = Controller(CGROUPS / "blkio", "blkio.throttle.write_iops_device", limit_prefix="", no_limit="0")
VERSION_2 = Controller(CGROUPS, "io.max", limit_prefix="wiops=", no_limit="max")


def find_controller() -> Controller | None:
    if os.access(VERSION_1.root / VERSION_1.limit_file, os.W_OK):
        return VERSION_1
    enabled = VERSION_2.root / "cgroup.subtree_control"
    if os.access(enabled, os.W_OK) and "io" in enabled.read_text().split():
        return VERSION_2
    return None


@contextmanager
def throttled(pid: int, directory: Path, writes_per_s: int) -> Iterator[None]:
    """The process is in a cgroup of its own until this block ends, so the limit slows no other process."""
    controller = find_controller()
    assert controller, "`find_obstacle` has found one"
    group = controller.root / f"portcullis-bench-{pid}"
    device = directory.stat().st_dev
    limit_file = group / controller.limit_file
    setting = f"{os.major(device)}:{os.minor(device)} {controller.limit_prefix}"
    with ExitStack() as stack:
        group.mkdir()
        stack.callback(remove_group, group)
        limit_file.write_text(f"{setting}{writes_per_s}")
        stack.callback(limit_file.write_text, f"{setting}{controller.no_limit}")
        (group / "cgroup.procs").write_text(str(pid))
        yield


def remove_group(group: Path) -> None:
    """Its processes move to its parent. They can start children meanwhile."""
    while pids := (group / "cgroup.procs").read_text().split():
        for pid in pids:
            with suppress(ProcessLookupError):
                (group.parent / "cgroup.procs").write_text(pid)
    group.rmdir()
