"""Runs most measurements once, in about half an hour, and keeps the results in a directory.

They are those of `goals` with more rounds; 1 to 1000 sessions; the highest rate; feed latency; recovery; the codec,
the engine and the feed in isolation; and the comparisons of `rival`. told.txt has all output.
"""

import subprocess
import time
from contextlib import redirect_stdout
from io import StringIO
from pathlib import Path

from .. import components, network, rivals
from ..bench import ROOT, Bench, add_bin, add_data, open_bench, plain_parser
from ..processes import run
from . import goals


def measure(bench: Bench, out: Path) -> list[str]:
    """Returns the cases whose floors stayed disturbed."""

    def show(title: str, text: str) -> None:
        section = f"== {title}\n{text.rstrip()}\n"
        print(section, flush=True)
        with (out / "told.txt").open("a") as file:
            print(section, file=file)

    def end_to_end(title: str, durability: str, command: str) -> None:
        show(title, bench.output(*command.split(), *bench.new_venue(durability)))

    (out / "told.txt").write_text("")
    # Its status is 1 if it has advice.
    with network.on_host():
        doctor = subprocess.run([bench.portcullis, "doctor"], stdout=subprocess.PIPE, text=True, check=False)
    show(f"host, at {time.strftime('%F %T UTC', time.gmtime())}", doctor.stdout)
    with redirect_stdout(StringIO()) as printed:
        disturbed = goals.report(bench, bench.default_cores, out)
    show("latency and throughput", printed.getvalue())
    for count in (1, 10, 100, 1000):
        end_to_end(f"sessions: {count}", "process", f"load --sessions {count} --rate 20000 --mix trade")
    end_to_end("500 requests/s with disk", "disk", "load --mix order-cancel --rate 500 --seconds 10")
    end_to_end("the workload of AWS's trading-latency-benchmark", "disk", "load --mix limit-cancel --depth 1 --watch")
    for durability in ("process", "disk"):
        search = "load --sessions 8 --mix order-cancel --find-max --p99-us 1000 --seconds 2"
        end_to_end(f"the highest rate with a p99 of 1 ms, {durability}", durability, search)
    for protocol in ("fix", "sbe"):
        feed = f"latency --feed --protocol {protocol} --cores 1,0 --with-floor"
        end_to_end(f"order to feed and tick to trade, {protocol}", "process", feed)
    show("recovery", components.recovery(bench))
    show("codec", run([bench.perf, "codec"]))
    flow = bench.flow("--seed 2 --live 100000", 2_000_000)
    for layer in ("book", "engine"):
        show(layer, run([bench.perf, "match", flow, "--layer", layer]))
    show("feed", run([bench.perf, "feed"]))
    if rivals.has_java():
        script = ROOT / "scripts/benchmark"
        with network.on_host():
            show("comparisons", run([script, "rival", "--bin", bench.programs, "--json", out / "rival.json"]))
    else:
        show("comparisons", f"not measured (apt-get install {rivals.JAVA_PACKAGES})")
    return disturbed


def main() -> None:
    parser = plain_parser(__doc__)
    parser.set_defaults(rounds=5)
    default = ROOT / time.strftime("perf-%Y%m%d-%H%M", time.gmtime())
    parser.add_argument("--out", metavar="DIR", type=Path, default=default, help="default: perf-DATE-TIME")
    add_data(parser)
    add_bin(parser)
    args = parser.parse_args()
    args.out.mkdir(parents=True, exist_ok=True)
    with open_bench(args, downloads=rivals.has_java()) as bench:
        disturbed = measure(bench, args.out)
    print(f"kept in {args.out}")
    goals.require_quiet(disturbed)
