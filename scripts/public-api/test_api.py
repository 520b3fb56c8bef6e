"""Plants each kind of break in a workspace of two small crates. Run by `scripts/api --test`."""

import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import surface

API = Path(__file__).resolve().parent.parent / "api"
GROWN = "scripts/public-api/released/grown-until-0.3.0.txt"

# What is released, what replaces it, and how the report begins.
BREAKS = [
    ("pub fn gone() {}", "", "gone() is gone"),
    ("pub fn takes(_: u32) {}", "pub fn takes(_: i64) {}", "takes() lost `fn Self(u32)`"),
    ("pub const fn early() {}", "pub fn early() {}", "early() lost `const fn Self()`"),
    ("pub const MAX: u32 = 1;", "pub const MAX: i64 = 1;", "MAX lost `const Self: u32`"),
    ("pub type Ticks = u32;", "pub type Ticks = i64;", "Ticks lost `type Self = u32`"),
    ("pub struct A { pub a: u8 }", "pub struct A { pub a: i8 }", "A lost `a: u8`"),
    ("pub struct B { pub a: u8 }", "pub struct B { pub a: u8, pub b: u8 }", "B::b is new in a closed type"),
    ("pub struct C { pub a: u8 }", "pub struct C { pub a: u8, b: u8 }", "C can no longer be constructed"),
    ("pub struct D(pub u8);", "pub struct D(pub u8, pub u8);", "D::1 is new in a closed type"),
    ("pub enum E { A }", "pub enum E { A, B }", "E::B is new in a closed type"),
    ("pub enum F { A }", "#[non_exhaustive] pub enum F { A }", "F can no longer be constructed"),
    ("pub enum G { A { a: u8 } }", "pub enum G { A { a: u8, b: u8 } }", "G lost `variant A {a: u8}`"),
    ("pub trait H {}", "pub trait H { fn more(&self); }", "H::more is a new required item"),
    ("pub trait I { fn a(&self) {} }", "pub trait I { fn a(&self); }", "I::a is a new required item"),
    ("pub trait J {}", "pub trait J { fn of<T>(&self) {} }", "J lost `dyn`"),
    ("pub struct K; impl K { pub fn a(&self) {} }", "pub struct K;", "K lost `fn a(&self)`"),
    ("#[derive(Clone)] pub struct L;", "pub struct L;", "L lost `is Clone`"),
    ("pub struct M(u8);", "pub struct M(std::cell::Cell<u8>);", "M lost `is Sync`"),
    ("#[doc(hidden)] pub use base::Shared as Old;", "", "Old is gone"),
    ("pub use base::tools;", "pub mod tools {}", "tools::tool() is gone"),
    ("pub use base::Shared;", "pub struct Shared;", "Shared is no longer the same item"),
    ("pub enum N { A }", "pub enum N2 { A } pub type N = N2;", "N lost `enum Self`"),
    (
        "mod o { pub struct O(pub u8); } pub fn o() -> o::O { o::O(0) }",
        "mod o { pub struct O(pub i8); } pub fn o() -> o::O { o::O(0) }",
        "_::O lost `0: u8`",
    ),
]
# What is released, and a change that every program survives.
COMPATIBLE = [
    ("pub struct Laid { pub a: u8 }", "#[repr(C)] pub struct Laid { pub a: u8 }"),
    ("pub struct Moved(pub u8); pub fn make() -> Moved { Moved(0) }",
     "pub use base::Moved; pub fn make() -> Moved { Moved(0) }"),
    ("pub mod before { pub fn f(_: u8) {} }",
     "pub mod after { pub fn f(_renamed: u8) {} } #[doc(hidden)] pub use after as before;"),
    ("pub struct Former { pub a: u8 }", "pub struct Renamed { pub a: u8 } pub type Former = Renamed;"),
    ("pub fn lots(_: i64) {}", "pub type Lots = i64; pub const fn lots(_: Lots) {}"),
    ("#[non_exhaustive] pub enum Open { A }", "#[non_exhaustive] pub enum Open { A, B }"),
    ("pub struct Opaque { a: u8 }", "pub struct Opaque { a: u8, pub b: u8 }"),
    ("pub trait Port { fn a(&self); }", "pub trait Port { fn a(&self) {} fn b(&self) {} }"),
    ("#[doc(hidden)] pub mod internal { pub fn a() {} }", "#[doc(hidden)] pub mod internal { pub fn b() {} }"),
    ("pub struct Rig; impl Rig { #[doc(hidden)] pub fn internal() {} }", "pub struct Rig;"),
]
BASE = "pub struct Shared; pub mod tools { pub fn tool() {} }"
BASE_AFTER_MOVE = BASE + " pub struct Moved(pub u8);"


