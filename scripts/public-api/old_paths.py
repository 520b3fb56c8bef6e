"""Finds deprecated paths in our own code. rustc ignores `#[deprecated]` on a re-export."""

import re
from collections.abc import Iterator
from pathlib import Path

from listing import Surface

# Comments, strings, and the re-exports that define the deprecated paths.
IGNORED = re.compile(r"""//.*|'"'|"(?:[^"\\]|\\[\s\S])*"|#\[doc\(hidden\)\]\s*(?:#\[.*\s*)*pub use [^;]*;""")
USE = re.compile(r"\buse\s([^;]*);")
PATH = re.compile(r"(?<![\w:])(?:::)?\w+(?:::\w+)+")
# A test of the deprecated items says so.
EXEMPT = "allow(deprecated"


def imports(tree: str) -> Iterator[tuple[str, list[str]]]:
    """The local names and the paths in a `use` tree."""
    outer: list[list[str]] = [[]]
    path: list[str] = []
    for token in [*re.findall(r"\w+(?:\s+as\s+\w+)?|[{},]", tree), ","]:
        if token == "{":
            outer.append(outer[-1] + path)
        elif token not in "},":
            path.append(token)
            continue
        elif path:
            whole = outer[-1] + [*path[:-1], path[-1].split()[0]]
            whole = whole[:-1] if whole[-1] == "self" else whole
            yield path[-1].split()[-1] if " as " in path[-1] else whole[-1], whole
        if token == "}":
            outer.pop()
        path = []


def paths_in(code: str, module: list[str]) -> Iterator[list[str]]:
    """The absolute paths in a file. `module` is empty outside a library."""
    code = IGNORED.sub("", code)
    imported = [entry for tree in USE.findall(code) for entry in imports(tree)]
    local = dict(imported)
    inline = [path.removeprefix("::").split("::") for path in PATH.findall(USE.sub("", code))]
    for first, *rest in [path for _, path in imported] + inline:
        first, *rest = local.get(first, [first]) + rest
        yield {"crate": module[:1] or [""], "self": module or [""], "super": module[:-1] or [""]}.get(
            first, [first]
        ) + rest


def module_of(file: Path, libraries: dict[str, Path]) -> list[str]:
    for crate, root in libraries.items():
        if root.parent in file.parents and file.name != "main.rs":
            parts = file.relative_to(root.parent).with_suffix("").parts
            return [crate, *(parts[:-1] if parts[-1] in ("mod", "lib") else parts)]
    return []


def find(surface: Surface, files: list[Path], libraries: dict[str, Path]) -> Iterator[tuple[Path, str]]:
    """Each file with a deprecated path that it uses. `libraries` has the root file of each crate."""
    names = surface.names()
    for file in files:
        code, module = file.read_text(), module_of(file, libraries)
        if (EXEMPT in code and not module) or module[1:2] == ["compat"]:
            continue
        found = set[str]()
        for path in paths_in(code, module):
            at = ""
            for segment in path:
                name = segment if segment in names.get(at, {}) else f"{segment}()"
                if name not in names.get(at, {}):
                    break
                if f"{at}::{name}" in surface.deprecated:
                    found.add(f"{at}::{name}")
                    break
                at = names[at][name]
        yield from ((file, path) for path in sorted(found))
