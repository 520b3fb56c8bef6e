"""The intended differences from the last release, each with its right result. ../README.md has an example."""

from comparison.differences import Intended
from comparison.requests import LOT

INTENDED: list[Intended] = [
    Intended(
        release="0.5.0",
        reason="A call in which nothing can trade publishes the surplus of its market orders",
        script="market-auctions",
        step="no match: market order",
        sends={"feed": [f"AuctionIndicative|instrument=THIN|qty=0|imbalanceQty={500 * LOT}|imbalanceSide=2"]},
    ),
]
