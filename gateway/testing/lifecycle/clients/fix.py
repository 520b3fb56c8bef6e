"""FIX order entry, with recovery by NextExpectedMsgSeqNum (docs/fix/sessions.md)."""

from collections.abc import Callable

from clients.session import ACCEPTED, NOT_EXECUTED, RESTORED, Session
from deployment.protocol import Deployment
from model.amounts import decimal, units
from model.trading import Report, Terms
from scripts.rig.failure import require
from scripts.rig.fix import Fields, Message, encode, header, parse, split_message, timestamp

SIDES = {"Buy": 1, "Sell": 2}
TIMES_IN_FORCE = {"Day": 0, "GoodTillCancel": 1, "ImmediateOrCancel": 3}
KINDS = {"0": "New", "4": "Canceled", "5": "Replaced", "8": "Rejected", "C": "Expired", "F": "Trade", "H": "TradeBust"}


class FixSession(Session):
    secret_field = "password"
    version = "FIX.4.4"
    sells_short = False  # Such reports need a second record in the message store.

    def __init__(self, rig: Deployment, name: str, secret: str, on_report: Callable[[Report], None]) -> None:
        super().__init__(rig, name, secret, on_report)
        self.last_request: dict[int, tuple[str, Fields]] = {}  # Only the last one can be unanswered.
        self.ahead: dict[int, Message] = {}
        self.short_sales: set[str] = set()

    def _log_on(self, secret: str) -> None:
        self._connect(self.rig.leader(self.direct_at or 1).fix)
        self.ahead.clear()
        application: Fields = {1137: 9} if self.version == "FIXT.1.1" else {}
        self._send("A", {98: 0, 108: 3600, 554: secret, 789: self.next_in, **application})
        logon = self._receive()
        require(logon[35] == "A", f"{self.name}: {logon} instead of a Logon")
        for number in range(int(logon[789]), self.next_out):
            kind, fields = self.last_request.get(number, ("4", {123: "Y", 36: number + 1}))
            self._transmit(number, kind, {43: "Y", 122: timestamp(), **fields})

    def _send_order(self, terms: Terms, replaces: Terms | None) -> None:
        fields: Fields = {11: terms.cl_ord_id, 55: terms.symbol, 54: SIDES[terms.side], 60: timestamp(), 40: 2}
        fields |= {38: decimal(terms.qty), 44: decimal(terms.price), 59: TIMES_IN_FORCE[terms.time_in_force]}
        if self.sells_short and terms.side == "Sell":
            fields[54] = 5
            self.short_sales.add(terms.cl_ord_id)
        if replaces:
            fields[41] = replaces.cl_ord_id
        self._send("G" if replaces else "D", fields)

    def _send_cancel(self, cl_ord_id: str, terms: Terms) -> None:
        self._send("F", {11: cl_ord_id, 41: terms.cl_ord_id, 55: terms.symbol, 54: SIDES[terms.side], 60: timestamp()})

    def _send_status_request(self, symbol: str, cl_ord_id: str) -> None:
        self._send("H", {11: cl_ord_id, 55: symbol, 54: 1})

    def _send_logout(self) -> None:
        self._send("5", {})

    def _send(self, kind: str, fields: Fields) -> None:
        number, self.next_out = self.next_out, self.next_out + 1
        if 11 in fields:
            self.last_request = {number: (kind, fields)}
        self._transmit(number, kind, fields)

    def _transmit(self, number: int, kind: str, fields: Fields) -> None:
        self._trace(">", header(kind, self.name, number) | fields)
        self._write(encode(kind, self.name, number, fields, self.version))

    def _receive(self) -> Message:
        while not (parts := split_message(self.buffer)):
            self._read_more()
        fields, self.buffer = parts
        message = parse(fields)
        self._trace("<", message)
        if message[35] == "5":
            raise ConnectionError(f"Logout: {message.get(58)}")
        require(int(message[34]) >= self.next_in or 43 in message, f"{self.name}: MsgSeqNum too low: {message}")
        self.ahead[int(message[34])] = message
        while due := self.ahead.pop(self.next_in, None):
            self.next_in = int(due[36]) if due[35] == "4" else self.next_in + 1
            self._handle(due)
        return message

    def _handle(self, message: Message) -> None:
        if message[35] == "j" and message.get(58) in NOT_EXECUTED:
            self.answers[self.pending] = message[58]
            return
        if message[35] == "j" and message.get(58) == RESTORED:
            self.restore_notices += 1
            return
        require(message[35] not in "23j", f"{self.name}: unexpected {message}")
        if message[35] == "1":
            self._send("0", {112: message[112]})
        if message[35] not in "89":
            return
        require(message[11] not in self.short_sales or message.get(54) != "2", f"no short sale: {message}")
        exec_type = message.get(150, "8")
        self.answers.setdefault(message[11], message[58] if exec_type == "8" else ACCEPTED)
        if exec_type != "I":
            order_id, trade_id = int(message[37].replace("NONE", "0")), int(message.get(527, 0))
            price, qty, fee = (units(message.get(tag, "0")) for tag in (31, 32, 12))
            is_taker = message.get(851) == "2"
            self.on_report(Report(KINDS[exec_type], message[11], order_id, trade_id, price, qty, fee, is_taker))
