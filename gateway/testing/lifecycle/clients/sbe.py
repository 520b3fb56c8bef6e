"""Binary order entry: one negotiated version, with retransmission (docs/wire/sbe.md)."""

import hmac
import time
from collections.abc import Callable

from clients.schema import Schema
from clients.session import ACCEPTED, DELAYED, PARTITION_DOWN, Session
from deployment.protocol import Deployment
from model.trading import Report, Terms
from scripts.rig.failure import require
from scripts.rig.venue import Json

SCHEMA = Schema("order-entry")
SIGNATURE_BYTES = 64
NOT_EXECUTED_REASONS = {103: PARTITION_DOWN, 106: DELAYED}
VENUE_RESTORED = 112


class SbeSession(Session):
    secret_field = "hmac_key"

    def __init__(
        self,
        rig: Deployment,
        name: str,
        secret: str,
        on_report: Callable[[Report], None],
        number_of: Callable[[str], int],
    ) -> None:
        super().__init__(rig, name, secret, on_report)
        self.number_of, self.version = number_of, 0
        self.last_request: tuple[str, Json] = ("", {})  # Only the last one can be unanswered.
        self.ahead: dict[int, tuple[str, Json]] = {}

    def _log_on(self, secret: str) -> None:
        self._connect(self.rig.leader(self.direct_at or 1).sbe)
        if not self.version:
            self.version = self._handshake("Negotiate", secret, {"versionId": time.time_ns()})["versionId"]
        ack = self._handshake("Establish", secret, {"versionId": self.version, "nextSeqNo": 1, "keepaliveMs": 3600_000})
        missing = self.next_out - 1 - ack["lastIncomingSeqNo"]
        require(missing in (0, 1) and ack["nextSeqNo"] >= self.next_in, f"{self.name}: the venue lost messages: {ack}")
        while (end := min(ack["nextSeqNo"], self.next_in + 1000)) > self.next_in:
            self._transmit("RetransmitRequest", {"fromSeqNo": self.next_in, "count": end - self.next_in})
            while self.next_in < end:
                self._receive()
        if missing:
            self._transmit(*self.last_request)

    def _handshake(self, name: str, secret: str, fields: Json) -> Json:
        frame = SCHEMA.encode(name, fields | {"session": self.name, "timestamp": time.time_ns()})[:-SIGNATURE_BYTES]
        self._write(frame + hmac.digest(secret.encode(), frame[4:], "sha256").ljust(SIGNATURE_BYTES, b"\0"))
        return self._receive()

    def _send_order(self, terms: Terms, replaces: Terms | None) -> None:
        fields = {"clOrdId": terms.cl_ord_id, "instrument": self.number_of(terms.symbol), "side": terms.side}
        fields |= {"ordType": "Limit", "timeInForce": terms.time_in_force, "price": terms.price, "orderQty": terms.qty}
        if replaces:
            fields["origClOrdId"] = replaces.cl_ord_id
        self._send("CancelReplace" if replaces else "NewOrder", fields)

    def _send_cancel(self, cl_ord_id: str, terms: Terms) -> None:
        order = {"origClOrdId": terms.cl_ord_id, "instrument": self.number_of(terms.symbol), "side": terms.side}
        self._send("Cancel", order | {"clOrdId": cl_ord_id})

    def _send_status_request(self, symbol: str, cl_ord_id: str) -> None:
        self._send("OrderStatusRequest", {"clOrdId": cl_ord_id, "instrument": self.number_of(symbol), "side": "Buy"})

    def _send_logout(self) -> None:
        self._transmit("Terminate", {})

    def _send(self, name: str, fields: Json) -> None:
        self.last_request = (name, fields | {"msgSeqNum": self.next_out})
        self.next_out += 1
        self._transmit(*self.last_request)

    def _transmit(self, name: str, fields: Json) -> None:
        self._trace(">", (name, fields))
        self._write(SCHEMA.encode(name, fields))

    def _receive(self) -> Json:
        while len(self.buffer) < (length := max(2, int.from_bytes(self.buffer[:2], "little"))):
            self._read_more()
        (name, fields), self.buffer = SCHEMA.decode(self.buffer[:length]), self.buffer[length:]
        self._trace("<", (name, fields))
        if name in ("Terminate", "NegotiateReject", "EstablishReject"):
            raise ConnectionError(f"{name}: {fields['reason']}")
        require(name not in ("RetransmitReject", "NotApplied"), f"{self.name}: {name} {fields}")
        if "msgSeqNum" in fields:
            self.ahead[fields["msgSeqNum"]] = (name, fields)
        while due := self.ahead.pop(self.next_in, None):
            self.next_in += 1
            self._handle(*due)
        return fields

    def _handle(self, name: str, fields: Json) -> None:
        if name == "BusinessReject" and fields["reason"] == VENUE_RESTORED:
            self.restore_notices += 1
            return
        if name == "BusinessReject":
            require(fields["reason"] in NOT_EXECUTED_REASONS, f"{self.name}: {name} {fields}")
            self.answers[self.pending] = NOT_EXECUTED_REASONS[fields["reason"]]
            return
        kind = "Rejected" if name == "CancelReject" else name.removeprefix("ExecutionReport")
        self.answers.setdefault(fields["clOrdId"], str(fields["reason"]) if kind == "Rejected" else ACCEPTED)
        if kind != "StatusUnknownOrder":
            order_id, trade_id = fields.get("orderId", 0), fields.get("tradeId", 0)
            price, qty, fee = (fields.get(field, 0) for field in ("lastPx", "lastQty", "fee"))
            is_taker = fields.get("aggressor") in (1, "True")
            self.on_report(Report(kind, fields["clOrdId"], order_id, trade_id, price, qty, fee, is_taker))
