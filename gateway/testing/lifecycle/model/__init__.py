"""What the exchange must contain, derived only from what clients and operators have received.

`trading` follows execution reports, `funds` fills and confirmed ledger entries, and `reference`
confirmed changes of entities. The model matches no orders and does no I/O.
"""

from dataclasses import dataclass

from expect import Json
from model.funds import Funds
from model.reference import Reference
from model.trading import Trading


@dataclass(frozen=True)
class Request:
    """An admin command with a final response."""

    author_prefix: str
    response: Json


@dataclass(frozen=True)
class Credential:
    kind: str
    name: str
    secret: str


class Model:
    def __init__(self) -> None:
        self.reference = Reference()
        self.funds = Funds()
        self.trading = Trading(self.reference, self.funds)
        self.requests: dict[str, Request] = {}
        self.revoked: list[Credential] = []
