"""Admin commands, each in the syntax of both the CLI and the HTTP API, and with its intended effect."""

import json
from dataclasses import dataclass, field, replace
from pathlib import Path

from model.amounts import decimal
from model.reference import COLLECTIONS, SECRETS, SETTINGS, id_of
from model.transfers import Transfer
from scripts.rig.venue import Json

STATUS_VERBS = {"suspended": "suspend", "closed": "close", "active": "activate"}


@dataclass(frozen=True)
class Command:
    label: str  # Its kind, for the coverage check.
    words: list[str]  # Empty if only the API has the command.
    route: str = ""  # Method and path; empty if only the CLI has the command.
    body: Json | None = None
    edits: list[tuple[str, str, Json]] = field(default_factory=list)  # Kind, id, fields.
    booking: Json | None = None
    reversal: Json | None = None  # The entry that it reverses.
    partition: int = 1  # The one that gets the request.
    of_venue: bool = False  # A read with `--partition all`.


def path_of(kind: str) -> str:
    return kind if kind in [*SETTINGS, "hours"] else f"{kind}s"


def assignments(fields: Json) -> list[str]:
    def text(value: object) -> str:
        return "" if value is None else value if isinstance(value, str) else json.dumps(value)

    return [f"{name}={'text:' if name in SECRETS else ''}{text(value)}" for name, value in fields.items()]


def toml_table(kind: str, fields: Json) -> str:
    return f"\n[[{kind}]]\n" + "".join(f"{name} = {json.dumps(value)}\n" for name, value in fields.items())


def create(kind: str, **fields: object) -> Command:
    name, others = id_of(kind, fields), {key: fields[key] for key in fields if key not in COLLECTIONS[kind]}
    words = ["create", kind, name, *assignments(others)]
    return Command(f"create {kind}", words, f"POST {path_of(kind)}", fields, [(kind, name, fields)])


def change(kind: str, name: str = "", /, **fields: object) -> Command:
    """`set`; with only a status `suspend`, `close` or `activate`."""
    verb = STATUS_VERBS[str(fields["status"])] if list(fields) == ["status"] else "set"
    words = [verb, kind, *name.split(), *assignments(fields if verb == "set" else {})]
    return Command(f"{verb} {kind}", words, f"PATCH {path_of(kind)}/{name}".rstrip("/"), fields, [(kind, name, fields)])


def rename_asset(old: str, new: str) -> Command:
    """The model does not follow it, so rename the asset back before any check."""
    return replace(change("asset", old, name=new), edits=[])


def apply(file: Path, tables: dict[str, list[Json]]) -> Command:
    edits = [(kind, id_of(kind, fields), fields) for kind in tables for fields in tables[kind]]
    file.write_text("".join(toml_table(kind, fields) for kind, _, fields in edits))
    return Command("apply", ["apply", str(file)], "POST apply", tables, edits)


def ledger(kind: str, amount: int, asset: str, reference: str, parties: Json) -> Command:
    """`parties` has `from`, `to` and `hold`, as far as they apply."""
    named = parties | {"reference": reference}
    entry = named | {"kind": kind, "amount": decimal(amount), "asset": asset}
    words = ["ledger", kind, decimal(amount), asset, *assignments(named)]
    return Command(f"ledger {kind}", words, "POST ledger", entry, booking=entry)


def partition_transfer(transfer: Transfer) -> Command:
    named: Json = {"reference": transfer.reference, "from": transfer.payer, "to": transfer.payee}
    named |= {"from_partition": transfer.source, "to_partition": transfer.target}
    words = ["ledger", "transfer", decimal(transfer.amount), transfer.asset, *assignments(named)]
    body = named | {"amount": decimal(transfer.amount), "asset": transfer.asset}
    return Command("transfer", words, "POST transfer", body)


def reverse(booked: Command) -> Command:
    return Command("reverse", ["reverse", *booked.words[1:]], "POST reverse", booked.body, reversal=booked.booking)


def adjust(verb: str, amount: int, asset: str, account: str) -> Command:
    """`deposit` or `withdraw`. Without a reference, only the request id makes a retry safe."""
    entry = {"kind": "deposit", "to": account} if verb == "deposit" else {"kind": "withdrawal", "from": account}
    entry |= {"amount": decimal(amount), "asset": asset}
    return Command(verb, [verb, decimal(amount), asset, account], booking=entry)


def cancel_order(order_id: int) -> Command:
    return Command("cancel order", ["cancel", "order", str(order_id)], "POST cancel-order", {"order_id": order_id})


def market(verb: str, **arguments: object) -> Command:
    """A command such as `phase`, `reopen`, `bust` or a decision, with the arguments in the CLI's order."""
    path = "reference-price" if verb == "reference" else verb
    return Command(verb, [verb, *map(str, arguments.values())], f"POST {path}", arguments)


def mass_action(action: str, scope: str, target: str) -> Command:
    body = {"action": action, "scope": scope} | ({"target": target} if target else {})
    return Command(action, list(body.values()), "POST mass-action", body)


def sequence(session: str, **numbers: int) -> Command:
    words = ["sequence", session, *assignments(numbers)]
    return Command("sequence", words, "POST sequence", {"session": session, **numbers})


def position(instrument: str, **arguments: str) -> Command:
    verb = "adjust" if "adjust_by" in arguments else "settle"
    words = ["position", verb, instrument, *arguments.values()]
    return Command(f"position {verb}", words, "POST position", {"instrument": instrument, **arguments})
