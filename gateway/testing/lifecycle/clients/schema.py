"""Encodes SBE messages, and decodes their fixed fields, by the published XML schemas."""

import struct
from typing import NamedTuple
from xml.etree import ElementTree

from scripts.rig import ROOT
from scripts.rig.venue import Json

FORMATS = {"char": "B", "uint8": "B", "uint16": "H", "uint32": "I", "uint64": "Q", "int8": "b", "int64": "q"}
# Frame length, encoding, block length, template, schema, version.
HEADER, ENCODING = struct.Struct("<6H"), 0xEB50
GROUP_HEADER = struct.Struct("<2H")  # Block length, entries.
ABSENT = -(2**63)


class Field(NamedTuple):
    name: str
    format: str
    choices: dict[int, str]


class Schema:
    def __init__(self, name: str) -> None:
        root = ElementTree.parse(ROOT / f"sbe-schemas/schemas/{name}.xml").getroot()
        self.id, self.version = int(root.attrib["id"]), int(root.attrib["version"])
        self.types = {node.attrib["name"]: node for node in root.findall("types/*")}
        self.templates: dict[str, int] = {}
        self.messages: dict[int, tuple[str, list[Field], struct.Struct]] = {}
        self.groups: dict[int, dict[str, list[Field]]] = {}
        for node in root.findall("{*}message"):
            fields = [field for child in node.findall("field") for field in self._flatten(child)]
            layout = _layout(fields)
            template = self.templates[node.attrib["name"]] = int(node.attrib["id"])
            self.messages[template] = (node.attrib["name"], fields, layout)
            self.groups[template] = {
                group.attrib["name"]: [field for child in group.findall("field") for field in self._flatten(child)]
                for group in node.findall("group")
            }

    def encode(self, name: str, values: Json) -> bytes:
        """A whole frame. Missing fields are absent, empty or zero. A group is a list of entries."""
        template = self.templates[name]
        _, fields, layout = self.messages[template]
        body = _pack(fields, values)
        for group, members in self.groups[template].items():
            entries = values.get(group, [])
            body += GROUP_HEADER.pack(_layout(members).size, len(entries))
            body += b"".join(_pack(members, entry) for entry in entries)
        return HEADER.pack(HEADER.size + len(body), ENCODING, layout.size, template, self.id, self.version) + body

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
            if node.attrib["name"] == "WideDecimal8":  # A message can have several.
                return [part._replace(name=f"{name}.{part.name}") for part in parts]
            return parts if len(parts) > 1 else [parts[0]._replace(name=name)]
        primitive = node.get("primitiveType") or node.get("encodingType") or node.attrib["type"]
        choices = {
            ord(value.text or "") if primitive == "char" else int(value.text or ""): value.attrib["name"]
            for value in node.findall("validValue")
        }
        return [Field(name, f"{node.attrib['length']}s" if "length" in node.attrib else FORMATS[primitive], choices)]


def _layout(fields: list[Field]) -> struct.Struct:
    return struct.Struct("<" + "".join(field.format for field in fields))


def _pack(fields: list[Field], values: Json) -> bytes:
    cells = []
    for field in fields:
        value = values.get(field.name, {"q": ABSENT, "s": ""}.get(field.format[-1], 0))
        value = next((code for code, choice in field.choices.items() if choice == value), value)
        cells.append(value.encode() if isinstance(value, str) else value)
    return _layout(fields).pack(*cells)
