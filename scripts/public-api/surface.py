"""Builds the surface from the rustdoc JSON of all crates.

The `public-api` crate renders the signatures. It sees one crate at a time and repeats an item for
each path, so this file follows re-exports across crates and gives each item one main path.
"""

import gc
import json
import re
import subprocess
import tempfile
from collections import deque
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

from listing import Surface

# What Rust 1.95 writes, and what render/Cargo.toml reads.
FORMAT_VERSION = 57
STANDARD_CRATES = {"core", "alloc", "std"}
# Names that several modules of the standard library have.
AMBIGUOUS = {"Error", "Result", "Write", "Iter", "IterMut", "IntoIter", "Ordering", "Entry"}
LISTED_AUTO_TRAITS = {"Send", "Sync"}
UNSTABLE_TRAITS = {"StructuralPartialEq", "TrivialClone"}
# A hidden method is internal, unless it was released before that rule.
RELEASED_HIDDEN_METHODS = {"without_short_ways"}
NO_ID = 2**32 - 1

Json = Any


class UnknownFormat(Exception):
    """This toolchain writes another JSON format."""


class Ref(NamedTuple):
    crate: str
    id: int


class Name(NamedTuple):
    # A string is a path outside the workspace.
    target: Ref | str
    is_deprecated: bool


def split(item: Json) -> tuple[str, Json]:
    """The kind of an item, and its details."""
    ((kind, inner),) = item["inner"].items()
    return kind, inner


def is_hidden(item: Json) -> bool:
    return {"other": "#[doc(hidden)]"} in item["attrs"]


def is_internal(item: Json) -> bool:
    """A module named so, or a macro that such a module exports: its definition is at the root."""
    return is_hidden(item) and (item["name"] == "internal" or item["name"].startswith("__"))


def is_in_compat(item: Json) -> bool:
    return bool(item["span"] and re.search(r"(^|/)compat(/|\.rs$)", item["span"]["filename"]))


def outside_path(path: list[str]) -> str:
    """Omits the modules, which are often private and change with a dependency's version."""
    if path[0] not in STANDARD_CRATES:
        return f"{path[0]}::{path[-1]}"
    return f"{path[1]}::{path[-1]}" if path[-1] in AMBIGUOUS and path[1] != "result" else path[-1]


