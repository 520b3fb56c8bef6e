"""The build backend (PEP 517) of the wheel, for pip, uv and scripts/package-python.

The wheel has the Python package, the C library, two programs, the SBE schemas, the Python examples,
the changelog and the third-party notices. Cargo builds the binaries unless a setting names them. This
module needs only the standard library of Python 3.9, so an installer downloads nothing for it.

Config settings (`pip install --config-settings NAME=VALUE`):

    profile       Cargo's profile for the programs; default: quick
    binaries      a directory with the programs and the library; cargo then only lists what they link
    version       replaces the version of Cargo.toml
    compression   deflated (default), or stored, which is faster
"""

from __future__ import annotations

import base64
import csv
import hashlib
import io
import json
import os
import re
import shlex
import shutil
import stat
import subprocess
import sys
import sysconfig
import tempfile
import time
import zipfile
from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple, NoReturn

ConfigSettings = Mapping[str, object]

CLIENT = Path(__file__).resolve().parent.parent
ROOT = CLIENT.parent.parent.parent

# On PyPI, `portcullis` is another project.
DISTRIBUTION = "portcullis-exchange"
METADATA = """\
Metadata-Version: 2.4
Name: {name}
Version: {version}
Summary: The portcullis exchange, its client library and a pytest plugin for its sandbox
License-Expression: Apache-2.0 OR MIT
License-File: LICENSE-APACHE
License-File: LICENSE-MIT
License-File: THIRD-PARTY-NOTICES
Classifier: Framework :: Pytest
Classifier: Operating System :: POSIX :: Linux
Classifier: Typing :: Typed
Requires-Python: >=3.9
"""
ENTRY_POINTS = "[pytest11]\nportcullis = pytest_portcullis\n"

PROGRAMS = ("portcullis", "portcullis-web")
LIBRARY = "libportcullis_client.so"
# The programs serve as a test venue, so their build time matters more than their speed.
PROGRAM_PROFILE = "quick"
# The library is in the user's order path, and it must unwind to catch its panics.
LIBRARY_PROFILE = "library"

COMPRESSIONS = {"deflated": zipfile.ZIP_DEFLATED, "stored": zipfile.ZIP_STORED}
# By the names that readelf prints.
MANYLINUX_MACHINES = {"Advanced Micro Devices X86-64": "x86_64", "AArch64": "aarch64"}
MANYLINUX_LIBRARIES = re.compile(r"lib(c|m|dl|rt|pthread|gcc_s)\.so|ld-linux")
# 1980-01-01, the earliest time in a ZIP file.
ZIP_EPOCH_S = 315_532_800


class Settings(NamedTuple):
    profile: str
    binaries: Path | None
    version: str
    compression: int


def build_wheel(
    wheel_directory: str, config_settings: ConfigSettings | None = None, metadata_directory: str | None = None
) -> str:
    settings = read_settings(config_settings)
    for tool in "readelf", "strip":
        require(tool, "install binutils")
    if settings.binaries is None:
        binaries = build_binaries(settings.profile)
    else:
        binaries = {name: settings.binaries / name for name in (*PROGRAMS, LIBRARY)}
    for path in binaries.values():
        if not path.is_file():
            fail(f"{path} does not exist", f"name a directory with {', '.join(binaries)}")

    stem = file_stem(settings.version)
    tag = f"py3-none-{platform_tag(list(binaries.values()))}"
    files = package_files()
    files[f"portcullis/{LIBRARY}.0"] = binaries[LIBRARY].read_bytes()
    for name in PROGRAMS:
        files[f"{stem}.data/scripts/{name}"] = read_stripped(binaries[name])
    for name, content in shared_files().items():
        files[f"{stem}.data/data/share/{name}"] = content
    for name, content in metadata_files(settings.version).items():
        files[f"{stem}.dist-info/{name}"] = content
    files[f"{stem}.dist-info/licenses/THIRD-PARTY-NOTICES"] = third_party_notices()
    description = f"Wheel-Version: 1.0\nGenerator: portcullis_build\nRoot-Is-Purelib: false\nTag: {tag}\n"
    files[f"{stem}.dist-info/WHEEL"] = description.encode()
    record = f"{stem}.dist-info/RECORD"
    files[record] = list_hashes(files, record)

    wheel = Path(wheel_directory) / f"{stem}-{tag}.whl"
    write_archive(wheel, files, settings.compression)
    return wheel.name


def prepare_metadata_for_build_wheel(metadata_directory: str, config_settings: ConfigSettings | None = None) -> str:
    """Lets an installer resolve the name and version without compiling."""
    version = read_settings(config_settings).version
    directory = Path(metadata_directory) / f"{file_stem(version)}.dist-info"
    for name, content in metadata_files(version).items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_bytes(content)
    return directory.name


