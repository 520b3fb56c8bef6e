"""Checks that order entry messages can grow. Called by scripts/test-codecs.

Derives the next schema version, in which NewOrder and ExecutionReportNew end with the field `appended`. In both
versions, our C and Python messages write orders and read reports, and sbe-tool's Java codecs do the opposite.
Every reader gets the bytes of every writer, and a venue gets every order.
Next: `grown_orders.c` and `GrownOrders.java`, which print the fields as `describe` does.
"""

import importlib
import re
import sys
from collections.abc import Callable
from dataclasses import dataclass
from decimal import Decimal
from functools import partial
from pathlib import Path
from types import ModuleType

from scripts.rig import ROOT, programs
from scripts.rig.failure import require

SCHEMA = ROOT / "sbe-schemas/schemas/order-entry.xml"
C_SOURCE = ROOT / "scripts/tools/grown_orders.c"
JAVA_SOURCE = ROOT / "scripts/tools/GrownOrders.java"
C_HEADERS = ROOT / "gateway/clients/c/include"
PYTHON_PACKAGE = ROOT / "gateway/clients/python/src/portcullis"
GROWING_MESSAGES = ("NewOrder", "ExecutionReportNew")
TIMEOUT_S = 300

# What every writer sets. The bytes of APPENDED differ, so that a wrong offset or width changes its value.
ONE = 100_000_000
PRICE = 100
CAPACITY = ord("A")
APPENDED = 0x0102030405060708

run = partial(programs.run, directory=ROOT, timeout_s=TIMEOUT_S)

JavaCompiler = Callable[[Path, Path], list[str]]
"""Takes a schema and a source file, and returns the command that runs a class with them."""


@dataclass(frozen=True)
class Message:
    cl_ord_id: str
    writer: str
    is_grown: bool
    hex: str


@dataclass(frozen=True)
class Version:
    """The codecs of one schema version."""

    is_grown: bool
    c_program: Path
    python: ModuleType
    java: list[str]

    @property
    def name(self) -> str:
        return "grown" if self.is_grown else "current"

    def write_orders(self) -> list[Message]:
        c_id, python_id = f"c-{self.name}", f"python-{self.name}"
        order = self.python.NewOrder(
            cl_ord_id=python_id,
            instrument=1,
            side=self.python.Side.BUY,
            ord_type=self.python.OrdType.LIMIT,
            time_in_force=self.python.TimeInForce.DAY,
            price=Decimal(PRICE),
            order_qty=Decimal(1),
            capacity=CAPACITY,
            **({"appended": APPENDED} if self.is_grown else {}),
        )
        return [
            Message(c_id, f"{self.name} C", self.is_grown, run(self.c_program, "write", c_id)),
            Message(python_id, f"{self.name} Python", self.is_grown, order.encode().hex()),
        ]

    def write_report(self) -> Message:
        cl_ord_id = f"java-{self.name}"
        return Message(cl_ord_id, f"{self.name} Java", self.is_grown, run(*self.java, "write", cl_ord_id))

    def check_our_readers(self, report: Message) -> None:
        self.compare("C", report, run(self.c_program, "read", report.hex), absent="0")
        decoded = self.python.decode(bytes.fromhex(report.hex))
        appended = getattr(decoded, "appended", "unknown")
        fields = describe(decoded.cl_ord_id, int(decoded.price * ONE), decoded.capacity, appended)
        self.compare("Python", report, fields, absent="0")

    def check_java_reader(self, messages: list[Message]) -> None:
        lines = run(*self.java, "read", *(message.hex for message in messages)).splitlines()
        for message, fields in zip(messages, lines, strict=True):
            self.compare("Java", message, fields, absent="null")

    def compare(self, language: str, message: Message, fields: str, *, absent: str) -> None:
        """`absent` is what this reader gives for a field that the writer lacks."""
        if not self.is_grown:
            appended = "unknown"
        elif message.is_grown:
            appended = str(APPENDED)
        else:
            appended = absent
        expected = describe(message.cl_ord_id, PRICE * ONE, CAPACITY, appended)
        subject = f"reader: {self.name} {language}; writer: {message.writer}; bytes: {message.hex}"
        require(fields == expected, f"{subject}\n  expected {expected}\n  received {fields}")


def check(generator: Path, compile_java: JavaCompiler, work: Path, venue_address: str) -> str:
    """Returns a summary, or raises `Failure`."""
    current = build(generator, compile_java, work, is_grown=False)
    grown = build(generator, compile_java, work, is_grown=True)
    orders = [*current.write_orders(), *grown.write_orders()]
    reports = [current.write_report(), grown.write_report(), *enter_orders(grown, venue_address, orders)]
    for version in (current, grown):
        version.check_java_reader([*orders, *reports])
        for report in reports:
            version.check_our_readers(report)
    return f"an order and a report can grow: C, Python, Java and the venue agree on {len(orders + reports)} messages"


def describe(cl_ord_id: str, price: int, capacity: int, appended: object) -> str:
    return f"clOrdId={cl_ord_id} price={price} capacity={capacity} appended={appended}"


def enter_orders(version: Version, venue_address: str, orders: list[Message]) -> list[Message]:
    """Returns the venue's reports. No version of NewOrder has a shorter block, so such a block is malformed."""
    *reports, reason = run(*version.java, "enter", venue_address, *(order.hex for order in orders)).splitlines()
    require(reason == "Malformed", f"after a truncated NewOrder, the venue has ended the session with {reason}")
    return [Message(order.cl_ord_id, "venue", False, report) for order, report in zip(orders, reports, strict=True)]


def build(generator: Path, compile_java: JavaCompiler, work: Path, *, is_grown: bool) -> Version:
    directory = work / ("grown_orders" if is_grown else "current_orders")
    directory.mkdir()
    schema = directory.with_suffix(".xml")
    schema.write_text(next_version(SCHEMA.read_text()) if is_grown else SCHEMA.read_text())
    run(generator, schema, directory)
    c_program = directory / "program"
    options = ["-std=c11", "-Wall", "-Wextra", "-Werror", f"-DIS_GROWN={int(is_grown)}"]
    run("cc", *options, f"-I{directory}", f"-I{C_HEADERS}", "-o", c_program, C_SOURCE)
    return Version(is_grown, c_program, import_messages(directory), [*compile_java(schema, JAVA_SOURCE), "GrownOrders"])


def next_version(schema: str) -> str:
    found = re.search(r'(<sbe:messageSchema [^>]*\bversion=")(\d+)', schema)
    assert found, "a schema has a version"
    version = int(found[2]) + 1
    schema = schema.replace(found[0], f"{found[1]}{version}")
    field = f'  <field name="appended" id="900" type="uint64" sinceVersion="{version}"/>\n  '
    for name in GROWING_MESSAGES:
        end = schema.index("</sbe:message>", schema.index(f'<sbe:message name="{name}"'))
        schema = schema[:end] + field + schema[end:]
    return schema


def import_messages(directory: Path) -> ModuleType:
    """The generated module with the library's `_codec`, but without its `__init__.py`, which needs the C library."""
    package = ModuleType(directory.name)
    package.__path__ = [str(directory), str(PYTHON_PACKAGE)]
    sys.modules[package.__name__] = package
    return importlib.import_module(f"{package.__name__}.messages")
