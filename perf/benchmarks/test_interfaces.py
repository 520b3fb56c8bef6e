"""The rules of `benchmark interfaces`, on subjects that start no server. Nothing is measured.

Run by `scripts/test benchmark-rules`.
"""

import contextlib
import io
import json
import re
import socket
import time
import unittest
from pathlib import Path

from scripts.rig.failure import Failure, require

from .bench import ROOT, Bench
from .interfaces import bodies, catalog, coverage, meter, report, routes
from .interfaces.build import Build
from .interfaces.comparison import NEW, OLD, Comparison, Results
from .interfaces.row import LARGE, Figures, Group, Row, Site, installed

BUILDS = {NEW: Build(Path(NEW)), OLD: Build(Path(OLD))}


def compare(*rows: Row[Site]) -> Results:
    comparison = Comparison(Bench(Path(NEW), Path(), 6, 1, 1, [], [0]), BUILDS, has_chosen_rows=False)
    with contextlib.redirect_stderr(io.StringIO()):
        comparison.run(Group("test", lambda site: site, rows))
    return comparison.results


def constant(_site: Site, _calls: int) -> Figures:
    return {"µs": 5}


def linear(site: Site, _calls: int) -> Figures:
    return {"µs": site.scaled(100) * (2 if site.build == BUILDS[OLD] else 1)}


class Rounds(unittest.TestCase):
    def test_the_worst_growth_comes_first_with_its_ratio(self) -> None:
        results = compare(Row("constant", constant), Row("linear", linear))
        first, second = report.as_json(results)["rows"]
        self.assertEqual((first["name"], first[NEW]["growth"], second[NEW]["growth"]), ("linear", 10, 1))
        self.assertEqual(first["ratio"][LARGE], {"median": 0.5, "interval": (0.5, 0.5)})
        self.assertRegex(report.as_text(results), r"linear .* 0\.50 \(0\.50 to 0\.50\) \|\n\| constant")

    def test_a_slower_build_gets_the_same_calls(self) -> None:
        def count(site: Site, calls: int) -> Figures:
            time.sleep(0.005 * calls if site.build == BUILDS[OLD] else 0)
            return {"calls": calls}

        [row] = report.as_json(compare(Row("count", count, calls_max=100)))["rows"]
        self.assertEqual(row[NEW][LARGE], row[OLD][LARGE])
        self.assertLess(row[NEW][LARGE]["median"], 100)

    def test_one_failed_call_leaves_its_row_without_figures(self) -> None:
        remaining = list(range(10))

        def fails_later(site: Site, calls: int) -> Figures:
            require(remaining.pop(), "status 500")
            return constant(site, calls)

        results = compare(Row("broken", fails_later), Row("constant", constant))
        self.assertEqual(list(results.rounds), ["constant"])
        self.assertRegex(report.as_text(results), "failed: broken: .* status 500")

    def test_a_row_without_its_store_is_left_out_with_a_line(self) -> None:
        results = compare(Row("store", constant, requirements=[installed("no-such-store")]))
        self.assertIn("left out: store: no-such-store is not installed", report.as_text(results))
        self.assertFalse(results.failures)

    def test_an_interface_that_the_old_build_lacks_has_no_ratio(self) -> None:
        results = compare(Row("recent", constant, is_offered=lambda site: site.build == BUILDS[NEW]))
        [row] = report.as_json(results)["rows"]
        self.assertEqual((row[NEW]["growth"], row["ratio"]), (1, {}))
        self.assertEqual(results.left_out, {"recent": "the old build lacks it"})


class Calls(unittest.TestCase):
    def test_an_error_status_fails(self) -> None:
        client, server = socket.socketpair()
        with client, server, self.assertRaisesRegex(Failure, "status 429"):
            server.sendall(b"HTTP/1.1 429 Too Many Requests\r\nContent-Length: 2\r\n\r\n{}")
            routes.send(client, routes.get("/"))

    def test_an_exit_code_fails(self) -> None:
        with self.assertRaisesRegex(Failure, "exit code 3: rejected"):
            meter.program_cpu_us(["sh", "-c", "echo rejected; exit 3"], Path("/tmp"))

    def test_responses_may_differ_only_in_their_times(self) -> None:
        def body(time_ms: int, price: str) -> bytes:
            return json.dumps([{"time": time_ms, "price": price}]).encode()

        now_ms = time.time_ns() // 10**6
        self.assertEqual(bodies.describe_difference(body(now_ms, "1"), body(now_ms - 9, "1")), "")
        self.assertIn("$[0].price", bodies.describe_difference(body(now_ms, "1"), body(now_ms, "1.0")))
        self.assertIn("$[0].time", bodies.describe_difference(body(now_ms, "1"), body(0, "1")))


class Catalog(unittest.TestCase):
    def test_names_are_unique(self) -> None:
        names = [row.name for group in catalog.GROUPS for row in group.rows]
        self.assertEqual(len(names), len(set(names)))

    def test_only_leaves_out_the_groups_without_a_match(self) -> None:
        self.assertEqual([group.name for group in catalog.select(re.compile("SQLite"))], ["log"])

    def test_every_rest_endpoint_has_a_row_or_a_reason(self) -> None:
        """A run checks both OpenAPI documents. This needs no build, so it reads the table that generates one."""
        table = (ROOT / "gateway/services/web/src/rest/endpoints/mod.rs").read_text()
        endpoints = re.findall(r'(?m)^ +(GET|POST|PUT|DELETE) "(\S+)"', table)
        self.assertGreater(len(endpoints), 40)
        operations = {f"{method} /api/v3/{path}" for method, path in [*endpoints, ("GET", "planted")]}
        self.assertEqual(coverage.find_uncovered(operations), ["GET /api/v3/planted"])
