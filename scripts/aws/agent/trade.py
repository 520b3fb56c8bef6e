"""The test trade of `deploy verify`: one session trades with itself over FIX, in an instrument without assets.

Both are closed before and after, so members cannot use them and no password remains valid.
"""

import secrets
import socket
import time
import tomllib
from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path

from .partitions import prefix
from .system import Failure, operate, settings

NAME = "PORTCULLIS-TEST"
"""Of the instrument, the account and the session. The instrument of partition 2 is `PORTCULLIS-TEST2`."""
DIRECT_SESSION = "PORTCULLIS-DIRECT"
FIRM = 2**31 - 1
"""The highest firm number, which members are the least likely to have."""
RECOVERY_TIMEOUT_S, RECOVERY_POLL_S = 60, 5


def test_trade(host: str, port: int, partition: int = 1, *, is_direct: bool = False) -> dict[str, int | str]:
    """Runs on a host of partition 1, which owns the reference data. The sequence is that of its log."""
    symbol, session = NAME + prefix(partition), DIRECT_SESSION if is_direct else NAME
    password = secrets.token_hex(16)
    venue = tomllib.loads(Path(settings()["ETC"], "venue.toml").read_text())["venue"]["comp_id"]
    opened = []
    try:
        home = [f"partition={partition}"] if partition > 1 else []
        define("instrument", symbol, "tick=1", "lot=1", "quantity_max=1", "price_max=1", *home)
        opened.append(("instrument", symbol))
        create_once("firm", str(FIRM))
        create_once("account", f"{FIRM}/{NAME}")
        options = [f"firm={FIRM}", f"account={NAME}", f"instruments={symbol}"]
        options += ["hours=always", "cancel_on_disconnect=true", *(["direct=true"] if is_direct else [])]
        define("session", session, "password=env:PASSWORD", *options, env={"PASSWORD": password})
        opened.append(("session", session))
        open_for_trading(symbol)
        try:
            with socket.create_connection((host, port), timeout=20) as connection:
                trade_id = Session(connection, venue, session).trade(symbol, password)
        except OSError as error:
            raise Failure(f"FIX at {host}:{port}: {error}") from error
        sequence = operate("--partition", "1", "show", "instruments", "limit=1")["sequence"]
    finally:
        for kind, name in reversed(opened):
            operate("close", kind, name)
    return {"symbol": symbol, "tradeId": trade_id, "sequence": sequence}


def open_for_trading(symbol: str) -> None:
    """Waits for the end of a recovery. `reopen` would shorten the members' time to cancel."""
    deadline = time.monotonic() + RECOVERY_TIMEOUT_S
    while True:
        warnings = operate("phase", symbol, "continuous").get("warnings", [])
        delays = [warning for warning in warnings if "until the recovery" in warning]
        if not delays:
            return
        if time.monotonic() >= deadline:
            raise Failure(delays[0])
        time.sleep(RECOVERY_POLL_S)


def create_once(kind: str, name: str) -> None:
    try:
        operate("create", kind, name)
    except Failure as failure:
        if '"result":"AlreadyExists"' not in str(failure):
            raise


def define(kind: str, name: str, *fields: str, env: dict[str, str] | None = None) -> None:
    try:
        operate("set", kind, name, "status=active", *fields, env=env)
    except Failure as failure:
        if '"result":"NotFound"' not in str(failure):
            raise
        operate("create", kind, name, *fields, env=env)


class Session:
    def __init__(self, connection: socket.socket, venue: str, name: str) -> None:
        self.connection, self.venue, self.name, self.sent = connection, venue, name, 0
        self.messages = self.receive()

    def trade(self, symbol: str, password: str) -> int:
        """Returns the TradeID."""
        self.send("A", {98: 0, 108: operate("get", "venue")["data"]["heartbeat_max_s"], 141: "Y", 554: password})
        self.expect({"35": "A"})
        for side in (1, 2):
            self.send("D", {11: secrets.token_hex(8), 55: symbol, 54: side, 60: now(), 38: 1, 40: 2, 44: 1})
            self.expect({"35": "8", "150": "0"})
        fill, _ = (self.expect({"35": "8", "150": "F"}) for _ in range(2))
        self.send("5", {})
        self.expect({"35": "5"})
        return int(fill["527"])

    def send(self, kind: str, fields: dict[int, object]) -> None:
        self.sent += 1
        header = {35: kind, 49: self.name, 56: self.venue, 34: self.sent, 52: now()}
        body = "".join(f"{tag}={value}\x01" for tag, value in (header | fields).items())
        message = f"8=FIX.4.4\x019={len(body)}\x01{body}".encode()
        self.connection.sendall(message + f"10={sum(message) % 256:03}\x01".encode())

    def expect(self, wanted: dict[str, str]) -> dict[str, str]:
        message = next(one for one in self.messages if one["35"] != "0")
        if not wanted.items() <= message.items():
            raise Failure(f"expected {wanted}, but the venue sent {message}")
        return message

    def receive(self) -> Iterator[dict[str, str]]:
        rest, message = b"", {}
        while data := self.connection.recv(4096):
            *fields, rest = (rest + data).split(b"\x01")
            for field in fields:
                tag, _, value = field.decode().partition("=")
                message[tag] = value
                if tag == "10":
                    yield message
                    message = {}
        raise Failure("the venue has closed the connection; its log says why")


def now() -> str:
    return datetime.now(UTC).strftime("%Y%m%d-%H:%M:%S")
