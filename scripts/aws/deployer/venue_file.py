"""Reads the operator's venue.toml, and relates messages about the hosts' version of it to the operator's lines."""

import re
import tomllib
from collections import Counter
from pathlib import Path

from agent.configuration import PORTS, SET_BY_HOSTS, Table
from agent.system import Failure

EDITED_TABLES = {"host", "feed", *SET_BY_HOSTS, *(name for name, _ in PORTS)}
Position = tuple[str, int, str]
"""A table's header, how often it has occurred, and a key. The key of the header's own line is empty."""


def read(file: Path) -> tuple[str, Table]:
    """Like `portcullis`, it accepts a byte order mark."""
    try:
        text = file.read_text(encoding="utf-8-sig")
        venue = tomllib.loads(text)
    except OSError as error:
        fix = "name the configuration; docs/examples/empty-venue.toml is one to begin with"
        raise Failure(f"{file}: {error.strerror}\n  fix: {fix}") from error
    except UnicodeError as error:
        raise Failure(f"{file} is not UTF-8\n  fix: save it with that encoding") from error
    except ValueError as error:
        raise Failure(f"{file}: {error}\n  fix: correct the TOML syntax there") from error
    for name in sorted(EDITED_TABLES):
        if not isinstance(venue.get(name, {}), dict):
            raise Failure(f"{file}: `{name}` must be one table\n  fix: begin it with [{name}]")
    for name in ("session", "instrument", "partition"):
        tables = venue.get(name, [])
        if not isinstance(tables, list) or not all(isinstance(one, dict) for one in tables):
            raise Failure(f"{file}: `{name}` must be a list of tables\n  fix: begin each with [[{name}]]")
    return text, venue


def relocate(message: str, checked: str, original: str) -> str:
    """Replaces the line number in a message about `checked`. It goes if `original` has no such line."""

    def replacement(found: re.Match[str]) -> str:
        position = positions(checked).get(int(found[1]))
        numbers = [number for number, one in positions(original).items() if one == position]
        return f"line {numbers[0]}: " if numbers else ""

    return re.sub(r"\bline (\d+): ", replacement, message)


def positions(text: str) -> dict[int, Position]:
    found, header, counts = {}, "", Counter[str]()
    for number, line in enumerate(text.split("\n"), 1):
        if table := re.match(r"\s*\[\[?\s*([\w.]+)\s*\]", line):
            header = table[1]
            counts[header] += 1
            found[number] = (header, counts[header], "")
        elif key := re.match(r'\s*"?([\w-]+)"?\s*=', line):
            found[number] = (header, counts[header], key[1])
    return found


def durability_warning(venue: Table) -> str:
    """Empty if every partition commits to its disk. A `[[partition]]` table can override the top level."""
    hosts = [venue.get("host", {}) | table.get("host", {}) for table in [venue, *venue.get("partition", [])]]
    if not (levels := sorted({host.get("durability", "disk") for host in hosts} - {"disk"})):
        return ""
    return (
        f"warning: with durability {' and '.join(levels)}, two hosts that fail together can lose acknowledged orders,"
        " and trading does not resume when they are replaced\n"
        '  fix: set host.durability = "disk", or see "Durability" in docs/aws.md'
    )
