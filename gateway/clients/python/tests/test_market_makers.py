"""Both example market makers keep their position through failovers, a restart, a reset and a silent feed."""

from __future__ import annotations

import contextlib
import select
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import unittest
from collections.abc import Iterator
from decimal import Decimal
from pathlib import Path

from portcullis import DisconnectedError, Quote, ReportKind, Side, TimeInForce, messages
from venue import (
    GROUPS,
    PROGRAM,
    ROOT,
    TIMEOUT_S,
    Host,
    frozen,
    log_on,
    read_until,
    run,
    schedule_reset,
    start_cluster,
    wait_for_voters,
    wait_until,
)

PYTHON_EXAMPLE = ROOT / "docs/examples/python/market_maker.py"
RUST_EXAMPLE = Path(PROGRAM).parent / "examples/market_maker"
# A second session of the market maker's account, which reads its position from the venue.
AUDITOR = """
    [[session]]
    comp_id = "BINARY5"
    protocol = "sbe"
    account = "CLIENT1"
    firm = 1
    hmac_key = "text:binary5"
"""
PRICES = {Side.SELL: 99, Side.BUY: 101}
ANCHOR_LOTS = 2


class Relay:
    """Forwards the feed's groups to the ports of one address, so that a test can silence them."""

    def __init__(self, stack: contextlib.ExitStack, ip: str) -> None:
        self.is_silent = False
        self.is_stopped = False
        self.targets: dict[socket.socket, tuple[str, int]] = {}
        for group, port in (address.split(":") for address in GROUPS):
            receiver = stack.enter_context(socket.socket(type=socket.SOCK_DGRAM))
            receiver.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            receiver.bind((group, int(port)))
            membership = socket.inet_aton(group) + socket.inet_aton("127.0.0.1")
            receiver.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, membership)
            self.targets[receiver] = (ip, int(port))
        self.addresses = [f"{ip}:{port}" for _, port in self.targets.values()]
        self.thread = threading.Thread(target=self.forward)
        self.thread.start()
        stack.callback(self.stop)

    def forward(self) -> None:
        with socket.socket(type=socket.SOCK_DGRAM) as sender:
            while not self.is_stopped:
                for receiver in select.select(list(self.targets), [], [], 0.1)[0]:
                    packet = receiver.recv(65536)
                    if not self.is_silent:
                        sender.sendto(packet, self.targets[receiver])

    def stop(self) -> None:
        self.is_stopped = True
        self.thread.join()


class Maker:
    """A process of an example."""

    def __init__(self, stack: contextlib.ExitStack, command: list[str | Path]) -> None:
        self.output = Path(tempfile.mkdtemp()) / "output"
        self.log = self.output.with_name("log")
        # A shell starts background jobs with SIGINT ignored.
        command = ["env", "--default-signal=INT", *command]
        with self.output.open("w") as output, self.log.open("w") as log:
            self.process = subprocess.Popen(command, stdout=output, stderr=log)
        stack.callback(self.kill)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def position(self) -> Decimal | None:
        text = self.output.read_text()
        assert self.process.poll() is None, f"the market maker has exited:\n{text}{self.log.read_text()}"
        lines = text.split("\n")[:-1]
        return Decimal(lines[-1].removeprefix("position ")) if lines else None


class Market:
    """The other parties: one sets the best prices, and one trades through them."""

    def __init__(self, stack: contextlib.ExitStack, hosts: list[Host]) -> None:
        self.taker = stack.enter_context(contextlib.closing(log_on(hosts, 2)))
        self.anchor = stack.enter_context(contextlib.closing(log_on(hosts, 3)))
        self.auditor = stack.enter_context(contextlib.closing(log_on(hosts, 5)))

    def maker_row(self) -> messages.PositionReport:
        return next(iter(self.auditor.positions()), messages.PositionReport())

    def maker_sides(self) -> Decimal:
        row = self.maker_row()
        return row.open_buy_qty + row.open_sell_qty

    def has_maker_joined(self) -> bool:
        with contextlib.suppress(DisconnectedError):
            self.anchor.mass_quote([Quote("ACME", PRICES[Side.SELL], ANCHOR_LOTS, PRICES[Side.BUY], ANCHOR_LOTS)])
        return len(self.anchor.open_orders()) == 2 and self.maker_sides() == 2

    def try_to_fill_maker(self, side: Side) -> bool:
        before = self.maker_row().net_position
        if not self.has_maker_joined():
            return False
        self.taker.open_orders()  # A query finds the leader, and its response follows earlier requests.
        with contextlib.suppress(DisconnectedError):
            immediate = TimeInForce.IMMEDIATE_OR_CANCEL
            self.taker.new_order("ACME", side, ANCHOR_LOTS + 1, PRICES[side], time_in_force=immediate)
        self.taker.open_orders()
        return self.maker_row().net_position != before

    def fill_maker(self, side: Side) -> None:
        wait_until(lambda: self.try_to_fill_maker(side), "a fill of the market maker")

    def check(self, maker: Maker) -> None:
        wait_until(lambda: maker.position() == self.maker_row().net_position, "the venue's position")
        wait_until(self.has_maker_joined, "the quote")

    @contextlib.contextmanager
    def missed_fill(self, maker: Maker) -> Iterator[None]:
        """The market maker is filled, and reads nothing before the block has ended."""
        while True:
            with frozen(maker.process):
                # It may have been stopped between two quotes.
                if self.try_to_fill_maker(Side.SELL):
                    yield
                    return
            self.check(maker)


