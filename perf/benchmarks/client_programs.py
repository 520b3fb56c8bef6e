"""The manual's programs that send orders one at a time, through the C library and through the Rust client."""

from pathlib import Path

from .processes import run

LIBRARY = "libportcullis_client.so"
RUST_CLIENT = "examples/round_trip"


def compile_c_client(source: Path, library: Path, directory: Path) -> Path:
    """`source` is the repository that `library` was built from."""
    prefix = directory / "prefix"
    program = directory / "round_trip"
    run([source / "scripts/install-c-client", library, prefix])
    options = [f"-I{prefix}/include", f"-L{prefix}/lib", f"-Wl,-rpath,{prefix}/lib", "-lportcullis_client"]
    run(["cc", "-O2", source / "docs/examples/c/round_trip.c", *options, "-o", program])
    return program
