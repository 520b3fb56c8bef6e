#!/usr/bin/env python3
"""A first trade over FIX: two sessions of the demo venue buy and sell one share of ACME.

    python3 docs/examples/first_trade.py [PORT [HOST]]

Needs nothing but Python. The Logon resets the sequence numbers (141=Y), so it can run any number of times;
a real client keeps its numbers instead.

The demo's passwords work only from loopback. For another host, give both sessions your own, and set SESSION_SECRET.
"""

import os
import socket
import sys
from datetime import datetime, timezone

PORT = int(sys.argv[1]) if len(sys.argv) > 1 else 9001
HOST = sys.argv[2] if len(sys.argv) > 2 else "127.0.0.1"


def now():
    return datetime.now(timezone.utc).strftime("%Y%m%d-%H:%M:%S.%f")[:-3]


def encode(fields):
    """BeginString, BodyLength, the fields, CheckSum."""
    body = "".join(f"{tag}={value}\x01" for tag, value in fields)
    message = f"8=FIX.4.4\x019={len(body)}\x01{body}".encode()
    return message + f"10={sum(message) % 256:03}\x01".encode()


class Session:
    """One FIX session: a socket, what was received, and the number of the next message."""

    def __init__(self, name):
        self.name, self.number, self.received = name, 1, b""
        self.socket = socket.create_connection((HOST, PORT), timeout=20)
        password = os.environ.get("SESSION_SECRET", name.lower())
        self.send("A", [(98, 0), (108, 30), (141, "Y"), (553, name), (554, password)])
        self.expect("A")

    def send(self, kind, fields):
        header = [(35, kind), (49, self.name), (56, "PORTCULLIS"), (34, self.number), (52, now())]
        message = encode(header + fields)
        self.number += 1
        self.socket.sendall(message)
        self.show(">", message)

    def expect(self, kind):
        """The next message, as a dictionary from tag to value."""
        while (end := self.received.find(b"\x0110=")) < 0 or len(self.received) < end + 8:
            data = self.socket.recv(4096)
            if not data:
                sys.exit("the venue closed the connection")
            self.received += data
        message, self.received = self.received[: end + 8], self.received[end + 8 :]
        self.show("<", message)
        fields = dict(field.split("=", 1) for field in message.decode().split("\x01") if field)
        if fields["35"] != kind:
            sys.exit(f"expected 35={kind}, got 35={fields['35']}")
        return fields

    def show(self, arrow, message):
        print(self.name, arrow, message.replace(b"\x01", b"|").decode())

    def order(self, name, side, price):
        self.send("D", [(11, name), (55, "ACME"), (54, side), (60, now()), (38, 1), (40, 2), (44, price)])


buyer, seller = Session("CLIENT1"), Session("CLIENT2")
stamp = datetime.now().strftime("%H%M%S%f")
buyer.order(f"buy-{stamp}", 1, "10.50")
assert buyer.expect("8")["150"] == "0", "accepted"
seller.order(f"sell-{stamp}", 2, "10.50")
assert seller.expect("8")["150"] == "0", "accepted"
filled = seller.expect("8")
if filled["150"] != "F" or filled["31"] != "10.5":
    sys.exit("no trade at 10.50: this example needs an empty ACME book (in a sandbox: --no-market)")
assert buyer.expect("8")["150"] == "F", "traded"
for session in (buyer, seller):
    session.send("5", [])
    session.expect("5")
print("one share of ACME traded at 10.50")
