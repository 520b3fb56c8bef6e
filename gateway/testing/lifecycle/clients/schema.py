"""Encodes and decodes the fixed fields of SBE messages by the published XML schemas."""

import struct
from typing import NamedTuple
from xml.etree import ElementTree

from expect import Json
from rig import PROJECT

FORMATS = {"char": "B", "uint8": "B", "uint16": "H", "uint32": "I", "uint64": "Q", "int8": "b", "int64": "q"}
# Frame length, encoding, block length, template, schema, version.
HEADER, ENCODING = struct.Struct("<6H"), 0xEB50
ABSENT = -(2**63)


class Field(NamedTuple):
    name: str
    format: str
    choices: dict[int, str]


class Schema:
    def __init__(self, name: str) -> None:
        root = ElementTree.parse(PROJECT / f"sbe-schemas/schemas/{name}.xml").getroot()
        self.id, self.version = int(root.attrib["id"]), int(root.attrib["version"])
        self.types = {node.attrib["name"]: node for node in root.findall("types/*")}
        self.templates: dict[str, int] = {}
        self.messages: dict[int, tuple[str, list[Field], struct.Struct]] = {}
        for node in root.findall("{*}message"):
            fields = [field for child in node.findall("field") for field in self._flatten(child)]
            layout = struct.Struct("<" + "".join(field.format for field in fields))
            template = self.templates[node.attrib["name"]] = int(node.attrib["id"])
            self.messages[template] = (node.attrib["name"], fields, layout)

    def encode(self, name: str, values: Json) -> bytes:
        """A whole frame. Missing fields are absent, empty or zero."""
        template, cells = self.templates[name], []
        _, fields, layout = self.messages[template]
        for field in fields:
            value = values.get(field.name, {"q": ABSENT, "s": ""}.get(field.format[-1], 0))
            value = next((code for code, choice in field.choices.items() if choice == value), value)
            cells.append(value.encode() if isinstance(value, str) else value)
        header = HEADER.pack(HEADER.size + layout.size, ENCODING, layout.size, template, self.id, self.version)
        return header + layout.pack(*cells)

    def decode(self, frame: bytes) -> tuple[str, Json]:
        name, fields, layout = self.messages[HEADER.unpack_from(frame)[3]]
        return name, {
            field.name: cell.rstrip(b"\0").decode("latin1")
            if isinstance(cell, bytes)
            else field.choices.get(cell, cell)
            for field, cell in zip(fields, layout.unpack_from(frame, HEADER.size), strict=True)
        }

    def _flatten(self, field: ElementTree.Element) -> list[Field]:
        name, node = field.attrib["name"], self.types.get(field.get("type", ""), field)
        if node.tag == "composite":
            parts = [part for child in node if child.get("presence") != "constant" for part in self._flatten(child)]
            return parts if len(parts) > 1 else [parts[0]._replace(name=name)]
        primitive = node.get("primitiveType") or node.get("encodingType") or node.attrib["type"]
        choices = {
            ord(value.text or "") if primitive == "char" else int(value.text or ""): value.attrib["name"]
            for value in node.findall("validValue")
        }
        return [Field(name, f"{node.attrib['length']}s" if "length" in node.attrib else FORMATS[primitive], choices)]
