"""scripts/benchmark hosts between network namespaces. Checks structure and counts, and no speed.

  python3 -B -m perf.benchmarks.hosts.test_namespaces DIRECTORY_WITH_PROGRAMS

Exit status 75: namespaces cannot be created here.
"""

import json
import os
import re
import signal
import struct
import subprocess
import sys
import tempfile
import time
import unittest
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from .. import xdp
from ..bench import ROOT
from ..processes import run
from . import capture

RATE, SECONDS = 400, 0.3
ADDRESSES = {"client": "10.79.1.1", "a": "10.79.1.2", "b": "10.79.1.3", "c": "10.79.1.4"}
NAMES = {role: f"portcullis-{role}-{os.getpid()}" for role in ADDRESSES}
# Like ssh, it joins its arguments for a shell, and the host's processes outlive it.
LIKE_SSH = """sh -c 'exec setsid --wait --fork ip netns exec "$0" sh -c "echo welcome; $*"'"""
WITHOUT_XDP = """sh -c 'exec ip netns exec "$0" setpriv --bounding-set=-net_raw "$@"'"""


def setUpModule() -> None:
    """The client's namespace has the bridge."""
    stack, hub = ExitStack(), NAMES["client"]
    unittest.addModuleCleanup(stack.close)
    for role, name in NAMES.items():
        run(["ip", "netns", "add", name])
        stack.callback(run, ["ip", "netns", "del", name])
        if name == hub:
            run(["ip", "-n", hub, "link", "add", "v0", "type", "bridge"])
        else:
            run(["ip", "link", "add", "v0", "netns", name, "type", "veth", "peer", f"to-{role}", "netns", hub])
            run(["ip", "-n", hub, "link", "set", f"to-{role}", "master", "v0", "up"])
            run([*xdp.inside(hub), "ethtool", "-K", f"to-{role}", "tx", "off"])
        run(["ip", "-n", name, "addr", "add", f"{ADDRESSES[role]}/24", "dev", "v0"])
        for link in ("lo", "v0"):
            run(["ip", "-n", name, "link", "set", link, "up"])


def processes(role: str) -> list[str]:
    return run(["ip", "netns", "pids", NAMES[role]]).split()


