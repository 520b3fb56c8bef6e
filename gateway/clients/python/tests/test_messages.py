"""The typed messages agree with the schema's golden images, which another program has made."""

from __future__ import annotations

import dataclasses
import enum
import re
import struct
import unittest
from decimal import Decimal
from typing import Any
from xml.etree import ElementTree

import portcullis
from portcullis import messages
from venue import ROOT

SCHEMA = ElementTree.parse(ROOT / "sbe-schemas/schemas/order-entry.xml").getroot()
HEADER_BYTES = 8
REQUEST_HEAD_BYTES = 16
# The images of reports lack their head.
REPORT_HEAD = struct.pack("<4QB", 1, 2, 3, 4, 2)
# Fields that an image describes under their earlier name.
RENAMED = {"base": "baseAsset", "position": "netPosition"}


def names_with_head(head: str) -> list[str]:
    found = SCHEMA.iter("{http://fixprotocol.io/2016/sbe}message")
    return [message.get("name") for message in found if message[0].get("type") == head]


def snake_case(name: str) -> str:
    return re.sub("(?<=[a-z0-9])(?=[A-Z])", "_", name).lower()


def read_image(name: str) -> tuple[str, bytes]:
    """The description of the fields without the head, and the bytes."""
    description, _, digits = (ROOT / f"sbe-schemas/tests/golden/order-entry-{name}.hex").read_text().partition("\n")
    return re.sub(r"^# \w+ (head=\(.*?\) )?", "", description), bytes.fromhex(digits)


def parse_fields(kind: type, description: str) -> dict[str, Any]:
    """Each value gets the type of its field's default."""
    defaults = kind()
    values = {}
    for name, text in re.findall(r"(\w+)=(\[.*?\]|\(.*?\)|\S*)", description):
        field = snake_case(RENAMED.get(name, name))
        default = getattr(defaults, field)
        if isinstance(default, tuple):
            entry = getattr(messages, kind.__name__ + name.title())
            values[field] = tuple(entry(**parse_fields(entry, part)) for part in re.findall(r"\((.*?)\)", text))
        else:
            values[field] = parse_value(default, text)
    return values


def parse_value(default: object, text: str) -> object:
    if isinstance(default, str):
        return text
    if text == "-":
        return None
    if text in ("True", "False"):
        return text == "True"
    if text.startswith("("):
        low, high = map(int, re.findall(r"-?\d+", text))
        return Decimal(f"{(high << 64) + low}e-8")
    if isinstance(default, enum.Enum) and not text.isdigit():
        kind = type(default)
        return kind(sum(kind[snake_case(name).upper()] for name in text.split("|")))
    if isinstance(default, bool):
        return int(text) != 0
    return int(text) if isinstance(default, int) else Decimal(text)


def report_image(name: str) -> bytes:
    image = read_image(name)[1]
    (block_length,) = struct.unpack_from("<H", image)
    return struct.pack("<H", block_length + len(REPORT_HEAD)) + image[2:HEADER_BYTES] + REPORT_HEAD + image[8:]


class Golden(unittest.TestCase):
    def test_each_request_is_encoded_as_its_image(self) -> None:
        names = names_with_head("RequestHead")
        self.assertIn("MassQuote", names)
        for name in names:
            with self.subTest(name):
                kind = getattr(messages, name)
                description, image = read_image(name)
                encoded = kind(**parse_fields(kind, description)).encode()
                self.assertEqual(encoded[2:6], image[2:6])
                start = HEADER_BYTES + REQUEST_HEAD_BYTES
                self.assertEqual(encoded[start : len(image)], image[start:])

    def test_each_report_has_the_fields_of_its_image(self) -> None:
        names = names_with_head("ReportHead")
        self.assertIn("ExecutionReportTrade", names)
        for name in names:
            with self.subTest(name):
                kind = getattr(messages, name)
                report = messages.decode(report_image(name))
                self.assertIsInstance(report, kind)
                self.assertEqual(dataclasses.astuple(report.head), (1, 2, 3, 4, messages.EventFlags.POSS_RESEND))
                expected = parse_fields(kind, read_image(name)[0])
                self.assertEqual({field: getattr(report, field) for field in expected}, expected)


class Limits(unittest.TestCase):
    def test_a_newer_venue_is_understood(self) -> None:
        image = report_image("CancelReject")
        self.assertIsNone(messages.decode(image[:2] + struct.pack("<H", 9999) + image[4:]))
        longer = struct.pack("<H", len(image) - HEADER_BYTES + 3) + image[2:] + b"new"
        self.assertEqual(messages.decode(longer), messages.decode(image))
        self.assertEqual(messages.decode(image[:-1] + bytes([250])).reason, 250)

    def test_a_truncated_report_is_rejected(self) -> None:
        for length in 0, 7, 20:
            self.assertRaises(ValueError, messages.decode, report_image("CancelReject")[:length])

    def test_a_value_that_does_not_fit_is_rejected(self) -> None:
        for fields in [{"cl_ord_id": "A" * 37}, {"instrument": 2**32}, {"price": Decimal("1e-9")}, {"side": 256}]:
            self.assertRaises(ValueError, messages.NewOrder(**fields).encode)
        self.assertRaises(TypeError, messages.NewOrder(price=1.5).encode)

    def test_the_enums_of_the_package_have_the_values_of_the_schema(self) -> None:
        for name in "Side", "TimeInForce", "Conditions", "SelfTrade", "ListType", "OrderType":
            own = getattr(portcullis, name).__members__
            for member, value in getattr(messages, name.replace("Order", "Ord")).__members__.items():
                self.assertEqual(own[member], value, f"{name}.{member}")
