"""Tests .ci/run and scripts/test, on a copy whose PATH has stubs for Cargo, apt and the other tools."""

import json
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
REAL_PROGRAMS = """
    awk bash cat chmod chrt cp cut df dirname env fold grep head mkdir mktemp mv realpath rm sed sleep sort tail
    timeout touch tr
""".split()
SILENT_STUBS = """
    apt-get c++ cc cmake curl dpkg-deb ethtool faketime git gzip haproxy ip jq kcat kill make micromamba
    mmdebstrap mount mvn nft nginx npm openssl pkg-config prlimit prometheus promtool psql redis-server setpriv sqlite3
    strip systemd-nspawn tar tshark valgrind zstd chromium-headless-shell prometheus-alertmanager pgbouncer mkfs.ext4
    cppcheck
""".split()
STUBS = {
    "id": "echo 0",
    "nproc": "echo 2",
    "uname": "echo x86_64",
    "node": "echo v18.19.0",
    "javac": "echo javac 17",
    "go": "echo go version go1.19.8 linux/amd64",
    "python3": f'[ "$1" = -c ] || exec "{sys.executable}" -S "$@"',
    "cargo": "case $1 in metadata) cat metadata.json ;; build | test) cat test.json ;; esac",
}
CHECKS = """check rustfmt static compiler job rustfmt
check clippy static compiler job clippy
"""
SLOW_CHECKS = CHECKS + "check loom slow compiler job loom\nslow_tests engine-lib kafka::"


class Checkout(unittest.TestCase):
    """A workspace with one test binary, `engine-lib`, and three checks, on a host with every tool."""

    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.logs = self.root / "target/test-logs"
        shutil.copytree(ROOT / ".ci", self.root / ".ci")
        shutil.copytree(ROOT / "scripts/tools", self.root / "scripts/tools")
        shutil.copy(ROOT / "scripts/test", self.root / "scripts")
        self.write("scripts/tools/checks.sh", CHECKS + "check loom full compiler job loom")
        self.write("scripts/tools/cpu-times.txt", "# header")

        for name in [*SILENT_STUBS, *STUBS, "rustfmt", "clippy", "loom"]:
            self.stub(name, STUBS.get(name, ""))
        self.stub_tests("")
        for name in REAL_PROGRAMS:
            (self.root / "bin" / name).symlink_to(shutil.which(name) or self.fail(f"{name} is missing"))

        target = {"kind": ["lib"], "name": "engine", "test": True}
        artifact = {
            "package_id": "engine",
            "target": target,
            "profile": {"test": True},
            "manifest_path": f"{self.root}/Cargo.toml",
            "executable": f"{self.root}/bin/engine-lib",
        }
        self.write("metadata.json", json.dumps({"packages": [{"id": "engine", "name": "engine", "targets": [target]}]}))
        self.write("test.json", json.dumps(artifact))

    def write(self, name: str, text: str) -> Path:
        file = self.root / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(f"{text}\n")
        return file

    def stub(self, program: str, script: str) -> None:
        self.write(f"bin/{program}", f"#!/usr/bin/env bash\n{script}").chmod(0o755)

    def stub_tests(self, script: str, names: str = "book", result: str = "ok") -> None:
        """Each test runs the script, with its name in `$name`."""
        listing = f"if [[ $* = *--list* ]]; then printf '%s: test\\n' {names}; exit; fi"
        self.stub("engine-lib", f'{listing}\nname=${{!#}}\n{script}\necho "test $name ... {result}"')

    def uninstall(self, *programs: str) -> None:
        for program in programs:
            (self.root / "bin" / program).unlink()

    def output_of(self, *command: str, status: int = 0) -> str:
        environment = {"PATH": f"{self.root}/bin", "PORTCULLIS_SCRATCH": str(self.root)}
        result = subprocess.run(
            command, cwd=self.root, env=environment, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT
        )
        self.assertEqual(result.returncode, status, result.stdout)
        return result.stdout


