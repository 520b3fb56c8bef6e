"""The scripts. Their requests depend only on the seed, never on a response.

A step with a special situation has fixed requests, and ends by cancelling its orders. So its right
result can be written down, and a difference does not spread to later steps.
"""

from collections.abc import Callable
from dataclasses import dataclass

from comparison.configuration import HostSettings
from comparison.scripts import auctions, dead_man, funds, stall, throttling, trading
from comparison.stage import Stage
from comparison.venue import ALL_VENUES, USUAL_VENUES, VenueKind


@dataclass(frozen=True)
class Script:
    play: Callable[[Stage], None]
    settings: HostSettings = HostSettings()
    venues: tuple[VenueKind, ...] = USUAL_VENUES


SCRIPTS = {
    "market-auctions": Script(auctions.with_market_orders, venues=ALL_VENUES),
    "throttling": Script(throttling.throttle, HostSettings(rate_soft=throttling.RATE_SOFT)),
    "dead-man": Script(dead_man.hang),
    "stall": Script(stall.stall_journals, HostSettings(durability="disk", transport="mio")),
    "trading": Script(trading.one_at_a_time, venues=ALL_VENUES),
    "bursts": Script(trading.in_bursts),
    "funds": Script(funds.run_short),
    "limit-auctions": Script(auctions.with_limit_orders),
}
