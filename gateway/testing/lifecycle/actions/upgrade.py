"""A rolling upgrade from an earlier release, while clients trade (docs/upgrading.md). Runs once, before the rounds."""

import re
import subprocess
from collections.abc import Callable
from functools import partial
from pathlib import Path

from actions.credentials import switch_consumers
from actions.funds import fund
from actions.members import admit_first_member
from actions.trading import cross, trade, while_trading
from checks import feed, records, web
from deployment import MEMBER_KEY, READ_KEY, Rig, write_keys
from deployment.servers import Host
from expect import eventually
from scripts.rig.process import Process
from scripts.rig.waiting import wait_for
from world import World

# What the oldest supported release rejects.
NEWER_SETTINGS = re.compile(r"(?m)^(read_keys|secrets_key|segment_kib|messages_kept|trailing_stops_max) = .*\n")
NEWER_OPTIONS = ("--secrets-key=", "--history-")


def start_and_upgrade(world: World, earlier: Path) -> None:
    rig = world.rig
    current = {process: (process.command, process.file.read_text()) for process in [*rig.all_hosts, *rig.consumers]}
    version = subprocess.check_output([earlier / "portcullis", "--version"], text=True).split()
    for process, ((program, *options), text) in current.items():
        if {"0.1.0", "0.2.0"} & set(version):
            process.file.write_text(text.replace("reopen_ms = 0\n", ""))
        if len(rig.partitions) == 1:  # A release with partitions knows all of these.
            options = [option for option in options if not str(option).startswith(NEWER_OPTIONS)]
            process.file.write_text(NEWER_SETTINGS.sub("", process.file.read_text()))
        process.command = [earlier / Path(program).name, *options]
    write_keys(rig.consumer_key, MEMBER_KEY)

    def upgrade(process: Process) -> None:
        print(f"upgrading {process.name}")
        process.stop(gracefully=True)
        process.command, text = current[process]
        process.file.write_text(text)
        rig.heal()

    rig.start()
    admit_first_member(world)
    if len(rig.partitions) > 1:  # The orders of release 0.2.0 fetch no funds.
        with rig.select(2):
            for asset in ("USD", world.first_base_asset):
                fund(world, world.members[0].account, asset)
    trade(world, 30)
    for consumer in rig.consumers:
        while_trading(world, partial(upgrade, consumer))
    _trade_and_compare(world)
    for number in reversed(rig.partitions):
        with rig.select(number):
            _upgrade_hosts(world, upgrade)
    if [int(part) for part in version[-1].split(".")] <= [0, 7, 0]:
        for number in list(rig.partitions)[1:]:
            _await_defaults(world, number)
    switch_consumers(world, READ_KEY)
    if "0.3.0" in version:
        _await_kept_setting(world)


def _await_kept_setting(world: World) -> None:
    """The auctions of release 0.3.0 wait for the operator. The upgraded venue makes that a setting, once."""

    def is_set() -> bool:
        venue = world.rig.operate(world.rig.leader(), "get", "venue").get("data", {})
        return venue.get("auctions_wait_for_operator") is True

    wait_for("the setting that the upgrade keeps", is_set)
    world.model.own_commands[1] = ["keep-setting"]


def _await_defaults(world: World, number: int) -> None:
    """A further partition logs the default of `halt_without_first_partition`, once."""
    with world.rig.select(number):
        wait_for("the new defaults", lambda: "apply-defaults" in str(world.rig.operate(world.rig.leader(), "audit")))
    world.model.own_commands[number] = ["apply-defaults"]


def _upgrade_hosts(world: World, upgrade: Callable[[Process], None]) -> None:
    """Those of the selected partition. Each release leads the other meanwhile."""
    rig = world.rig
    *followers, last = world.random.sample(rig.hosts, len(rig.hosts))
    for host in followers:
        while_trading(world, partial(upgrade, host))
        for leader in (host, last):
            while_trading(world, partial(_move_leadership, rig, leader))
            _trade_and_compare(world)
    while_trading(world, partial(upgrade, last))
    _trade_and_compare(world)


def _move_leadership(rig: Rig, successor: Host) -> None:
    """An earlier release responds before the hand-over, which may also reach another host."""

    def leads() -> bool:
        if (leader := rig.leader()) is not successor:
            rig.operate(leader, "cluster", "hand-over", successor.name)
        rig.heal()
        return rig.leader() is successor

    wait_for(f"{successor.name} to lead", leads)


def _trade_and_compare(world: World) -> None:
    """Uses checks that need no admin requests."""
    trade(world, 10)
    cross(world)
    for check in (feed.books_and_trades, web.books, web.balances, records.balances, records.trades, records.orders):
        eventually(partial(check, world))
