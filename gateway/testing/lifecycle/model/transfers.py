"""Transfers between partitions. The payee owns the funds at once, but in transit they are placed nowhere."""

from dataclasses import dataclass

from expect import same
from model.funds import Funds
from scripts.rig.failure import require

IN_TRANSIT, CREDITED, RETURNED = "in-transit", "credited", "returned"


@dataclass
class Transfer:
    reference: str
    asset: str
    amount: int
    payer: str
    payee: str
    source: int
    target: int
    state: str = IN_TRANSIT
    is_by_client: bool = False
    returned_as: str = ""  # The name of the asset when it came back, if that was another.


class Transfers:
    def __init__(self, funds: dict[int, Funds]) -> None:
        self.funds = funds
        self.booked: dict[str, Transfer] = {}  # By reference.
        self.of_clients: list[Transfer] = []  # They have no ledger entries.

    def debit(self, transfer: Transfer) -> None:
        if transfer.is_by_client:
            self.of_clients.append(transfer)
            return
        require(transfer.reference not in self.booked, f"booked twice: {transfer}")
        self.booked[transfer.reference] = transfer
        self._record(transfer, transfer.source, "transfer-out", transfer.payer)
        self._pay(transfer, transfer.amount)

    def advance(self, transfer: Transfer, state: str) -> None:
        """Follows the state that the sending partition has reported. A final state never changes."""
        if transfer.state != IN_TRANSIT:
            same(f"the state of {transfer}", state, transfer.state)
        elif state == CREDITED and not transfer.is_by_client:
            self._record(transfer, transfer.target, "transfer-in", transfer.payee)
        elif state == RETURNED:
            self._record(transfer, transfer.source, "transfer-returned", transfer.payer)
            self._pay(transfer, -transfer.amount)
        transfer.state = state

    def _pay(self, transfer: Transfer, amount: int) -> None:
        booked = self.funds[transfer.source].booked
        booked[transfer.payer, transfer.asset] -= amount
        booked[transfer.payee, transfer.asset] += amount

    def _record(self, transfer: Transfer, partition: int, kind: str, account: str) -> None:
        funds = self.funds[partition]
        recorded_name = transfer.returned_as or transfer.asset
        funds.transfers.append((kind, transfer.reference, account, recorded_name, transfer.amount))
