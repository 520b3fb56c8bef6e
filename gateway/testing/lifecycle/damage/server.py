"""A single host with small log segments, its tools, and the replay of its feed."""

import re
import shutil
import socket
import struct
import subprocess
from dataclasses import dataclass, field
from pathlib import Path
from string import Template

from clients.commands import toml_table
from clients.feed import IS_CONTROL, PACKET, SCHEMA
from comparison.configuration import CLOSING_TIME, OPENING_TIME, PASSWORD_HASH, SBE_KEY, HostSettings
from comparison.venue import Venue
from deployment import FIRST_SYMBOLS
from scripts.rig.failure import require
from scripts.rig.programs import run, run_unchecked
from scripts.rig.venue import Json
from scripts.rig.waiting import TIMEOUT_S, wait_for

SYMBOL = FIRST_SYMBOLS[1]
# In the order of their numbers, with their firms. Only BUYER uses SBE.
SESSIONS = {"SELLER": 1, "BUYER": 2, "SKIPPER": 3, "IDLE": 3}
TEMPLATE = Path(__file__).parent.parent / "comparison/venue.toml"
BACKUP_CHECKS = ["journal verify", "snapshot verify", "journal replay --check-message-stores"]
TCP_PREFIX = struct.Struct("<HH")
TCP_ENCODING = 0x5046


@dataclass(frozen=True)
class Storage:
    durability: str
    segment_kib: int
    snapshot_commands: int
    messages_kept: int = 0


@dataclass
class FeedHistory:
    epoch: int = 0
    frames: dict[int, bytes] = field(default_factory=dict)


class Server(Venue):
    def __init__(self, directory: Path, program: Path) -> None:
        super().__init__(directory, partitions=1)
        self.program = program
        self.host = self.leader(1)
        self.host.command = [program, "serve", self.host.file]
        self.data = self.host.data

    def configure(self, storage: Storage) -> None:
        variables = self.partitions[1].variables(0) | vars(HostSettings(durability=storage.durability))
        text = Template(TEMPLATE.read_text()).substitute(
            variables, closing_time=CLOSING_TIME, opening_time=OPENING_TIME
        )
        keys = [f"{key} = {value}" for key, value in vars(storage).items() if key != "durability"]
        text = re.sub("segment_kib = .*", "\n".join([*keys, "stall_ms = 60000"]), text)
        text = re.sub(r"(?m)^reopen_ms = .*\n", "", text).replace("[venue]\n", "[venue]\nreopen_ms = 0\n")
        instrument = {"symbol": SYMBOL, "base": "BTC", "quote": "USD", "tick": "1", "lot": "1"}
        text += toml_table("instrument", instrument | {"quantity_max": "1000", "price_max": "1000"})
        for name, firm in SESSIONS.items():
            session: Json = {"password_hash": PASSWORD_HASH, "message_log": name == "IDLE"}
            if name == "BUYER":
                session = {"protocol": "sbe", "hmac_key": f"text:{SBE_KEY}"}
            text += toml_table("account", {"name": name, "firm": firm, "funded": False})
            text += toml_table("session", session | {"comp_id": name, "account": name, "firm": firm})
        self.host.file.write_text(text)

    def replace_data(self, source: Path) -> None:
        self.stop()
        self.host.log.write_text("")
        shutil.rmtree(self.data, ignore_errors=True)
        shutil.copytree(source, self.data, ignore=shutil.ignore_patterns("operator.sock"))

    def try_start(self, *options: str) -> bool:
        self.host.log.write_text("")
        self.host.start(*options)
        child = self.host.child
        assert child
        wait_for("a start or a refusal", lambda: child.poll() is not None or "\nready\n" in self.output())
        require("panicked" not in self.output(), f"a panic: {self.output()}")
        is_started = child.poll() is None
        if is_started and "then run `portcullis operate reopen`" in self.output():
            self.operate("reopen")
        return is_started

    def serve(self, *options: str) -> None:
        require(self.try_start(*options), f"no start: {self.output()}")

    def output(self) -> str:
        return self.host.log.read_text()

    def run_tool(self, words: str) -> subprocess.CompletedProcess[str]:
        return run_unchecked(self.program, *words.split(), self.data)

    def tool_output(self, words: str) -> str:
        return run(self.program, *words.split(), self.data)

    def passes_backup_checks(self) -> bool:
        return all(self.run_tool(words).returncode == 0 for words in BACKUP_CHECKS)

    def truncate(self, first_seq: int) -> None:
        command = f"journal truncate --from {first_seq}"
        checksum = re.findall(r"--confirm (\w+)", self.tool_output(command))[-1]
        self.tool_output(f"{command} --confirm {checksum}")

    def await_problem(self, kind: str) -> str:
        def find() -> str:
            problems = self.operate("status")["current_problems"]
            return " ".join(str(problem) for problem in problems if problem["kind"] == kind)

        return wait_for(f"the problem {kind}", find)

    def replay_feed(self, last_trade_id: int) -> FeedHistory:
        """From the oldest message that is kept, up to this trade."""
        request = PACKET.pack(1, IS_CONTROL, 0, 1, PACKET.size, 1, 0, 0, 0)
        request += SCHEMA.encode("ReplayRequest", {"channel": 1, "from": 0, "to": 2**64 - 1})
        history = FeedHistory()
        address = ("127.0.0.1", self.host.replay)
        with socket.create_connection(address, TIMEOUT_S) as connection, connection.makefile("rb") as stream:
            connection.sendall(TCP_PREFIX.pack(TCP_PREFIX.size + len(request), TCP_ENCODING) + request)
            while True:
                prefix = stream.read(TCP_PREFIX.size)
                require(prefix, f"the feed replay breaks off after {len(history.frames)} messages")
                packet = stream.read(TCP_PREFIX.unpack(prefix)[0] - TCP_PREFIX.size)
                _, flags, _, count, offset, history.epoch, _, first, _ = PACKET.unpack_from(packet)
                require(count, f"the feed replay lacks trade {last_trade_id}")
                for sequence in range(first, first + count):
                    frame = packet[offset : offset + struct.unpack_from("<H", packet, offset)[0]]
                    offset += len(frame)
                    name, fields = SCHEMA.decode(frame)
                    require(name != "ReplayReject", f"the feed replay is rejected: {fields}")
                    if not flags & IS_CONTROL:
                        history.frames[sequence] = frame
                    if fields.get("tradeId") == last_trade_id:
                        return history
