"""What the benchmark needs from its machine."""

import shutil
from pathlib import Path

from scripts.rig.postgres import installed_programs

from .. import xdp
from .throttle import find_controller

# The Debian package of each program.
PACKAGES = {
    "tc": "iproute2",
    "ss": "iproute2",
    "nft": "nftables",
    "mkfs.ext4": "e2fsprogs",
    "mount": "mount",
    "fsfreeze": "util-linux",
    "haproxy": "haproxy",
    "pgbouncer": "pgbouncer",
}


def find_obstacle(*, throttles_disk: bool) -> str | None:
    if obstacle := xdp.obstacle():
        return obstacle
    missing = {package for program, package in PACKAGES.items() if shutil.which(program) is None}
    if not installed_programs():
        missing.add("postgresql")
    if missing:
        return f"these packages are not installed, or not in PATH: {' '.join(sorted(missing))}"
    if not Path("/dev/loop-control").exists():
        return "there are no loop devices here"
    if throttles_disk and not find_controller():
        return "a slow disk needs the cgroup controller `io` or `blkio`; select the other rows with --only"
    return None
