"""Judges a venue with a damaged file: it serves exact data, names what it lacks, or gives a remedy that works."""

import re
import shutil
import time

from clients.feed import SCHEMA
from damage.files import DAMAGES, batches_in, kind_of
from damage.members import TRADE_PRICE, KeptReport, Member, Members
from damage.samples import Sample
from damage.server import SESSIONS, FeedHistory, Server
from expect import same
from model.amounts import ONE, fee_of, nonzero, units
from scripts.rig.failure import Failure, require

NOTHING_LOST = 2**64
MAKER_PPM = 100
TAKER_PPM = 300
EXACT = "exact"
LACKS_REPORTS = "names lost reports"
LACKS_FEED = "names lost feed history"


def judge_damage(server: Server, sample: Sample, name: str, damage: str) -> str:
    """Returns the outcome."""
    DAMAGES[damage](server.data / name)
    advice = server.run_tool("journal verify").stdout if kind_of(name) == "segment" else ""
    if server.try_start():
        outcome = check_service(server, sample, name)
        require("journal truncate" not in advice, f"the venue starts, but the advice drops commands: {advice}")
    else:
        outcome = follow_remedy(server, sample, name)
    if outcome not in (EXACT, LACKS_FEED):
        sample.install(server)
        DAMAGES[damage](server.data / name)
        require(not server.passes_backup_checks(), f"the checks of a backup pass, but the venue {outcome}")
    return outcome


def follow_remedy(server: Server, sample: Sample, name: str) -> str:
    """Prefers the remedies that need no backup."""
    refusal = server.output()
    path = server.data / name
    require(path.name in refusal or "older segments" in refusal, f"the refusal names another file: {refusal}")
    if "`portcullis journal verify`" in refusal:
        refusal += server.run_tool("journal verify").stdout
    first_lost = NOTHING_LOST
    if command := re.search(r"`portcullis journal truncate (\S+) --from (\d+)`", refusal):
        remedy = "truncated"
        first_lost = int(command[2])
        same("the directory to truncate", command[1], str(server.data))
        require(first_lost >= first_damaged_seq(server, sample, name), f"this drops intact commands: {refusal}")
        server.truncate(first_lost)
    elif "write the output of `date +%s`" in refusal:
        remedy = "rewritten"
        path.write_text(f"{int(time.time())}\n")
    elif "can delete it" in refusal:
        remedy = "deleted"
        path.unlink()
    elif "backup" in refusal:
        remedy = "restored"
        shutil.copy(sample.data / name, path)
    else:
        raise Failure(f"a refusal without a remedy: {refusal}")
    server.serve()
    if remedy == "truncated":
        server.operate("reopen")
    check_service(server, sample, name, first_lost)
    return f"refuses until the file is {remedy}"


def first_damaged_seq(server: Server, sample: Sample, name: str) -> int:
    """0: this segment has lost no batch."""
    original = (sample.data / name).read_bytes()
    damaged = (server.data / name).read_bytes() if (server.data / name).exists() else b""
    for batch in batches_in(sample.data / name):
        if original[batch.start : batch.end] != damaged[batch.start : batch.end]:
            return batch.first_seq
    return 0