class Workspace:
    def __init__(self, files: list[Path]) -> None:
        self.crates: dict[str, Json] = {file.stem: json.loads(file.read_bytes()) for file in files}
        self.defined: dict[tuple[str, ...], Ref] = {}
        for name, crate in self.crates.items():
            if crate["format_version"] != FORMAT_VERSION:
                raise UnknownFormat(f"rustdoc writes JSON format {crate['format_version']}, not {FORMAT_VERSION}")
            for number, summary in crate["paths"].items():
                if summary["crate_id"] == 0 and number in crate["index"]:
                    self.defined[summary["kind"], *summary["path"]] = Ref(name, int(number))
        self.main: dict[Ref, str] = {}
        self.unlisted: deque[Ref] = deque()

    def item(self, ref: Ref) -> Json:
        return self.crates[ref.crate]["index"][str(ref.id)]

    def resolve(self, crate: str, number: int) -> Ref | str:
        """The definition of what a crate refers to."""
        item = self.crates[crate]["index"].get(str(number))
        if item and item["crate_id"] == 0:
            return Ref(crate, number)
        summary = self.crates[crate]["paths"][str(number)]
        return self.defined.get((summary["kind"], *summary["path"])) or outside_path(summary["path"])

    def suffix(self, target: Ref | str) -> str:
        kind = split(self.item(target))[0] if isinstance(target, Ref) else ""
        return {"function": "()", "macro": "!"}.get(kind, "")

    def names(self, module: Ref, outer: tuple[Ref, ...] = ()) -> dict[str, Name]:
        """The public names of a module. Explicit ones hide those of a glob."""
        explicit: dict[str, Name] = {}
        globbed: dict[str, Name] = {}
        kind, content = split(self.item(module))
        for number in content["variants" if kind == "enum" else "items"]:
            ref = Ref(module.crate, number)
            item = self.item(ref)
            kind, inner = split(item)
            if kind != "use":
                if kind != "impl" and not is_internal(item):
                    explicit[item["name"] + self.suffix(ref)] = Name(ref, is_in_compat(item))
                continue
            target = inner["source"] if inner["id"] is None else self.resolve(module.crate, inner["id"])
            is_old = is_hidden(item) or is_in_compat(item)
            if not inner["is_glob"]:
                explicit[inner["name"] + self.suffix(target)] = Name(target, is_old)
            elif isinstance(target, str):
                globbed[f"*{target.replace('::', '.')}"] = Name(target, is_old)
            elif target not in outer:
                for name, found in self.names(target, (*outer, module)).items():
                    globbed[name] = Name(found.target, is_old or found.is_deprecated)
        return globbed | explicit

    def find_paths(self, surface: Surface) -> None:
        """Prefers a current path to a deprecated one, and the definition's to a re-export's."""
        definitions = {ref: "::".join(key[1:]) for key, ref in self.defined.items()}
        roots = {name: Ref(name, crate["root"]) for name, crate in self.crates.items()}
        surface.hidden_crates = {name for name, root in roots.items() if is_hidden(self.item(root))}
        waiting = [(name, Name(root, False)) for name, root in roots.items()]

        def rank(entry: tuple[str, Name]) -> tuple[bool, bool, bool, int, str]:
            path, (target, is_old) = entry
            definition = definitions.get(target, "") if isinstance(target, Ref) else ""
            is_other_crate = definition.split("::")[0] != path.split("::")[0]
            return is_old, is_other_crate, definition != path.rstrip("()!"), path.count("::"), path

        # Modules come first, because the paths of their content are the candidates of the others.
        others: list[tuple[str, Name]] = []
        while waiting or others:
            if not waiting:
                waiting, others = others, []
            waiting.sort(key=rank, reverse=True)
            for path, (target, is_old) in self.take(waiting):
                if isinstance(target, str) or target in self.main:
                    surface.aliases[path] = target if isinstance(target, str) else self.main[target]
                else:
                    self.main[target] = path
                    self.unlisted.append(target)
                    if split(self.item(target))[0] == "module":
                        for name, found in self.names(target).items():
                            entry = (f"{path}::{name}", Name(found.target, is_old or found.is_deprecated))
                            (waiting if self.is_module(found.target) else others).append(entry)
                if is_old:
                    surface.deprecated.add(path)

    def is_module(self, target: Ref | str) -> bool:
        return isinstance(target, Ref) and split(self.item(target))[0] == "module"

    def take(self, ranked: list[tuple[str, Name]]) -> list[tuple[str, Name]]:
        """One module, since it adds candidates, or else all entries. The best is the last."""
        count = 1 if self.is_module(ranked[-1][1].target) else len(ranked)
        return [ranked.pop() for _ in range(count)]

    def path(self, target: Ref | str) -> str:
        """Also lists a type that appears in a signature, but that programs cannot name."""
        if isinstance(target, str):
            return target
        if target not in self.main:
            path = f"{target.crate}::_::{self.item(target)['name']}"
            while path in self.main.values():
                path += "_"
            self.main[target] = path
            self.unlisted.append(target)
        return self.main[target]

    def with_main_paths(self, crate: str, value: Json) -> Json:
        """A copy in which each reference has its main path and no id, so it is rendered as it is."""
        if isinstance(value, list):
            return [self.with_main_paths(crate, entry) for entry in value]
        if not isinstance(value, dict):
            return value
        copy = {key: self.with_main_paths(crate, entry) for key, entry in value.items()}
        if copy.keys() == {"path", "id", "args"}:
            is_known = str(value["id"]) in self.crates[crate]["paths"]
            path = self.path(self.resolve(crate, value["id"])) if is_known else value["path"]
            copy |= {"path": path, "id": NO_ID}
        return copy

    def is_unlisted(self, crate: str, path: Json) -> bool:
        """Whether a reference is to something that the workspace does not export."""
        if str(path["id"]) not in self.crates[crate]["paths"]:
            return True
        target = self.resolve(crate, path["id"])
        if isinstance(target, str):
            return target.split("::")[0] in self.crates
        return target not in self.main


