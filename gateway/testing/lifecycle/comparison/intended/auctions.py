"""The fixed books with market orders. Rulebook §4.4 works out the gap and the forgotten bid."""

from functools import partial

from comparison.differences import Intended
from comparison.intended.patterns import (
    accepted,
    cancelled,
    deleted,
    executed,
    filled,
    mass_cancel_report,
    on_feed,
    reports,
    with_last,
)
from comparison.requests import CENT, LOT

_entry = partial(Intended, release="0.4.0", script="market-auctions")


def _gap() -> list[Intended]:
    """109.91 has no surplus, and is nearest to the market price. It is within 10 %, so there is no extension."""
    reason = "The collar of market orders follows the limit orders"
    price = 10_991
    indicative = f"{on_feed('AuctionIndicative', 500, price)}|imbalanceSide=0|imbalanceQty=0"
    fills = [filled("gap-Buy", 500, price), filled("gap-Sell", 500, price)]
    sessions = {
        "SBE": [*fills, mass_cancel_report(0)],
        "FIX-COPY": [*fills, cancelled("gap-bid"), cancelled("gap-offer")],
    }
    feed = [
        on_feed("Trade", 500, price),
        on_feed("AuctionResult", 500, price),
        "TradingStatus|phase=Continuous|reason=Operator",
        f"PriceBands|{_band('low', 'high', price, percent=2)}",
        *deleted("Buy", "Sell"),
    ]
    return [
        _entry(reason=reason, step="gap: call", sends={"feed": with_last("feed", indicative)}),
        _entry(reason=reason, step="gap: uncross", sends=reports(sessions) | {"feed": feed}),
    ]


def _forgotten_bid() -> list[Intended]:
    """The collar ends at 90, so the seller keeps one lot."""
    reason = "A bid beyond the collar neither sets the price nor extends the close"
    price = 9990
    indicative = f"{on_feed('AuctionIndicative', 1000, price)}|imbalanceSide=2|imbalanceQty={LOT}"
    bought = filled("near", 1000, price)
    seller = [filled("close", 1000, price, left=1), cancelled("close", "AuctionOver")]
    sessions = {
        "FIX44": [*seller, mass_cancel_report(0)],
        "SBE": [bought, cancelled("far"), mass_cancel_report(1)],
        "FIX-COPY": [bought, *seller, cancelled("far")],
    }
    feed = [
        executed("Buy", 1000, price),
        on_feed("AuctionResult", 1000, price),
        "TradingStatus|phase=Closed|reason=Operator",
        f"PriceBands|{_band('low', 'high', price, percent=5)}|{_band('staticLow', 'staticHigh', price, percent=20)}",
        *deleted("Buy"),
    ]
    return [
        _entry(reason=reason, step="forgotten bid: call", sends={"feed": with_last("feed", indicative)}),
        _entry(reason=reason, step="forgotten bid: uncross", sends=reports(sessions) | {"feed": feed}),
    ]


def _volatility_auction() -> Intended:
    price = 10_300
    buyers = [accepted("first"), accepted("second"), filled("first", 100, price)]
    unfilled = cancelled("second", "AuctionOver")
    sessions = {
        "FIX44": [*buyers, unfilled],
        "FIX-COPY": [accepted("high"), *buyers, filled("high", 100, price), unfilled],
    }
    return _entry(reason="Market orders are filled by age", step="volatility auction", sends=reports(sessions))


def _band(low_field: str, high_field: str, price: int, *, percent: int) -> str:
    distance = price * percent // 100  # Rounds the band inwards.
    return f"{low_field}={(price - distance) * CENT}|{high_field}={(price + distance) * CENT}"


ENTRIES = [*_gap(), *_forgotten_bid(), _volatility_auction()]
