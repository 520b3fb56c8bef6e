"""Cases with several steps. Each begins with a copy of its sample, and a stopped server."""

import json
import uuid
from collections.abc import Callable
from dataclasses import replace
from functools import partial

from damage.files import DAMAGES, SECTOR_BYTES, Batch, batches_in, overwrite, shorten
from damage.members import Members
from damage.samples import Sample
from damage.server import Server
from damage.verdict import EXACT, check_service, follow_remedy
from expect import eventually, same
from scripts.rig.failure import require

MESSAGES_KEPT = 1024


def intact_data_is_served(server: Server, sample: Sample) -> None:
    server.serve()
    same("outcome", check_service(server, sample), EXACT)


def store_is_damaged_while_running(server: Server, sample: Sample, pattern: str, damage: str) -> None:
    server.serve()
    server.operate("show sessions")  # Waits for the shadow engine.
    path = max(server.data.glob(f"sessions/{pattern}"))
    DAMAGES[damage](path)
    check_service(server, sample, str(path.relative_to(server.data)))


def make_hole(server: Server, *, is_synced: bool) -> Batch:
    """Zeroes the last batch up to the synced position, or the first one after it."""
    file = server.data / "log.synced"
    require(file.exists(), "the venue has recorded no synced position")
    synced_seq = json.loads(file.read_text())[0]["seq"]
    batches = [batch for path in sorted(server.data.glob("journal/*.log")) for batch in batches_in(path)]
    synced_batches = sum(batch.first_seq <= synced_seq for batch in batches)
    hole = batches[synced_batches - 1 if is_synced else synced_batches]
    overwrite(server.data / hole.segment, hole.start, bytes(hole.end - hole.start))
    return hole


def simulate_reboot(server: Server) -> None:
    (server.data / "journal/unsynced.boot").write_text(f"{uuid.uuid4()}\n")


def hole_of_power_loss_ends_log(server: Server, sample: Sample) -> None:
    hole = make_hole(server, is_synced=False)
    segments = [path for path in server.data.glob("journal/*.log") if batches_in(path)]
    originals = {path.name: path.read_bytes() for path in segments if path >= server.data / hole.segment}
    simulate_reboot(server)
    server.serve()
    require(f"commands {hole.first_seq} to" in server.output(), "the start does not say what it has lost")
    kept = {path.name: path.read_bytes() for path in server.data.glob("truncated/power-loss-*/*.log")}
    require(kept == originals, f"{sorted(kept)} are no copies of {sorted(originals)}")
    check_service(server, sample, first_lost=hole.first_seq)
    server.stop(gracefully=True)
    require(server.passes_backup_checks(), "the checks of a backup reject the reopened log")


def other_hole_is_refused(server: Server, sample: Sample, *, is_synced: bool) -> None:
    hole = make_hole(server, is_synced=is_synced)
    if is_synced:
        simulate_reboot(server)
    require(not server.try_start(), "the venue starts at a hole that no power loss explains")
    follow_remedy(server, sample, hole.segment)


def interrupted_copy_is_found(server: Server, sample: Sample) -> None:
    """The copy has no synced position, and ends before the last segment with commands."""
    segments = sorted(server.data.glob("journal/*.log"))
    last_used = max(path for path in segments if batches_in(path))
    first_lost = batches_in(last_used)[0].first_seq
    for path in [*segments[segments.index(last_used) :], *server.data.glob("journal/*.spare")]:
        path.unlink()
    (server.data / "log.synced").unlink(missing_ok=True)
    last_seq = max(sample.order_seqs.values())
    require(not server.passes_backup_checks(), f"the checks of a backup pass without order {last_seq}")
    require(not server.try_start(), f"the venue starts without order {last_seq}")
    if "start with --restored" in server.output():
        server.serve("--restored")
        server.operate("reopen")
        check_service(server, sample, first_lost=first_lost)
    else:
        # A lone small segment looks shortened, and a snapshot may need the missing one.
        named = last_used if last_used.name in server.output() else segments[0]
        follow_remedy(server, sample, f"journal/{named.name}")


def file_ends_in_padding(server: Server, sample: Sample) -> None:
    """The batch before that padding is whole, and stays."""
    segment = max(path for path in server.data.glob("journal/*.log") if batches_in(path))
    batch = [batch for batch in batches_in(segment) if batch.end % SECTOR_BYTES][-3:][0]
    shorten(segment, batch.end)
    require(not server.try_start(), "the venue starts with a shortened log")
    same("outcome", follow_remedy(server, sample, batch.segment), "refuses until the file is truncated")


def restore_repeats_no_order_id(server: Server, sample: Sample) -> None:
    issued = []
    for options in ([], ["--restored"]):
        sample.install(server)
        server.serve(*options)
        if options:
            server.operate("reopen")
        members = Members(server, sample.sbe_version)
        server.operate("cancel session IDLE")  # Frees a slot that is in use in the backup.
        for number in range(20):
            members.trade(f"{number}-new")
        members.finish()
        reports = [report for member in members.all for report in member.reports.values()]
        issued.append({report.order_id for report in reports if report.cl_ord_id.endswith("-new")})
    same("repeated OrderIDs", issued[0] & issued[1], set())
    server.await_problem("CommandsMayBeLost")


def restart_applies_retention(server: Server, sample: Sample) -> None:
    """The reports before the limit expire without a notice, and the log stays."""
    server.serve()
    members = Members(server, sample.sbe_version)
    members.seller.send_filler(2 * MESSAGES_KEPT)
    members.trade("new")
    members.finish()
    newest = {at: it for at, it in members.seller.reports.items() if at not in sample.reports["SELLER"]}
    server.stop(gracefully=True)

    store = max(server.data.glob("sessions/1/*[0-9].out"))
    blocks = store.stat().st_blocks
    segments = set(server.host.segments())
    server.configure(replace(sample.recipe.storage, messages_kept=MESSAGES_KEPT, snapshot_commands=10**6))
    server.serve()
    eventually(lambda: same("the store has shrunk", store.stat().st_blocks < blocks, expected=True))
    seller = Members(server, sample.sbe_version).seller
    same("kept reports", seller.reports, newest)
    same("notices", seller.notices, [])
    same("deleted segments", segments - set(server.host.segments()), set())


Scenario = Callable[[Server, Sample], str | None]
# A name begins with that of its sample.
SCENARIOS: dict[str, Scenario] = {
    "young intact": intact_data_is_served,
    "aged intact": intact_data_is_served,
    "crashed intact": intact_data_is_served,
    "crashed hole after the synced position": hole_of_power_loss_ends_log,
    "crashed hole before the synced position": partial(other_hole_is_refused, is_synced=True),
    "crashed hole without a reboot": partial(other_hole_is_refused, is_synced=False),
    "aged interrupted copy": interrupted_copy_is_found,
    "crashed interrupted copy": interrupted_copy_is_found,
    "young end in padding": file_ends_in_padding,
    "crashed end in padding": file_ends_in_padding,
    "aged restore": restore_repeats_no_order_id,
    "aged retention": restart_applies_retention,
    "crashed retention without a snapshot": restart_applies_retention,
}
STORES = {"FIX store": "1/*[0-9].out", "details": "1/*.details.out", "SBE store": "2/*.out"}
SCENARIOS |= {
    f"{sample} {store} {damage} while running": partial(store_is_damaged_while_running, pattern=pattern, damage=damage)
    for sample in ("young", "aged")
    for store, pattern in STORES.items()
    for damage in ("flipped", "missing")
}
