"""The lifecycle test's sessions, changed to request all their reports at the logon and to keep them."""

from dataclasses import dataclass

from clients.fix import FixSession
from clients.sbe import SCHEMA, SbeSession
from clients.session import ACCEPTED, Session
from comparison.configuration import SBE_KEY, SECRET
from damage.server import SESSIONS, SYMBOL, Server
from expect import same
from model.amounts import ONE
from model.trading import Terms
from scripts.rig.failure import require
from scripts.rig.fix import Message
from scripts.rig.venue import Json

TAGS_OF_RESEND = (9, 43, 52, 122, 369)
REPORTS_DROPPED = 109
TRADE_PRICE = 100
BID_PRICE = 90


@dataclass(frozen=True)
class KeptReport:
    cl_ord_id: str
    order_id: int
    exec_id: int
    trade_id: int
    content: object

    @property
    def cause(self) -> str:
        """The ClOrdID of the order whose command has produced it."""
        return self.cl_ord_id.replace("sell", "buy") if self.trade_id else self.cl_ord_id


class Member(Session):
    reports: dict[int, KeptReport]
    notices: list[int]  # The numbers that have said that reports were dropped.

    def enter(self, cl_ord_id: str, side: str, price: int) -> None:
        same(cl_ord_id, self.place(Terms(self.name, cl_ord_id, SYMBOL, side, price * ONE, ONE)), ACCEPTED)

    def _connect(self, port: int) -> None:
        self.rig.leader(1).require_no_exit()
        self.is_traced = False
        super()._connect(port)


class FixMember(Member, FixSession):
    sells_short = True

    def __init__(self, server: Server, name: str, next_out: int) -> None:
        super().__init__(server, name, SECRET, lambda _: None)
        self.next_out = next_out
        self.reports = {}
        self.notices = []

    def _handle(self, message: Message) -> None:
        number = int(message[34])
        if message.get(58, "").startswith("older reports were dropped"):
            self.notices.append(number)
            return
        super()._handle(message)
        if message[35] == "8" and message[150] in "0F":
            content = {tag: value for tag, value in message.items() if tag not in TAGS_OF_RESEND}
            order_id, exec_id, trade_id = (int(message.get(tag, 0)) for tag in (37, 17, 527))
            self.reports[number] = KeptReport(message[11], order_id, exec_id, trade_id, content)


class SbeMember(Member, SbeSession):
    def __init__(self, server: Server, name: str, next_out: int, version: int) -> None:
        SbeSession.__init__(self, server, name, SBE_KEY, lambda _: None, lambda _: 1)
        self.next_out = next_out
        self.version = version
        self.reports = {}
        self.notices = []

    def _receive(self) -> Json:
        """Also accepts the NotApplied that stands for a report that is not stored."""
        while len(self.buffer) < (length := max(2, int.from_bytes(self.buffer[:2], "little"))):
            self._read_more()
        name, fields = SCHEMA.decode(self.buffer[:length])
        if name != "NotApplied":
            return super()._receive()
        require(fields["count"] == 0 and fields["msgSeqNum"] == self.next_in, f"{self.name}: {name} {fields}")
        self.buffer = self.buffer[length:]
        self.next_in += 1
        return fields

    def _handle(self, name: str, fields: Json) -> None:
        number = fields["msgSeqNum"]
        if name == "BusinessReject" and fields["reason"] == REPORTS_DROPPED:
            self.notices.append(number)
            return
        super()._handle(name, fields)
        if name in ("ExecutionReportNew", "ExecutionReportTrade"):
            trade_id = fields.get("tradeId", 0)
            self.reports[number] = KeptReport(fields["clOrdId"], fields["orderId"], fields["execId"], trade_id, fields)


class Members:
    """All sessions, logged on and with every report that the venue has for them."""

    def __init__(self, server: Server, sbe_version: int = 0) -> None:
        rows = server.operate("show sessions")["rows"]
        next_out = {name: int(row["received"]) + 1 for name, row in zip(SESSIONS, rows, strict=True)}
        self.seller = FixMember(server, "SELLER", next_out["SELLER"])
        self.buyer = SbeMember(server, "BUYER", next_out["BUYER"], sbe_version)
        self.skipper = FixMember(server, "SKIPPER", next_out["SKIPPER"])
        self.idle = FixMember(server, "IDLE", next_out["IDLE"])
        self.all: list[Member] = [self.seller, self.buyer, self.skipper, self.idle]
        for member in self.all:
            member.synchronize()

    def trade(self, label: object) -> None:
        """One trade of one lot, and one bid that stays open."""
        self.skipper.enter(f"bid-{label}", "Buy", BID_PRICE)
        self.seller.enter(f"sell-{label}", "Sell", TRADE_PRICE)
        self.buyer.enter(f"buy-{label}", "Buy", TRADE_PRICE)

    def finish(self) -> int:
        """Receives the remaining reports and disconnects. Returns the id of the last trade."""
        self.seller.synchronize()
        self.buyer.synchronize()
        for member in self.all:
            member.close()
        return self.buyer.reports[max(self.buyer.reports)].trade_id
