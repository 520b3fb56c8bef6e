"""The routes of the admin API. The gateway relays most of them, so the figure includes the venue's CPU time."""

import itertools
import json
from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from functools import partial

from .. import web
from .exchange import SECOND_TOKEN, TOKEN, Exchange
from .fix import new_order_id, new_trade_id
from .routes import Route, call

Body = Mapping[str, object]

PREFIX = "/admin/v1/"
# Of a turn. The venue has room for the entities that they create.
COMMANDS_MAX = 4
# An entity of each collection.
IDS = {
    "instruments": "ACME",
    "assets": "A0",
    "firms": "6",
    "accounts": "6/C0",
    "sessions": "CLIENT4",
    "hours": "WEEK",
    "api-keys": "KEY",
    "admin-keys": "second",
}
SETTINGS = ["venue", "limits", "fees", "schedule"]
TABLES = "instruments sessions firms fees accounts balances positions orders approvals holds links transfers".split()
# Two values of one field, between which the updates alternate.
UPDATES: dict[str, tuple[str, object, object]] = {
    "instruments": ("quantity_max", "900000", "1000000"),
    "assets": ("status", "suspended", "active"),
    "firms": ("display_name", "One", "Two"),
    "accounts": ("display_name", "One", "Two"),
    "sessions": ("message_log", True, False),
    "hours": ("end", "03:00", "02:00"),
    "api-keys": ("read_only", True, False),
    "admin-keys": ("status", "active", "active"),
    "venue": ("heartbeat_max_s", 3700, 3600),
    "limits": ("fills_max", 9000, 10_000),
    "fees": ("tiers", [{"maker_ppm": 0, "taker_ppm": 1}], [{"maker_ppm": 0, "taker_ppm": 0}]),
    "schedule": ("lines", [], []),
}
# The body that creates an entity, from an unused name.
CREATIONS: dict[str, Callable[[str], Body]] = {
    "instruments": lambda name: {"symbol": name, "tick": "0.01", "lot": "1", "quantity_max": "1000"},
    "assets": lambda name: {"name": name},
    "firms": lambda name: {"number": 100 + int(name[1:])},
    "accounts": lambda name: {"firm": 6, "name": name},
    "sessions": lambda name: {"comp_id": name, "firm": 6, "account": "C0"},
    # A venue can have only 16.
    "hours?dry_run=true": lambda name: {
        "name": name,
        "days": ["monday"],
        "start": "01:00",
        "end": "02:00",
        "time_zone": "UTC",
    },
    "api-keys": lambda name: {"key": name, "account": "6/C0", "secret": f"{name}-only-for-this-measurement"},
    "admin-keys": lambda name: {"name": name, "role": "treasury", "token": f"{name}-{TOKEN}"},
}


def request(exchange: Exchange, method: str, target: str, body: Body | None = None, token: str = TOKEN) -> bytes:
    head = f"{method} {PREFIX}{target} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {token}\r\n"
    if body is None:
        return f"{head}\r\n".encode()
    text = json.dumps(body)
    return f"{head}Idempotency-Key: {exchange.new_name()}\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode()


def route(method: str, target: str, prepare: Callable[[Exchange], bytes]) -> Route:
    operation = f"{method} {PREFIX}{target.partition('?')[0]}"
    return Route(f"admin {method} {target}", operation, prepare, includes_venue=True)


def query(target: str, entity: str | Callable[[Exchange], str] = "", *, is_deterministic: bool = False) -> Route:
    def prepare(exchange: Exchange) -> bytes:
        return request(exchange, "GET", target.format(id=entity if isinstance(entity, str) else exchange.once(entity)))

    return replace(route("GET", target, prepare), is_deterministic=is_deterministic)


def command(target: str, body: Body | Callable[[Exchange], Body], method: str = "POST") -> Route:
    def prepare(exchange: Exchange) -> bytes:
        path = target.format(id=IDS.get(target.partition("/")[0]))
        return request(exchange, method, path, body(exchange) if callable(body) else body)

    return replace(route(method, target, prepare), calls_max=COMMANDS_MAX)


def creation(target: str) -> Route:
    return command(target, lambda exchange: CREATIONS[target](exchange.new_name()))


def update(subject: str) -> Route:
    field, *values = UPDATES[subject]

    def next_value(exchange: Exchange) -> Body:
        return {field: next(exchange.once(alternate))}

    def alternate(_: Exchange) -> Iterator[object]:
        return itertools.cycle(values)

    return command(f"{subject}/{{id}}" if subject in IDS else subject, next_value, "PATCH")


def deposit(exchange: Exchange, asset: str = "USD") -> Body:
    return {"reference": exchange.new_name(), "kind": "deposit", "asset": asset, "amount": "1", "to": "6/C0"}


def booked_deposit(exchange: Exchange) -> Body:
    entry = deposit(exchange)
    call(exchange, request(exchange, "POST", "ledger", entry))
    return entry


def pending_approval(exchange: Exchange) -> Body:
    waiting = request(exchange, "POST", "ledger", deposit(exchange, "GUARDED"), SECOND_TOKEN)
    return {"approval": call(exchange, waiting, status=409)["data"]["approvals"][0]}


def new_account(exchange: Exchange) -> Body:
    return {"account": [{"firm": 6, "name": exchange.new_name()}]}


def last_trade_id(exchange: Exchange) -> str:
    return str(call(exchange, web.signed("GET", "myTrades", "symbol=ETHUSD&limit=1"))[-1]["id"])


def recorded_order_id(exchange: Exchange) -> str:
    found = call(exchange, request(exchange, "GET", "orders?search=past5&filter=1/CLIENT1"))
    return str(found["data"]["items"][0]["order_id"])


stable = partial(query, is_deterministic=True)
READS = [
    *map(stable, [*IDS, *SETTINGS, "accounts?search=C7"]),
    replace(stable("export"), is_long=True),
    replace(query("audit"), is_long=True),
    *(stable(f"{collection}/{{id}}", entity) for collection, entity in IDS.items()),
    *(stable(f"state/{table}") for table in TABLES),
    stable("ledger/{id}", "first"),
    stable("trades"),
    query("trades/{id}", last_trade_id),
    query("requests/{id}", "first"),
    query("messages/{id}", "CLIENT6"),
    *map(query, ["audit/recent", "drift", "status"]),
    replace(query("openapi.json"), operation=None),
]
WRITES = [
    *map(creation, CREATIONS),
    *map(update, UPDATES),
    command("ledger", deposit),
    command("reverse", booked_deposit),
    command("approve", pending_approval),
    command("reject", pending_approval),
    command("apply", new_account),
    command("import", new_account),
    command("position", {"instrument": "ACME", "account": "6/C0", "adjust_by": "1"}),
    command("phase", {"instrument": "ACME", "phase": "continuous"}),
    command("resume", {"instrument": "ACME"}),
    command("reference-price", {"instrument": "ACME", "price": "100"}),
    command("reopen", {}),
    command("mass-action", {"action": "cancel", "scope": "account", "target": "6/C0"}),
    command("cancel-order", lambda exchange: {"order_id": new_order_id(exchange)}),
    command("bust", lambda exchange: {"trade_id": new_trade_id(exchange)}),
    command("disconnect", {"session": "CLIENT8"}),
    command("sequence", {"session": "CLIENT8", "next_in": 100_000}),
]
RECORDS = [
    replace(it, needs_records=True)
    for it in (
        query("orders?search=past5"),
        query("rejected-orders?search=past5"),
        query("orders/{id}", recorded_order_id),
        query("account-trades/{id}", "1/CLIENT1"),
        query("account-movements/{id}", "6/C0"),
    )
]
