"""Prices, quantities and amounts are integers in units of 10^-8."""

from collections.abc import Mapping
from decimal import Context, Decimal

from expect import T
from scripts.rig.venue import Json

ONE = 10**8
EXACT = Context(prec=40)


def units(text: str) -> int:
    return int(EXACT.multiply(Decimal(text), ONE))


def decimal(amount: int) -> str:
    return f"{EXACT.divide(amount, ONE):f}"


def fee_of(notional: int, ppm: int) -> int:
    """Rounds towards zero."""
    return notional * abs(ppm) // 10**6 * (1 if ppm > 0 else -1)


def nonzero(amounts: Mapping[T, int]) -> dict[T, int]:
    return {key: amount for key, amount in amounts.items() if amount}


def by_account(rows: list[Json], key: str, column: str) -> dict[tuple[str, str], int]:
    return nonzero({(f"{row['firm']}/{row['account']}", row[key]): units(row[column]) for row in rows})
