"""An order entry session that survives failovers by its protocol's recovery, never by a reset.

A request blocks until it is answered. Each report reaches `on_report` once and in order.
One that is rejected because its partition is down, or was down while it waited, was not executed,
and is sent again. A logon resends only what the venue has not logged, so no request gets two rejects.
"""

import itertools
import socket
from abc import ABC, abstractmethod
from collections.abc import Callable
from contextlib import suppress
from functools import partial

from deployment import FIRST_SYMBOLS
from deployment.protocol import Deployment
from model.trading import Report, Terms
from scripts.rig.failure import Failure, require
from scripts.rig.waiting import TIMEOUT_S, wait_for

ACCEPTED, PARTITION_DOWN = "accepted", "a partition that the request needs is down"
DELAYED = "not executed: the request has waited for a partition that was down"
RESTORED = "the venue was restored: request trades and mass status"
NOT_EXECUTED = (PARTITION_DOWN, DELAYED)
_request_ids = (f"q{number}" for number in itertools.count())


class Session(ABC):
    secret_field: str
    direct_at: int | None = None  # The partition at which a direct session logs on.

    def __init__(self, rig: Deployment, name: str, secret: str, on_report: Callable[[Report], None]) -> None:
        self.rig, self.name, self.secret, self.on_report = rig, name, secret, on_report
        self.next_in = self.next_out = 1
        self.is_traced = True
        self.answers: dict[str, str] = {}  # By ClOrdID: ACCEPTED, or the reason for the rejection.
        self.connection: socket.socket | None = None
        self.buffer = b""
        self.pending = ""  # The ClOrdID of the last request.
        self.restore_notices = 0

    def place(self, terms: Terms, replaces: Terms | None = None) -> str:
        return self._request(terms.cl_ord_id, lambda _: self._send_order(terms, replaces))

    def place_once(self, terms: Terms) -> str:
        """The answer can be one of NOT_EXECUTED."""
        return self._request_once(terms.cl_ord_id, lambda _: self._send_order(terms, None))

    def cancel(self, terms: Terms) -> str:
        return self._request(next(_request_ids), lambda name: self._send_cancel(name, terms))

    def synchronize(self) -> None:
        """Receives the reports of everything that has been executed. Only those of one partition keep their order."""
        for number in [self.direct_at] if self.direct_at else sorted(self.rig.partitions.keys() - self.rig.lost):
            self.synchronize_with(number)

    def synchronize_with(self, partition: int) -> None:
        self._request(next(_request_ids), partial(self._send_status_request, FIRST_SYMBOLS[partition]))

    def send_filler(self, count: int, partition: int = 1) -> None:
        """Sends a burst of requests that change nothing, and receives their responses. No host may fail meanwhile."""
        self.synchronize_with(partition)
        cl_ord_id = next(_request_ids)
        self.is_traced = False
        for _ in range(count):
            self._send_status_request(FIRST_SYMBOLS[partition], cl_ord_id)
        self.synchronize_with(partition)
        self.is_traced = True
        del self.answers[cl_ord_id]

    def accepts(self, secret: str) -> bool:
        """Tries one logon. It logs out first, because the venue refuses any second connection."""
        if self.connection:
            with suppress(ConnectionError):
                self._send_logout()
            self.await_disconnect()
        try:
            self._log_on(secret)
        except ConnectionError:
            self.close()
        return self.connection is not None

    def await_disconnect(self) -> None:
        with suppress(ConnectionError):
            while self.connection:
                self._receive()
        self.close()

    def _request(self, cl_ord_id: str, send: Callable[[str], None]) -> str:
        def attempt() -> str | None:
            answer = self._request_once(cl_ord_id, send)
            return None if answer in NOT_EXECUTED and len(self.rig.partitions) > 1 else answer

        answer = wait_for(f"the partition of {cl_ord_id} of {self.name}", attempt)
        require(answer not in NOT_EXECUTED, f"{self.name}: {answer}")
        return answer

    def _request_once(self, cl_ord_id: str, send: Callable[[str], None]) -> str:
        unsent, self.pending = [cl_ord_id], cl_ord_id

        def attempt() -> str:
            try:
                if not self.connection:
                    self._log_on(self.secret)
                if unsent:
                    send(unsent.pop())
                while cl_ord_id not in self.answers:
                    self._receive()
            except OSError:
                self.close()
                raise
            return self.answers.pop(cl_ord_id)

        return wait_for(f"the answer to {cl_ord_id} of {self.name}", attempt)

    def _connect(self, port: int) -> None:
        self.connection = socket.create_connection(("127.0.0.1", port), TIMEOUT_S)
        self.connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def close(self) -> None:
        if self.connection:
            self.connection.close()
        self.connection, self.buffer = None, b""

    def _write(self, message: bytes) -> None:
        assert self.connection
        self.connection.sendall(message)

    def _read_more(self) -> None:
        assert self.connection
        try:
            data = self.connection.recv(65536)
        except TimeoutError as error:
            raise Failure(f"{self.name} got neither an answer nor a disconnect") from error
        if not data:
            raise ConnectionError("the venue closed the connection")
        self.buffer += data

    def _trace(self, direction: str, message: object) -> None:
        if not self.is_traced:
            return
        with (self.rig.directory / f"{self.name}.messages").open("a") as file:
            print(direction, message, file=file)

    @abstractmethod
    def _log_on(self, secret: str) -> None:
        """Connects to the leader and resends what it lacks. A refusal is a `ConnectionError`."""

    @abstractmethod
    def _receive(self) -> object:
        """Handles one message."""

    @abstractmethod
    def _send_order(self, terms: Terms, replaces: Terms | None) -> None: ...

    @abstractmethod
    def _send_cancel(self, cl_ord_id: str, terms: Terms) -> None: ...

    @abstractmethod
    def _send_status_request(self, symbol: str, cl_ord_id: str) -> None: ...

    @abstractmethod
    def _send_logout(self) -> None: ...
