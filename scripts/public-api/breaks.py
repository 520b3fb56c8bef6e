"""Finds what breaks a program that was written against an earlier surface."""

import re
from collections.abc import Iterator
from typing import NamedTuple

from listing import Surface

PATH = re.compile(r"\w+(?:::\w+)+")
MEMBER = re.compile(r"variant (\w+)|(\w+): ")
# The list of an enum's values, which grows with the enum.
ALL_VALUES = re.compile(r"const ALL: \[Self; (\d+)\]")
UNNAMED = "::_::"
# The types without a path in a release that cannot be found by their name.
RENAMED = {
    "admin::_::AdminCommand": "admin::command::Command",
    "admin::_::AdminOperation": "admin::envelope::Operation",
    "admin::_::AdminRequest": "admin::envelope::Request",
}


class Break(NamedTuple):
    path: str
    problem: str
    # Releases until 0.3.0 had some breaks of this kind.
    is_growth: bool = False


def aliased(surface: Surface, path: str) -> str | None:
    """What a type alias without parameters stands for."""
    declaration = surface.items.get(path, [""])[0]
    return declaration.removeprefix("type Self = ") if declaration.startswith("type Self = ") else None


def expanded(surface: Surface, text: str) -> str:
    def expand(found: re.Match[str]) -> str:
        target = aliased(surface, found[0])
        return expanded(surface, target) if target else found[0]

    return PATH.sub(expand, text)


def stand_in(old: Surface, before: str, new: Surface, after: str) -> str:
    """A type alias can replace a struct with named fields. It offers no constructor or variants."""
    facts = old.items.get(before, [""])
    if "struct Self" in facts[0] and not {"closed", "closed ()"} & set(facts):
        return expanded(new, after) if expanded(new, after) in new.items else after
    return after


def follow_paths(old: Surface, new: Surface, moved: dict[str, str]) -> Iterator[Break]:
    """Follows each old path in both surfaces, and notes the new main paths in `moved`."""
    old_names, new_names = old.names(), new.names()
    waiting, seen = [("", "", "")], {("", "")}
    for prefix, old_module, new_module in waiting:
        for name, before in old_names.get(old_module, {}).items():
            path, after = prefix + name, new_names.get(new_module, {}).get(name)
            if after is None:
                yield Break(path, "is gone")
                continue
            after = stand_in(old, before, new, after)
            if before not in old.items or after not in new.items:
                if before != after:
                    yield Break(path, f"was {before}, and is {after}")
            elif old.items[before][0] == "mod Self" and new.items[after][0] == "mod Self":
                if (before, after) not in seen:
                    seen.add((before, after))
                    waiting.append((f"{path}::", before, after))
            elif moved.setdefault(before, after) != after:
                yield Break(path, f"is no longer the same item as {moved[before]}")
    for path in old.items:
        if UNNAMED in path and (successor := successor_of_unnamed(path, new)):
            moved[path] = successor


def successor_of_unnamed(path: str, new: Surface) -> str | None:
    """Today's main path of a type that a release had in a signature, but under no path."""
    if path in new.items:
        return path
    crate, _, name = path.partition(UNNAMED)
    namesakes = [it for it in new.items if it.startswith(f"{crate}::") and it.endswith(f"::{name}")]
    return namesakes[0] if len(namesakes) == 1 else RENAMED.get(path)


def mentioned_paths(surface: Surface) -> set[str]:
    """The paths in signatures whose items this surface lacks."""
    paths = {path for facts in surface.items.values() for fact in facts for path in PATH.findall(fact)}
    return paths - surface.items.keys()


def resolve_mentioned(old: Surface, new: Surface) -> dict[str, str]:
    """Today's main paths of the items of hidden crates that the libraries' signatures mention."""
    names = new.names()
    resolved = {}
    for path in mentioned_paths(old):
        target = ""
        for segment in path.split("::"):
            target = names.get(target, {}).get(segment, "?")
        if target != "?":
            resolved[path] = expanded(new, target)
    return resolved


def unguarded_types(releases: list[Surface], new: Surface) -> list[str]:
    """The types of hidden crates that a library's signature has, but no listing."""
    guarded: set[str] = set()
    for release in releases:
        moved: dict[str, str] = {}
        list(follow_paths(release, new, moved))
        guarded |= set(moved.values())
    return sorted(path for path in mentioned_paths(new.of_libraries()) - guarded if not new.is_in_library(path))


def facts_of(surface: Surface, path: str, own: str, moved: dict[str, str]) -> set[str]:
    """The facts of an item, comparable across moves and type aliases."""
    facts: set[str] = set()
    for fact in surface.items[path]:
        fact = PATH.sub(lambda found: moved.get(found[0], found[0]), expanded(surface, fact))
        fact = PATH.sub(lambda found: "Self" if found[0] == own else found[0], fact)
        facts |= {f"is {name}" for name in fact[3:].split(" + ")} if fact.startswith("is ") else {fact}
    return facts


def has_longer_list(fact: str, after: set[str]) -> bool:
    before = ALL_VALUES.fullmatch(fact)
    lengths = [int(found[1]) for it in after if (found := ALL_VALUES.fullmatch(it))]
    return before is not None and any(length > int(before[1]) for length in lengths)


def compare(path: str, before: set[str], after: set[str]) -> Iterator[Break]:
    # A function may become `const`, and a required method may gain a default.
    offered = after | {fact.replace("const fn ", "fn ", 1) for fact in after}
    # A struct without a promised layout may get one (The Cargo Book, "SemVer Compatibility").
    offered |= {"struct Self"} if "#[repr(C)] struct Self" in after else set()
    for fact in sorted(before - offered):
        if has_longer_list(fact, after):
            yield Break(f"{path}::ALL", "has grown", is_growth=True)
        elif not fact.startswith("requires "):
            is_closed = fact.split(" ")[0] == "closed"
            yield Break(path, "can no longer be constructed or matched in full" if is_closed else f"lost `{fact}`")
    members = {found[1] or found[2] for fact in before if (found := MEMBER.match(fact))}
    is_closed = any(fact.split(" ")[0] == "closed" for fact in before)
    for fact in sorted(after - before):
        if fact.startswith("requires "):
            yield Break(f"{path}::{fact.removeprefix('requires ')}", "is a new required item of its trait")
        elif is_closed and (found := MEMBER.match(fact)) and (name := found[1] or found[2]) not in members:
            yield Break(f"{path}::{name}", "is new in a closed type", is_growth=True)


def find(old: Surface, new: Surface) -> list[Break]:
    moved: dict[str, str] = {}
    found = list(follow_paths(old, new, moved))
    renamed = resolve_mentioned(old, new) | moved
    for before, after in moved.items():
        promised = facts_of(old, before, after, renamed)
        if UNNAMED in before:
            # Without a path, a program can neither construct nor match the type.
            promised = {fact for fact in promised if fact.split(" ")[0] not in ("closed", "variant")}
        found += compare(before, promised, facts_of(new, after, after, {}))
    return sorted(found)