class Hosts(unittest.TestCase):
    def setUp(self) -> None:
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory(dir=os.environ.get("PORTCULLIS_SCRATCH"))))
        (self.work / "hosts").mkdir()

    def start(self, venues: str, *options: str, via: str = "ip netns exec") -> subprocess.Popen[str]:
        command = [ROOT / "scripts/benchmark", "hosts", "--bin", PROGRAMS, "--out", self.work / "report", "--no-plot"]
        command += ["--via", f"env TMPDIR={self.work / 'hosts'} {via}", "--rounds=1", "--sessions=2"]
        command += [f"--client={NAMES['client']}={ADDRESSES['client']}", f"--rates={RATE}", f"--seconds={SECONDS}"]
        command += [f"--venue={NAMES[role]}={ADDRESSES[role]}" for role in venues]
        command += ["--set=host.preallocate_log=false", "--set=limits.orders_max=4096", "--set=feed.snapshot_ms=100"]
        script = subprocess.Popen([*command, *options], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.addCleanup(script.wait)
        self.addCleanup(script.terminate)
        return script

    def finish(self, script: subprocess.Popen[str], status: int) -> str:
        output, _ = script.communicate(timeout=300)  # The hosts share its output, so they have ended too.
        self.assertEqual(script.returncode, status, output)
        self.assertNotIn("Traceback", output)
        self.assertEqual([pid for role in NAMES for pid in processes(role)], [])
        self.assertEqual(list((self.work / "hosts").iterdir()), [])
        return output

    def report(self) -> tuple[dict[str, Any], str]:
        results = json.loads((self.work / "report/results.json").read_text())
        return results, (self.work / "report/index.html").read_text()

    def await_load(self, script: subprocess.Popen[str]) -> None:
        while not any((self.work / "hosts").glob("*/the load.out")):
            self.assertIsNone(script.poll())
            time.sleep(0.02)

    def test_every_server_gets_the_same_requests_and_the_feed_has_every_order(self) -> None:
        self.finish(self.start("a", via=LIKE_SSH), 0)
        results, page = self.report()
        self.assertEqual({*results["orders"], *results["refused"]}, {"uring", "mio", "xdp", "floor"})
        self.assertLessEqual({"mio", "floor"}, results["orders"].keys())
        self.assertEqual(list(results["feed"]), ["unicast", "tcp"])
        rounds = {name: point["rounds"][0] for name, (point,) in (results["orders"] | results["feed"]).items()}
        self.assertEqual(len({(result["due"], result["mix"], result["sessions"]) for result in rounds.values()}), 1)
        for name, result in rounds.items():
            self.assertEqual((result["lost"], result["answered"] > 0), (0, True), name)
            self.assertRegex(page, f"<tr><td>{name}[^<]*</td><td>{RATE}</td>")
            if feed := result.get("feed"):
                self.assertEqual((feed["orders"], feed["problems"]), (result["order"]["count"], []), name)
                # Namespaces have one clock.
                self.assertLessEqual(abs(feed["clock_offset_ns"]), feed["clock_error_ns"])
                self.assertGreater(feed["delay"]["p50_ns"] + feed["clock_error_ns"], 0)
        links = re.findall(r'href="(.*?)"', page)
        self.assertEqual(len(links), len(results["orders"]) - 1)
        for link in links:
            self.assertIn(f"floor-{RATE} and", (self.work / "report" / link).read_text())

    def test_a_cluster_is_measured_and_a_transport_that_the_hosts_refuse_is_reported(self) -> None:
        output = self.finish(self.start("abc", "--installed", "--only=mio,xdp", via=WITHOUT_XDP), 0)
        results, page = self.report()
        self.assertEqual((list(results["orders"]), list(results["refused"])), (["mio", "floor"], ["xdp"]))
        self.assertEqual(page.count("<tr><td>venue</td>"), 3)
        for text in (output, page):
            self.assertIn(f"Not measured: xdp: portcullis on {NAMES['a']} has exited", text)

    def test_ctrl_c_cleans_up_and_leaves_a_report(self) -> None:
        script = self.start("a", "--installed", "--only=mio", "--seconds=60", via=LIKE_SSH)
        self.await_load(script)
        script.send_signal(signal.SIGINT)
        self.finish(script, 130)
        self.assertIn("interrupted", self.report()[1])

    def test_the_hosts_clean_up_after_the_script_is_killed(self) -> None:
        script = self.start("a", "--installed", "--only=mio", "--seconds=60", via=LIKE_SSH)
        self.await_load(script)
        script.kill()
        self.finish(script, -signal.SIGKILL)

    def test_a_venue_that_dies_fails_the_run(self) -> None:
        script = self.start("a", "--installed", "--only=tcp", "--seconds=60")
        self.await_load(script)
        (venue,) = [pid for pid in processes("a") if b"\0serve\0/" in Path(f"/proc/{pid}/cmdline").read_bytes()]
        os.kill(int(venue), signal.SIGKILL)
        self.assertIn("has exited with status -9", self.finish(script, 1))
        self.assertEqual(list(self.report()[0]["failed"]), ["tcp"])

    def test_a_wrong_setting_is_no_refused_transport(self) -> None:
        output = self.finish(self.start("a", "--installed", "--set=host.wrong=1"), 1)
        self.assertIn(f"check on {NAMES['a']} has exited", output)

    def test_a_venue_clock_that_is_ahead_is_corrected_and_the_first_copy_counts(self) -> None:
        def record(arrival_ns: int, sequence: int, batch_ns: int) -> bytes:
            packet = capture.PACKET.pack(0, 1, capture.PACKET.size, sequence, batch_ns)
            datagram = bytes(capture.IP_AND_UDP_BYTES) + packet + capture.MESSAGE.pack(8, capture.ORDER_ADD)
            return struct.pack("<IIII", 0, arrival_ns, len(datagram), len(datagram)) + datagram

        file = bytes(capture.FILE_HEADER_BYTES) + record(900, 1, 5000) + record(1030, 2, 6000) + record(1900, 2, 6000)
        summary = capture.summarise(file, orders=1, offset_ns=5000)
        self.assertEqual((summary["orders"], summary["delay"]["max_ns"], summary["caught_up"]), (1, 30, False))


if __name__ == "__main__":
    PROGRAMS = Path(sys.argv.pop(1)).resolve()
    if obstacle := xdp.obstacle():
        print(obstacle)
        sys.exit(75)
    unittest.main()
