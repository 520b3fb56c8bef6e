"""The data volume, which outlives its host.

The host attaches it itself: CloudFormation would create an attachment only after the signal, which needs the volume.
"""

import json
import subprocess
from pathlib import Path

from .system import Failure, aws, run, settings, wait, write

BLKID_FOUND_NOTHING = 2


def mount(volume: str) -> None:
    """Formats a new volume, and grows the file system of an enlarged one."""
    disk = Path(f"/dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_{volume.replace('-', '')}")
    data = Path(settings()["DATA"])
    if not disk.exists():
        wait(f"the previous host releases {volume}", lambda: state(volume) == "available", 600)
        instance = Path("/var/lib/cloud/data/instance-id").read_text().strip()
        aws("ec2", "attach-volume", "--volume-id", volume, "--instance-id", instance, "--device", "/dev/sdf")
        wait(f"{disk} appears", disk.exists, 300)
    probe = subprocess.run(["blkid", "--probe", disk], capture_output=True, text=True, check=False)
    if probe.returncode == BLKID_FOUND_NOTHING and not probe.stderr:
        run("mkfs.ext4", "-q", disk)
    elif probe.returncode:
        raise Failure(f"cannot tell whether {volume} has a file system: {probe.stderr}")
    data.mkdir(exist_ok=True)
    # With `nofail`, a host without its volume still boots and has a shell. The services require the mount.
    # Without `lazytime`, an append to the log can wait for the file system's journal.
    others = [line for line in Path("/etc/fstab").read_text().splitlines() if f" {data} " not in line]
    write("/etc/fstab", "\n".join([*others, f"{disk} {data} ext4 noatime,lazytime,nofail 0 2", ""]))
    if not data.is_mount():
        run("mount", data)
    run("resize2fs", disk)


def state(volume: str) -> str:
    return str(
        json.loads(aws("ec2", "describe-volumes", "--volume-ids", volume, "--output=json"))["Volumes"][0]["State"]
    )
