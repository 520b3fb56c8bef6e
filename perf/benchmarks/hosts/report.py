"""Writes index.html: the tables and the plot of curves.py, and links to a `portcullis-perf report` of each point."""

import html
import json
from collections.abc import Iterator
from pathlib import Path

from .. import curves, open_loop, tables
from ..curves import FLOOR
from ..open_loop import Point
from ..processes import run
from . import feed
from .sweep import Results
from .testbed import REALISTIC_FLOW, Testbed

PLOT = "latency-by-rate.svg"
HEAD = """<!doctype html>
<html lang="en"><meta charset="utf-8"><title>portcullis across hosts</title>
<style>
body{font:15px/1.45 system-ui,sans-serif;max-width:1200px;margin:2em auto;padding:0 1em;color:#222}
table{border-collapse:collapse}td,th{padding:.2em .8em;text-align:left;border-bottom:1px solid #ddd}
.warning{background:#fde0d0;padding:.6em;white-space:pre-wrap}
</style>
<h1>portcullis across hosts</h1>"""


def write(testbed: Testbed, results: Results, settings_note: str, out: Path, python: Path | None) -> str:
    """Returns the tables as Markdown. `python` has matplotlib; without it there is no plot."""
    machines, orders = hosts_table(testbed), curves.table(results.orders)
    rows = ([name, *point.cells()] for name, curve in results.feed.items() for point in curve)
    deliveries = tables.table(feed.HEADER, rows)
    page = [HEAD, *(f'<p class="warning">{html.escape(text)}</p>' for text in warnings(results))]
    page += [as_html(machines), f"<p>{html.escape(method(testbed))} {html.escape(settings_note)}</p>"]
    if results.allowances and not any(results.allowances.values()):
        page.append("<p>No host has exceeded a network allowance of EC2.</p>")
    if results.orders:
        page += ["<h2>Order entry</h2>", as_html(orders), f"<p>{open_loop.SATURATION_DEFINITION}</p>"]
        if python:
            page.append(f'<img src="{PLOT}" alt="End-to-end latency percentiles against the offered rate">')
            page.append("<p>End-to-end latency. Hollow markers are saturated; a disturbed floor is left out.</p>")
        page += ["<p>Percentiles and histograms of the median round, beside its floor if it has one:</p>"]
        page += ["<ul>", *detail_pages(testbed, results, out), "</ul>"]
    if results.feed:
        page += ["<h2>Feed</h2>", as_html(deliveries), f"<p>{feed.DEFINITION}</p>"]
    (out / "index.html").write_text("\n".join([*page, "</html>\n"]), encoding="utf-8")
    (out / "results.json").write_text(json.dumps(vars(results), default=vars))
    if python and results.orders:
        curves.plot(python, results.orders, out / PLOT)
    return "\n\n".join([machines, *[orders] * bool(results.orders), *[deliveries] * bool(results.feed)])


def warnings(results: Results) -> Iterator[str]:
    if not results.is_complete:
        yield "The run was interrupted. Only the completed rates are shown."
    yield from (f"Not measured: {name}: {reason}" for name, reason in results.refused.items())
    yield from (f"Failed: {name}: {reason}" for name, reason in results.failed.items())
    for measurement, counters in results.allowances.items():
        if counters:
            counts = ", ".join(f"{count} {name}" for name, count in counters.items())
            yield f"EC2 has queued or dropped packets of {measurement}: {counts}"


def hosts_table(testbed: Testbed) -> str:
    roles = [("client", testbed.client, testbed.cores.client)]
    roles += [("venue", host, testbed.cores.server) for host in testbed.venues]
    rows = (
        [role, host.name, host.facts["cpu"], str(len(host.cores)), str(core), host.facts["kernel"]]
        + [host.facts["version"], host.facts.get("tuning", "none")]
        for role, host, core in roles
    )
    return tables.table(["role", "host", "CPU", "cores", "hot core", "kernel", "version", "tuning"], rows)


def method(testbed: Testbed) -> str:
    if testbed.flow == REALISTIC_FLOW:
        flow = [
            "send the realistic flow at Poisson arrival times: orders, replaces, cancels and trades on 1000",
            "instruments, with the replay service and a FIX market data subscriber. This flow has no floor.",
        ]
    else:
        flow = [
            "send the same orders and cancels at the same Poisson arrival times to every server. Nothing trades.",
            "The floor is a FIX responder on the first venue host that does no work",
            "and does not replicate." if len(testbed.venues) > 1 else "and keeps no log.",
        ]
    return tables.paragraph(
        f"{testbed.bench.method()} of {testbed.bench.seconds:g} s, with durability {testbed.durability}.",
        f"{testbed.sessions} FIX sessions",
        *flow,
        f"The generator has {testbed.threads} threads." if testbed.threads > 1 else "",
        "Steal time is the sum of the first venue host's and the client's.",
    )


def detail_pages(testbed: Testbed, results: Results, out: Path) -> Iterator[str]:
    def median_round(name: str, point: Point) -> Path:
        ordered = sorted(point.rounds, key=lambda result: result["latency"]["p50_ns"])
        file = testbed.bench.scratch / f"{name}-{point.rate}.json"
        file.write_text(json.dumps(ordered[len(ordered) // 2]))
        return file

    floors = {point.rate: [median_round(FLOOR, point)] for point in results.orders.get(FLOOR, [])}
    for name, curve in results.orders.items():
        if name != FLOOR:
            links = []
            for point in curve:
                page, files = f"{name}-{point.rate}.html", [*floors.get(point.rate, []), median_round(name, point)]
                run([testbed.bench.perf, "report", *files, "--out", out / page])
                links.append(f'<a href="{page}">{tables.figure(point.rate)}</a>')
            yield f"<li>{name}: {', '.join(links)}</li>"


def as_html(markdown_table: str) -> str:
    header, _, *rows = (html.escape(line)[2:-2].split(" | ") for line in markdown_table.splitlines())
    lines = [f"<tr><th>{'</th><th>'.join(header)}</th></tr>"]
    lines += [f"<tr><td>{'</td><td>'.join(row)}</td></tr>" for row in rows]
    return "\n".join(["<table>", *lines, "</table>"])
