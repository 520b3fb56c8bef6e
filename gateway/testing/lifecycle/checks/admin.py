"""The operator's view. It never lags: a read sees every confirmed write."""

import json
from collections import Counter

from checks.registry import check
from expect import same
from model.amounts import by_account, nonzero, units
from model.reference import COLLECTIONS, comparable, id_of
from scripts.rig.failure import require
from scripts.rig.venue import Json
from world import SECRET_PREFIX, World


@check(every_step=True)
def balances(world: World) -> None:
    rows = world.admin.show("balances", of_venue=len(world.rig.partitions) > 1)
    same("balances", by_account(rows, "asset", "balance"), nonzero(world.model.balances()))
    same("reserved funds", by_account(rows, "asset", "reserved"), nonzero(world.model.trading.reserved()))


@check(every_step=True, per_partition=True, partitions_min=2)
def reservations(world: World) -> None:
    found = by_account(world.admin.show("balances"), "asset", "reserved")
    same(f"reserved funds in partition {world.partition}", found, nonzero(world.trading.reserved()))


@check(partitions_min=2)
def exported_balances(world: World) -> None:
    rows = world.admin.query("export", "export", of_venue=True)["balance"]
    found = {(row["account"], row["asset"]): units(row["amount"]) for row in rows}
    same("exported balances", nonzero(found), nonzero(world.model.balances()))


@check(per_partition=True)
def positions_and_fees(world: World) -> None:
    positions = by_account(world.admin.show("positions"), "symbol", "position")
    same("positions", positions, nonzero(world.trading.positions))
    funds, rows = world.funds, world.admin.show("fees")
    for column, expected in (("fees", funds.fees), ("netDeposits", funds.deposited)):
        same(column, nonzero({row["asset"]: units(row[column]) for row in rows}), nonzero(expected))


@check(per_partition=True)
def open_orders(world: World) -> None:
    amounts = ("price", "quantity", "filled")
    found = {
        int(row["orderId"]): (row["session"], row["clOrdId"], *(units(row[name]) for name in amounts))
        for row in world.admin.show("orders")
    }
    expected = {
        order_id: (order.terms.session, order.terms.cl_ord_id, order.terms.price, order.terms.qty, order.filled)
        for order_id, order in world.trading.open_orders().items()
    }
    same("open orders", found, expected)


@check(per_partition=True)
def ledger(world: World) -> None:
    """Looks up the newest entry, the newest hold and a random entry."""
    funds = world.funds
    references = list(funds.entries)
    for reference in [references[-1], *list(funds.held)[-1:], world.random.choice(references)]:
        booking = world.admin.query(f"get ledger {reference}", f"ledger/{reference}")
        same(f"ledger entry {reference}", booking["entry"], funds.entries[reference])
        same(f"amount held by {reference}", units(booking.get("held", "0")), funds.held[reference])
    same("open holds", {row["reference"]: units(row["held"]) for row in world.admin.show("holds")}, nonzero(funds.held))


@check(per_partition=True)
def reference_data(world: World) -> None:
    same("reference data", world.admin.entities(), world.model.reference.entities)
    tables = world.admin.query("export", "export")
    require(SECRET_PREFIX not in str(tables), "the export contains a secret")
    for kind in COLLECTIONS:
        exported = {id_of(kind, fields): comparable(fields) for fields in tables.get(kind.replace("-", "_"), [])}
        expected = world.model.reference.of_kind(kind)
        if kind == "account":  # The export spells out the defaults of a host's file.
            expected = {name: {"funded": True, "shared": True} | it for name, it in expected.items()}
            if world.partition > 1:  # The first deposits belong to partition 1.
                expected = {name: it | {"deposit": {}} for name, it in expected.items()}
        same(f"export of {kind}", exported, expected)


