"""The public surface of the workspace, and its text form.

An item is listed once, under its main path, followed by its indented facts. `Self` is the item.
Every other path is a `use` line; `old` marks a deprecated one. A function's path ends with `()`,
because a module may have the same name.

    engine::state::book::Match
        struct Self
        closed                      programs can construct or match it, so it must not grow
        lots: i64
    use engine::book::Match = engine::state::book::Match old
"""

from dataclasses import dataclass, field

HEADER = "# The public API of the libraries. Written by `scripts/api --update`; see docs/libraries.md.\n"
INDENT = "    "


@dataclass
class Surface:
    # The facts of each item, by its main path. The first is its declaration.
    items: dict[str, list[str]] = field(default_factory=dict)
    # Main paths by other paths.
    aliases: dict[str, str] = field(default_factory=dict)
    deprecated: set[str] = field(default_factory=set)
    # The crates that are hidden as a whole, because they are parts of the programs.
    hidden_crates: set[str] = field(default_factory=set)

    def is_in_library(self, path: str) -> bool:
        return path.partition("::")[0] not in self.hidden_crates

    def of_libraries(self) -> "Surface":
        """The items that the libraries define or re-export."""
        aliases = {path: target for path, target in self.aliases.items() if self.is_in_library(path)}
        exported = set(aliases.values())
        items = {path: facts for path, facts in self.items.items() if self.is_in_library(path) or path in exported}
        return Surface(items, aliases, self.deprecated)

    def names(self) -> dict[str, dict[str, str]]:
        """The content of each module: main paths by name. The crates are in the module ""."""
        modules: dict[str, dict[str, str]] = {}
        for path, target in ({path: path for path in self.items} | self.aliases).items():
            module, _, name = path.rpartition("::")
            modules.setdefault(module, {})[name] = target
        return modules

    def text(self) -> str:
        entries = {path: "\n".join([path, *(INDENT + fact for fact in facts)]) for path, facts in self.items.items()}
        for path, target in self.aliases.items():
            entries[path] = f"use {path} = {target}" + (" old" if path in self.deprecated else "")
        return HEADER + "".join(entries[path] + "\n" for path in sorted(entries, key=lambda it: it.split("::")))


def parse(text: str) -> Surface:
    surface, facts = Surface(), list[str]()
    for line in text.splitlines()[1:]:
        if line.startswith(INDENT):
            facts.append(line.removeprefix(INDENT))
        elif line.startswith("use "):
            _, path, _, target, *marks = line.split(" ")
            surface.aliases[path] = target
            if marks:
                surface.deprecated.add(path)
        else:
            facts = surface.items[line] = []
    return surface
