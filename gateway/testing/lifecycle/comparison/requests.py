"""Requests that a script can send over either protocol. Prices are in cents, and quantities in lots."""

from dataclasses import dataclass, replace

from clients.fix import SIDES, TIMES_IN_FORCE
from clients.schema import ABSENT
from model.amounts import decimal, units
from scripts.rig.fix import Fields, timestamp
from scripts.rig.venue import Json

LOT = units("1")
CENT = units("0.01")
FIX_TIMES_IN_FORCE = TIMES_IN_FORCE | {"AtTheOpening": 2, "FillOrKill": 4, "AtTheClose": 7}


@dataclass(frozen=True)
class Request:
    name: str  # The ClOrdID or QuoteID.
    symbol: str  # Empty: all instruments.

    def __str__(self) -> str:
        return " ".join([type(self).__name__, *(f"{name}={value}" for name, value in vars(self).items() if value)])

    def to_fix(self) -> tuple[str, Fields]:
        raise NotImplementedError

    def to_sbe(self, instrument: int) -> tuple[str, Json]:
        raise NotImplementedError


@dataclass(frozen=True)
class Order(Request):
    side: str
    qty: int
    price: int | None  # None: a market order.
    time_in_force: str = "Day"
    display_qty: int = 0
    replaces: str = ""

    def replaced(self, name: str, qty: int, price: int) -> "Order":
        return replace(self, name=name, qty=qty, price=price, replaces=self.name)

    def cancel(self, name: str) -> "Cancel":
        return Cancel(name, self.symbol, self.side, self.name)

    def to_fix(self) -> tuple[str, Fields]:
        fields: Fields = {11: self.name, 55: self.symbol, 54: SIDES[self.side], 60: timestamp(), 38: self.qty}
        fields |= {40: 1, 59: FIX_TIMES_IN_FORCE[self.time_in_force]}
        if self.price:
            fields |= {40: 2, 44: decimal(self.price * CENT)}
        if self.display_qty:
            fields[111] = self.display_qty
        if self.replaces:
            fields[41] = self.replaces
        return "G" if self.replaces else "D", fields

    def to_sbe(self, instrument: int) -> tuple[str, Json]:
        return "CancelReplace" if self.replaces else "NewOrder", {
            "clOrdId": self.name,
            "origClOrdId": self.replaces,
            "instrument": instrument,
            "side": self.side,
            "ordType": "Limit" if self.price else "Market",
            "timeInForce": self.time_in_force,
            "price": self.price * CENT if self.price else ABSENT,
            "orderQty": self.qty * LOT,
            "displayQty": self.display_qty * LOT or ABSENT,
        }


@dataclass(frozen=True)
class Cancel(Request):
    side: str
    order: str

    def to_fix(self) -> tuple[str, Fields]:
        return "F", {11: self.name, 41: self.order, 55: self.symbol, 54: SIDES[self.side], 60: timestamp()}

    def to_sbe(self, instrument: int) -> tuple[str, Json]:
        return "Cancel", {"clOrdId": self.name, "origClOrdId": self.order, "instrument": instrument, "side": self.side}


@dataclass(frozen=True)
class Quote(Request):
    """Its name is a number, as SBE requires."""

    bid_qty: int
    bid: int
    offer: int
    offer_qty: int

    def to_fix(self) -> tuple[str, Fields]:
        prices: Fields = {132: decimal(self.bid * CENT), 133: decimal(self.offer * CENT)}
        return "S", {117: self.name, 55: self.symbol, **prices, 134: self.bid_qty, 135: self.offer_qty}

    def to_sbe(self, instrument: int) -> tuple[str, Json]:
        entry = {"instrument": instrument, "bidPrice": self.bid * CENT, "offerPrice": self.offer * CENT}
        entry |= {"bidQty": self.bid_qty * LOT, "offerQty": self.offer_qty * LOT}
        return "MassQuote", {"quoteId": int(self.name), "quotes": [entry]}


class QuoteCancel(Request):
    def to_fix(self) -> tuple[str, Fields]:
        return "Z", {117: self.name, 298: 1, 295: 1, 55: self.symbol}

    def to_sbe(self, instrument: int) -> tuple[str, Json]:
        return "QuoteCancel", {"quoteId": int(self.name), "instrument": instrument}


class MassCancel(Request):
    def to_fix(self) -> tuple[str, Fields]:
        scope: Fields = {530: 1, 55: self.symbol} if self.symbol else {530: 7}
        return "q", {11: self.name, 60: timestamp(), **scope}

    def to_sbe(self, instrument: int) -> tuple[str, Json]:
        return "MassAction", {"clOrdId": self.name, "instrument": instrument, "action": "Cancel", "scope": "Session"}


class Status(Request):
    def to_fix(self) -> tuple[str, Fields]:
        return "H", {11: self.name, 55: self.symbol, 54: 1}

    def to_sbe(self, instrument: int) -> tuple[str, Json]:
        return "OrderStatusRequest", {"clOrdId": self.name, "instrument": instrument, "side": "Buy"}


class MassStatus(Request):
    """Covers all instruments."""

    def to_fix(self) -> tuple[str, Fields]:
        return "AF", {584: self.name, 585: 7}

    def to_sbe(self, instrument: int) -> tuple[str, Json]:
        return "MassStatusRequest", {"massStatusReqId": self.name}
