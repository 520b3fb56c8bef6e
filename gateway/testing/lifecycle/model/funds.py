"""The entries, holds and collected fees of one partition. Accounts are written `FIRM/NAME`.

A booked balance is the sum of that partition's entries and trades, wherever the funds are placed.
"""

from collections import Counter

from model.amounts import units
from scripts.rig.venue import Json


class Funds:
    def __init__(self) -> None:
        self.booked: Counter[tuple[str, str]] = Counter()  # By account and asset.
        self.fees: Counter[str] = Counter()  # By asset.
        self.entries: dict[str, Json] = {}  # By reference.
        self.held: Counter[str] = Counter()  # By reference.
        self.reversals: list[Json] = []  # With the accounts of their entries swapped.
        self.deposited: Counter[str] = Counter()  # By asset: what has entered the venue here, less what has left it.
        self.transfers: list[tuple[str, str, str, str, int]] = []  # Kind, reference, account, asset, amount.

    def book(self, entry: Json) -> None:
        kind, asset, amount = entry["kind"], entry["asset"], units(entry["amount"])
        if "reference" in entry:
            self.entries[entry["reference"]] = entry
        if "hold" in entry:
            self.held[entry["hold"]] -= amount
        if "to" in entry:
            self.booked[entry["to"], asset] += amount
        if kind in ("withdrawal", "transfer"):
            self.booked[entry["from"], asset] -= amount
        elif kind == "hold":
            self.held[entry["reference"]] = amount
        elif kind == "fee-payout":
            self.fees[asset] -= amount
        if kind == "deposit":
            self.deposited[asset] += amount
        elif kind in ("withdrawal", "fee-payout") and "to" not in entry:
            self.deposited[asset] -= amount

    def reverse(self, deposit: Json) -> None:
        self.booked[deposit["to"], deposit["asset"]] -= units(deposit["amount"])
        self.deposited[deposit["asset"]] -= units(deposit["amount"])
        self.reversals.append(deposit | {"from": deposit["to"], "to": None})

    def holds(self) -> Counter[tuple[str, str]]:
        """By account and asset."""
        total: Counter[tuple[str, str]] = Counter()
        for reference, amount in self.held.items():
            total[self.entries[reference]["from"], self.entries[reference]["asset"]] += amount
        return total