def build_sdist(sdist_directory: str, config_settings: ConfigSettings | None = None) -> NoReturn:
    fail(
        "there is no source distribution, because it would be the whole repository",
        "build only the wheel (--wheel), or install from the repository's git URL",
    )


def build_editable(
    wheel_directory: str, config_settings: ConfigSettings | None = None, metadata_directory: str | None = None
) -> NoReturn:
    fail("an editable installation would lack the C library", "install without --editable")


def fail(cause: str, fix: str) -> NoReturn:
    """Ends without a traceback, so that installers show only this text."""
    raise SystemExit(f"{DISTRIBUTION}: {cause}\n  fix: {fix}")


def require(program: str, fix: str) -> None:
    if shutil.which(program) is None:
        fail(f"{program} is not in PATH", fix)


def read_settings(config_settings: ConfigSettings | None) -> Settings:
    """Also rejects a system or a source tree that cannot give a wheel."""
    if not sys.platform.startswith("linux"):
        fail(f"it runs only on Linux, and this is {sys.platform}", "install it in a Linux container or in WSL 2")
    if not (ROOT / "Cargo.toml").is_file():
        fail(f"{CLIENT} is not inside the repository", "install from a whole clone, or from the git URL")

    # Installers pass the same settings to every package, so an unknown one is no error.
    values = {}
    for name, value in (config_settings or {}).items():
        if name not in Settings._fields:
            print(f"{DISTRIBUTION}: ignoring the setting {name}", file=sys.stderr)
        elif isinstance(value, str) and value:
            values[name] = value
        else:
            fail(f"the setting {name} is {value!r}", "give it one value")
    compression = values.get("compression", "deflated")
    if compression not in COMPRESSIONS:
        fail(f"unknown compression {compression}", f"choose {' or '.join(COMPRESSIONS)}")
    return Settings(
        profile=values.get("profile", PROGRAM_PROFILE),
        binaries=Path(values["binaries"]).resolve() if "binaries" in values else None,
        version=python_version(values.get("version") or workspace_value("version")),
        compression=COMPRESSIONS[compression],
    )


def workspace_value(key: str) -> str:
    """A text in `[workspace.package]`. Python 3.9 has no TOML parser."""
    manifest = (ROOT / "Cargo.toml").read_text(encoding="utf-8")
    table = manifest.partition("[workspace.package]")[2].partition("\n[")[0]
    match = re.search(rf'^{key} = "(.*)"', table, re.MULTILINE)
    if match is None:
        fail(f"Cargo.toml has no {key} in [workspace.package]", "restore it")
    return match[1]


def python_version(version: str) -> str:
    """Debian's 1.0~rc1 and Cargo's 1.0-rc.1 are Python's 1.0rc1."""
    match = re.fullmatch(r"(\d+(?:\.\d+)*)(?:[-~.]?(a|alpha|b|beta|rc|dev|post)\.?(\d*))?(\+[a-z\d.]+)?", version)
    if match is None:
        fail(f"{version} is not a version for Python", "use a form such as 1.2.3 or 1.2.3~rc1")
    release, phase, number, local = match.groups(default="")
    if not phase:
        return f"{release}{local}"
    phase = {"alpha": "a", "beta": "b", "dev": ".dev", "post": ".post"}.get(phase, phase)
    return f"{release}{phase}{number or 0}{local}"


def file_stem(version: str) -> str:
    return f"{DISTRIBUTION.replace('-', '_')}-{version}"


def build_binaries(profile: str) -> dict[str, Path]:
    rust = f"Rust {workspace_value('rust-version')} or newer"
    require("cargo", f"install {rust} (https://rustup.rs), or a wheel of a release")
    require("cc", "install a C compiler, or a wheel of a release")
    programs = run_cargo(PROGRAMS, "--profile", profile, "--package", "gateway", "--package", "web")
    library = run_cargo((LIBRARY,), "--profile", LIBRARY_PROFILE, "--package", "c-client")
    return programs | library


def run_cargo(names: tuple[str, ...], *options: str) -> dict[str, Path]:
    """Returns the files with these names. Only Cargo knows their place, which the user can configure."""
    command = ["cargo", "build", "--locked", "--message-format=json-render-diagnostics", *options]
    result = subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, encoding="utf-8", check=False)
    if result.returncode != 0:
        fail(
            f"exit status {result.returncode} from {shlex.join(command)}",
            f"see its messages above; the build needs Rust {workspace_value('rust-version')} or newer",
        )
    built = {}
    for line in result.stdout.splitlines():
        if line.startswith("{"):
            for path in map(Path, json.loads(line).get("filenames", [])):
                built[path.name] = path
    for name in names:
        if name not in built:
            fail(f"{shlex.join(command)} has not built {name}", "build for a Linux target with glibc")
    return {name: built[name] for name in names}


