"""What only a rehearsal does: many accounts, many trading days, and the move to a second region."""

import json
import re
import shutil
import subprocess
import time
from functools import partial

from actions.credentials import await_key
from actions.customers import Customer, trade_as_customers
from actions.members import replace_member
from actions.records import found_again, reopen
from actions.registry import steps_for
from actions.settings import end_day, make_room
from actions.trading import cross, fill_log, trade, while_trading
from checks import resources, verify
from clients.commands import Command
from clients.rest import ApiKey
from deployment import Rig
from expect import same
from model.reference import comparable
from scripts.rig.failure import Failure, require
from scripts.rig.ports import reserve_port
from scripts.rig.process import Process
from scripts.rig.waiting import TIMEOUT_S, wait_for
from world import World

IMPORT_ACCOUNTS_MAX = 5000
ACTIONS_PER_DAY, REQUESTS_PER_ACTION = 5, 40
ACCOUNTS_PER_KEY, CUSTOMERS_PER_DAY = 10, 300
DAYS_PER_SEGMENT = 5
FILL_ROUNDS_MAX = 450  # Of 2500 commands: three segments of 64 MiB.


def configure(rig: Rig, accounts: int) -> None:
    """By default, message stores and the web's history grow for longer than any rehearsal takes.

    Snapshots become rarer as they grow, or the hosts would write them without a pause.
    """
    settings = f"messages_kept = 1024\nsnapshot_commands = {max(1000, accounts // 10)}"
    for host in rig.hosts:
        host.file.write_text(re.sub(r"(?m)^snapshot_commands = .*", settings, host.file.read_text()))
    for web in rig.webs:
        web.command += ["--history-orders=200", "--history-reports=2000"]


def import_accounts(world: World, count: int) -> list[Customer]:
    """Funded customers of the first firm, all part of the model. Returns those that have an API key."""
    world.admin.channel, world.admin.page_size = "http", 1000
    make_room(world, accounts_max=count, sessions_max=1)
    entities, customers = world.model.reference.entities, []
    for first in range(0, count, IMPORT_ACCOUNTS_MAX):
        numbers = range(first, min(count, first + IMPORT_ACCOUNTS_MAX))
        deposits = {f"N{number}": str(10_000 + number) for number in numbers}
        batch = [Customer(1, f"1/N{n}", ApiKey(f"NKEY{n}", world.secret())) for n in numbers[::ACCOUNTS_PER_KEY]]
        tables = {
            "account": [{"firm": 1, "name": name, "deposit": {"USD": amount}} for name, amount in deposits.items()],
            "api_key": [{"key": it.key.name, "account": it.account, "secret": it.key.secret} for it in batch],
        }
        while_trading(world, partial(world.execute, Command("import", [], "POST import", tables)))
        defaults = comparable(world.admin.query("get account", f"accounts/1/N{first}"))
        for name, amount in deposits.items():
            entities["account", f"1/{name}"] = defaults | {"name": name}
            world.funds.book({"kind": "deposit", "to": f"1/{name}", "asset": "USD", "amount": amount})
        defaults = comparable(world.admin.query("get api-key", f"api-keys/NKEY{first}"))
        for customer in batch:
            entities["api-key", customer.key.name] = defaults | {"key": customer.key.name, "account": customer.account}
        customers += batch
    entities["session", "CUSTOMERS-1"] = comparable(world.admin.query("get session", "sessions/CUSTOMERS-1"))
    await_key(world, customers[-1].key, is_valid=True)
    print(f"imported {count} accounts and {len(customers)} API keys")
    return customers


def start_follower(rig: Rig) -> Process:
    follower = Process(rig.directory, "follower")
    follower.command = [rig.program, "follow", "--from", ",".join(rig.selected.streams())]
    follower.command += ["--data", rig.directory / follower.name, "--key", f"file:{rig.consumer_key}"]
    rig.processes.append(follower)
    follower.start()
    return follower


