"""Names the CPU of each generated block. A partial run can leave a page with blocks from several machines."""

import platform
import re
from collections import Counter
from collections.abc import Mapping, Sequence
from pathlib import Path

from . import page, tables

CPUINFO = Path("/proc/cpuinfo")
UNKNOWN = "unknown"
NOT_COMPARABLE = "Figures from different CPUs are not comparable."


def model() -> str:
    """Of this machine. On arm64, Linux gives no model name, so the architecture stands in."""
    found = re.search(r"^model name[ \t]*:[ \t]*(\S.*)$", CPUINFO.read_text(), re.MULTILINE)
    return " ".join(found[1].split()) if found else platform.machine()


def with_note(block: str, name: str) -> str:
    """Adds a line to the block's last paragraph, or a paragraph if the block ends with a table."""
    separator = "\n\n" if block.endswith("|") else "\n"
    return f"{block}{separator}CPU: {name}."


def of_block(main: Path, block: str) -> str:
    """The CPU that `with_note` has named in a block of either page."""
    file = page.find(main, block)
    found = file and re.search(r"^CPU: (.+)\.$", page.content(file, block), re.MULTILINE)
    return found[1] if found else UNKNOWN


def derived_table(header: Sequence[str], rows: Sequence[tuple[Sequence[str], str | None]]) -> str:
    """Each row comes with the CPU of its source, or None if it has no figure. The note names the commonest."""
    counts = Counter(name for _, name in rows if name)
    if not counts:
        return tables.table(header, (cells for cells, _ in rows))
    [(usual, _)] = counts.most_common(1)
    labelled = (cells if name in (usual, None) else [f"{cells[0]} ({name})", *cells[1:]] for cells, name in rows)
    table = tables.table(header, labelled)
    if len(counts) == 1:
        return with_note(table, usual)
    return f"{with_note(table, f'{usual}, unless a row names another')} {NOT_COMPARABLE}"


def with_summary(table: str, cpus: Mapping[str, str]) -> str:
    """For a table without room for a column. `cpus`: by the subject of a group of rows."""
    subjects: dict[str, list[str]] = {}
    for subject, name in cpus.items():
        subjects.setdefault(name, []).append(subject)
    if len(subjects) == 1:
        return with_note(table, next(iter(subjects)))
    listed = "; ".join(f"{name} for {', '.join(group)}" for name, group in subjects.items())
    return f"{with_note(table, listed)}\n{NOT_COMPARABLE}"
