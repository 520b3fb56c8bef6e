"""Encodes and decodes the dataclasses of `messages.py`, whose fields are declared with the functions here."""

from __future__ import annotations

import dataclasses
import functools
import struct
from collections.abc import Callable, Mapping
from decimal import Decimal
from enum import IntEnum
from typing import Any, ClassVar, NamedTuple, TypeVar

from ._convert import NO_PRICE, from_fixed, from_text, to_bytes, to_fixed, to_price, to_text, to_unsigned

HEADER = struct.Struct("<4H")
GROUP_DIMENSIONS = struct.Struct("<2H")
GROUP_ENTRIES_MAX = 0xFFFF


class SchemaEnum(IntEnum):
    """A message of a newer venue can have a value without a name. The constructor rejects one."""

    @classmethod
    def _decode(cls, value: int) -> SchemaEnum:
        if value in cls._value2member_map_:
            return cls(value)
        member = int.__new__(cls, value)
        member._name_ = f"UNKNOWN_{value}"
        member._value_ = value
        return member

    def __reduce_ex__(self, protocol: object) -> tuple[Any, ...]:
        return type(self)._decode, (self.value,)


class OpenEnum(SchemaEnum):
    """Its constructor also keeps a value without a name."""

    @classmethod
    def _missing_(cls, value: object) -> SchemaEnum | None:
        return cls._decode(value) if isinstance(value, int) else None


class Block:
    """A message, or an entry of a group."""

    BLOCK_LENGTH: ClassVar[int]


class Message(Block):
    TEMPLATE_ID: ClassVar[int]


M = TypeVar("M", bound=Message)


class Place(NamedTuple):
    """Where a field is in its block, and its conversions. `write` also gets the field's name, for errors."""

    offset: int
    size: int
    read: Callable[[bytes], object]
    write: Callable[[Any, str], bytes] | None = None


def unsigned(offset: int, size: int) -> Any:
    def write(value: int, name: str) -> bytes:
        return to_unsigned(value, 8 * size, name).to_bytes(size, "little")

    return _field(0, Place(offset, size, lambda raw: int.from_bytes(raw, "little"), write))


def signed(offset: int, size: int) -> Any:
    return _field(0, Place(offset, size, _read_signed))


def boolean(offset: int) -> Any:
    return _field(False, Place(offset, 1, any))


def code(offset: int, kind: type[int]) -> Any:
    def write(value: int, name: str) -> bytes:
        return bytes([to_unsigned(value, 8, name)])

    read: Callable[[int], int] = kind._decode if issubclass(kind, SchemaEnum) else kind
    return _field(read(0), Place(offset, 1, lambda raw: read(raw[0]), write))


def text(offset: int, size: int) -> Any:
    def write(value: str, name: str) -> bytes:
        raw = to_text(value, name) or b""
        if len(raw) > size:
            raise ValueError(f"{name} has more than {size} bytes")
        return raw.ljust(size, b"\0")

    return _field("", Place(offset, size, lambda raw: from_text(raw.partition(b"\0")[0]), write))


def decimal(offset: int, size: int) -> Any:
    def write(value: Decimal, name: str) -> bytes:
        return to_fixed(value, name).to_bytes(size, "little", signed=True)

    return _field(Decimal(0), Place(offset, size, lambda raw: from_fixed(_read_signed(raw)), write))


def optional_decimal(offset: int) -> Any:
    def read(raw: bytes) -> Decimal | None:
        value = _read_signed(raw)
        return None if value == NO_PRICE else from_fixed(value)

    def write(value: Decimal | None, name: str) -> bytes:
        return to_price(value, name).to_bytes(8, "little", signed=True)

    return _field(None, Place(offset, 8, read, write))


def head(kind: type) -> Any:
    size = max(place.offset + place.size for _, place in _places(kind))
    return _field(kind(), Place(0, size, lambda raw: kind(**_read_fields(kind, raw))))


def group(entry: type[Block]) -> Any:
    return dataclasses.field(default=(), metadata={"entry": entry})


def encode(message: Message, schema_id: int, version: int) -> bytes:
    parts = [HEADER.pack(message.BLOCK_LENGTH, message.TEMPLATE_ID, schema_id, version), _write_block(message)]
    for field in _fields(type(message)):
        if "entry" in field.metadata:
            parts += _write_group(field.name, field.metadata["entry"], tuple(getattr(message, field.name)))
    return b"".join(parts)


def decode(message: bytes, schema_id: int, kinds: Mapping[int, type[M]]) -> M | None:
    message = to_bytes(message, "message")
    if len(message) < HEADER.size:
        raise ValueError(f"a message has a header of {HEADER.size} bytes, and this one has {len(message)}")
    block_length, template_id, message_schema_id, _ = HEADER.unpack_from(message)
    block = message[HEADER.size : HEADER.size + block_length]
    if len(block) < block_length:
        raise ValueError(f"the message lacks its last {block_length - len(block)} bytes")
    kind = kinds.get(template_id)
    if kind is None or message_schema_id != schema_id:
        return None
    return kind(**_read_fields(kind, block))


def _field(default: object, place: Place) -> Any:
    return dataclasses.field(default=default, metadata={"place": place})


def _fields(kind: Any) -> tuple[dataclasses.Field[Any], ...]:
    return dataclasses.fields(kind)


@functools.cache
def _places(kind: type) -> list[tuple[str, Place]]:
    return [(field.name, field.metadata["place"]) for field in _fields(kind) if "place" in field.metadata]


def _read_signed(raw: bytes) -> int:
    return int.from_bytes(raw, "little", signed=True)


def _read_fields(kind: type, block: bytes) -> dict[str, Any]:
    """Fields that an older venue lacks keep their defaults."""
    present = ((name, place) for name, place in _places(kind) if place.offset + place.size <= len(block))
    return {name: place.read(block[place.offset : place.offset + place.size]) for name, place in present}


def _write_block(values: Block) -> bytes:
    block = bytearray(values.BLOCK_LENGTH)
    kind: type = type(values)
    for name, place in _places(kind):
        assert place.write is not None, "only reports have such a field"
        block[place.offset : place.offset + place.size] = place.write(getattr(values, name), name)
    return bytes(block)


def _write_group(name: str, kind: type[Block], entries: tuple[Block, ...]) -> list[bytes]:
    if not all(isinstance(entry, kind) for entry in entries):
        raise TypeError(f"each of {name} must be a {kind.__name__}")
    if len(entries) > GROUP_ENTRIES_MAX:
        raise ValueError(f"{name} has more than {GROUP_ENTRIES_MAX} entries")
    return [GROUP_DIMENSIONS.pack(kind.BLOCK_LENGTH, len(entries)), *map(_write_block, entries)]
