"""The lifecycle test's sessions, changed to send bursts and to record every message without judging it."""

import select
from abc import abstractmethod

from clients import fix
from clients.sbe import SbeSession
from clients.session import Session
from comparison.configuration import NUMBERS, SBE_KEY, SECRET, SYMBOLS
from comparison.requests import Request, Status
from comparison.transcript import Message, normalised
from comparison.venue import Venue
from scripts.rig.fix import Fields
from scripts.rig.fix import Message as FixMessage
from scripts.rig.venue import Json
from scripts.rig.waiting import wait_for

# The name of requests whose responses stay out of the transcript.
UNRECORDED = "unrecorded"
MARKER = "marker"


def from_sbe(name: str, fields: Json) -> Message:
    message = {"type": name} | {field: str(value) for field, value in fields.items()}
    if fields.get("instrument") in SYMBOLS:
        message["instrument"] = SYMBOLS[fields["instrument"]]
    return normalised(message)


class Member(Session):
    received: list[Message]
    names: dict[int, str]  # Of the requests, by sequence number.
    dead_man_ms = 0
    cancels_on_disconnect = False
    _burst: bytes | None = None
    _marker_response: Message | None = None

    def log_on(self) -> None:
        self._log_on(self.secret)

    def log_out(self) -> None:
        self._send_logout()
        self.await_disconnect()

    def send(self, *requests: Request) -> None:
        """Uses one write, so that the venue reads the requests together."""
        self._burst = b""
        for request in requests:
            self.names[self.next_out] = request.name
            self._send_request(request)
        burst = self._burst
        self._burst = None
        self._write(burst)

    def poll(self) -> None:
        """Reads what has arrived. Sends nothing but the responses to TestRequests."""
        assert self.connection
        while self.buffer or select.select([self.connection], [], [], 0)[0]:
            self._receive()

    def await_message(self) -> None:
        count = len(self.received)
        while len(self.received) == count:
            self._receive()

    def synchronize_with(self, partition: int) -> None:
        def is_executed() -> bool:
            self.send(Status(MARKER, f"MARK{partition}"))
            return self._await_marker()["type"] not in ("j", "BusinessReject")

        wait_for(f"a marker of {self.name} to pass partition {partition}", is_executed)

    @abstractmethod
    def drain(self) -> None:
        """Receives what partition 1 has sent so far. Works for throttled and drop copy sessions too."""

    @abstractmethod
    def _send_request(self, request: Request) -> None: ...

    def _await_marker(self) -> Message:
        while not (response := self._marker_response):
            self._receive()
        self._marker_response = None
        return response

    def _record(self, message: Message) -> None:
        for reference in message.keys() & {"45", "refSeqNum"}:
            message[reference] = self.names.get(int(message[reference]), message[reference])
        if MARKER in message.values():
            self._marker_response = message
        elif UNRECORDED not in message.values():
            self.received.append(message)

    def _write(self, message: bytes) -> None:
        if self._burst is None:
            super()._write(message)
        else:
            self._burst += message


class FixMember(Member, fix.FixSession):
    def __init__(self, venue: Venue, name: str) -> None:
        fix.FixSession.__init__(self, venue, name, SECRET, lambda _: None)
        self.version = {"FIX42": "FIX.4.2", "FIX-FUNDED": "FIXT.1.1"}.get(name, "FIX.4.4")
        self.received = []
        self.names = {}
        self.is_traced = False

    def drain(self) -> None:
        self._send("1", {112: MARKER})
        self._await_marker()

    def _send_request(self, request: Request) -> None:
        self._send(*request.to_fix())

    def _send(self, kind: str, fields: Fields) -> None:
        if kind == "A":
            fields |= {5026: "Y", 5023: self.dead_man_ms, 8013: "Y" if self.cancels_on_disconnect else "N"}
        super()._send(kind, fields)

    def _handle(self, message: FixMessage) -> None:
        if message[35] == "1":  # A timer sends these, so their number varies.
            self._send("0", {112: message[112]})
            return
        fields = {"type" if tag == 35 else str(tag): value for tag, value in message.items()}
        self._record(normalised(fields))


class SbeMember(Member, SbeSession):
    def __init__(self, venue: Venue, name: str) -> None:
        SbeSession.__init__(self, venue, name, SBE_KEY, lambda _: None, NUMBERS.__getitem__)
        self.received = []
        self.names = {}
        self.is_traced = False

    def drain(self) -> None:
        self.send(Status(MARKER, "MARK1"))
        self._await_marker()

    def _send_request(self, request: Request) -> None:
        self._send(*request.to_sbe(NUMBERS.get(request.symbol, 0)))

    def _handshake(self, name: str, secret: str, fields: Json) -> Json:
        fields["deadManMs"] = self.dead_man_ms
        fields["cancelOnDisconnect"] = "Both" if self.cancels_on_disconnect else "Never"
        response = super()._handshake(name, secret, fields)
        self._handle(f"{name}Response", response)
        return response

    def _handle(self, name: str, fields: Json) -> None:
        self._record(from_sbe(name, fields))
