"""The commands of `portcullis operate`: the CPU time of the program, including its start, and that of the venue."""

import time
from collections.abc import Callable, Sequence
from functools import partial

from scripts.rig.http import http_get
from scripts.rig.programs import Command

from ..processes import cpu_ns_by_thread, run
from . import meter
from .exchange import Exchange
from .fix import new_order_id, new_trade_id
from .row import CALL_US, Figures, Row

Words = Callable[[Exchange], Sequence[str]]

PLANNING_THREAD = "queries"
PLANS = 3
READS = [
    "status",
    "timings",
    "drift",
    "consumers",
    "audit",
    "export",
    "fields instrument",
    "get account 6/C0",
    "get ledger first",
    "get request first",
    "list accounts",
    "list instruments",
    *(f"show {table}" for table in "instruments sessions firms fees accounts balances positions orders".split()),
    *(f"show {table}" for table in "holds approvals links transfers".split()),
]
LONG_READS = {"audit", "export"}
# NAME stands for an unused name.
CREATE_ACCOUNT = "create account 6/NAME"
WRITES = [
    CREATE_ACCOUNT,
    "create instrument NAME tick=0.01 lot=1 quantity_max=1000",
    "set account 6/C1 display_name=NAME",
    "ledger deposit 1 USD to=6/C1 reference=NAME",
    "deposit 1 USD 6/C1",
    "withdraw 1 USD 6/C1",
    "position adjust ACME 6/C1 1",
    "phase ACME continuous",
    "resume ACME",
    "reopen",
    "reference ACME 100",
    "cancel account 6/C1",
    "block account 6/C2",
    "kill account 6/C2",
    "unblock account 6/C2",
    "disconnect CLIENT8",
    "sequence CLIENT8 next_in=100000",
    "add-instruments",
    "reload-secrets",
    "log-level info",
]


def fill(line: str, exchange: Exchange) -> Sequence[str]:
    return line.replace("NAME", exchange.new_name()).split()


def measure(words: Words, exchange: Exchange, _calls: int) -> Figures:
    command: Command = [exchange.site.bench.portcullis, "operate", "--data", "venue", *words(exchange)]
    program_us: list[float] = []
    venue_us = meter.servers_cpu_us(
        lambda: program_us.append(meter.program_cpu_us(command, exchange.directory)), exchange.venue.process
    )
    return {CALL_US: sum(program_us) + venue_us}


def row(name: str, words: Words | None = None, *, is_long: bool = False) -> Row[Exchange]:
    return Row(f"operate {name}", partial(measure, words or partial(fill, name)), is_long=is_long)


def plan_account(exchange: Exchange, _calls: int) -> Figures:
    def planning_ns() -> int:
        time.sleep(meter.SETTLE_S)
        return cpu_ns_by_thread(exchange.venue.process.pid)[PLANNING_THREAD]

    before_ns = planning_ns()
    for _ in range(PLANS):
        exchange.operate(*fill(CREATE_ACCOUNT, exchange))
    return {CALL_US: (planning_ns() - before_ns) / 1000 / PLANS}


def change_status(verb: str, earlier_verb: str, exchange: Exchange) -> Sequence[str]:
    exchange.operate(earlier_verb, "account", "6/C3")
    return [verb, "account", "6/C3"]


def archive(exchange: Exchange) -> Sequence[str]:
    symbol = exchange.new_name()
    exchange.operate("create", "instrument", symbol, "tick=1", "lot=1", "quantity_max=1", "status=closed")
    return ["archive", "instrument", symbol]


def write_export(exchange: Exchange) -> str:
    text = run([exchange.site.bench.portcullis, "operate", "--data", exchange.directory / "venue", "export"])
    (exchange.directory / "export.toml").write_text(text)
    return "export.toml"


def import_accounts(exchange: Exchange) -> Sequence[str]:
    """A tenth as many as the venue began with."""
    return exchange.write_accounts(exchange.new_name() for _ in range(exchange.accounts // 10))


def scrape(exchange: Exchange, _calls: int) -> Figures:
    return {CALL_US: meter.servers_cpu_us(lambda: http_get(exchange.venue.metrics, "/metrics"), exchange.venue.process)}


READ_ROWS = [*(row(line, is_long=line in LONG_READS) for line in READS), Row("venue GET /metrics", scrape)]
PLAN_ROW = Row("plan create account", plan_account)
WRITE_ROWS = [
    row("apply of an export", lambda exchange: ["apply", exchange.once(write_export)], is_long=True),
    *map(row, WRITES),
    row("suspend account", partial(change_status, "suspend", "activate")),
    row("activate account", partial(change_status, "activate", "suspend")),
    row("close account", partial(change_status, "close", "activate")),
    row("archive instrument", archive),
    row("cancel order", lambda exchange: ["cancel", "order", str(new_order_id(exchange))]),
    row("bust", lambda exchange: ["bust", str(new_trade_id(exchange))]),
]
# It enlarges the state, and raises the limit of accounts only as far as it needs.
IMPORT_ROW = row("import accounts", import_accounts, is_long=True)
