"""Compares two JSON responses, apart from their times."""

import json
import re
import time
from collections.abc import Iterator
from itertools import zip_longest

TIME = "<time>"
INDEX = re.compile(r"\[\d+\]")
ISO_TIME = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d[\d:.]*Z")
# A number counts as a time if it is this close to now, in seconds or a thousandth, millionth or billionth of them.
NEAR_S = 2 * 86_400
VALUE_CHARS_MAX = 60


def describe_difference(new: bytes, old: bytes) -> str:
    """The first difference in each field, so that an intended one hides no other. Empty if there is none."""
    new_values, old_values = (dict(flatten(json.loads(body), "$")) for body in (new, old))
    by_field: dict[str, str] = {}
    for path in new_values | old_values:
        new_value, old_value = (values.get(path, "absent") for values in (new_values, old_values))
        if new_value != old_value:
            text = f"{path} is {new_value[:VALUE_CHARS_MAX]}, and was {old_value[:VALUE_CHARS_MAX]}"
            by_field.setdefault(INDEX.sub("", path), text)
    if by_field:
        return "; ".join(by_field.values())
    moved = (path for path, old_path in zip_longest(new_values, old_values) if path != old_path)
    return next((f"{path} has moved" for path in moved), "")


def flatten(value: object, path: str) -> Iterator[tuple[str, str]]:
    if isinstance(value, dict) and value:
        for key, inner in value.items():
            yield from flatten(inner, f"{path}.{key}")
    elif isinstance(value, list) and value:
        for index, inner in enumerate(value):
            yield from flatten(inner, f"{path}[{index}]")
    else:
        yield path, TIME if is_time(value) else ISO_TIME.sub(TIME, json.dumps(value))


def is_time(value: object) -> bool:
    if not str(value).isdecimal():
        return False
    return any(abs(int(str(value)) // unit - time.time()) < NEAR_S for unit in (1, 10**3, 10**6, 10**9))