class Requirements(Checkout):
    def test_all_problems_are_named_with_a_fix_before_the_build(self) -> None:
        self.uninstall("cargo", "micromamba", "git", "nft")
        self.stub("python3", "echo Python 3.9.2")
        self.stub("id", "echo 1000")
        output = self.output_of(".ci/run", status=1)
        for problem in ["cargo is", "micromamba is", "python3 3.11 or newer", "need root"]:
            self.assertRegex(output, f"{problem}.*\n  fix: ")
        self.assertIn("apt-get install git nftables", output)
        self.assertFalse(self.logs.exists())

    def test_root_needs_an_apt_that_has_the_packages(self) -> None:
        self.uninstall("kcat")
        self.stub("apt-get", '[ "$1" = update ]')
        self.assertIn("apt-get install kcat", self.output_of(".ci/run", status=1))
        self.uninstall("apt-get")
        self.assertIn("apt-get install kcat", self.output_of(".ci/run", status=1))
        self.assertFalse(self.logs.exists())

    def test_the_standard_tier_waits_for_its_own_tools(self) -> None:
        self.uninstall("cc")
        self.stub("apt-get", "if [[ $* = *gcc* && $* != *--simulate* ]]; then sleep 0.3; cp bin/make bin/cc; fi")
        self.assertIn("all tiers passed", self.output_of(".ci/run"))

    def test_a_failed_background_installation_fails_the_run(self) -> None:
        self.uninstall("kcat")
        self.stub("apt-get", "if [[ $* = *kcat* && $* != *--simulate* ]]; then echo no space >&2; exit 100; fi")
        self.assertRegex(self.output_of(".ci/run", status=1), "no space\nFAILED: .*system-packages$")


class Skips(Checkout):
    def skip_at_run_time(self, *lines: str) -> None:
        self.write("skips", "\n".join(f"SKIPPED {line}" for line in lines))
        self.stub_tests('cat skips >>"$PORTCULLIS_SKIPS"')

    def summary(self) -> list[str]:
        output = self.output_of("scripts/test")
        self.assertIn("test-logs/skipped-tests.txt", output)
        return [line for line in output.splitlines() if line.startswith("SKIPPED")]

    def test_the_full_tier_is_one_reason_and_the_names_are_in_a_file(self) -> None:
        self.stub_tests("", names="kill::case_{1..210}", result="ignored, full tier: $name")
        self.assertEqual(self.summary(), ["SKIPPED (full tier) 210 tests: add --full"])
        self.assertEqual((self.logs / "skipped-tests.txt").read_text().count("engine-lib kill::case_"), 210)

    def test_each_program_and_kernel_feature_is_a_reason(self) -> None:
        self.skip_at_run_time(
            "(missing) tls::a: openssl is not installed",
            "(missing) tls::b: openssl is not installed",
            "(missing) lifecycle, clock: no libfaketime (Debian package faketime)",
            "(kernel) namespaces::a: ip link add a type veth: Unknown device type",
            "(kernel) namespaces::b: ip link add b type veth: Unknown device type",
        )
        expected = [
            "SKIPPED (kernel) 2 tests: ip: Unknown device type",
            "SKIPPED (missing) 1 test: no libfaketime (Debian package faketime)",
            "SKIPPED (missing) 2 tests: openssl is not installed",
        ]
        self.assertEqual(self.summary(), expected)

    def test_ci_accepts_a_missing_kernel_feature_but_no_missing_program(self) -> None:
        self.skip_at_run_time("(kernel) xdp::a: no AF_XDP")
        self.output_of(".ci/run")
        self.skip_at_run_time("(missing) tls::a: openssl is not installed")
        self.assertIn("FAILED: CI may skip only", self.output_of(".ci/run", status=1))


class Gate(Checkout):
    def setUp(self) -> None:
        super().setUp()
        for check in ["rustfmt", "clippy", "loom"]:
            self.stub(check, f"echo {check} >>ran")
        ignore = '[[ $name = book || $* = *--include-ignored* ]] || { echo "test $name ... ignored"; exit; }'
        self.stub_tests(f"{ignore}\necho $name >>ran", names="book kafka::one postgres::one")
        self.write("scripts/tools/checks.sh", SLOW_CHECKS)

    def ran(self) -> list[str]:
        return (self.root / "ran").read_text().split()

    def test_the_static_checks_come_first_and_nothing_runs_twice(self) -> None:
        self.output_of(".ci/run")
        self.assertEqual(self.ran(), ["rustfmt", "clippy", "book", "postgres::one"])

    def test_nothing_follows_a_failed_static_check(self) -> None:
        self.stub("rustfmt", "echo rustfmt >>ran; echo Diff in book.rs; exit 1")
        self.assertRegex(self.output_of(".ci/run", status=1), "FAILED: rustfmt\nDiff in book.rs$")
        self.assertEqual(self.ran(), ["rustfmt"])

    def test_the_full_tier_has_the_slow_checks(self) -> None:
        self.output_of("scripts/test", "--full")
        self.assertCountEqual(self.ran(), ["rustfmt", "clippy", "loom", "book", "kafka::one", "postgres::one"])

    def test_a_filter_without_a_test_fails(self) -> None:
        self.write("scripts/tools/checks.sh", CHECKS + "slow_tests engine-lib renamed::")
        self.assertIn("no test matches 'renamed::'", self.output_of(".ci/run", status=1))

    def test_a_test_that_exits_without_a_result_fails(self) -> None:
        self.stub_tests("exit 0")
        self.assertIn("0 passed, 1 failed", self.output_of("scripts/test", status=1))

    def test_the_core_tier_names_what_it_has_left_out(self) -> None:
        metadata = json.loads((self.root / "metadata.json").read_text())
        metadata["packages"].append(metadata["packages"][0] | {"id": "web", "name": "web"})
        self.write("metadata.json", json.dumps(metadata))
        self.assertIn("--all adds:\n  web-lib\n", self.output_of("scripts/test"))
        self.assertNotIn("left out", self.output_of("scripts/test", "--all"))

    def test_slow_selects_what_the_gate_leaves_out_and_goes_on_after_a_failure(self) -> None:
        self.stub("loom", "echo loom >>ran; exit 1")
        self.assertRegex(self.output_of("scripts/test", "--slow", status=1), "loom +FAILED\nengine-lib kafka:: +ok\n$")
        self.assertEqual([it for it in self.ran() if it in ("rustfmt", "loom", "kafka::one")], ["loom", "kafka::one"])

    def test_slow_takes_a_name_and_reports_a_skip(self) -> None:
        self.stub("loom", "exit 75")
        self.assertRegex(self.output_of("scripts/test", "--slow", "loom"), "loom +skipped.*\n$")
        self.assertIn("unknown slow check", self.output_of("scripts/test", "--slow", "loo", status=2))

    def test_a_stage_ends_before_the_next_and_arguments_stay_whole(self) -> None:
        self.stub("note", 'sleep "$1"; echo "${2// /_}" >>notes')
        rows = ["check c full 10a job note 0 'c $HOME'", "check b full 2b job note 0.2 b"]
        self.write("scripts/tools/checks.sh", "\n".join(rows))
        self.output_of("scripts/test", "--full")
        self.assertEqual((self.root / "notes").read_text().split(), ["b", "c_$HOME"])


