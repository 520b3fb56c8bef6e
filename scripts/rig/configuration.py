"""Edits and writes a venue's configuration."""

import json
import os
import re
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from .failure import require
from .programs import run

# Replaces `239.255.42.` of the demo's multicast groups, so that the feed disturbs no other venue.
# scripts/tools/test-examples makes the same choice.
OWN_GROUPS = f"239.{1 + os.getpid() // 256 % 64}.{os.getpid() % 256}."


def demo_configuration(program: Path, *options: str) -> str:
    """Like the built-in demo, it reopens at once after an outage."""
    text = run(program, "serve", "--print-config", *options) + "\n"
    return with_replacements(text, {r"^\[venue\].*": r"\g<0>\nreopen_ms = 0"})


def hash_password(program: Path, password: str) -> str:
    return run(program, "hash-password", stdin=password)


def with_replacements(text: str, replacements: Mapping[str, str]) -> str:
    """Replaces regular expressions, in their order. Each of them must occur."""
    for pattern, replacement in replacements.items():
        text, count = re.subn(pattern, replacement, text, flags=re.MULTILINE)
        require(count, f"the configuration has no {pattern}")
    return text


def with_settings(text: str, settings: Mapping[str, object]) -> str:
    """Gives each key its value, in TOML syntax, in all tables that have the key."""
    for key, value in settings.items():
        text = re.sub(rf"(?m)^{key} = .*", f"{key} = {value}", text)
    return text


def as_toml(config: Mapping[str, Any]) -> str:
    return "".join(f"{table} = {_inline(value)}\n" for table, value in config.items())


def _inline(value: Any) -> str:
    if isinstance(value, dict):
        return "{ " + ", ".join(f"{json.dumps(key)} = {_inline(inner)}" for key, inner in value.items()) + " }"
    if isinstance(value, list):
        return f"[{', '.join(map(_inline, value))}]"
    return json.dumps(value, ensure_ascii=False)