def run_tool(*command: str | Path) -> str:
    result = subprocess.run(command, env=os.environ | {"LC_ALL": "C"}, capture_output=True, text=True, check=False)
    if result.returncode != 0:
        fail(f"{command[0]} has failed: {result.stderr.strip()}", "use Linux binaries of this machine's architecture")
    return result.stdout


def platform_tag(binaries: list[Path]) -> str:
    """manylinux promises that the binaries need only a few system libraries, of this glibc or a later one."""
    description = run_tool("readelf", "--file-header", "--dynamic", "--version-info", *binaries)
    machine = MANYLINUX_MACHINES.get(re.findall(r"Machine: +(.*)", description)[0])
    if machine is None:
        return re.sub(r"[-.]", "_", sysconfig.get_platform())
    description = description.replace("GLIBC_ABI_DT_RELR", "GLIBC_2.36")
    glibc_minors = [int(minor) for minor in re.findall(r"GLIBC_2\.(\d+)", description)]
    libraries = re.findall(r"\(NEEDED\).*\[(.*)\]", description)
    if glibc_minors and all(MANYLINUX_LIBRARIES.match(library) for library in libraries):
        return f"manylinux_2_{max(glibc_minors)}_{machine}"
    return f"linux_{machine}"


def read_stripped(program: Path) -> bytes:
    with tempfile.TemporaryDirectory() as directory:
        stripped = Path(directory) / program.name
        run_tool("strip", "-o", stripped, program)
        return stripped.read_bytes()


def read_tree(directory: Path, *patterns: str) -> dict[str, bytes]:
    """The files that match a pattern, by their relative paths."""
    paths = sorted(path for pattern in patterns for path in directory.glob(pattern))
    return {path.relative_to(directory).as_posix(): path.read_bytes() for path in paths}


def package_files() -> dict[str, bytes]:
    return read_tree(CLIENT / "src", "**/*.py", "**/*.pyi", "**/py.typed")


def shared_files() -> dict[str, bytes]:
    """The paths below share/ are those of the Debian package."""
    files = {}
    for name, content in read_tree(ROOT / "sbe-schemas/schemas", "*.xml").items():
        files[f"portcullis/schemas/{name}"] = content
    # The examples find the schemas where the repository has them, and a wheel cannot have links.
    for name, content in read_tree(ROOT, "docs/examples/**/*.py", "sbe-schemas/schemas/*.xml").items():
        files[f"doc/portcullis/{name}"] = content
    files["doc/portcullis/docs/CHANGELOG.md"] = (ROOT / "docs/CHANGELOG.md").read_bytes()
    return files


def metadata_files(version: str) -> dict[str, bytes]:
    files = {f"licenses/{name}": content for name, content in read_tree(ROOT, "LICENSE-*").items()}
    files["METADATA"] = METADATA.format(name=DISTRIBUTION, version=version).encode()
    files["entry_points.txt"] = ENTRY_POINTS.encode()
    return files


def third_party_notices() -> bytes:
    require("cargo", "install Rust (https://rustup.rs), or a wheel of a release")
    command = [sys.executable, str(ROOT / "scripts/packaging/notices"), "gateway", "web", "c-client"]
    result = subprocess.run(command, stdout=subprocess.PIPE, check=False)
    if result.returncode != 0:
        fail("the third-party notices cannot be generated", "see the message above")
    return result.stdout


def list_hashes(files: dict[str, bytes], record: str) -> bytes:
    """The content of the file RECORD, which lists itself without a hash."""
    text = io.StringIO()
    writer = csv.writer(text, lineterminator="\n")
    for name, content in files.items():
        digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).rstrip(b"=").decode()
        writer.writerow([name, f"sha256={digest}", len(content)])
    writer.writerow([record, "", ""])
    return text.getvalue().encode()


def write_archive(wheel: Path, files: dict[str, bytes], compression: int) -> None:
    """The same files make the same archive."""
    modified_s = max(int(os.environ.get("SOURCE_DATE_EPOCH") or 0), ZIP_EPOCH_S)
    wheel.parent.mkdir(parents=True, exist_ok=True)
    with zipfile.ZipFile(wheel, "w") as archive:
        for name, content in files.items():
            entry = zipfile.ZipInfo(name, time.gmtime(modified_s)[:6])
            mode = 0o755 if content.startswith(b"\x7fELF") else 0o644
            entry.external_attr = (stat.S_IFREG | mode) << 16
            archive.writestr(entry, content, compression)


if __name__ == "__main__":
    # For scripts/package-python: OUT_DIR [NAME=VALUE…]
    out = Path(sys.argv[1]).resolve()
    print(out / build_wheel(str(out), dict(setting.split("=", 1) for setting in sys.argv[2:])))
