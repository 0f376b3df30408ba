"""Protobuf without a schema. A keyword argument such as `key_1` stands for the field with the number 1."""
import functools
from collections.abc import Iterator
from typing import Any

VARINT, FIXED64, BYTES = 0, 1, 2


def varint(number: int) -> bytes:
    out = bytearray()
    while number >= 0x80:
        out.append(number & 0x7F | 0x80)
        number >>= 7
    out.append(number)
    return bytes(out)


@functools.cache
def tag(name: str, kind: int) -> bytes:
    return varint(int(name.rpartition("_")[2]) << 3 | kind)


def message(**values: int | bytes) -> bytes:
    """Messages can be concatenated, which merges them and appends to their repeated fields."""
    return b"".join([tag(name, VARINT) + varint(value) if isinstance(value, int) else
                     tag(name, BYTES) + varint(len(value)) + value for name, value in values.items()])


def read_varint(data: bytes, at: int) -> tuple[int, int]:
    number = shift = 0
    while data[at] >= 0x80:
        number |= (data[at] & 0x7F) << shift
        shift += 7
        at += 1
    return number | data[at] << shift, at + 1


def each_field(data: bytes) -> Iterator[tuple[int, Any]]:
    """Yields numbers and values. Nested messages and fixed64 values stay bytes."""
    at = 0
    while at < len(data):
        key, at = read_varint(data, at)
        value, at = (8, at) if key & 7 == FIXED64 else read_varint(data, at)
        if key & 7 == VARINT:
            yield key >> 3, value
        else:
            yield key >> 3, data[at:at + value]
            at += value


def fields(data: bytes) -> dict[int, Any]:
    """Returns the last value of each field."""
    return dict(each_field(data))


def merged_fields(data: bytes) -> dict[int, Any]:
    """Like fields(), for a sender that writes a nested message in several parts."""
    return {number: b"".join(repeated(data, number)) if isinstance(value, bytes) else value
            for number, value in fields(data).items()}


def repeated(data: bytes, number: int) -> list[Any]:
    return [value for found, value in each_field(data) if found == number]
