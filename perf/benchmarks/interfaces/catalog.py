"""All rows, in the order in which they run."""

import re
from collections.abc import Iterable
from dataclasses import replace
from typing import Any

from . import admin_api, clients, coverage, fix, idle, log, operate, rest, streams
from .exchange import Exchange
from .routes import Route
from .row import Group, Row


def rows_of(routes: Iterable[Route]) -> list[Row[Exchange]]:
    return [route.row() for route in routes]


# Reads come first, so that they find the state that exchange.py describes. The recorder starts last, because it would
# take CPU time from the other rows.
EXCHANGE_ROWS = [
    coverage.ROW,
    *rows_of([*rest.READS, *admin_api.READS]),
    *operate.READ_ROWS,
    *fix.ROWS,
    idle.EXCHANGE_ROW,
    operate.PLAN_ROW,
    *rows_of(rest.WRITES),
    *rest.ORDER_ROWS,
    *streams.ROWS,
    *clients.ROWS,
    *operate.WRITE_ROWS,
    *rows_of(admin_api.WRITES),
    operate.IMPORT_ROW,
    *rows_of(admin_api.RECORDS),
]
GROUPS: list[Group[Any]] = [Group("exchange", Exchange, EXCHANGE_ROWS), log.GROUP, idle.DEPLOYMENT]


def select(pattern: re.Pattern[str] | None) -> list[Group[Any]]:
    """The groups with only their matching rows. A group without any is left out, so that its servers do not start."""
    groups = (replace(it, rows=[row for row in it.rows if not pattern or pattern.search(row.name)]) for it in GROUPS)
    return [group for group in groups if group.rows]