class Api(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        package = '[package]\nname = "{}"\nedition = "2024"\n'
        self.write("Cargo.toml", '[workspace]\nresolver = "3"\nmembers = ["base", "top"]\npackage.version = "1.0.0"\n')
        self.write("base/Cargo.toml", package.format("base"))
        self.write("top/Cargo.toml", package.format("top") + '[dependencies]\nbase.path = "../base"\n')
        self.write("base/src/lib.rs", BASE)
        self.write("top/src/lib.rs", "")
        self.listing = self.root / "scripts/public-api/listing.txt"
        self.listing.parent.mkdir(parents=True)
        subprocess.run(["cargo", "generate-lockfile", "--quiet", "--offline"], cwd=self.root, check=True)

    def write(self, name: str, text: str) -> None:
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def api(self, source: str, *options: str) -> list[str]:
        """The problems with this source of the crate `top`."""
        self.write("top/src/lib.rs", f"#![allow(dead_code)]\n{source}")
        done = subprocess.run([API, "--workspace", self.root, *options], text=True, capture_output=True)
        if done.returncode == 75:
            print(done.stderr, file=sys.stderr, end="", flush=True)
            self.doCleanups()
            os._exit(75)
        problems = done.stderr.splitlines() if done.returncode else []
        self.assertEqual(done.returncode, 1 if problems else 0, done.stderr)
        return problems

    def test_each_break_is_found_and_cannot_be_accepted(self) -> None:
        self.assertEqual(self.api("\n".join(case[0] for case in BREAKS), "--release"), [])
        released, broken = self.listing.read_text(), "\n".join(case[1] for case in BREAKS)
        problems = self.api(broken, "--update")
        for _, _, report in BREAKS:
            self.assertTrue(any(it.startswith(f"break: top::{report}") for it in problems), (report, problems))
        self.assertEqual(self.listing.read_text(), released)
        self.listing.write_text("")
        self.assertEqual(self.api(broken, "--release"), problems, "the release still has the items")

    def test_a_compatible_change_needs_an_update_and_is_then_promised(self) -> None:
        before, after = ("\n".join(sources) for sources in zip(*COMPATIBLE, strict=True))
        self.assertEqual(self.api(before, "--release"), [])
        self.write("base/src/lib.rs", BASE_AFTER_MOVE)
        problems = self.api(after)
        self.assertEqual([it for it in problems if it.startswith("break")], [])
        self.assertIn("+top::Lots", problems)
        self.assertEqual(self.api(after, "--update"), [])
        self.assertNotIn("internal", self.listing.read_text())

        uses = ["use top::{Open, before::{self, f}};", "use top as t; fn a() { t::before::f(0) }"]
        for number, code in enumerate([*uses, "// top::before::f\nuse top::after::f;"]):
            self.write(f"top/tests/{number}.rs", code)
        expected = [f"deprecated: top/tests/{number}.rs uses top::before" for number in (0, 1)]
        self.assertEqual(self.api(after), expected)
        self.assertIn("break: top::Lots is gone", self.api(before))

    def test_only_the_recorded_growth_since_an_early_release_passes(self) -> None:
        self.assertEqual(self.api("pub enum Kind { A } pub struct Table { pub a: u8 }", "--release"), [])
        released = self.listing.with_name("released")
        (released / "1.0.0.txt.gz").rename(released / "0.2.0.txt.gz")
        self.listing.write_text("")
        self.write(GROWN, "top::Kind::B\ntop::Table\n")
        self.write("docs/upgrading.md", "\n### Types that have grown\n\n| `top::Kind::C` | A reason. |\n")
        expected = ["break: top::Kind::C is new in a closed type", "break: top::Table is gone"]
        self.assertEqual(self.api("pub enum Kind { A, B, C }", "--update")[:-1], expected)
        self.assertEqual(self.api("pub enum Kind { A, B } pub struct Table { pub a: u8 }", "--update"), [])

    def test_what_has_grown_once_cannot_grow_again(self) -> None:
        def kind(length: int) -> str:
            constant = f"pub const ALL: [Self; {length}] = [Self::A; {length}];"
            return f"#[derive(Clone, Copy)] pub enum Kind {{ A }} impl Kind {{ {constant} }}"

        self.assertEqual(self.api(kind(2), "--release"), [])
        self.write(GROWN, "top::Kind::ALL\n")
        self.assertEqual(self.api(kind(3), "--update")[:-1], ["break: top::Kind::ALL has grown"])
        self.assertEqual(self.api(kind(1), "--update")[:-1], ["break: top::Kind lost `const ALL: [Self; 2]`"])

    def test_a_hidden_crate_keeps_its_released_items_and_promises_no_new_ones(self) -> None:
        library = "pub fn take(_: base::Shared) {}"
        self.assertEqual(self.api(library, "--release"), [])
        self.write("base/src/lib.rs", f"#![doc(hidden)] {BASE} pub struct New;")
        self.assertEqual(self.api(library, "--update"), [])
        self.assertNotIn("New", self.listing.read_text())
        self.assertRegex(self.api(f"{library} pub fn leak(_: base::New) {{}}")[0], "^unguarded: base::New ")

        moved = "pub mod tools { pub struct Shared; } #[doc(hidden)] pub use tools::Shared;"
        self.write("base/src/lib.rs", f"#![doc(hidden)] {moved}")
        problems = self.api("pub fn take(_: base::tools::Shared) {}", "--update")
        self.assertEqual(problems[:-1], ["break: base::tools::tool() is gone"])

    def test_what_a_library_re_exports_from_a_hidden_crate_is_promised(self) -> None:
        self.write("base/src/lib.rs", "#![doc(hidden)] pub struct New(pub u8);")
        self.assertEqual(self.api("pub use base::New;", "--release"), [])
        self.write("base/src/lib.rs", "#![doc(hidden)] pub struct New(pub i8);")
        self.assertIn("break: base::New lost `0: u8`", self.api("pub use base::New;"))

    def test_a_new_item_of_storage_must_be_asked_for_by_name(self) -> None:
        self.write("top/Cargo.toml", (self.root / "top/Cargo.toml").read_text() + '[lib]\nname = "storage"\n')
        self.assertEqual(self.api("pub struct Old(u8);", "--release"), [])
        grown = """pub struct Old(u8); impl Old { pub fn more(&self) {} } pub struct New { pub a: u8 }
            #[doc(hidden)] pub fn leak() {} #[doc(hidden)] pub mod internal { pub fn tool() {} }"""
        names = ["storage::New", "storage::Old::more", "storage::leak"]
        self.assertEqual(self.api(grown, "--update")[:-1], [f"new: {name}" for name in names])
        options = [f"--publish={name}" for name in names]
        self.assertEqual(self.api(grown, "--update", *options[:2])[:-1], ["new: storage::leak"])
        self.assertEqual(self.api(grown, "--update", *options, "--publish=storage::Old"), ["not new: storage::Old"])
        self.assertNotIn("New", self.listing.read_text())
        self.assertEqual(self.api(grown, "--update", *options), [])
        self.assertEqual(self.api(grown), [])

    def test_the_listing_of_a_release_is_never_replaced(self) -> None:
        self.assertEqual(self.api("pub struct A;", "--release"), [])
        self.assertIn("1.0.0 is already released", self.api("pub struct A;", "--release"))

    def test_a_warning_of_rustdoc_fails(self) -> None:
        self.assertIn("error: unresolved link to `Missing`", self.api("/// [`Missing`]\npub struct A;", "--release"))

    def test_another_json_format_is_not_read(self) -> None:
        self.write("top.json", json.dumps({"format_version": surface.FORMAT_VERSION + 1}))
        with self.assertRaises(surface.UnknownFormat):
            surface.Workspace([self.root / "top.json"])


if __name__ == "__main__":
    unittest.main()
