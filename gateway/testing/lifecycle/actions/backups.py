"""The nightly backup, and its restore (docs/backup.md)."""

import shutil
import subprocess
from pathlib import Path

from actions.records import found_again, reopen
from actions.registry import action
from actions.trading import cross
from checks import verify
from deployment import Rig
from expect import same
from scripts.rig.failure import Failure, require
from scripts.rig.waiting import TIMEOUT_S
from world import World

BURSTS_MAX = 1000
REPLACEMENT = "the previous copy is kept in"


@action("http", is_fault=True)
def restore_backup(world: World) -> None:
    """The hosts delete their log between backups. Then all are lost, and the last backup has all that clients know."""
    rig = world.rig
    _back_up(rig)
    for _ in range(2):
        cross(world)
        _outrun_backup(world)
        output = _back_up(rig)
        require(REPLACEMENT in output, f"the backup was not replaced: {output}")
    same("replaced copies", len(list(_backup_of(rig).glob("replaced/*"))), 1)

    # The consumers stop first, so that the records need no rewind.
    cross(world)
    verify(world, everything=False)
    last_trade_id = max(world.trading.trades())
    for consumer in rig.consumers:
        consumer.stop(gracefully=True)
    for number in rig.partitions:
        with rig.select(number):
            _back_up(rig)
    rig.stop()

    for number in rig.partitions:
        with rig.select(number):
            _restore(world)
    reopen(world)
    rig.heal()
    known = set(world.trading.trades())
    cross(world)
    require(min(world.trading.trades().keys() - known) > last_trade_id + 1, "the restore has skipped no trade id")


def _backup_of(rig: Rig) -> Path:
    return rig.directory / f"backup-{rig.selected.number}"


def _run(*command: str | Path) -> str:
    done = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_S)
    require(done.returncode == 0, f"{done}")
    return done.stdout


def _back_up(rig: Rig) -> str:
    """The leader comes first, because a follower may not know the last commit yet."""
    hosts = ",".join(f"127.0.0.1:{host.stream}" for host in [rig.leader(), *rig.followers()])
    key = f"file:{rig.consumer_key}"
    return _run(rig.program, "follow", "--from", hosts, "--key", key, "--data", _backup_of(rig), "--once")


def _outrun_backup(world: World) -> None:
    """Fills the log until no host has a segment that it has now."""
    hosts = world.rig.hosts
    newest = max(host.segments()[-1] for host in hosts)
    for _ in range(BURSTS_MAX):
        if all(host.segments()[0] > newest for host in hosts):
            return
        world.members[0].sbe.send_filler(250, world.partition)
    raise Failure(f"the segment {newest} is not recycled")


def _restore(world: World) -> None:
    rig = world.rig
    _run(rig.program, "journal", "verify", "--partition", str(world.partition), _backup_of(rig))
    _run(rig.program, "snapshot", "verify", _backup_of(rig))
    for host in rig.hosts:
        shutil.rmtree(host.data)
    _backup_of(rig).rename(rig.hosts[0].data)
    found_again(world)
