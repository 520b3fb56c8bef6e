"""Hosts that run but are unfit to lead: a hung disk and a skewed clock (docs/cluster.md)."""

import re
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace

from actions.cluster import make_leader, require_rejection
from actions.registry import action
from actions.trading import accepted, bid, trade, while_trading
from clients.transport import is_ready
from deployment import Rig
from deployment.faults import hung_disk, skewed_clock
from deployment.servers import Host
from expect import Unsupported, same
from scripts.rig.failure import require
from scripts.rig.waiting import wait_for
from world import World


@action("http", is_fault=True)
def hang_leader_disk(world: World) -> None:
    """Another host takes over, and every session continues there while the disk still hangs."""
    rig = world.rig
    host = world.random.choice(rig.followers())
    with _reconfigured(rig, host, durability="disk", transport="mio", stall_ms=1000):
        make_leader(rig, host)
        rig.heal()
        world.settle()
        with hung_disk(host):
            trade(world, 10)
            wait_for(f"{host.name} to give way", lambda: rig.leader() is not host and not is_ready(host.http))
            trade(world, 10)
            world.settle()
        while_trading(world, rig.heal)
        rig.await_fitness(host, None)


@action("http", is_fault=True)
def skew_clock(world: World) -> None:
    """A host that is two days ahead votes but does not lead, so no day order expires."""
    rig, environment = world.rig, skewed_clock("+2d")
    host = world.random.choice(rig.followers())
    host.stop()
    host.start(environment=environment)
    while_trading(world, rig.heal)
    rig.await_fitness(host, "clock-skewed")
    while_trading(world, lambda: require_rejection(rig, "hand-over", host, "clock skewed"))

    accepted(world, replace(bid(world, world.member().fix), time_in_force="Day"))
    world.settle()
    orders = set(world.model.trading.open_orders())
    rig.leader().stop()
    require(rig.leader() is not host, f"{host.name} leads with a skewed clock")
    world.settle()
    same("open orders after the election", set(world.model.trading.open_orders()), orders)
    trade(world, 10)
    (status,) = wait_for("the leader's status", lambda: rig.operate(rig.leader(), "status").get("rows"))
    same("seconds that log time is ahead", status["logAheadOfClockSeconds"], 0)

    rig.heal()
    host.stop(gracefully=True)  # Lets libfaketime delete its shared memory.
    rig.heal()
    rig.await_fitness(host, None)


@contextmanager
def _reconfigured(rig: Rig, host: Host, **settings: str | int) -> Iterator[None]:
    """Restarts the host with these settings, and afterwards with its own."""

    def restart(text: str) -> None:
        host.stop()
        host.file.write_text(text)
        rig.heal()

    changed = original = host.file.read_text()
    for name, value in settings.items():
        changed = re.sub(rf"(?m)^{name} = .*", f"{name} = {value!r}", changed)
    restart(changed)
    try:
        yield
    except Unsupported:  # After a failure, the host stays as it is for the diagnosis.
        restart(original)
        raise
    restart(original)