class CpuTimes(Checkout):
    def test_ci_ends_with_the_times_of_builds_and_tests(self) -> None:
        self.stub_tests(f"'{sys.executable}' -c 'import time\nwhile time.process_time() < 0.2: pass'")
        table = self.output_of(".ci/run").partition("== CPU time of all tiers\n")[2]
        slowest, jobs, stages = table.split("\n\n")
        self.assertRegex(stages, r"(?s)static checks +\d+\ncore tier +\d+\n.*full tier +\d+\n")
        rows = [line.split() for line in jobs.splitlines()[1:]]
        cpu_s = {row[0]: float(row[1]) for row in rows}
        builds = {"build-core", "build-standard", "build-full", "build-programs"}
        self.assertEqual(set(cpu_s), {"engine-lib", "rustfmt", "clippy", "loom", "total", *builds})
        test_cpu_s, _, name = slowest.splitlines()[1].split()
        self.assertEqual(name, "engine-lib/book")
        self.assertTrue(0.2 <= float(test_cpu_s) <= cpu_s["engine-lib"], table)

    def test_times_are_summed_sorted_and_compared_with_the_record(self) -> None:
        self.write("target/test-logs/cpu-times.txt", "build-full 4 2\nengine-lib 3 1")
        self.assertIn("all tiers", self.output_of("scripts/tools/cpu-times", "--record", status=1))
        self.write("target/test-logs.before/cpu-times.txt", "build-standard 1 1\nengine-lib 2 1")
        self.output_of("scripts/tools/cpu-times", "--record")
        self.write("target/test-logs/cpu-times.txt", "lint 4 2\nengine-lib 30 1")
        rows = [" ".join(line.split()) for line in self.output_of("scripts/tools/cpu-times").splitlines()]
        expected = ["engine-lib 32.0 5.0 2.0", "lint 4.0 - 2.0", "build-standard 1.0 1.0 1.0", "total 37.0 10.0"]
        self.assertEqual(rows[1:], expected)

    def test_the_cause_of_a_failure_follows_the_table(self) -> None:
        self.stub_tests("echo 'thread panicked at book.rs' >&2; exit 101")
        output = self.output_of(".ci/run", status=1)
        self.assertIn("\ntotal ", output)
        self.assertIn("FAILED: engine-lib\nthread panicked at book.rs\n", output.partition("\ntotal ")[2])

    def test_a_killed_job_fails_and_has_a_row(self) -> None:
        self.stub_tests("kill -KILL $$")
        self.assertIn("signal 9", self.output_of("scripts/test", "engine", status=1))
        self.assertIn("engine-lib", self.output_of("scripts/tools/cpu-times"))

    def test_a_failed_build_ends_the_run_with_its_error(self) -> None:
        self.stub("cargo", f'if [ "$1" = test ]; then echo mismatched types >&2; exit 101; fi\n{STUBS["cargo"]}')
        self.assertRegex(self.output_of(".ci/run", status=101), "mismatched types$")
