"""Kills and restarts every kind of process, with requests in flight."""

import signal
import time
from concurrent.futures import ThreadPoolExecutor

from actions.registry import action
from actions.retries import retry, retry_some
from actions.trading import bid, rejected, trade, while_trading
from clients.commands import adjust, change, ledger, mass_action
from scripts.rig.failure import require
from scripts.rig.process import Process
from world import World


@action("http", is_fault=True, in_each_partition=True)
def kill_leader(world: World) -> None:
    _outage(world, world.rig.leader())


@action("http", is_fault=True)
def stop_leader(world: World) -> None:
    _outage(world, world.rig.leader(), gracefully=True)


@action("http", is_fault=True)
def kill_follower_and_web(world: World) -> None:
    _outage(world, world.random.choice(world.rig.followers()), world.random.choice(world.rig.webs))


@action("http", is_fault=True)
def kill_recorder(world: World) -> None:
    _outage(world, world.rig.recorder)


@action("http", is_fault=True)
def kill_everything(world: World) -> None:
    delay_s = world.random.uniform(0, 0.05)

    def crash() -> None:
        time.sleep(delay_s)
        world.rig.stop()
        world.rig.heal()

    while_trading(world, crash)
    retry_some(world, 3)


@action(is_fault=True)
def kill_leader_during_request(world: World) -> None:
    """Paused followers keep the request from being committed before the leader dies."""
    account, amount = world.member().account, world.random.randint(10**6, 10**9)
    command = adjust("deposit", amount, "USD", account)
    if world.admin.channel == "http":
        deposit = ledger("deposit", amount, "USD", world.name("ref-"), {"to": account})
        command = world.random.choice([deposit, change("account", account, position_max=str(amount))])
    leader = world.rig.leader()
    paused = [host for host in world.rig.hosts if host is not leader] if command.booking else []
    world.admin.next_host = leader if world.admin.channel == "cli" else None
    with ThreadPoolExecutor(1) as pool:
        for host in paused:
            host.send_signal(signal.SIGSTOP)
        response = pool.submit(world.execute, command)
        time.sleep(world.random.uniform(0.1, 0.3) if paused else world.random.uniform(0, 0.04))
        leader.stop()
        for host in paused:
            host.send_signal(signal.SIGCONT)
        retry(world, response.result()["request_id"])
    while_trading(world, world.rig.heal)


@action("http", is_fault=True)
def kill_leader_under_restrictions(world: World) -> None:
    """The next leader must enforce what commands have changed in the entities of its configuration file."""
    first, other = world.members[:2]
    world.execute(change("session", first.fix.name, status="suspended"))
    world.execute(change("firm", str(first.firm), open_notional_max="1"))
    world.execute(change("instrument", world.first_symbol, status="suspended"))
    world.execute(mass_action("block", "account", other.account))
    world.rig.leader().stop()
    rejected(world, bid(world, first.sbe), "Halted")
    world.execute(change("instrument", world.first_symbol, status="active"))
    rejected(world, bid(world, first.sbe), "Notional")
    rejected(world, bid(world, other.sbe), "Blocked")
    require(not first.fix.accepts(first.fix.secret), f"{first.fix.name} logged on while suspended")
    world.execute(mass_action("unblock", "account", other.account))
    world.execute(change("firm", str(first.firm), open_notional_max=None))
    world.execute(change("session", first.fix.name, status="active"))
    world.rig.heal()


def _outage(world: World, *processes: Process, gracefully: bool = False) -> None:
    """Trading and administration continue without these processes, and while they return."""
    delay_s = world.random.uniform(0, 0.05)

    def stop() -> None:
        time.sleep(delay_s)
        for process in processes:
            process.stop(gracefully=gracefully)

    while_trading(world, stop)
    trade(world, 10)
    world.execute(ledger("deposit", 1, "USD", world.name("ref-"), {"to": world.member().account}))
    retry_some(world, 2)
    while_trading(world, world.rig.heal)
