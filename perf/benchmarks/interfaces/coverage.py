"""Every route of the web gateway's OpenAPI documents needs a row, or a reason here."""

from scripts.rig.failure import require

from . import admin_api, rest
from .exchange import Exchange
from .routes import read_operations
from .row import WEB, Figures, Row

ROUTES = [*rest.READS, *rest.WRITES, *admin_api.READS, *admin_api.WRITES, *admin_api.RECORDS]
WITHOUT_ROW = {
    "POST /api/v3/asset/partitionTransfer": "it needs a second partition",
    "POST /admin/v1/transfer": "it needs a second partition",
    "POST /admin/v1/uncross": "it needs an auction that has been extended, which takes its time for each call",
}


def find_uncovered(operations: set[str]) -> list[str]:
    return sorted(operations - {route.operation for route in ROUTES} - WITHOUT_ROW.keys())


def check(exchange: Exchange, _calls: int) -> Figures:
    uncovered = find_uncovered(exchange.once(read_operations))
    require(not uncovered, f"neither a row nor a reason in coverage.py: {', '.join(uncovered)}")
    return {}


# It has no figures, and can only fail.
ROW = Row("web coverage of the routes", check, requirements=[WEB], is_long=True)
