"""The records as the book of record: a long outage of the recorder, and the disaster drill (docs/records.md)."""

import copy
import shutil
from dataclasses import replace

from actions.registry import action
from actions.trading import MID, bid, cross, fill_log, trade
from actions.transfers import await_arrival, execute, prepare
from checks import verify
from checks.records import sql
from clients.commands import change, ledger, market
from deployment import Rig
from deployment.servers import Host
from expect import Unsupported, eventually, report_skip, same
from model.transfers import CREDITED
from scripts.rig.failure import require
from scripts.rig.venue import Json
from scripts.rig.waiting import wait_for
from world import World, is_applied_everywhere

ARCHIVE = '[[store]]\nname = "archive"\narchive = "{}/archive"\nevery_s = 1\nbase_commands = 500\n'


@action("http", is_fault=True)
def lose_recorder_host(world: World) -> None:
    """It is gone for longer than the hosts keep their log for themselves, and the leader changes meanwhile."""
    rig = world.rig
    wait_for("the consumer on every host", lambda: all(_consumer(rig, host)["seq"] for host in rig.hosts))
    rig.recorder.stop()
    shutil.rmtree(rig.directory / "recorder")
    cross(world)
    fill_log(world, lambda: all(_consumer(rig, host)["retainedBytes"] for host in rig.hosts))
    rig.leader().stop()
    trade(world, 10)
    rig.heal()


@action("http", is_fault=True)
def disaster_drill(world: World) -> None:
    """All hosts are lost. The databases and the archives survive, but the restore uses older copies of the latter.

    With two partitions, only the other one's copy has a transfer between them.
    """
    rig = world.rig
    if rig.records("restore", "--help").returncode:
        raise Unsupported("portcullis-records was built without the feature `archive`")
    if rig.postgres:
        rig.postgres.execute(f"CREATE PUBLICATION {world.name('changes_')} FOR ALL TABLES")
    elif len(rig.partitions) > 1:
        report_skip("a publication in the disaster drill", "PostgreSQL is not installed")
    _add_archive(world)
    verify(world, everything=False)
    _replicate_archive(world)
    for other in rig.partitions.keys() - {world.partition}:
        source, target = world.random.sample([world.partition, other], 2)
        await_arrival(world, execute(world, prepare(world, "client", source, target)), CREDITED)
        with rig.select(other):
            _replicate_archive(world)
    lost = _trade_unrecorded(world)
    _outdate_replicas(world)
    rig.stop()
    for directory in [rig.directory / "recorder", *(host.data for host in rig.all_hosts)]:
        shutil.rmtree(directory)

    for number in rig.partitions:
        with rig.select(number):
            _restore(world)
    rig.recorder.start()
    eventually(lambda: same("accepted stores", [it for it in rig.stores() if "rewind" not in it["trouble"]], []))
    rig.recorder.stop(gracefully=True)
    done = rig.records("rewind", rig.recorder.file)
    rewound = done.stdout.count(f"lost trades: {len(lost)}\n")
    require(done.returncode == 0 and rewound == len(_store_names(rig)), f"{lost}: {done}")
    warnings = reopen(world)
    if len(rig.partitions) > 1:
        require("is lost" in warnings, f"`reopen` does not warn of the lost transfer: {warnings}")
    rig.heal()
    cross(world)
    if len(rig.partitions) > 1:
        same("lost trade ids that were issued again", lost & world.model.trading.trades().keys(), set())
    wait_for("healthy stores", lambda: all(store["healthy"] for store in rig.stores()))
    eventually(lambda: _compare_published_trades(world))


def _store_names(rig: Rig) -> list[str]:
    return ["sqlite", "archive", *(["postgres"] if rig.postgres else [])]


def _compare_published_trades(world: World) -> None:
    if postgres := world.rig.postgres:
        recorded = sorted(map(int, postgres.execute("SELECT trade_id FROM venue.trades")))
        same("trades in PostgreSQL", recorded, sorted(world.model.trading.trades()))


def _consumer(rig: Rig, host: Host) -> Json:
    for row in rig.operate(host, "consumers").get("rows", []):
        return dict(row)
    raise ConnectionError(f"host {host.name} knows no consumer")


def _add_archive(world: World) -> None:
    rig = world.rig
    if (store := ARCHIVE.format(rig.directory)) not in (text := rig.recorder.file.read_text()):
        rig.recorder.stop(gracefully=True)
        rig.recorder.file.write_text(text + store)
        rig.recorder.start()


def _suffix(world: World) -> str:
    """Of the selected partition's stores and of its replica."""
    return f"-p{world.partition}" if world.partition > 1 else ""


def _await_stores(world: World, sequence: int) -> None:
    names = {f"{name}{_suffix(world)}" for name in _store_names(world.rig)}
    wait_for("the archive", lambda: names <= {it["store"] for it in world.rig.stores() if it["position"] >= sequence})


