"""What age costs the readers of a PostgreSQL database: locks, and CPU time for a page of fills."""

import json
import re
import shutil
from contextlib import ExitStack
from dataclasses import dataclass

from . import demo, history, tables, web
from .bench import ROOT, Bench
from .postgres import Postgres
from .processes import Servers, fail, progress, spawn
from .records import LAYOUTS
from .venue import Venue

READERS = 50
# The default page, and a small one in which the cost of planning the query dominates.
PAGE_LIMITS = (500, 10)
PAGES_PER_ROUND = 100
WARM_UP_PAGES = 6
PARTITIONS = "SELECT COUNT(*) FROM pg_class WHERE relispartition AND relkind = 'r'"


@dataclass(frozen=True)
class Site:
    """A venue of some age, and the name of its database."""

    servers: Servers
    venue: Venue
    postgres: Postgres
    database: str

    def record(self, bench: Bench, settings: str) -> None:
        """Fills a new database. The recorder is stopped afterwards, so that only readers are measured."""
        progress(f"recording {self.database}: {settings}")
        self.postgres.execute(f"DROP DATABASE IF EXISTS {self.database} WITH (FORCE)")
        self.postgres.execute(f"CREATE DATABASE {self.database}")
        shutil.rmtree(self.servers.directory / "records", ignore_errors=True)
        store = f'postgres = "{self.postgres.url(self.database)}", {settings}'
        demo.catch_up(bench.programs, self.servers, self.venue, store).stop(gracefully=True)
        self.postgres.vacuum(self.database)

    def start_gateway(self, bench: Bench) -> web.Web:
        return web.start_gateway(bench, self.servers, self.venue, self.postgres.url(self.database))

    def page_cpu_us(self, gateway: web.Web, limit: int, pages: int) -> float:
        request_pages(gateway, limit, WARM_UP_PAGES)
        before_ns = self.postgres.backends_cpu_ns(self.database)
        request_pages(gateway, limit, pages)
        cpu_ns = self.postgres.backends_cpu_ns(self.database) - before_ns
        if cpu_ns <= 0:
            fail("the web gateway has not read the fills from the database", "raise TRADES_TODAY in history.py")
        return cpu_ns / pages / 1000


def generate(bench: Bench) -> str:
    reader_rows = []
    page_rows: list[list[str]] = []
    with Servers() as servers, Servers() as new_servers, Servers() as old_servers:
        postgres = Postgres(servers)
        new = start_site(bench, new_servers, postgres, 1)
        old = start_site(bench, old_servers, postgres, history.DAYS)
        for layout in LAYOUTS:
            for keep_days in (None, history.DAYS):
                settings = f'layout = "{layout}"'
                if keep_days:
                    settings += f", keep_days = {keep_days}"
                new.record(bench, settings)
                old.record(bench, settings)
                labels = [layout, str(keep_days or "none")]
                [partitions] = postgres.execute(PARTITIONS, database=old.database)
                reader_rows.append([*labels, partitions, *hold_statements(old)])
                page_rows.extend([*labels, *row] for row in compare_pages(bench, new, old))
    header = ["layout", "`keep_days`"]
    readers = tables.table([*header, "table partitions", "concurrent readers", "locks per reader"], reader_rows)
    days = [f"day {day}, CPU µs" for day in (1, history.DAYS)]
    pages = tables.table([*header, "fills per page", *days, "ratio"], page_rows)
    return f"{readers}\n\n{pages}\n\n{bench.method()}. Trades per earlier day: {history.trades_per_day(bench)}."


def start_site(bench: Bench, servers: Servers, postgres: Postgres, days: int) -> Site:
    history.write(bench, servers, days)
    venue = demo.start_venue(bench.programs, servers, history.SETTINGS)
    return Site(servers, venue, postgres, f"day_{days}")


def statement_query() -> str:
    found = re.search(r"(?m)^-- The statement of an account.*\n([^;]+);", (ROOT / "docs/records.md").read_text())
    if found is None:
        fail("docs/records.md has no query for the statement of an account", "update statement_query in records_age.py")
    return found[1]


def hold_statements(site: Site) -> list[str]:
    """Cells for the readers whose query succeeds while all transactions stay open, and for the locks of one."""
    script = f"BEGIN; {statement_query()} \\g /dev/null\n\\echo :ERROR"
    with ExitStack() as stack:
        # All connect first, because a full lock table also rejects connections.
        readers = [stack.enter_context(spawn("psql", site.postgres.psql(site.database))) for _ in range(READERS)]
        pids = [reader.ask("SELECT pg_backend_pid();") for reader in readers]
        errors = [readers[0].ask(script)]
        [locks] = site.postgres.execute(f"SELECT COUNT(*) FROM pg_locks WHERE pid = {pids[0]}")
        errors.extend(reader.ask(script) for reader in readers[1:])
    return [f"{errors.count('false')} of {READERS}", locks]


def compare_pages(bench: Bench, new: Site, old: Site) -> list[list[str]]:
    new_gateway = new.start_gateway(bench)
    old_gateway = old.start_gateway(bench)
    pages = bench.scaled(PAGES_PER_ROUND, 10)
    rows = []
    for limit in PAGE_LIMITS:
        new_us = []
        old_us = []
        for _ in bench.each_round(f"pages of {limit} fills"):
            new_us.append(new.page_cpu_us(new_gateway, limit, pages))
            old_us.append(old.page_cpu_us(old_gateway, limit, pages))
        ratio = tables.ratio_range(old_us, new_us)
        rows.append([str(limit), tables.with_range(new_us), tables.with_range(old_us), ratio])
    new_gateway.process.stop()
    old_gateway.process.stop()
    return rows


def request_pages(gateway: web.Web, limit: int, pages: int) -> None:
    """Requests the newest fills, and checks that each page is full."""
    with gateway.connect() as connection:
        for _ in range(pages):
            body = web.send(connection, web.signed("GET", "myTrades", f"symbol=BTCUSD&limit={limit}"))
            if len(json.loads(body)) != limit:
                web.reject(body[:1000])
