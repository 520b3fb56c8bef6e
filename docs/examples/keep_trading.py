#!/usr/bin/env python3
"""A FIX client that goes on when its venue's leader dies: it tries the hosts in turn and loses no order.

    python3 docs/examples/keep_trading.py [--seconds N] [HOST:PORT | PORT]...

It sends an order a tenth of a second and prints every change of the host; Ctrl-C ends it. Needs nothing but Python.
The session continues with its next number; the order that had no response is sent again with PossResend (97=Y), which
the venue never executes twice.

The demo's passwords work only from loopback. For another host, give the session your own, and set SESSION_SECRET.
"""

import argparse
import os
import signal
import socket
import time
from datetime import datetime, timezone

arguments = argparse.ArgumentParser()
arguments.add_argument("hosts", nargs="*", default=["9001", "9011", "9021"], help="HOST:PORT or PORT")
arguments.add_argument("--seconds", type=float, default=float("inf"), help="end after this time")
arguments.add_argument("--name", default="CLIENT2", help="SenderCompID")
options = arguments.parse_args()
password = os.environ.get("SESSION_SECRET", options.name.lower())
end = time.monotonic() + options.seconds


def stop(*_: object) -> None:
    """Ends after the response to the current order."""
    global end
    end = 0


signal.signal(signal.SIGINT, stop)
signal.signal(signal.SIGTERM, stop)


def encode(fields: list) -> bytes:
    """BeginString, BodyLength, the fields, CheckSum."""
    body = "".join(f"{tag}={value}\x01" for tag, value in fields)
    message = f"8=FIX.4.4\x019={len(body)}\x01{body}".encode()
    return message + f"10={sum(message) % 256:03}\x01".encode()


def now() -> str:
    return datetime.now(timezone.utc).strftime("%Y%m%d-%H:%M:%S.%f")[:-3]


class Client:
    """One FIX session over changing connections."""

    def __init__(self) -> None:
        self.number, self.host, self.received = 1, 0, b""
        self.socket: socket.socket | None = None

    def send(self, kind: str, fields: list, number: int | None = None) -> None:
        if number is None:
            number, self.number = self.number, self.number + 1
        header = [(35, kind), (49, options.name), (56, "PORTCULLIS"), (34, number), (52, now())]
        self.socket.sendall(encode(header + fields))

    def receive(self) -> dict:
        """The next message that is not about the session itself."""
        while True:
            while (end := self.received.find(b"\x0110=")) < 0 or len(self.received) < end + 8:
                data = self.socket.recv(4096)
                if not data:
                    raise ConnectionError("the connection ended")
                self.received += data
            message, self.received = self.received[: end + 8], self.received[end + 8 :]
            fields = dict(field.split("=", 1) for field in message.decode().split("\x01") if field)
            if fields["35"] == "1":
                self.send("0", [(112, fields["112"])])
            elif fields["35"] == "2":
                # The venue misses messages. The order without a response is sent again by `trade`.
                self.send("4", [(43, "Y"), (122, now()), (123, "Y"), (36, self.number)], int(fields["7"]))
            elif fields["35"] == "5":
                raise ConnectionError(fields.get("58", "logged out"))
            elif fields["35"] != "0":
                return fields

    def connect(self) -> None:
        """Logs on at the first host that responds."""
        while self.socket is None:
            place = options.hosts[self.host % len(options.hosts)]
            host, port = place.rsplit(":", 1) if ":" in place else ("127.0.0.1", place)
            try:
                self.socket, self.received = socket.create_connection((host, int(port)), timeout=2), b""
                reset = [(141, "Y")] if self.number == 1 else []
                self.send("A", [(98, 0), (108, 30), (553, options.name), (554, password)] + reset)
                self.receive()
                print(f"{now()[9:]}  {options.name} is logged on at {place}", flush=True)
            except OSError:
                self.lost()
                if time.monotonic() > end:
                    raise SystemExit("no host answers") from None
                time.sleep(0.02)

    def lost(self) -> None:
        if self.socket:
            self.socket.close()
        self.socket, self.host = None, self.host + 1

    def trade(self, name: str) -> float:
        """Sends an order until it has a response. Returns how long that took."""
        begun, again = time.monotonic(), []
        while True:
            self.connect()
            try:
                order = [(11, name), (55, "ACME"), (54, 1), (60, now()), (38, 1), (40, 2), (44, "5"), (59, 3)]
                self.send("D", again + order)
                while self.receive().get("11") != name:
                    pass
                return time.monotonic() - begun
            except OSError:
                again = [(97, "Y")]
                self.lost()


client, count, waits = Client(), 0, []
client.connect()
while time.monotonic() < end:
    count += 1
    wait = client.trade(f"{options.name}-{time.time_ns()}")
    waits.append(wait)
    if wait > 0.05:
        print(f"{now()[9:]}  order {count} had its answer after {wait * 1000:.0f} ms", flush=True)
    time.sleep(0.1)
print(f"{count} orders, all answered; the longest wait was {max(waits, default=0) * 1000:.0f} ms")
