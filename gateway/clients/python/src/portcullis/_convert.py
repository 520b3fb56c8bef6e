"""Converts values to and from their C form. ctypes truncates silently, so every argument passes here.

Never uses the current decimal context: its precision, rounding and traps belong to the application.
"""

from __future__ import annotations

import math
import operator
import os
import re
from collections.abc import Sequence
from decimal import MAX_EMAX, MIN_EMIN, Context, Decimal
from enum import IntEnum
from functools import lru_cache
from typing import TypeVar

E = TypeVar("E", bound=IntEnum)
T = TypeVar("T")

PLACES = 8
FIXED_MAX = 2**63 - 1
FIXED_DIGITS_MAX = len(str(FIXED_MAX))
ONE: int = 10**PLACES
NO_PRICE = -(2**63)
# A sum of quantities has at most 39 digits.
EXACT = Context(prec=60, Emin=MIN_EMIN, Emax=MAX_EMAX, clamp=0, traps=[])
DECIMAL_TEXT = re.compile(r"[+-]?(\d+\.?\d*|\.\d+)([eE][+-]?\d{1,9})?", re.ASCII)


def unwrap_integer(value: T) -> T | int:
    """An `int` for an integer of another type, such as NumPy's. Any other value is unchanged."""
    if isinstance(value, int) or not hasattr(value, "__index__"):
        return value
    try:
        return operator.index(value)
    except TypeError:
        return value  # An array also has the method. The caller's error names the argument.


def to_fixed(value: Decimal | int | str, name: str) -> int:
    """The value in units of 10^-8."""
    # A signalling NaN has no hash.
    if type(value) in (int, str) or (type(value) is Decimal and value.is_finite()):
        return remembered_fixed(value, name)
    return convert_to_fixed(value, name)


def convert_to_fixed(value: Decimal | int | str, name: str) -> int:
    value = unwrap_integer(value)
    if isinstance(value, bool) or not isinstance(value, (Decimal, int, str)):
        raise TypeError(f"{name} must be a Decimal, int or str, not {type(value).__name__}")
    if isinstance(value, str) and not DECIMAL_TEXT.fullmatch(value):
        raise ValueError(f"{name} is not a decimal number: {value!r}")
    fixed = value * ONE if isinstance(value, int) else scale(value, name)
    if fixed is None or not -FIXED_MAX <= fixed <= FIXED_MAX:
        raise ValueError(f"{name} is out of range: its magnitude must not exceed {from_fixed(FIXED_MAX)}")
    return fixed


# A program uses the same prices and quantities again and again.
remembered_fixed = lru_cache(maxsize=4096)(convert_to_fixed)


def scale(value: Decimal | str, name: str) -> int | None:
    """In units of 10^-8. None: a whole number that is far too large, and that could take gigabytes as an `int`."""
    number = Decimal(value)
    if not number.is_finite():
        raise ValueError(f"{name} must be finite, not {value}")
    if not number:
        return 0
    magnitude = number.adjusted()
    if magnitude > FIXED_DIGITS_MAX and int(number.as_tuple().exponent) >= 0:
        return None
    if magnitude >= -PLACES:
        numerator, denominator = number.as_integer_ratio()
        if ONE % denominator == 0:
            return numerator * (ONE // denominator)
    raise ValueError(f"{name} has more than {PLACES} decimal places: {value}")


@lru_cache(maxsize=4096)
def from_fixed(value: int) -> Decimal:
    """The decimal without trailing zeros after its point."""
    return EXACT.divide(value, ONE)


def frozen(kind: type[T], /, **fields: object) -> T:
    """A frozen dataclass with all of its fields. Its constructor would make one call for each."""
    instance = object.__new__(kind)
    vars(instance).update(fields)
    return instance


def to_price(value: Decimal | int | str | None, name: str) -> int:
    return NO_PRICE if value is None else to_fixed(value, name)


def from_price(value: int) -> Decimal | None:
    return None if value == NO_PRICE else from_fixed(value)


def to_decimal(value: Decimal | int | str, name: str) -> Decimal:
    """The value, if the venue can represent it exactly."""
    return from_fixed(to_fixed(value, name))


def to_optional_decimal(value: Decimal | int | str | None, name: str, default: Decimal | None = None) -> Decimal | None:
    return default if value is None else to_decimal(value, name)


def to_unsigned(value: int, bits: int, name: str) -> int:
    value = unwrap_integer(value)
    if isinstance(value, bool) or not isinstance(value, int):
        raise TypeError(f"{name} must be an int, not {type(value).__name__}")
    if not 0 <= value < 1 << bits:
        raise ValueError(f"{name} must be between 0 and 2**{bits} - 1")
    return int(value)


def to_member(kind: type[E], value: int) -> E:
    """A value from the report of a newer venue may have no name. An argument must have one."""
    member = value if isinstance(value, kind) else kind(unwrap_integer(value))
    if member._name_ not in kind.__members__:
        raise ValueError(f"{value!r} is not a valid {kind.__name__}")
    return member


def to_milliseconds(seconds: float, name: str) -> int:
    """Rounds up, because 0 disables some timers."""
    seconds = unwrap_integer(seconds)
    if isinstance(seconds, bool) or not isinstance(seconds, (int, float)):
        raise TypeError(f"{name} must be a number of seconds, not {type(seconds).__name__}")
    if not 0 <= seconds <= 2**32 // 1000:
        raise ValueError(f"{name} must be between 0 and {2**32 // 1000} seconds")
    return math.ceil(seconds * 1000)


def to_text(value: str | None, name: str) -> bytes | None:
    if value is None:
        return None
    if not isinstance(value, str):
        raise TypeError(f"{name} must be a str, not {type(value).__name__}")
    if "\0" in value:
        raise ValueError(f"{name} contains a NUL character")
    return value.encode()


def to_path(path: str | os.PathLike[str] | None, name: str) -> bytes | None:
    return to_text(None if path is None else os.fspath(path), name)


def to_hosts(hosts: str | Sequence[str] | None, name: str) -> bytes | None:
    return to_text(hosts if hosts is None or isinstance(hosts, str) else ",".join(hosts), name)


def to_bytes(value: bytes | bytearray | memoryview, name: str) -> bytes:
    if not isinstance(value, (bytes, bytearray, memoryview)):
        raise TypeError(f"{name} must be bytes, not {type(value).__name__}")
    return bytes(value)


def from_text(value: bytes) -> str:
    return value.decode(errors="replace")
