"""A FIX client that sends one order at a time, and tries the hosts in turn, as docs/fix/connect.md describes.

It keeps its sequence numbers, and resends an order without a response with PossResend. It requests no missed reports.
"""

import itertools
import math
import threading
import time
from collections.abc import Sequence
from dataclasses import dataclass

from scripts.rig import fix

from ..availability.deployment import Host
from ..fan_out.wire import FIX_COMP_ID
from ..rest_load import SECRET, Outcome
from .pauses import Order

# For a connection, a logon or an order's report. A host that stays silent for this long is given up.
RESPONSE_TIMEOUT_S = 1.0
RECONNECT_INTERVAL_S = 0.02
ORDER_INTERVAL_S = 0.02
# It rests, so the feed shows it. The REST requests use another instrument.
ORDER_FIELDS = "55=ACME|54=1|38=1|40=2|44=5|59=1"


@dataclass
class FixOrder:
    cl_ord_id: str
    due_s: float
    was_sent: bool = False
    accepted_s: float = math.inf
    rejection: str | None = None

    def to_outcome(self) -> Outcome:
        """With the HTTP status that means the same to the audit."""
        outcome = Outcome("order", self.cl_ord_id, self.due_s)
        if math.isfinite(self.accepted_s):
            outcome.status = 200
        elif self.rejection is not None:
            outcome.status = 400
            outcome.failure = f"FIX rejection: {self.rejection}"
        else:
            outcome.failure = "no FIX report"
        return outcome


class FixClient:
    def __init__(self, hosts: Sequence[Host]) -> None:
        self.hosts = itertools.cycle(hosts)
        self.orders: list[FixOrder] = []
        self.session = fix.FixClient(FIX_COMP_ID)

    def list_orders(self) -> list[Order]:
        return [Order(FIX_COMP_ID, order.due_s, order.accepted_s) for order in self.orders]

    def list_outcomes(self) -> list[Outcome]:
        return [order.to_outcome() for order in self.orders]

    def trade(self, stop: threading.Event) -> None:
        while not stop.wait(ORDER_INTERVAL_S):
            order = FixOrder(f"f{len(self.orders)}", time.monotonic())
            self.orders.append(order)
            while not self.try_order(order):
                if stop.wait(RECONNECT_INTERVAL_S):
                    break
        self.session.close()

    def try_order(self, order: FixOrder) -> bool:
        """Returns whether the order has its response."""
        try:
            if self.session.connection is None:
                self.log_on(next(self.hosts))
            report = self.exchange_order(order)
        except OSError:
            self.session.close()
            return False
        if report[35] == "8" and report[39] != "8":
            order.accepted_s = time.monotonic()
        else:
            order.rejection = report.get(58, "")
        return True

    def log_on(self, host: Host) -> None:
        self.session.connect(host.address, host.fix, RESPONSE_TIMEOUT_S)
        self.session.send("A", f"98=0|108=30|553={FIX_COMP_ID}|554={SECRET}")
        self.receive(time.monotonic() + RESPONSE_TIMEOUT_S)

    def exchange_order(self, order: FixOrder) -> fix.Message:
        deadline_s = time.monotonic() + RESPONSE_TIMEOUT_S
        self.send_order(order)
        while True:
            message = self.receive(deadline_s)
            if order.cl_ord_id in (message.get(11), message.get(379)):
                return message
            if message[35] == "1":
                self.session.send("0", f"112={message[112]}")
            elif message[35] == "2":
                # The gap fill also covers the order that was just sent.
                self.fill_gap(int(message[7]))
                self.send_order(order)

    def send_order(self, order: FixOrder) -> None:
        poss_resend = "97=Y|" if order.was_sent else ""
        order.was_sent = True
        self.session.send("D", f"{poss_resend}11={order.cl_ord_id}|60={fix.timestamp()}|{ORDER_FIELDS}")

    def fill_gap(self, first_number: int) -> None:
        fields = f"43=Y|122={fix.timestamp()}|123=Y|36={self.session.next_number}"
        self.session.open_socket.sendall(fix.encode("4", FIX_COMP_ID, first_number, fields))

    def receive(self, deadline_s: float) -> fix.Message:
        """A Logout raises OSError, as the end of the connection and the deadline do."""
        message = self.session.receive(deadline_s)
        if message[35] == "5":
            raise ConnectionError("logged out")
        return message