class MarketMakers(unittest.TestCase):
    def test_the_examples_are_short(self) -> None:
        for source in PYTHON_EXAMPLE, ROOT / "docs/examples/market_maker.rs":
            self.assertLess(len(source.read_text().splitlines()), 150)

    def test_python(self) -> None:
        self.play([sys.executable, PYTHON_EXAMPLE])

    def test_rust(self) -> None:
        self.assertTrue(RUST_EXAMPLE.exists(), "build it with `cargo build --example market_maker`")
        self.play([RUST_EXAMPLE])

    def test_python_quotes_again_and_leaves_no_quote(self) -> None:
        self.interrupt([sys.executable, PYTHON_EXAMPLE])

    def test_rust_quotes_again_and_leaves_no_quote(self) -> None:
        self.interrupt([RUST_EXAMPLE])

    def interrupt(self, program: list[str | Path]) -> None:
        def operate(*words: str) -> None:
            run(PROGRAM, "operate", "--data", host.directory / "data", *words)

        def wait_for_sides(count: int) -> None:
            wait_until(lambda: market.maker_sides() == count, f"{count} sides of the quote")

        host = Host()
        with host.running(settings=AUDITOR), contextlib.ExitStack() as stack:
            market = Market(stack, [host])
            for side, price in (Side.BUY, 98), (Side.SELL, 101), (Side.BUY, 99):
                last_order = market.anchor.new_order("ACME", side, ANCHOR_LOTS, price)
            command = [*program, host.address, *GROUPS]
            maker = Maker(stack, command)
            wait_for_sides(2)

            # The best bid changes during a halt, so the new quote is rejected.
            operate("phase", "ACME", "halted")
            market.anchor.cancel(last_order)
            wait_for_sides(0)
            operate("resume", "ACME")
            wait_for_sides(2)

            operate("cancel", "session", "BINARY1")
            wait_for_sides(2)

            for stop in signal.SIGINT, signal.SIGTERM:
                maker.process.send_signal(stop)
                self.assertEqual(maker.process.wait(TIMEOUT_S), 0, maker.log.read_text())
                self.assertEqual(market.maker_sides(), 0)
                maker = Maker(stack, command)
                wait_for_sides(2)
            maker.kill()

            # An error: the report of a fill cannot be printed.
            operate("cancel", "session", "BINARY1")
            process = stack.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL))
            stack.callback(process.kill)
            wait_for_sides(2)
            process.stdout.close()
            market.taker.new_order("ACME", Side.SELL, ANCHOR_LOTS + 1, 98)
            self.assertNotEqual(process.wait(TIMEOUT_S), 0)
            self.assertEqual(market.maker_sides(), 0)

    def play(self, program: list[str | Path]) -> None:
        with contextlib.ExitStack() as stack:
            hosts = start_cluster(stack, AUDITOR, election_ms=1000)
            market = Market(stack, hosts)
            relay = Relay(stack, hosts[0].ip)
            command = [*program, ",".join(host.address for host in hosts), *relay.addresses]
            maker = Maker(stack, command)
            market.check(maker)
            for side in Side.SELL, Side.SELL, Side.BUY:
                market.fill_maker(side)
                market.check(maker)

            # A silent feed pulls the quote.
            relay.is_silent = True
            wait_until(lambda: market.maker_sides() == 0, "the end of the quote")
            relay.is_silent = False
            market.check(maker)

            # The leader freezes.
            with wait_for_voters(hosts).frozen():
                market.fill_maker(Side.SELL)
                market.check(maker)

            # The quote of a crashed market maker is filled.
            with market.missed_fill(maker):
                maker.kill()
            maker = Maker(stack, command)
            market.check(maker)

            # The sessions are reset. The taker's shows when.
            with market.missed_fill(maker):
                schedule_reset(wait_for_voters(hosts), "BINARY1", "BINARY2")
                read_until(market.taker, ReportKind.RESET)
            market.check(maker)

            # The leader dies.
            with market.missed_fill(maker):
                wait_for_voters(hosts).process.kill()
            market.check(maker)
            market.fill_maker(Side.SELL)
            market.check(maker)
            self.assertEqual(maker.position(), 6)
