"""The client libraries of each build against its own venue, in the client's CPU time."""

import shutil
import sys
import tomllib
from collections.abc import Callable
from functools import partial
from pathlib import Path

from scripts.rig.programs import Command

from ..client_programs import LIBRARY, RUST_CLIENT, compile_c_client
from ..processes import Child, spawn
from . import meter
from .build import PYTHON_PACKAGE, Build
from .exchange import Exchange
from .row import CALL_US, Figures, Row, installed, program

# Of each turn. A native program also logs on within its time.
PYTHON_ORDERS, NATIVE_ORDERS = 200, 1000


def sbe_address(exchange: Exchange) -> str:
    return f"127.0.0.1:{exchange.sbe_port}"


def start_python(exchange: Exchange) -> Child:
    """Installs the build's package as its wheel would."""
    build, packages = exchange.site.build, exchange.directory / "python"
    assert build.source and build.library
    package = Path(shutil.copytree(build.source / PYTHON_PACKAGE, packages / "portcullis"))
    shutil.copy(build.library, package / f"{LIBRARY}.0")
    feed = tomllib.loads((exchange.directory / "venue.toml").read_text())["feed"]
    arguments = [sbe_address(exchange), feed["a"], feed["b"], feed["snapshot"]]
    # With -P, the modules beside the program hide no others.
    client = Path(__file__).with_name("python_client.py")
    python: Command = ["env", f"PYTHONPATH={packages}", sys.executable, "-P", client]
    return exchange.site.servers.enter_context(spawn("the Python client", [*python, *arguments]))


def call_python(name: str, exchange: Exchange, calls: int) -> Figures:
    return {CALL_US: float(exchange.once(start_python).ask(f"{name} {calls}"))}


def python_orders(name: str, exchange: Exchange, _calls: int) -> Figures:
    return call_python(name, exchange, exchange.site.bench.scaled(PYTHON_ORDERS))


def compile_c(exchange: Exchange) -> Path:
    build = exchange.site.build
    assert build.source and build.library
    return compile_c_client(build.source, build.library, exchange.directory)


def find_rust(exchange: Exchange) -> Path:
    return exchange.site.build.programs / RUST_CLIENT


def native_orders(find: Callable[[Exchange], Path], exchange: Exchange, _calls: int) -> Figures:
    count = exchange.site.bench.scaled(NATIVE_ORDERS)
    command: Command = [exchange.once(find), sbe_address(exchange), str(count)]
    return {CALL_US: meter.program_cpu_us(command, exchange.directory) / count}


HAS_LIBRARY = Build.describe_missing_library
HAS_COMPILER = installed("cc")
ROWS = [
    Row("client Python order", partial(python_orders, "burst"), requirements=[HAS_LIBRARY]),
    Row("client Python round trip", partial(python_orders, "round-trip"), requirements=[HAS_LIBRARY]),
    Row("client Python book(10)", partial(call_python, "book(10)"), 200, [HAS_LIBRARY]),
    Row("client Python book()", partial(call_python, "book()"), 200, [HAS_LIBRARY]),
    Row("client C round trip", partial(native_orders, compile_c), requirements=[HAS_LIBRARY, HAS_COMPILER]),
    Row("client Rust round trip", partial(native_orders, find_rust), requirements=[program(RUST_CLIENT)]),
]
