"""Role: the copy of the log in the second region. Each partition has a `portcullis follow` of its own."""

import json
import time
from pathlib import Path

from . import volume
from .partitions import copy_key, prefix
from .records import further_partitions, log_streams
from .release import Release
from .system import Failure, aws, run, secret, settings, write, write_unit

UNIT = "portcullis-follow"
"""Of partition 1. The units of the further partitions stop and restart with it."""
NAME = "second-region"
"""Among the venue's consumers. A replaced host has the same name, and so ends the problem `StandbyIsDown`."""
PROMOTED = "promoted"
"""In the data directory after `export`. No host follows again, even if the first region comes back."""
UNFINISHED = "replace.unfinished"
"""In a copy that `follow` has half replaced. Its next start completes that."""


def sources() -> dict[int, list[str]]:
    """The log streams of each partition."""
    further = {table["number"]: table["hosts"] for table in further_partitions(settings())}
    return {1: log_streams(settings()["HOSTS"])} | further


def directory(partition: int) -> Path:
    data = Path(settings()["DATA"])
    return data if partition == 1 else data / f"partition-{partition}"


def unit(partition: int) -> str:
    return UNIT + prefix(partition)


def prepare() -> None:
    volume.mount(settings()["VOLUMES"])
    name_copies()
    for partition in sources():
        write_unit(f"{unit(partition)}.service", unit_text(partition))


def name_copies() -> None:
    """With a file, which a release without `follow --name` ignores."""
    for partition in sources():
        write(directory(partition) / "standby.name", f"{NAME}\n")
        if partition > 1:  # systemd sets the owner of the state directory itself.
            run("chown", "portcullis:portcullis", directory(partition))


def unit_text(partition: int) -> str:
    known, hosts = settings(), ",".join(sources()[partition])
    data = directory(partition)
    part_of = f"PartOf={UNIT}.service\n" if partition > 1 else ""
    return f"""[Unit]
Description=Copy of the log of portcullis, partition {partition}
{part_of}Wants=network-online.target
After=network-online.target
Conflicts=portcullis.service
RequiresMountsFor={known["DATA"]}
ConditionPathExists=!{known["DATA"]}/{PROMOTED}
StartLimitIntervalSec=0

[Service]
Type=exec
ExecStart=/usr/bin/portcullis follow --key file:%d/key_log --from {hosts} --data {data} --durability disk
Restart=always
RestartSec=1
User=portcullis
Group=portcullis
StateDirectory=portcullis
StateDirectoryMode=0700
LoadCredential=key_log:/etc/portcullis/keys/log-read
NoNewPrivileges=yes
ProtectSystem=strict
ProtectHome=yes

[Install]
WantedBy=multi-user.target
"""


def install(release: Release) -> None:
    release.stage()
    release.install_package()
    write("/etc/portcullis/keys/log-read", secret(settings()["READ_KEY"]), 0o600)
    if directory(1).is_mount():  # An upgrade. At the first boot, `prepare` follows.
        name_copies()


def start() -> None:
    """Cannot wait for the first region, whose routes need this stack's peering connection."""
    run("systemctl", "enable", "--quiet", "--now", *map(unit, sources()))


def position(partition: int = 1) -> int:
    """The last command of a copy, after checking all of it. Fails if there is no copy or it is damaged."""
    if (directory(partition) / UNFINISHED).exists():
        raise Failure(f"the copy of partition {partition} is being replaced\n  fix: run this again")
    return verify(directory(partition), partition)


def verify(data: Path, partition: int) -> int:
    """Checks the log of one partition, and returns its last command."""
    # Each log names the other partitions, whose directories `verify` would require without --partition.
    report = run("portcullis", "journal", "verify", "--partition", str(partition), "--json", data)
    return int(json.loads(report)["lastSeq"])


def export() -> int | list[int]:
    """Ends replication for good, and puts each copy where host a of its new cluster finds it.

    Returns the last command; with partitions, that of each.
    """
    promoted, units = directory(1) / PROMOTED, [unit(partition) for partition in sources()]
    if not promoted.exists():
        for partition in sources():
            position(partition)  # Without a usable copy, replication must continue.
    write(promoted, time.strftime("%FT%TZ\n", time.gmtime()))
    run("systemctl", "stop", *units)
    if any((directory(partition) / UNFINISHED).exists() for partition in sources()):
        promoted.unlink()
        run("systemctl", "start", *units)
        raise Failure("the follower was replacing a copy, and now completes that\n  fix: run this again")
    positions = [position(partition) for partition in sources()]
    for partition in sources():
        upload(partition)
    return positions if len(positions) > 1 else positions[0]


def upload(partition: int) -> None:
    data = directory(partition)
    archive = data / "copy.tar"
    parts = [name for name in ("journal", "snapshots", "sessions", "feed") if (data / name).exists()]
    run("tar", "--create", "--sparse", "--file", archive, "--directory", data, *parts)
    aws("s3", "cp", "--only-show-errors", archive, f"s3://{settings()['FILES']}/{copy_key(partition)}")
    archive.unlink()
