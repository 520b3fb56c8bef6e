"""Builds the data directories that the cases copy, and records what their members have seen."""

import json
from dataclasses import dataclass
from pathlib import Path

from damage.members import BID_PRICE, KeptReport, Members
from damage.server import FeedHistory, Server, Storage
from expect import same
from scripts.rig.failure import require
from scripts.rig.waiting import wait_for


@dataclass(frozen=True)
class Recipe:
    storage: Storage
    trades: int
    is_aged: bool  # The log was once truncated, and has lost its beginning.
    is_killed: bool


RECIPES = {
    "young": Recipe(Storage("disk", 1024, 300), trades=140, is_aged=False, is_killed=True),
    "aged": Recipe(Storage("process", 128, 300), trades=330, is_aged=True, is_killed=False),
    "crashed": Recipe(Storage("process", 128, 0), trades=100, is_aged=False, is_killed=True),
}


@dataclass(frozen=True)
class Sample:
    recipe: Recipe
    data: Path
    reports: dict[str, dict[int, KeptReport]]  # By session and number.
    sbe_version: int
    feed: FeedHistory
    order_seqs: dict[str, int]  # By ClOrdID, of the orders that a replay can reach.

    def install(self, server: Server) -> None:
        server.replace_data(self.data)
        server.configure(self.recipe.storage)

    def seq_of(self, report: KeptReport) -> int:
        """0: the log no longer has its command."""
        return self.order_seqs.get(report.cause, 0)

    def all_reports(self) -> list[KeptReport]:
        return [report for reports in self.reports.values() for report in reports.values()]


def await_due_snapshot(server: Server, interval: int) -> None:
    """A shadow engine that has fallen behind takes one snapshot for several intervals, and less log is recycled."""
    last_seq = json.loads(server.tool_output("journal dump --json").splitlines()[-1])["seq"]

    def is_taken() -> bool:
        newest_seq = max((int(file.stem) for file in server.data.glob("snapshots/*.snap")), default=0)
        return bool(last_seq - newest_seq < interval)

    wait_for("a snapshot that is due", is_taken)


def build(server: Server, recipe: Recipe, target: Path) -> Sample:
    server.configure(recipe.storage)
    server.serve()
    if recipe.is_aged:
        seq = server.operate("block everyone")["sequence"]
        server.stop(gracefully=True)
        server.truncate(seq)
        server.serve()
    members = Members(server)
    members.idle.enter("bid-idle", "Buy", BID_PRICE)
    for number in range(recipe.trades):
        members.trade(number)
        if recipe.is_aged and number % 10 == 0:
            await_due_snapshot(server, recipe.storage.snapshot_commands)
        if number == 20:
            server.operate("sequence SKIPPER next_out=1000")
            members.skipper.await_disconnect()
        if number == 40:
            # This start records a synced position in the middle of the log.
            members.finish()
            server.stop(gracefully=True)
            server.serve()
    feed = server.replay_feed(members.finish())
    if recipe.storage.snapshot_commands:
        wait_for("a snapshot", lambda: any(server.data.glob("snapshots/*.snap")))
    first_segment = server.data / "journal/000000000000.log"
    wait_for("the retention of the log", lambda: first_segment.exists() != recipe.is_aged)
    server.stop(gracefully=not recipe.is_killed)
    require(server.passes_backup_checks(), "the checks of a backup reject intact data")
    same("reports of SELLER", len(members.seller.reports), 2 * recipe.trades)

    replay_start = int(min(server.data.glob("snapshots/*.snap")).stem) if recipe.is_aged else 0
    order_seqs = {}
    for command in map(json.loads, server.tool_output("journal dump --json").splitlines()):
        if command.get("message") == "NewOrder" and command["seq"] > replay_start:
            order_seqs[command["fields"]["clOrdId"]] = command["seq"]
    require(order_seqs, "the log has no orders")
    reports = {member.name: member.reports for member in members.all}
    (server.data / "journal/log.inode").unlink()  # Each copy of the sample is to count as the original.
    return Sample(recipe, server.data.rename(target), reports, members.buyer.version, feed, order_seqs)