@check(may_lag=True, per_partition=True)
def drift(world: World) -> None:
    hosts = world.admin.query("drift", "drift")["hosts"]
    reloaded = "ran on another host"  # `reload-secrets` and `add-instruments` go to one host.
    names = [host.name for host in world.rig.hosts]
    names += [f"partition {number}" for number in world.rig.partitions if world.partition == 1 != number]
    for field in ("problems", "pending"):
        found = {host["host"]: [entry for entry in host[field] if reloaded not in entry] for host in hosts}
        same(f"`{field}` of the hosts' files", found, {name: [] for name in names})


@check(per_partition=True)
def audit_trail(world: World) -> None:
    compare_audit("audit trail", world, world.admin.items("audit", "audit", limit=100))


def is_revocation(entry: Json) -> bool:
    """Whether an audit entry only suspends or closes a session or a key."""
    arguments = entry["arguments"]
    if isinstance(arguments, str):  # The records have it as text.
        arguments = json.loads(arguments)
    statuses = [{"status": "suspended"}, {"status": "closed"}]
    is_credential = arguments.get("kind") in ("session", "api-key", "admin-key")
    return entry["command"] == "set" and is_credential and arguments.get("fields") in statuses


def compare_audit(subject: str, world: World, entries: list[Json]) -> None:
    """Each request appears once, as its sender saw it. Only the hosts' files and an upgrade add further entries.

    With partitions, so do the copies of reference data and the transfers of clients.
    """
    require(SECRET_PREFIX not in str(entries), f"the {subject} contains a secret")
    entries = [
        entry for entry in entries if entry["result"] != "Interrupted" and not entry["author"].startswith("file@")
    ]
    if len(world.rig.partitions) > 1:
        entries = [entry for entry in entries if not entry["author"].startswith("partition-1@")]
    own_commands = [entry["command"] for entry in entries if entry["author"].startswith("venue@")]
    same(f"{subject}, the venue's own entries", own_commands, world.model.own_commands.get(world.partition, []))
    entries = [entry for entry in entries if not entry["author"].startswith("venue@")]
    expected = [name for name, request in world.model.requests.items() if world.partition in request.partitions]
    if world.partition > 1:
        # A revocation overtakes a copy that is late, and then has an entry of its own.
        overtaking = Counter(entry["request_id"] for entry in entries if is_revocation(entry))
        unknown = [name for name, count in overtaking.items() if count > 1 or name not in world.model.requests]
        same(f"{subject}, revocations that nobody has sent", unknown, [])
        entries = [entry for entry in entries if not is_revocation(entry)]
    same(subject, Counter(entry["request_id"] for entry in entries), Counter(expected))
    for entry in entries:
        request = world.model.requests[entry["request_id"]]
        require(entry["author"].startswith(request.author_prefix), f"wrong author in the {subject}: {entry}")
        # The response has the first partition's sequence, and the orders of all partitions.
        fields = ["result", "changes", *(["sequence"] if world.partition == request.partitions[0] else [])]
        if len(request.response.get("partitions", [])) < 2:
            fields.append("affected")
        else:
            require(entry["affected"] <= request.response["affected"], f"{subject}: {entry} for {request.response}")
        for field in fields:
            same(f"{subject}, {field} of {entry['request_id']}", entry[field], request.response.get(field, []))


@check(may_lag=True, per_partition=True)
def console_queries(world: World) -> None:
    """The routes that only the operator console uses."""

    def get(path: str) -> tuple[int, Json]:
        query = f"?partition={world.partition}" if world.partition > 1 else ""
        return world.admin.call(world.rig.proxy.http, world.admin.token, f"GET {path}{query}")

    same("the status of a venue with a leader", get("status")[1].get("data", {}).get("leads"), True)
    same("the status of the newest trades", get("trades")[0], 200)
    same("the status of a message log", get("messages/FIX1")[0], 200)


@check()
def transfer_to_unknown_partition(world: World) -> None:
    body = {"reference": "nowhere", "asset": "USD", "amount": "1", "from": world.members[0].account, "to_partition": 3}
    status, response = world.admin.call(world.rig.proxy.http, world.admin.token, "POST transfer?dry_run=true", body)
    require(status != 200 and "partition" in response["error"], f"a transfer to partition 3: {response}")
