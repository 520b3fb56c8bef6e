"""A client that passes certification: portcullis certify --protocol sbe -- python certify.py"""

from __future__ import annotations

import dataclasses
import os
import queue
import sys
import threading

from portcullis import Order, Report, ReportKind, Session, Side

POLL_S = 0.005
HEARTBEAT_S = int(os.environ.get("PORTCULLIS_HEARTBEAT_S", "10"))
ORDER_STATES = {ReportKind[name] for name in ["NEW", "TRADE", "BUST", "REPLACED", "CANCELED", "EXPIRED", "RESTATED"]}


class Client:
    def __init__(self, address: str) -> None:
        self.address = address
        self.session: Session | None = None
        self.is_connected = False
        self.orders: dict[str, Order] = {}  # By label, which is also the first ClOrdID.
        self.states: dict[int, Report] = {}  # The latest report, by OrderID.

    def follow(self, instruction: str, *words: str) -> None:
        if instruction == "logon":
            self.log_on()
        elif instruction == "report":
            state = self.states.get(self.orders[words[0]].order_id)
            filled, open = (state.filled_quantity, state.open_quantity) if state else (0, 0)
            print(f"report {words[0]} filled={filled} open={open}", flush=True)
        elif self.session is None:
            sys.exit("not logged on")
        elif instruction in ("buy", "sell"):
            label, quantity, symbol, price = words
            side = Side[instruction.upper()]
            self.orders[label] = self.session.new_order(symbol, side, quantity, price, cl_ord_id=label)
        elif instruction == "replace":
            label, quantity, price = words
            self.session.replace(self.orders[label], quantity=quantity, price=price)
        elif instruction == "cancel":
            self.session.cancel(self.orders[words[0]])
        elif instruction == "logout":
            self.session.logout()
            for report in self.session:
                self.on_report(report)
            self.session.close()
            self.session, self.is_connected = None, False
        else:
            sys.exit(f"unknown instruction: {instruction}")

    def log_on(self) -> None:
        self.receive()
        if self.session is None:
            self.session = Session(self.address, "MYFIRM", hmac_key="any key", keepalive=HEARTBEAT_S)
            self.is_connected = True
        while not self.is_connected:
            if report := self.session.poll():
                self.on_report(report)

    def receive(self) -> None:
        """A poll reconnects by itself, so after a disconnect this waits for the instruction to log on."""
        while self.session and self.is_connected and (report := self.session.poll(0)):
            self.on_report(report)

    def on_report(self, report: Report) -> None:
        if report.kind in (ReportKind.DISCONNECTED, ReportKind.RECONNECTED):
            self.is_connected = report.kind == ReportKind.RECONNECTED
        if report.kind == ReportKind.NEW:
            label = report.cl_ord_id
            self.orders[label] = dataclasses.replace(self.orders[label], order_id=report.order_id)
        if report.kind in ORDER_STATES:
            self.states[report.order_id] = report


def read_instructions(instructions: queue.Queue[str | None]) -> None:
    for line in sys.stdin:
        instructions.put(line)
    instructions.put(None)


def main() -> None:
    client = Client(f"{os.environ['PORTCULLIS_HOST']}:{os.environ['PORTCULLIS_PORT']}")
    instructions: queue.Queue[str | None] = queue.Queue()
    threading.Thread(target=read_instructions, args=[instructions], daemon=True).start()
    while True:
        client.receive()
        try:
            line = instructions.get(timeout=POLL_S)
        except queue.Empty:
            continue
        if line is None:
            return
        client.follow(*line.split())


if __name__ == "__main__":
    main()
