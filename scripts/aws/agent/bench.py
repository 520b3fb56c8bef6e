"""Role: a host of `deploy bench`. The first is the client: its `benchmark hosts` reaches all by ssh."""

import fcntl
import hashlib
import json
import re
import subprocess
import time
from pathlib import Path
from typing import Any

from .release import STATE, Release
from .system import Failure, apt_install, aws, download, run, settings, wait, write
from .tuning import XDP_MTU

UNIT = "ssh"
KEY = STATE / "bench-key"
DEADLINE = Path("/etc/portcullis-deadline")
LOCK = Path("/run/portcullis-aws-bench.lock")
# Left before the deadline for the report and its upload.
REPORT_S = 600
# Systems Manager returns 24 000 characters.
OUTPUT_CHARACTERS_MAX = 12_000


def install(release: Release) -> None:
    release.stage()
    release.install_package()
    apt_install("ethtool", "openssh-client", "openssh-server", "python3-venv")


def prepare() -> None:
    write("/etc/ssh/sshd_config.d/00-portcullis.conf", "PermitRootLogin prohibit-password\n")
    if settings()["RESOURCE"] != "Host1":
        try:
            prepare_xdp()
        except Failure as failure:
            print(f"warning: the report will list xdp as not measured: {failure}")


def prepare_xdp() -> None:
    """ENA accepts XDP only with a small MTU and spare queues. All transports and the floor get the same interface."""
    interface = json.loads(run("ip", "-json", "route", "show", "default"))[0]["dev"]
    index = Path("/sys/class/net", interface, "ifindex").read_text().strip()
    state = Path("/run/systemd/netif/links", index)
    if state.exists() and (file := re.search(r"(?m)^NETWORK_FILE=(.+)", state.read_text())):
        # Otherwise the next DHCP lease restores 9001.
        drop_in = f"/etc/systemd/network/{Path(file[1]).name}.d/portcullis.conf"
        write(drop_in, f"[Link]\nMTUBytes={XDP_MTU}\n\n[DHCPv4]\nUseMTU=no\n")
        run("networkctl", "reload")
    run("ip", "link", "set", interface, "mtu", str(XDP_MTU))
    run("ethtool", "--set-channels", interface, "combined", "1")
    wait("the network is back", lambda: bool(run("ip", "route", "show", "default")), 120)


def start() -> None:
    run("systemctl", "restart", UNIT)


def public_key() -> str:
    """The private key never leaves the client's host."""
    with open(LOCK.with_suffix(".key"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not KEY.exists():
            run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", KEY)
    return KEY.with_suffix(".pub").read_text().strip()


def admit(key: str) -> None:
    write("/root/.ssh/authorized_keys", f"restrict {key}\n", 0o600)


def measure(options: list[str]) -> Any:
    """Runs once for the same options: a repeated command waits for the first, and gets its result."""
    work = STATE / f"bench-{hashlib.sha256(json.dumps(options).encode()).hexdigest()[:16]}"
    with open(LOCK, "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (work / "result.json").exists():
            write(work / "result.json", json.dumps(run_harness(work, options)))
        result = json.loads((work / "result.json").read_text())
        aws("s3", "cp", "--only-show-errors", work / "report.tar.gz", f"s3://{settings()['FILES']}/report.tar.gz")
    return result


def run_harness(work: Path, options: list[str]) -> dict[str, Any]:
    run("rm", "-rf", work)
    work.mkdir()
    download("harness.tar.gz", work / "harness.tar.gz")
    run("tar", "-xf", work / "harness.tar.gz", "-C", work)
    left_s = int(DEADLINE.read_text()) - int(time.time()) - REPORT_S
    if left_s <= 0:
        raise Failure("the hosts are about to end\n  fix: raise Hours")
    ssh = f"ssh -T -i {KEY} -l root -o BatchMode=yes -o StrictHostKeyChecking=accept-new -o ServerAliveInterval=15"
    command = ["timeout", "--foreground", f"--kill-after={REPORT_S // 2}", str(left_s)]
    command += [f"{work}/scripts/benchmark", "hosts"]
    command += ["--via", ssh, "--bin", "/usr/bin", "--installed", "--tune", "--out", f"{work}/report", *options]
    with open(work / "log.txt", "w") as log:
        status = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, check=False).returncode
    output = (work / "log.txt").read_text(errors="replace")
    write(work / "report/log.txt", output)
    run("tar", "-czf", work / "report.tar.gz", "-C", work / "report", ".")
    return {"status": status, "output": output[-OUTPUT_CHARACTERS_MAX:]}
