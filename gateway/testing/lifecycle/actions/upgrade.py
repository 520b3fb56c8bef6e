"""A rolling upgrade from an earlier release, while clients trade (docs/upgrading.md). Runs once, before the rounds."""

import subprocess
from collections.abc import Callable
from functools import partial
from pathlib import Path

from actions.funds import fund
from actions.members import admit_first_member
from actions.trading import cross, trade, while_trading
from checks import feed, problems, records, web
from deployment import Rig
from deployment.servers import Host, Server
from expect import eventually, same
from scripts.rig.failure import require
from scripts.rig.waiting import wait_for
from world import World

OLDEST_RELEASE = (0, 8, 0)


def start_and_upgrade(world: World, earlier: Path) -> None:
    rig = world.rig
    version = subprocess.check_output([earlier / "portcullis", "--version"], text=True).split()[-1]
    release = tuple(int(part) for part in version.split("."))
    require(release >= OLDEST_RELEASE, f"{earlier} has release {version}\n  fix: use release 0.8.0 or later")
    current = {process: process.command for process in [*rig.all_hosts, *rig.consumers]}
    for process, (program, *options) in current.items():
        process.command = [earlier / Path(program).name, *options]

    def upgrade(process: Server) -> None:
        print(f"upgrading {process.name}")
        process.stop(gracefully=True)
        process.command = current[process]
        rig.heal()

    rig.start()
    admit_first_member(world)
    if len(rig.partitions) > 1:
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
    if release == (0, 8, 0):
        _await_defaults(world)


def _await_defaults(world: World) -> None:
    """Partition 1 logs once that it has replaced the defaults of the earlier release. The others copy its catalog."""
    rig = world.rig
    wait_for("the new defaults", lambda: "apply-defaults" in str(rig.operate(rig.leader(1), "audit")))
    world.model.own_commands[1] = ["apply-defaults"]

    def has_new_defaults(symbol: str) -> None:
        fields = rig.operate(rig.leader(1), "get", "instrument", symbol).get("data", {})
        found = (fields.get("band_action"), fields.get("volatility_auction_ms"))
        same(f"`band_action` and `volatility_auction_ms` of {symbol}", found, ("auction", 30_000))

    for symbol in world.symbols:
        eventually(partial(has_new_defaults, symbol))


def _upgrade_hosts(world: World, upgrade: Callable[[Server], None]) -> None:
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
    """Uses checks that need no admin key."""
    trade(world, 10)
    cross(world)
    for check in (feed.books_and_trades, web.books, web.balances, records.balances, records.trades, records.orders):
        eventually(partial(check, world))
    eventually(partial(_require_no_drift, world.rig))
    eventually(partial(problems.none_remain, world))


def _require_no_drift(rig: Rig) -> None:
    """The hosts have the same reference data in their files, whatever defaults their releases add."""
    for number in rig.partitions:
        response = rig.operate(rig.leader(number), "drift")
        same(f"the result of `drift` in partition {number}", response["result"], "Done")
        found = {host["host"]: host["problems"] + host["pending"] for host in response["data"]["hosts"]}
        same(f"drift in partition {number}", found, {name: [] for name in found})
