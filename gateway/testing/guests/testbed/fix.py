"""Members that trade ACME over FIX across the tap. Each logon resets the sequence numbers."""

import itertools
from collections.abc import Iterable
from contextlib import closing

from scripts.rig.failure import Failure, require
from scripts.rig.fix import Fields, FixClient, Message, timestamp
from scripts.rig.waiting import wait_for
from testbed import STEP_TIMEOUT_S
from testbed.guest import GUEST_ADDRESS

ADDRESS = (GUEST_ADDRESS, 9001)
# Of every member. The demo's passwords work only from loopback.
PASSWORD = "only-for-the-guests"
BUY, SELL = 1, 2
CL_ORD_ID, EXEC_ID, ORDER_ID, ORD_STATUS, EXEC_TYPE, TRADE_ID = 11, 17, 37, 39, 150, 527
NEW, CANCELED, TRADE, ORDER_STATUS = "0", "4", "F", "I"
ORDER_NUMBERS = itertools.count(1)


class Member(FixClient):
    def __init__(self, number: int, address: tuple[str, int] = ADDRESS) -> None:
        super().__init__(f"CLIENT{number}")
        self.cl_ord_ids: set[str] = set()
        self.connect(*address, STEP_TIMEOUT_S)
        self.send("A", {98: 0, 108: 3600, 141: "Y", 554: PASSWORD})
        logon = self.receive()
        require(logon[35] == "A", f"{self.comp_id} got {logon} instead of a Logon")

    def enter(self, count: int, side: int, price: int, time_in_force: int = 0) -> None:
        """Sends orders for one share each, without waiting."""
        for _ in range(count):
            self.open_socket.sendall(self.encode_order(side, price, time_in_force))

    def encode_order(self, side: int, price: int, time_in_force: int = 0) -> bytes:
        """Encoding takes a sequence number, so messages must be sent in the order of their encoding."""
        terms: Fields = {55: "ACME", 54: side, 60: timestamp(), 38: 1, 40: 2, 44: price, 59: time_in_force}
        return self._encode_request("D", {CL_ORD_ID: next(ORDER_NUMBERS), **terms})

    def encode_cancel(self, order: Message) -> bytes:
        terms: Fields = {41: order[CL_ORD_ID], 55: order[55], 54: order[54], 60: timestamp(), 38: 1}
        return self._encode_request("F", {CL_ORD_ID: next(ORDER_NUMBERS), **terms})

    def encode_heartbeat(self) -> bytes:
        return self.encode("0", {})

    def final_exec_type(self) -> str | None:
        """Of the next report that is not an acknowledgement. Further responses to earlier requests are skipped."""
        report = self._response()
        while report.get(EXEC_TYPE) == NEW:
            report = self._response()
        self.cl_ord_ids.clear()
        return report.get(EXEC_TYPE)

    def statuses(self, orders: list[Message]) -> list[Message]:
        for order in orders:
            self.open_socket.sendall(self._encode_request("H", {tag: order[tag] for tag in (CL_ORD_ID, 55, 54)}))
        return self.reports_until(len(orders), ORDER_STATUS)

    def reports_until(self, count: int, exec_type: str) -> list[Message]:
        """All reports up to the last of `count` with this ExecType. A rejection fails."""
        reports = []
        while count:
            report = self._response()
            require(report.get(EXEC_TYPE) in (NEW, exec_type), f"{self.comp_id} got {report}")
            reports.append(report)
            if report[EXEC_TYPE] == exec_type:
                count -= 1
        return reports

    def await_open_market(self) -> None:
        wait_for("the market to open", self.is_market_open, timeout_s=STEP_TIMEOUT_S)

    def is_market_open(self) -> bool:
        """Whether an immediate-or-cancel order far from the market is accepted."""
        self.enter(1, BUY, price=1, time_in_force=3)
        response = self._response()
        self.cl_ord_ids.clear()
        return response.get(EXEC_TYPE, "8") != "8"

    def remaining_reports(self) -> list[Message]:
        """Those that have arrived from a venue that is now dead."""
        self.open_socket.settimeout(1)
        reports = []
        try:
            while True:
                reports.append(self._response())
        except (Failure, ConnectionError, TimeoutError):
            return reports

    def _response(self) -> Message:
        """Skips notices, and reports that were carried over from an earlier connection."""
        while True:
            message = self.receive()
            require(message[35] not in ("3", "5"), f"{self.comp_id} got {message}")
            if message.get(CL_ORD_ID) in self.cl_ord_ids or message.get(372) in ("D", "H"):
                return message

    def _encode_request(self, kind: str, fields: Fields) -> bytes:
        self.cl_ord_ids.add(str(fields[CL_ORD_ID]))
        return self.encode(kind, fields)


def trade(count: int, rounds: int = 1, address: tuple[str, int] = ADDRESS) -> list[Message]:
    """CLIENT1 and CLIENT2 make `count` trades in each round. Returns the reports of both."""
    reports = []
    with closing(Member(1, address)) as seller, closing(Member(2, address)) as buyer:
        buyer.await_open_market()
        for _ in range(rounds):
            seller.enter(count, SELL, price=10)
            reports += seller.reports_until(count, NEW)
            buyer.enter(count, BUY, price=10)
            bought = buyer.reports_until(count, TRADE)
            sold = seller.reports_until(count, TRADE)
            trades = values(bought, TRADE_ID) & values(sold, TRADE_ID)
            require(len(trades) == count, f"both sides have {len(trades)} of {count} trades")
            reports += bought + sold
    return reports


def values(reports: Iterable[Message], tag: int) -> set[str]:
    return {report[tag] for report in reports if tag in report}
