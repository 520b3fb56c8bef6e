"""A subscriber of both multicast lines that fills gaps from the replay service (docs/wire/feed.md)."""

import select
import socket
import struct

from clients.schema import Schema
from deployment.protocol import Deployment
from scripts.rig.failure import require
from scripts.rig.venue import Json
from scripts.rig.waiting import wait_for

SCHEMA = Schema("market-data")
# Version, flags, channel, messages, header length, epoch, partition, sequence, time.
PACKET, IS_CONTROL = struct.Struct("<BBHHHIIQQ"), 8


def join(group: str) -> socket.socket:
    address, port = group.split(":")
    line = socket.socket(type=socket.SOCK_DGRAM)
    line.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    line.bind((address, int(port)))
    membership = socket.inet_aton(address) + socket.inet_aton("127.0.0.1")
    line.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, membership)
    return line


class Feed:
    def __init__(self, rig: Deployment, partition: int) -> None:
        self.rig, self.partition, self.replay = rig, partition, socket.socket(type=socket.SOCK_DGRAM)
        self.replay.bind(("127.0.0.1", 0))
        self.sockets = [*(join(rig.partitions[partition].feed[line]) for line in ("line_a", "line_b")), self.replay]
        self.frames: dict[int, bytes] = {}
        self.next = self.end = 1
        self.epoch = 0
        self.instruments: dict[int, Json] = {}
        self.orders: dict[int, tuple[str, str, int, int]] = {}  # Symbol, side, price, quantity.
        self.trades: dict[int, tuple[str, int, int]] = {}  # Symbol, price, quantity.
        self.busted: set[int] = set()

    def poll(self) -> None:
        """Applies what has arrived and requests what is missing."""
        while readable := select.select(self.sockets, [], [], 0)[0]:
            self._store(readable[0].recv(65536))
        while self.next in self.frames:
            self._apply(*SCHEMA.decode(self.frames[self.next]))
            self.next += 1
        if self.next < self.end:
            channel = 2 * self.partition - 1
            request = SCHEMA.encode("ReplayRequest", {"channel": channel, "from": self.next, "to": self.end - 1})
            header = PACKET.pack(1, IS_CONTROL, 0, 1, PACKET.size, 1, 0, 0, 0)
            self.replay.sendto(header + request, ("127.0.0.1", self.rig.leader(self.partition).replay))

    def expect_new_epoch(self) -> None:
        """After a restore: the messages that were not applied yet are void."""
        self.frames = {sequence: frame for sequence, frame in self.frames.items() if sequence < self.next}
        self.epoch, self.end = self.epoch + 1, self.next

    def number_of(self, symbol: str) -> int:
        def find() -> int | None:
            self.poll()
            return next((number for number, fields in self.instruments.items() if fields["symbol"] == symbol), None)

        return wait_for(f"the definition of {symbol} on the feed", find)

    def _store(self, packet: bytes) -> None:
        _, flags, _, count, offset, epoch, _, first, _ = PACKET.unpack_from(packet)
        if flags & IS_CONTROL:
            return  # A rejected replay request: the next poll repeats it.
        if epoch < self.epoch:
            return
        self.epoch, self.end = epoch, max(self.end, first + count)
        for sequence in range(first, first + count):
            frame = packet[offset : offset + struct.unpack_from("<H", packet, offset)[0]]
            require(self.frames.setdefault(sequence, frame) == frame, f"feed message {sequence} has two contents")
            offset += len(frame)

    def _apply(self, name: str, message: Json) -> None:
        if name == "InstrumentDefinition":
            self.instruments[message["instrument"]] = message
        instrument = self.instruments[message["instrument"]]
        symbol = instrument["symbol"]
        if name in ("OrderExecute", "Trade"):
            self.trades[message["tradeId"]] = (symbol, message["price"], message["qty"])
        match name:
            case "OrderAdd":
                require(message["orderId"] not in self.orders, f"the feed adds an order twice: {message}")
                self.orders[message["orderId"]] = (symbol, message["side"], message["price"], message["qty"])
            case "OrderReduce" | "OrderExecute" | "OrderDelete":
                order = self.orders.pop(message["orderId"])
                if leaves := message.get("leavesQty", message.get("qty")):
                    self.orders[message["orderId"]] = (*order[:3], leaves)
            case "BookClear":
                self.orders = {order_id: order for order_id, order in self.orders.items() if order[0] != symbol}
            case "TradingStatus":
                instrument["phase"] = message["phase"]
            case "TradeBust":
                self.busted.add(message["tradeId"])