def trade_for_days(world: World, customers: list[Customer], usage: resources.Usage, days: int, until: float) -> None:
    """No process restarts, because that would hide a leak. The days are spread over the time that remains.

    Members join only in the first third, which is not judged: a session keeps its memory after it is closed.
    """
    steps = [step for step in steps_for(1, world.random) if not step.is_fault and step.action is not end_day]
    started = time.monotonic()
    for day in range(1, days + 1):
        if day > days // 3:
            steps = [step for step in steps if step.action is not replace_member]
        for step in world.random.sample(steps, ACTIONS_PER_DAY):
            trade(world, REQUESTS_PER_ACTION)
            world.settle()
            world.admin.channel = step.channel
            step.action(world)
        if customers:
            trade_as_customers(world, world.random.choices(customers, k=CUSTOMERS_PER_DAY))
        if day % DAYS_PER_SEGMENT == 0:
            _await_recycling(world)
        while time.monotonic() < started + (until - started) * day / days:
            trade(world, REQUESTS_PER_ACTION)
            world.feed.poll()
        world.settle()
        end_day(world)
        _await_snapshots(world)
        verify(world, everything=True)
        print(f"{time.strftime('%T', time.gmtime())} day {day}: {usage.sample()}")


def _await_snapshots(world: World) -> None:
    def newest() -> list[str]:
        return [max(map(str, host.data.glob("snapshots/*.snap")), default="") for host in world.rig.hosts]

    before = newest()
    fill_log(world, lambda: all(now != earlier for now, earlier in zip(newest(), before, strict=True)))


def _await_recycling(world: World) -> None:
    """Fills the log until every host has recycled a segment. Otherwise no disk would show a trend."""
    hosts = world.rig.hosts
    oldest = [host.segments()[0] for host in hosts]
    for _ in range(FILL_ROUNDS_MAX):
        if all(name not in host.segments() for name, host in zip(oldest, hosts, strict=True)):
            return
        for _ in range(10):
            world.members[0].sbe.send_filler(250)
        # This waits for the shadow engine, which bursts would leave far behind on a busy machine.
        world.admin.query("get venue", "venue")
        world.settle()
    raise Failure(f"the segments {oldest} are not recycled")


def move_to_second_region(world: World, follower: Process) -> None:
    """All hosts are lost, and the follower's copy founds a cluster at other addresses (docs/aws.md).

    The follower has caught up, so nothing may be missing and the records continue without a rewind.
    """
    rig, copy = world.rig, world.rig.directory / follower.name
    verify(world, everything=True)
    for process in (rig.proxy, *rig.consumers):
        process.stop(gracefully=True)
    before = rig.operate(rig.leader(), "cluster")["cluster"]

    def has_caught_up() -> bool:
        command = [rig.program, "journal", "verify", "--json", copy]
        done = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_S)
        return done.returncode == 0 and json.loads(done.stdout)["lastSeq"] >= before["sequence"]

    wait_for("the follower to catch up", has_caught_up)
    for host in rig.hosts:
        host.stop()
        shutil.rmtree(host.data)
    follower.stop(gracefully=True)
    rig.processes.remove(follower)
    require(has_caught_up(), "the stopped follower's copy is damaged")
    copy.rename(rig.hosts[0].data)
    _change_addresses(rig)
    found_again(world)
    wait_for("three voters", lambda: [member["part"] for member in rig.members(rig.leader())] == ["voter"] * 3)
    reopen(world)
    rig.heal()
    same("the log id", rig.operate(rig.leader(), "cluster")["cluster"]["logId"], before["logId"])
    verify(world, everything=True)
    trade(world, REQUESTS_PER_ACTION)
    cross(world)
    verify(world, everything=True)
    print(f"the second region has continued the log after command {before['sequence']}")


def _change_addresses(rig: Rig) -> None:
    ports = {}
    for host in rig.hosts:
        for name in ("fix", "sbe", "stream", "replay"):
            ports[str(getattr(host, name))] = port = reserve_port()
            setattr(host, name, port)

    def moved(text: str) -> str:
        return re.sub(r"(?<=127\.0\.0\.1:)\d+", lambda port: str(ports.get(port[0], port[0])), text)

    for process in (*rig.hosts, *rig.consumers):
        process.file.write_text(moved(process.file.read_text()))
        process.command = [moved(word) if isinstance(word, str) else word for word in process.command]