class Facts:
    """Collects the facts of items, with placeholders for signatures until those are rendered."""

    def __init__(self, workspace: Workspace) -> None:
        self.workspace = workspace
        self.index: list[Json] = []
        self.listed: list[int] = []

    def add(self, ref: Ref, name: str | None, **changes: Json) -> int:
        """Adds an item without its members to the crate that is rendered."""
        item = self.workspace.item(ref)
        kind, inner = split(item)
        members = ("items", "impls", "variants", "implementations", "provided_trait_methods")
        if isinstance(inner, dict):
            inner = inner | {key: [] for key in members if key in inner} | changes
        attributes = [it for it in item["attrs"] if isinstance(it, dict) and "repr" in it]
        inner = self.workspace.with_main_paths(ref.crate, inner)
        plain: dict[str, Json] = {"id": len(self.index), "span": None, "docs": None, "links": {}}
        self.index.append(item | plain | {"name": name, "attrs": attributes, "inner": {kind: inner}})
        return len(self.index) - 1

    def signature(self, ref: Ref, name: str | None = None, **changes: Json) -> str:
        self.listed.append(self.add(ref, name or self.workspace.item(ref)["name"], **changes))
        return f"@{self.listed[-1]}@"

    def fields(self, ref: Ref, shape: Json) -> tuple[str, list[str], bool]:
        """Of a struct or a variant: its brackets, its public fields, and whether it is closed."""
        is_closed = "non_exhaustive" not in self.workspace.item(ref)["attrs"]
        if isinstance(shape, str):
            return "", [], is_closed
        if "tuple" in shape:
            brackets, numbers, has_private = "()", shape["tuple"], None in shape["tuple"]
        else:
            (named,) = shape.values()
            brackets, numbers, has_private = "{}", named["fields"], named["has_stripped_fields"]
        refs = (Ref(ref.crate, number) for number in numbers if number is not None)
        fields = [self.signature(field) for field in refs if not is_hidden(self.workspace.item(field))]
        return brackets, fields, is_closed and not has_private and len(fields) == len(numbers)

    def of(self, ref: Ref) -> Iterator[str]:
        item = self.workspace.item(ref)
        kind, inner = split(item)
        yield self.signature(ref, "Self", **({"kind": "unit"} if kind == "struct" else {}))
        if kind == "struct":
            brackets, fields, is_closed = self.fields(ref, inner["kind"])
            if is_closed:
                yield f"closed {brackets}".strip()
            yield from fields
        elif kind == "enum":
            if "non_exhaustive" not in item["attrs"]:
                yield "closed"
            for number in inner["variants"]:
                yield from self.of_variant(Ref(ref.crate, number))
        elif kind == "trait":
            yield from self.of_trait(ref, inner)

    def of_variant(self, ref: Ref) -> Iterator[str]:
        item = self.workspace.item(ref)
        brackets, fields, is_closed = self.fields(ref, split(item)[1]["kind"])
        variant = f"variant {self.signature(ref, kind='plain')}"
        if is_closed:
            yield f"{variant} {brackets[0]}{', '.join(fields)}{brackets[1]}" if brackets else variant
        else:
            yield f"{variant} .."
            yield from (f"in {item['name']}: {field}" for field in fields)

    def of_trait(self, ref: Ref, trait: Json) -> Iterator[str]:
        if trait["is_dyn_compatible"]:
            yield "dyn"
        for number in trait["items"]:
            member = Ref(ref.crate, number)
            kind, inner = split(self.workspace.item(member))
            yield self.signature(member)
            if not inner[{"function": "has_body", "assoc_const": "value", "assoc_type": "type"}[kind]]:
                yield f"requires {self.workspace.item(member)['name']}"

    def of_impl(self, ref: Ref) -> Iterator[str]:
        item = self.workspace.item(ref)
        impl = split(item)[1]
        members = [Ref(ref.crate, number) for number in impl["items"]]
        if impl["trait"] is None:
            arguments = json.dumps(impl["for"].get("resolved_path", {}).get("args"))
            # Methods of a type with type parameters may exist only for some arguments.
            prefix = f"{self.signature(ref)}: " if '"type"' in arguments or '"const"' in arguments else ""
            for member in members:
                method = self.workspace.item(member)
                if not is_hidden(method) or method["name"] in RELEASED_HIDDEN_METHODS:
                    yield prefix + self.signature(member)
            return
        name = impl["trait"]["path"].split("::")[-1]
        if impl["is_negative"] or name in UNSTABLE_TRAITS or (impl["is_synthetic"] and name not in LISTED_AUTO_TRAITS):
            return
        generics = impl["generics"]
        if all("lifetime" in parameter["kind"] for parameter in generics["params"]):
            generics = generics | {"where_predicates": []}  # They hold, and zerocopy adds one for each field.
        header = self.signature(ref, is_synthetic=False, is_unsafe=False, generics=generics)
        yield header
        if "automatically_derived" not in item["attrs"]:
            types = (member for member in members if split(self.workspace.item(member))[0] == "assoc_type")
            yield from (f"{header}: {self.signature(member)}" for member in types)

    def render(self, renderer: Path) -> dict[str, str]:
        """The signatures by their placeholders."""
        template = next(iter(self.workspace.crates.values()))
        module = {"module": {"is_crate": True, "items": self.listed, "is_stripped": False}}
        root = self.index[0] | {"id": len(self.index), "name": "ROOT", "attrs": [], "inner": module}
        index = {item["id"]: item for item in [*self.index, root]}
        crate = template | {"root": root["id"], "index": index, "paths": {}, "external_crates": {}}
        with tempfile.NamedTemporaryFile("w", suffix=".json") as file:
            file.write(json.dumps(crate))
            file.flush()
            lines = subprocess.run([renderer, file.name], check=True, text=True, stdout=subprocess.PIPE).stdout
        rows = (line.split("\t") for line in lines.splitlines())
        return {f"@{number}@": re.sub(r"\bpub |ROOT::", "", text) for number, text in rows}


