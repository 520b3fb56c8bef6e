"""Compares the round trip of an order through the C library with that through the Rust client.

Runs docs/examples/round_trip.rs and docs/examples/c/round_trip.c in alternating rounds against one
venue on loopback, with durability `process`. The target for C / Rust is at most 1.1.

With --bin, DIR has portcullis, libportcullis_client.so and examples/round_trip.

A trial: scripts/benchmark clients --bin target/debug --rounds 1 --orders 100
"""

from pathlib import Path

from scripts.rig.programs import Command

from .. import demo
from ..bench import ROOT, TARGET, Bench, add_bin, add_rounds, core_pair, open_bench, plain_parser, within
from ..client_programs import LIBRARY, RUST_CLIENT, compile_c_client
from ..processes import Servers, fail, require, run
from ..tables import paragraph, ratio_range, table, with_range

WARM_UP_ORDERS = 1000
# No rate limit may reject an order.
SETTINGS = {"durability": '"process"', "rate_soft": "1000000", "rate_hard": "2000000"}


def main() -> None:
    parser = plain_parser(__doc__)
    parser.set_defaults(rounds=15)
    add = parser.add_argument
    add_rounds(parser)
    add("--orders", metavar="N", type=within(int, 1, 1_000_000), default=10_000, help="per round (default: 10000)")
    add("--cores", metavar="CLIENT,SERVER", type=core_pair, help="default: the first two that are allowed")
    add_bin(parser)
    args = parser.parse_args()
    require("cc", "gcc")
    if args.bin is None:
        library = build()
        args.bin = TARGET / "release"
    else:
        library = args.bin / LIBRARY
    if not library.is_file():
        fail(f"{library} does not exist", "copy it there from target/library")

    with open_bench(args, needed=["portcullis", RUST_CLIENT]) as bench, Servers() as servers:
        cores = args.cores or bench.default_cores
        programs = {"Rust": bench.programs / RUST_CLIENT, "C": compile_c_client(ROOT, library, bench.scratch)}
        address = start_venue(bench, servers, cores.server)

        def median_us(language: str, orders: int) -> float:
            return int(run(["taskset", "-c", str(cores.client), programs[language], address, str(orders)])) / 1000

        for language in programs:
            median_us(language, WARM_UP_ORDERS)
        medians_us: dict[str, list[float]] = {language: [] for language in programs}
        for number in bench.each_round("round trips"):
            # Each client is first in every other round, so that a drift favours neither.
            for language in sorted(programs, reverse=number % 2 == 1):
                medians_us[language].append(median_us(language, args.orders))

    rows = [[f"{language}, µs", with_range(values)] for language, values in medians_us.items()]
    rows.append(["C / Rust", ratio_range(medians_us["C"], medians_us["Rust"])])
    print(table(["client", "round trip, p50"], rows), end="\n\n")
    print(paragraph(f"{bench.method()} of {args.orders} orders.", "The ratio is taken within each round."))


def build() -> Path:
    """Builds the venue and the Rust client in target/release, and returns the library."""
    cargo: Command = ["env", "-C", ROOT, "cargo", "build", "--quiet", "--locked", "--target-dir", TARGET]
    run([*cargo, "--release", "--package=gateway"])
    run([*cargo, "--release", "--package=venue-client", "--example=round_trip"])
    run([*cargo, "--profile=library", "--package=c-client"])
    return TARGET / "library" / LIBRARY


def start_venue(bench: Bench, servers: Servers, core: int) -> str:
    """Returns the address of SBE order entry."""
    venue = demo.start_venue(bench.programs, servers, SETTINGS).process
    # The main thread runs the gateway and the engine.
    run(["taskset", "--pid", "--cpu-list", str(core), str(venue.pid)])
    return f"127.0.0.1:{venue.port('SBE')}"