def _replicate_archive(world: World) -> None:
    """Copies the selected partition's archive, once it has all that the model knows."""
    rig = world.rig
    last = world.execute(ledger("deposit", 1, "USD", world.name("ref-"), {"to": world.member().account}))["sequence"]
    _await_stores(world, last + 1)
    rig.recorder.stop(gracefully=True)
    archive = rig.directory / "archive"
    if world.partition > 1:
        archive /= f"partition-{world.partition}"
    replica = rig.directory / f"replica{_suffix(world)}"
    shutil.copytree(archive, replica, ignore=shutil.ignore_patterns("partition-*"))
    rig.recorder.start()


def _outdate_replicas(world: World) -> None:
    """Waits until every store has a command that its partition's replica lacks. An archive writes once a second."""
    rig = world.rig
    wait_for("all stores to be checked", lambda: all(store["healthy"] for store in rig.stores()))
    before = {store["store"]: store["position"] + store["behind"] for store in rig.stores()}
    wait_for("a further write of each store", lambda: all(it["position"] > before[it["store"]] for it in rig.stores()))


def _restore(world: World) -> None:
    """Founds the selected partition's cluster again from its replica."""
    rig = world.rig
    replica = rig.directory / f"replica{_suffix(world)}"
    # The replica has only this partition.
    for words in (["verify", replica, "--partition", "1"], ["restore", replica, "--data", rig.hosts[0].data]):
        done = rig.records(*words)
        require(done.returncode == 0, f"{done}")
    shutil.rmtree(replica)
    found_again(world)


def found_again(world: World) -> None:
    """Starts the selected partition, of whose hosts only the first has data: a restored copy. It is halted."""
    rig = world.rig
    world.feed.expect_new_epoch()
    for host in rig.hosts:
        host.start(*(["--first-host", "--restored"] if host is rig.hosts[0] else []))
    rig.leader()


def reopen(world: World) -> str:
    """Ends the halt of a restored venue. Returns the warnings of `reopen`."""
    rig = world.rig
    world.admin.channel = "cli"  # The web instances are still down.
    if len(rig.partitions) > 1:
        return _reconcile(world)

    def causes_of_recovery() -> str:
        return str(rig.operate(rig.leader(), "status").get("rows", [{}])[0].get("recovery"))

    wait_for("the halt after a restore", lambda: "operator" in causes_of_recovery())
    return str(world.execute(market("reopen")).get("warnings"))


def _reconcile(world: World) -> str:
    """Follows "After a restore" in docs/outages.md."""
    rig = world.rig
    sessions = [session for member in world.members for session in (member.fix, member.sbe)]
    notices = [session.restore_notices + 1 for session in sessions]
    epoch = world.model.reference.entities["venue", ""].get("link_epoch", 1)
    world.execute(change("venue", link_epoch=epoch + 1))

    def causes_of_recovery() -> list[str | None]:
        statuses = [rig.operate(rig.leader(number), "status") for number in rig.partitions]
        return [status.get("rows", [{}])[0].get("recovery", "unknown") for status in statuses]

    def has_reconciled() -> bool:
        first, *others = causes_of_recovery()
        is_linked = all(rig.links(number) == [True] for number in rig.partitions)
        # A partition is also isolated if the restore of partition 1 has taken longer than `outage_ms`.
        return is_linked and first == "operator" and set(others) <= {"operator", "operator,isolated"}

    wait_for("the reconciliation", has_reconciled)
    response = world.execute(market("reopen"))
    require(is_applied_everywhere(response), f"reopen: {response}")
    wait_for("the end of recovery", lambda: not any(causes_of_recovery()))
    world.settle()
    same("notices of the restore", [session.restore_notices for session in sessions], notices)
    return str(response.get("warnings"))


def _trade_unrecorded(world: World) -> set[int]:
    """Makes trades that the stores get and the model does not. Returns their ids."""
    buyer, seller = (copy.copy(member.fix) for member in world.members[:2])
    known = len(world.trading.trades())
    trades: set[int] = set()
    for session, side in ((buyer, "Buy"), (seller, "Sell")):
        session.on_report = lambda report: trades.update([report.trade_id] if report.kind == "Trade" else [])
        session.place(replace(bid(world, session, price=MID), side=side))
        session.synchronize()
    require(trades, "no trade was made")
    wait_for("the lost trades", lambda: sql(world, "SELECT COUNT(*) FROM trades") == [(known + len(trades),)])
    recorded = sql(world, "SELECT MAX(seq) FROM fills")[0][0]
    _await_stores(world, recorded)
    for each in world.sessions.values():
        each.close()  # Unread reports are lost too.
    return trades