def references(value: Json) -> Iterator[Json]:
    if isinstance(value, dict) and value.keys() == {"path", "id", "args"}:
        yield value
    for entry in value.values() if isinstance(value, dict) else value if isinstance(value, list) else ():
        yield from references(entry)


def impls(workspace: Workspace) -> Iterator[tuple[Ref, Ref]]:
    """Each impl that programs can use, after the first of the workspace's items that it names."""
    for name, crate in workspace.crates.items():
        for item in crate["index"].values():
            kind, impl = split(item)
            if kind != "impl" or item["crate_id"] != 0 or impl["blanket_impl"]:
                continue
            named = list(references([impl["for"], impl["trait"]]))
            if not any(workspace.is_unlisted(name, path) for path in named):
                targets = (workspace.resolve(name, path["id"]) for path in named)
                if owner := next((target for target in targets if isinstance(target, Ref)), None):
                    yield owner, Ref(name, item["id"])


def compact(path: str, facts: list[str]) -> list[str]:
    """Writes `Self` for the item, and joins the plain trait impls in one line."""
    own = re.compile(rf"(?<![\w:]){re.escape(path)}(?![\w:])")
    declaration, *others = (own.sub("Self", fact) for fact in facts)
    plain = re.compile(r"impl(?:<'\w+(?:, '\w+)*>)? ([\w:]+) for Self(?:<'\w+(?:, '\w+)*>)?")
    traits = sorted(found[1] for fact in others if (found := plain.fullmatch(fact)))
    others = sorted({fact for fact in others if not plain.fullmatch(fact)})
    return [declaration, *others, *([f"is {' + '.join(traits)}"] if traits else [])]


def build(files: list[Path], renderer: Path) -> Surface:
    gc.disable()  # It would take most of the time, and free nothing.
    workspace, surface = Workspace(files), Surface()
    workspace.find_paths(surface)
    facts, done = Facts(workspace), set[Ref]()
    found: dict[Ref, list[str]] = {}
    while workspace.unlisted:
        while workspace.unlisted:
            ref = workspace.unlisted.popleft()
            found[ref] = list(facts.of(ref))
        for owner, impl in list(impls(workspace)):
            if impl not in done:
                done.add(impl)
                found[owner] += facts.of_impl(impl)
    signatures = facts.render(renderer)
    for ref, templates in found.items():
        path = workspace.main[ref]
        surface.items[path] = compact(path, [re.sub(r"@\d+@", lambda it: signatures[it[0]], it) for it in templates])
    return surface
