"""Reference data, which is the same for a session and a feed."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from decimal import Decimal
from enum import IntEnum

from ._convert import from_fixed, from_text, to_fixed
from ._handle import Handle
from ._native import pc_instrument
from .messages import Side as Side


def _side_of(code: int) -> Side | None:
    return Side(code) if code in (Side.BUY, Side.SELL) else None


class InstrumentStatus(IntEnum):
    UNKNOWN = -1  # A status of a newer venue.
    ACTIVE = 0
    SUSPENDED = 1
    DELISTED = 2
    EXPIRED = 3
    DELETED = 4

    @classmethod
    def _missing_(cls, value: object) -> InstrumentStatus:
        return cls.UNKNOWN


@dataclass(frozen=True)
class TickBand:
    """From this price up to the next band, prices are multiples of `tick`."""

    from_price: Decimal
    tick: Decimal


@dataclass(frozen=True)
class Instrument:
    """What an order must satisfy. `tick` applies below the first band. An absent limit is `None`."""

    number: int
    symbol: str
    status: InstrumentStatus
    partition: int
    base: str
    quote: str
    tick: Decimal
    bands: tuple[TickBand, ...]
    lot: Decimal
    quantity_max: Decimal
    price_min: Decimal
    price_max: Decimal
    notional_min: Decimal | None
    notional_max: Decimal | None
    expires_at: int | None

    def tick_at(self, price: Decimal | int | str) -> Decimal:
        """The price step at this price."""
        exact = from_fixed(to_fixed(price, "price"))
        return next((band.tick for band in reversed(self.bands) if band.from_price <= exact), self.tick)


def _instrument_of(raw: pc_instrument) -> Instrument:
    bands = raw.bands[: raw.band_count]
    return Instrument(
        number=raw.number,
        symbol=from_text(raw.symbol),
        status=InstrumentStatus(raw.status),
        partition=raw.partition,
        base=from_text(raw.base),
        quote=from_text(raw.quote),
        tick=from_fixed(raw.tick),
        bands=tuple(TickBand(from_fixed(band.from_price), from_fixed(band.tick)) for band in bands),
        lot=from_fixed(raw.lot),
        quantity_max=from_fixed(raw.quantity_max),
        price_min=from_fixed(raw.price_min),
        price_max=from_fixed(raw.price_max),
        notional_min=from_fixed(raw.notional_min) or None,
        notional_max=from_fixed(raw.notional_max) or None,
        expires_at=raw.expires_at or None,
    )


def _read_instruments(handle: Handle, next_instrument: Callable[..., int]) -> dict[str, Instrument]:
    """The caller holds the lock. A deleted instrument does not hide one that has reused its symbol."""
    raw = pc_instrument()
    instruments: dict[str, Instrument] = {}
    while handle.call(next_instrument, raw.number, raw):
        instrument = _instrument_of(raw)
        if instrument.status != InstrumentStatus.DELETED or instrument.symbol not in instruments:
            instruments[instrument.symbol] = instrument
    return instruments
