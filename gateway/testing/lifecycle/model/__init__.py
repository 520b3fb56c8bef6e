"""What the exchange must contain, derived only from what clients and operators have received.

`trading` follows execution reports, `funds` fills and confirmed ledger entries, `transfers`
what moves between partitions, and `reference` confirmed changes of entities. The model matches
no orders, does no I/O, and does not know in which partition funds are placed.
"""

from collections import Counter
from dataclasses import dataclass

from model.funds import Funds
from model.reference import Reference
from model.trading import Trading
from model.transfers import Transfers
from scripts.rig.venue import Json


@dataclass(frozen=True)
class Request:
    """An admin command with a final response."""

    author_prefix: str
    response: Json
    partitions: list[int]  # Those whose audit trail has it. The first one has responded.


@dataclass(frozen=True)
class Credential:
    kind: str
    name: str
    secret: str


class Model:
    def __init__(self, partitions: int) -> None:
        self.reference = Reference()
        self.funds = {number: Funds() for number in range(1, partitions + 1)}
        self.transfers = Transfers(self.funds)
        self.trading = Trading(self.reference, self.funds)
        self.requests: dict[str, Request] = {}
        self.revoked: list[Credential] = []
        self.own_commands: dict[int, list[str]] = {}  # What the venue itself adds to each partition's audit trail.

    def balances(self) -> Counter[tuple[str, str]]:
        """Of the venue, by account and asset."""
        total: Counter[tuple[str, str]] = Counter()
        for funds in self.funds.values():
            total.update(funds.booked)
        return total

    def available(self, account: str, asset: str) -> int:
        return self.balances()[account, asset] - self.trading.reserved()[account, asset]