def check_service(server: Server, sample: Sample, damaged_file: str = "", first_lost: int = NOTHING_LOST) -> str:
    """Compares a running venue with the sample before sequence `first_lost`, and trades there."""
    surviving = [report for report in sample.all_reports() if sample.seq_of(report) < first_lost]
    lost = [report for report in sample.all_reports() if sample.seq_of(report) >= first_lost]
    check_state(server, surviving)

    outcome = EXACT
    members = Members(server, sample.sbe_version)
    for member in members.all:
        expected = {at: it for at, it in sample.reports[member.name].items() if sample.seq_of(it) < first_lost}
        if member.notices:
            directory = f"sessions/{list(SESSIONS).index(member.name) + 1}/"
            require(damaged_file.startswith(directory), f"{member.name} gets a notice, but its store is intact")
            check_lost_reports(server, sample, member)
            expected = {at: it for at, it in expected.items() if at in member.reports}
            outcome = LACKS_REPORTS
        same(f"resent reports of {member.name}", member.reports, expected)

    members.trade("new")
    feed = server.replay_feed(members.finish())
    check_new_ids(sample, members)
    if min(feed.frames) > min(sample.feed.frames):
        require("feed history starts again" in server.output(), "feed history is lost without a warning")
        require("feed" in damaged_file or first_lost != NOTHING_LOST, "intact feed history is lost")
        outcome = LACKS_FEED
    check_feed(sample, feed, lost)
    if lost:
        server.await_problem("CommandsMayBeLost")
    server.host.require_no_exit()
    return outcome


def check_state(server: Server, reports: list[KeptReport]) -> None:
    filled = {report.order_id for report in reports if report.trade_id}
    expected = {report.order_id: report.cl_ord_id for report in reports if report.order_id not in filled}
    rows = server.operate("show orders limit=1000")["rows"]
    same("open orders", {int(row["orderId"]): row["clOrdId"] for row in rows}, expected)

    lots = len(filled) // 2 * ONE
    notional = lots * TRADE_PRICE
    balances = {
        ("SELLER", "BTC"): -lots,
        ("SELLER", "USD"): notional - fee_of(notional, MAKER_PPM),
        ("BUYER", "BTC"): lots,
        ("BUYER", "USD"): -notional - fee_of(notional, TAKER_PPM),
    }
    rows = server.operate("show balances")["rows"]
    found = {(row["account"], row["asset"]): units(row["balance"]) for row in rows if row["account"] in SESSIONS}
    same("balances", nonzero(found), nonzero(balances))


def check_lost_reports(server: Server, sample: Sample, member: Member) -> None:
    """The log lacks each missing report, a notice begins its gap, and the problem covers it."""
    require(sample.recipe.is_aged, f"{member.name} gets a notice, but the log is complete")
    problem = server.await_problem("MessageStoreDamaged")
    extent = re.search(rf"session {member.name}: messages within (\d+) to (\d+)", problem)
    if not extent:
        raise Failure(f"the problem does not name {member.name} and a range: {problem}")
    last_resent = 0
    for number, report in sample.reports[member.name].items():
        if number in member.reports:
            last_resent = number
            continue
        subject = f"report {number} of {member.name} is missing"
        require(sample.seq_of(report) == 0, f"{subject}, but the log has it")
        require(any(last_resent < notice <= number for notice in member.notices), f"{subject} without a notice")
        require(int(extent[1]) <= number <= int(extent[2]), f"{subject}, but not in {problem}")


def check_new_ids(sample: Sample, members: Members) -> None:
    new = [it for member in members.all for it in member.reports.values() if it.cl_ord_id.endswith("-new")]
    for field in ("order_id", "exec_id", "trade_id"):
        used = {getattr(report, field) for report in sample.all_reports()} - {0}
        same(f"repeated {field}", used & {getattr(report, field) for report in new}, set())


def check_feed(sample: Sample, feed: FeedHistory, lost: list[KeptReport]) -> None:
    """Subscribers ignore an older epoch, and need a newer one after a loss."""
    lowest_epoch = sample.feed.epoch + bool(lost)
    require(feed.epoch >= lowest_epoch, f"feed epoch {feed.epoch} follows {sample.feed.epoch}")
    lost_orders = {report.order_id for report in lost if not report.trade_id}
    lost_trades = {report.trade_id for report in lost if report.trade_id}
    first_kept = min(feed.frames)
    for sequence, frame in sample.feed.frames.items():
        _, fields = SCHEMA.decode(frame)
        if fields.get("orderId") in lost_orders or fields.get("tradeId") in lost_trades:
            break
        if sequence >= first_kept:
            same(f"feed message {sequence}", feed.frames.get(sequence), frame)
