"""What members and subscribers see after a power cut or `kill -9`."""

from contextlib import closing

from scripts.rig.failure import require
from scripts.rig.fix import Message
from testbed.feed import Line, Position
from testbed.fix import BUY, EXEC_ID, NEW, ORD_STATUS, ORDER_ID, TRADE_ID, Member, trade, values
from testbed.guest import Guest
from testbed.venue import Server, configure, kill_servers

LOSS_WARNING = "may be lost"
IDS = {"trade ids": TRADE_ID, "ExecIDs": EXEC_ID}
TRADES = 20
ORDERS = 400


def nothing_is_lost(guest: Guest, durability: str, cuts_power: bool) -> str:
    start_without_writeback(guest, durability)
    before = trade(TRADES)
    feed_before = feed_position()

    # Crash with orders in flight.
    with closing(Member(3)) as member:
        member.enter(ORDERS, BUY, price=5)
        acknowledged = member.reports_until(ORDERS // 4, NEW)
        if cuts_power:
            guest.cut_power()
            guest.power_on()
        else:
            kill_servers(guest)
        acknowledged += member.remaining_reports()

    server = Server(guest)
    survivors = count_open(acknowledged)
    seen = f"{survivors} of {len(acknowledged)} acknowledged orders survive ({ORDERS} sent)"
    require(survivors == len(acknowledged), seen)
    require(not server.warnings(LOSS_WARNING), "the server warns of a loss")

    after = trade(TRADES)
    repeats = repeated_ids(before + acknowledged, after)
    require(not repeats, "; ".join(repeats))
    last = max(map(int, values(before, TRADE_ID)))
    first = min(map(int, values(after, TRADE_ID)))
    require(first == last + 1, f"trade id {first} follows {last}")
    feed_after = feed_position()
    continues = feed_after.epoch == feed_before.epoch and feed_after.next_sequence > feed_before.next_sequence
    require(continues, f"the feed went from {feed_before} to {feed_after}")
    return f"{seen}; ids and feed epoch continue; no warning"


def no_id_is_repeated(guest: Guest) -> str:
    """After a power cut with `process`, which loses the end of the log."""
    start_without_writeback(guest, "process")
    feed_before = feed_position()
    guest.check("sync")
    before = trade(TRADES)
    with closing(Member(3)) as member:
        member.enter(1, BUY, price=5)
        last_order = member.reports_until(1, NEW)
        guest.cut_power()
    guest.power_on()

    server = Server(guest)
    # More than before, so that ids that went back must meet the earlier ones.
    after = trade(2 * TRADES)
    require(count_open(last_order) == 0, "the power cut lost nothing, so the scenario shows nothing")
    problems = repeated_ids(before + last_order, after)
    if not server.warnings(LOSS_WARNING):
        problems.append(f'no warning has "{LOSS_WARNING}"')
    epoch = feed_position().epoch
    if epoch <= feed_before.epoch:
        problems.append("the feed epoch did not rise")
    require(not problems, "; ".join(problems))
    return f"warned and reopened; no trade id or ExecID repeats; feed epoch {feed_before.epoch}, then {epoch}"


def start_without_writeback(guest: Guest, durability: str) -> None:
    """Only what the venue flushes reaches the disk, however slow the guest is."""
    configure(guest, durability=durability)
    guest.check("echo 0 >/proc/sys/vm/dirty_writeback_centisecs; mount -o remount,commit=3600 /data; sync")
    Server(guest)


def count_open(orders: list[Message]) -> int:
    with closing(Member(3)) as member:
        still_open = [status for status in member.statuses(orders) if status[ORD_STATUS] == NEW]
    return len(values(still_open, ORDER_ID) & values(orders, ORDER_ID))


def repeated_ids(before: list[Message], after: list[Message]) -> list[str]:
    problems = []
    for name, tag in IDS.items():
        earlier = values(before, tag)
        if repeated := earlier & values(after, tag):
            problems.append(f"{len(repeated)} of {len(earlier)} {name} repeat")
    return problems


def feed_position() -> Position:
    with closing(Line("A")) as line:
        return line.read_to_end()
