"""Hand-overs, membership changes and the mistakes of operators (docs/cluster.md)."""

import shutil

from actions.registry import action
from actions.trading import trade, while_trading
from clients.transport import is_ready
from deployment import Rig
from deployment.servers import Host
from expect import same
from scripts.rig.failure import require
from scripts.rig.waiting import wait_for
from world import World


def make_leader(rig: Rig, successor: Host) -> None:
    """A confirmed hand-over has reached the named host. Only a further election excuses another leader."""

    def leads() -> bool:
        before = rig.operate(rig.leader(), "cluster")
        response = rig.operate(successor, "cluster", "hand-over", successor.name)
        if not response["ok"]:
            raise ConnectionError(response)
        leader = wait_for("a single ready host", lambda: _only_ready_host(rig))
        after = rig.operate(leader, "cluster")
        if before["ok"] and after["ok"] and after["cluster"]["term"] == before["cluster"]["term"] + 1:
            require(after["cluster"]["leader"] in (successor.name, None), f"hand-over to {successor.name}: {after}")
        return leader is successor

    wait_for(f"the hand-over to {successor.name}", leads)


def require_rejection(rig: Rig, verb: str, host: Host, reason: str) -> None:
    """Retries while the command fails for another reason, such as an election. It must never succeed."""

    def is_rejected() -> bool:
        response = rig.operate(rig.leader(), "cluster", verb, host.name)
        require(not response["ok"], f"`cluster {verb} {host.name}` succeeded, expected '{reason}'")
        if response["outcome"] != "rejected" or reason not in response["error"]:
            raise ConnectionError(response)
        return True

    wait_for(f"the rejection of `cluster {verb} {host.name}` with '{reason}'", is_rejected)


@action("cli", is_fault=True)
def hand_over(world: World) -> None:
    successor = world.random.choice(world.rig.followers())
    while_trading(world, lambda: make_leader(world.rig, successor))
    world.rig.heal()


@action("http", is_fault=True)
def replace_follower(world: World) -> None:
    """Removes a host, which then joins with an empty directory."""
    rig = world.rig
    host = world.random.choice(rig.followers())
    host.stop()

    def is_removed() -> bool:
        rig.operate(rig.leader(), "cluster", "remove", host.name)
        return len(rig.members(rig.leader())) == 2

    wait_for(f"the removal of {host.name}", is_removed)
    shutil.rmtree(host.data)
    while_trading(world, rig.heal)


@action("cli", is_fault=True)
def overlook_dead_host(world: World) -> None:
    """The operator hands over to it, and removes a host that the quorum needs."""
    rig = world.rig
    dead = world.random.choice(rig.followers())
    dead.stop()
    needed = world.random.choice(rig.running_hosts())
    while_trading(world, lambda: require_rejection(rig, "remove", needed, "no quorum"))
    while_trading(world, lambda: require_rejection(rig, "hand-over", dead, "unreachable"))
    rig.heal()


@action("http", is_fault=True)
def wipe_first_host(world: World) -> None:
    """The leader loses its disk and restarts with `--first-host`. It must join, not found a second exchange."""
    rig = world.rig
    host = rig.leader()
    log_id = _log_id(rig, host)

    def wipe() -> None:
        host.stop()
        shutil.rmtree(host.data)
        host.start("--first-host")
        rig.heal()

    while_trading(world, wipe)
    same(f"the log id of {host.name}", _log_id(rig, host), log_id)


@action("http", is_fault=True)
def restore_follower(world: World) -> None:
    """Its backup lacks orders that it has acknowledged. It then leads, so that the checks read its state."""
    rig = world.rig
    host, backup = world.random.choice(rig.followers()), rig.directory / "backup"
    host.stop()
    sockets = [file.name for file in host.data.rglob("*") if file.is_socket()]
    shutil.copytree(host.data, backup, ignore=shutil.ignore_patterns(*sockets))
    rig.heal()
    trade(world, 10)
    rig.heal()

    def restore() -> None:
        host.stop()
        shutil.rmtree(host.data)
        backup.rename(host.data)
        host.start()
        host.await_log("rejoins as a new member")
        rig.heal()
        make_leader(rig, host)

    while_trading(world, restore)
    rig.heal()


def _log_id(rig: Rig, host: Host) -> str:
    return str(wait_for("a log id", lambda: rig.operate(host, "cluster").get("cluster", {}).get("logId")))


def _only_ready_host(rig: Rig) -> Host | None:
    ready = [host for host in rig.running_hosts() if is_ready(host.http)]
    return ready[0] if len(ready) == 1 else None
