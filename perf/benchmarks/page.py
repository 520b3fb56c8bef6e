"""The generated blocks of a Markdown page, each between two marker lines."""

import re
from collections.abc import Iterable
from pathlib import Path

from .processes import fail

END = "<!-- end -->"
# Beside the main page; it has the blocks that the main page lacks.
SERVICES = "performance-services.md"


def check(page: Path, names: Iterable[str]) -> None:
    text = read(page)
    for name in names:
        locate(page, text, name)


def has(page: Path, name: str) -> bool:
    return page.exists() and f"<!-- generated: {name} -->" in read(page)


def find(main: Path, name: str) -> Path | None:
    """The one of both pages that has the block."""
    return next((page for page in (main, main.with_name(SERVICES)) if has(page, name)), None)


def has_table(page: Path, name: str) -> bool:
    return has(page, name) and "\n|" in content(page, name)


def content(page: Path, name: str) -> str:
    text = read(page)
    start, end = locate(page, text, name)
    return text[start:end]


def replace(page: Path, name: str, content: str) -> None:
    """Reads the page again, so that edits made during the measurement are kept."""
    text = read(page)
    start, end = locate(page, text, name)
    page.write_text(f"{text[:start]}\n\n{content}\n\n{text[end:]}", encoding="utf-8")


def add_note(page: Path, name: str, note: str) -> None:
    """Appends a paragraph to a block, unless the block has it."""
    block = content(page, name)
    if note not in block:
        replace(page, name, f"{block.strip()}\n\n{note}")


def rows(page: Path, name: str) -> list[dict[str, str]]:
    """The rows of a block's first table, by column heading."""
    if not (found := all_tables(page, name)):
        fail(f"the block `{name}` of {page} has no table", f"measure it with --only {name}")
    return found[0]


def all_tables(page: Path, name: str) -> list[list[dict[str, str]]]:
    tables = []
    for found in re.finditer(r"(^\|.*\n)+", content(page, name), re.MULTILINE):
        header, _, *body = ([cell.strip() for cell in line.split("|")[1:-1]] for line in found[0].splitlines())
        tables.append([dict(zip(header, row, strict=True)) for row in body])
    return tables


def read(page: Path) -> str:
    try:
        return page.read_text(encoding="utf-8")
    except OSError as error:
        fail(f"cannot read {page}: {error.strerror}", "give --page an existing Markdown file")


def locate(page: Path, text: str, name: str) -> tuple[int, int]:
    """The offsets of a block's content."""
    marker = f"<!-- generated: {name} -->"
    starts = [found.end() for found in re.finditer(f"^{re.escape(marker)}$", text, re.MULTILINE)]
    if len(starts) != 1:
        fail(f"{page} has {len(starts)} lines `{marker}`", f"give it exactly one, followed by a line `{END}`")
    following = re.compile(r"^<!-- (end|generated: .*) -->$", re.MULTILINE).search(text, starts[0])
    if following is None or following[0] != END:
        fail(f"the block `{name}` of {page} has no end marker", f"add a line `{END}` after `{marker}`")
    return starts[0], following.start()
