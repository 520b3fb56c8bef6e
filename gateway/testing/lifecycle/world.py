"""What actions and checks share: the rig, its clients, and the model that their responses update."""

import itertools
from collections import Counter
from dataclasses import dataclass, replace
from random import Random

from clients.admin import Admin
from clients.commands import Command
from clients.feed import Feed
from clients.fix import FixSession
from clients.rest import ApiKey
from clients.sbe import SbeSession
from clients.session import Session
from deployment import FIRST_SYMBOLS, Rig
from expect import same
from model import Model, Request
from model.amounts import by_account
from model.funds import Funds
from model.trading import Trading
from scripts.rig.failure import require
from scripts.rig.venue import Json
from scripts.rig.waiting import wait_for

SECRET_PREFIX = "secret-"
# Labels of the commands that every partition executes, unless they name one instrument.
VENUE_WIDE = {"cancel", "block", "kill", "unblock", "disconnect", "phase", "resume", "reopen"}


@dataclass
class Member:
    """A firm with one funded account. Its API key acts for its FIX session."""

    firm: int
    account: str
    fix: FixSession
    sbe: SbeSession
    key: ApiKey

    def sessions(self) -> set[str]:
        """The key sees the orders of all of them."""
        return {self.fix.name, self.sbe.name}


class World:
    def __init__(self, rig: Rig, seed: int) -> None:
        self.rig, self.random, self.model = rig, Random(seed), Model(len(rig.partitions))
        self.admin, self.feeds = Admin(rig, seed), {number: Feed(rig, number) for number in rig.partitions}
        self.members: list[Member] = []  # Those that can trade.
        self.symbols = [FIRST_SYMBOLS[number] for number in rig.partitions]  # Those that can be traded.
        self.departed: set[tuple[str, int]] = set()  # Symbols that have moved, with their former partitions.
        self.sessions: dict[str, Session] = {}  # All, closed ones included.
        self.commands: dict[str, Command] = {}  # By request id.
        self._placed: dict[int, Counter[tuple[str, str]]] = {}  # By partition, as last read.
        self._counters: dict[str, itertools.count[int]] = {}

    @property
    def partition(self) -> int:
        """The selected one. `funds`, `trading`, `feed` and the symbols below belong to it."""
        return self.rig.selected.number

    @property
    def funds(self) -> Funds:
        return self.model.funds[self.partition]

    @property
    def trading(self) -> Trading:
        """Only for reading; it does not follow later reports."""
        return self.model.trading.within(self.partition)

    @property
    def feed(self) -> Feed:
        return self.feeds[self.partition]

    @property
    def first_symbol(self) -> str:
        return FIRST_SYMBOLS[self.partition]

    @property
    def first_base_asset(self) -> str:
        return self.model.reference.assets_of(self.first_symbol)[0]

    def symbol(self) -> str:
        partition_of = self.model.reference.partition_of
        return self.random.choice([symbol for symbol in self.symbols if partition_of(symbol) == self.partition])

    def number_of(self, symbol: str) -> int:
        return self.feeds[self.model.reference.partition_of(symbol)].number_of(symbol)

    def name(self, prefix: str) -> str:
        """An unused name."""
        return f"{prefix}{next(self._counters.setdefault(prefix, itertools.count(1)))}"

    def secret(self) -> str:
        return self.name(SECRET_PREFIX).ljust(40, "x")

    def member(self) -> Member:
        return self.random.choice(self.members)

    def read_placed(self, partition: int) -> Counter[tuple[str, str]]:
        """The funds that a partition says it has, by account and asset. For a lost one, its last response."""
        if partition not in self.rig.lost:
            with self.rig.select(partition):
                self._placed[partition] = Counter(by_account(self.admin.show("balances"), "asset", "balance"))
        return self._placed[partition]

    def execute(self, command: Command, result: str = "Done") -> Json:
        """Sends an admin command, requires this result, and updates the model."""
        request_id, command = self.name("request-"), self.addressed(command)
        response = self.admin.send(command, request_id)
        require(response["result"] == result, f"{' '.join(command.words)}: expected {result}, got {response}")
        self.record(request_id, command, response)
        if command.label != "transfer" and not self.rig.lost and not is_applied_everywhere(response):
            wait_for("partition 2 to catch up", self._has_caught_up)
        return response

    def execute_on_each_host(self, word: str) -> None:
        """Repeats a command that reads one host's file. The others would report drift."""
        for host in self.rig.running_hosts(1):
            self.admin.next_host = host
            self.execute(Command(word, [word]))

    def addressed(self, command: Command) -> Command:
        """Bookings and their approvals go to the selected partition. Partition 1 passes on the other commands."""
        is_local = command.booking or command.reversal or command.label in ("approve", "reject")
        return replace(command, partition=self.partition) if is_local else command

    def record(self, request_id: str, command: Command, response: Json) -> None:
        author_prefix = "user:" if self.admin.channel_of(command) == "cli" else "key:ops"
        partitions = self._executed_in(command)
        self.model.requests[request_id] = Request(author_prefix, response, partitions)
        self.commands[request_id] = command
        if response["result"] == "Done":
            for kind, name, fields in command.edits:
                self.model.reference.update(kind, name, fields, response.get("changes", []))
            if command.booking:
                self.model.funds[partitions[0]].book(command.booking)
            if command.reversal:
                self.model.funds[partitions[0]].reverse(command.reversal)

    def settle(self) -> None:
        """Brings the model up to date with every execution report."""
        for member in self.members:
            member.fix.synchronize()
            member.sbe.synchronize()
        same("orders without a report", self.model.trading.unanswered, {})

    def _executed_in(self, command: Command) -> list[int]:
        body, trading, partition_of = command.body or {}, self.model.trading, self.model.reference.partition_of
        if body.get("instrument", "*") != "*" and not command.edits:
            return [partition_of(body["instrument"])]
        if "trade_id" in body:
            return [partition_of(trading.trades()[body["trade_id"]][0])]
        if "order_id" in body:
            return [partition_of(trading.orders[body["order_id"]].terms.symbol)]
        if command.label in VENUE_WIDE:
            return list(self.rig.partitions)
        entry = command.booking or command.reversal
        if entry and command.partition == 1:  # It passes the entry on to the partition with its reference or hold.
            for number, funds in self.model.funds.items():
                if entry.get("reference") in funds.entries or entry.get("hold") in funds.entries:
                    return [number]
        return [body.get("from_partition", command.partition)]

    def _has_caught_up(self) -> bool:
        hosts = self.admin.send(Command("drift", ["drift"], "GET drift"))["data"]["hosts"]
        return [it["pending"] + it["problems"] for it in hosts if it["host"] == "partition 2"] == [[]]


def is_applied_everywhere(response: Json) -> bool:
    return all(outcome["applied"] for outcome in response.get("partitions", []))
