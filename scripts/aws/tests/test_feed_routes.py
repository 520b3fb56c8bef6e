"""`tune-host --feed-routes` in namespaces that hide the host's settings, and how the agent uses it."""

import contextlib
import io
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from agent import exchange, tuning
from agent.configuration import Place
from agent.system import Failure

PROJECT = Path(__file__).resolve().parents[3]
TUNE_HOST = PROJECT / "scripts/tune-host"
DEMO = PROJECT / "gateway/control/config/src/demo.toml"
FEED = '[feed]\na = "239.1.1.1:1"\nb = "239.1.1.2:2"\nsnapshot = "239.1.1.3:3"\ninterface = "10.9.0.1"\n'
ROUTES = {f"239.1.1.{number} dev card" for number in (1, 2, 3)}
APPLY = ("--apply", "--feed-routes", "venue.toml")
UNSHARE = ["unshare", "--net", "--mount"]
# Keeps the namespaces until its input is closed.
SETUP = """
    mount -t tmpfs hidden /proc/sys
    mount -t tmpfs hidden /sys
    ip link add card type veth peer name other
    ip address add 10.9.0.1/24 dev card
    ip address add 10.8.0.1/24 dev other
    for link in lo card other; do ip link set $link up; done
    ip route add default dev card
    echo ready
    read -r _
"""


class Script(unittest.TestCase):
    def setUp(self) -> None:
        if not shutil.which("ip") or subprocess.run([*UNSHARE, "true"], capture_output=True).returncode:
            self.skipTest("needs root and iproute2")
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.config = self.work / "venue.toml"
        self.config.write_text(FEED)
        command = [*UNSHARE, "sh", "-ec", SETUP]
        holder = subprocess.Popen(command, cwd=self.work, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.enterContext(holder)
        if not holder.stdout or holder.stdout.readline() != b"ready\n":
            self.fail("the namespaces were not set up")
        self.enter = ["nsenter", f"--target={holder.pid}", "--net", "--mount", "--wd"]

    def ip(self, words: str) -> str:
        return subprocess.check_output([*self.enter, "ip", "-4", *words.split()], text=True)

    def tune(self, *options: str, code: int = 0) -> str:
        python = ["env", f"PATH={self.work}", sys.executable]
        command = [*self.enter, *python, str(TUNE_HOST), "--undo-file=undo.json", *options]
        done = subprocess.run(command, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def routes(self) -> set[str]:
        return {" ".join(line.split()[:3]) for line in self.ip("route show root 224.0.0.0/4").splitlines()}

    def intercept_ip(self, pattern: str, action: str) -> None:
        stub = self.work / "ip"
        stub.write_text(f'#!/bin/sh\ncase "$*" in {pattern}) {action};; esac\nexec {shutil.which("ip")} "$@"\n')
        stub.chmod(0o755)

    def test_a_dry_run_changes_nothing(self) -> None:
        self.assertIn("239.1.1.3/32 dev card", self.tune(*APPLY[1:]))
        self.assertEqual((self.routes(), list(self.work.iterdir())), (set(), [self.config]))

    def test_repeated_runs_add_each_route_once_and_are_undone(self) -> None:
        self.assertIn("3 changed, 0 refused", self.tune(*APPLY, *APPLY))
        self.assertIn("0 changed, 0 refused", self.tune(*APPLY))
        self.tune("--apply")
        self.assertEqual(self.routes(), ROUTES)
        self.tune("--undo")
        self.assertEqual(self.routes(), set())

    def test_every_file_and_partition_gets_routes_in_any_syntax_of_the_server(self) -> None:
        partitions = r'''
            [[session]]
            hmac_key = """text:\"""
            [feed] # """"
            [[ partition ]]
            feed = { "a" = "\u003239.2.1.1:1", 'b' = '239.2.1.2:2' }
            [[partition]]
            [partition.feed]
            interface = "10.8.0.1"
            [[partition]]
            feed . interface = "10.7.0.1"'''
        self.config.write_text(FEED + partitions, encoding="utf-8-sig", newline="\r\n")
        (self.work / "demo.toml").write_text(DEMO.read_text().replace("127.0.0.1", "127.0.0.2"))
        self.assertIn("partition 4: feed.interface 10.7.0.1 is not", self.tune(*APPLY, "--feed-routes=demo.toml"))
        expected = ROUTES | {"239.2.1.1 dev card", "239.2.1.2 dev card"}
        for number in (1, 2, 3):
            expected |= {f"239.1.1.{number} dev other", f"239.255.42.{number} dev lo"}
        self.assertEqual(self.routes(), expected)
        self.tune("--undo")
        self.assertEqual(self.routes(), set())

    def test_no_route_of_the_operator_is_shadowed(self) -> None:
        for route, added, message in [
            ("224.0.0.0/4 dev card", 0, "already has the route 224.0.0.0/4"),
            ("239.1.1.1 dev card", 2, "already has"),
            ("239.0.0.0/8 nexthop dev other nexthop dev card", 0, "already has"),
            ("239.0.0.0/8 dev other", 0, "shadow the route 239.0.0.0/8 dev other"),
            ("239.1.1.1 dev other", 2, "shadow"),
            ("blackhole 239.0.0.0/8", 0, "blackhole"),
            ("224.0.0.0/3 dev card", 3, ""),
            ("128.0.0.0/1 dev other", 3, ""),
        ]:
            self.ip(f"route add {route}")
            before = self.routes()
            self.assertRegex(self.tune(*APPLY), f"(?s){message}.*{added} changed, 0 refused")
            self.tune("--undo")
            self.assertEqual(self.routes(), before)
            self.ip(f"route delete {route}")

    def test_a_route_that_would_have_no_effect_is_skipped(self) -> None:
        self.ip("route add default dev card table 101")
        self.ip("rule add from 10.9.0.1 table 101")
        self.assertIn("dev card table 101", self.tune(*APPLY))
        self.ip("link set card down")
        self.assertIn("card is down", self.tune(*APPLY))
        self.config.write_text(FEED.replace("10.9.0.1", "0.0.0.0"))
        self.assertIn("names no card", self.tune(*APPLY))
        self.assertEqual(self.routes(), set())

    def test_undo_after_a_killed_run_keeps_what_the_operator_has_added_since(self) -> None:
        self.intercept_ip("*append*239.1.1.3*", "kill -KILL $PPID; exit")
        self.tune(*APPLY, code=-9)
        self.assertEqual(len(self.routes()), 2)
        self.ip("route add 239.1.1.2 dev card")
        self.ip("route add 239.1.1.3 dev card metric 65535")
        self.tune("--undo")
        self.assertEqual(self.routes(), ROUTES - {"239.1.1.1 dev card"})
        self.assertEqual(self.ip("route show proto 112"), "")

    def test_undo_succeeds_when_a_route_or_the_card_is_gone(self) -> None:
        for loss in ("route delete 239.1.1.1", "link delete card"):
            self.tune(*APPLY)
            self.ip(loss)
            self.tune("--undo")
            self.assertEqual(self.routes(), set())

    def test_refusals_are_reported_and_a_failed_undo_can_be_repeated(self) -> None:
        self.intercept_ip("*append*239.1.1.3* | *delete*", "exit 2")
        self.assertIn("2 changed, 1 refused", self.tune(*APPLY))
        self.tune("--undo", code=1)
        (self.work / "ip").unlink()
        self.tune("--undo")
        self.assertEqual(self.routes(), set())

    def test_without_the_option_an_old_undo_file_loads_and_ip_is_not_needed(self) -> None:
        self.intercept_ip("*", "exit 2")
        (self.work / "undo.json").write_text('{"files": [], "commands": []}')
        self.tune("--apply")
        self.tune("--undo")

    def test_a_bad_file_changes_nothing_and_gets_a_cause_and_a_fix(self) -> None:
        self.assertRegex(self.tune(*APPLY, "--feed-routes=bad.toml", code=1), "cannot read bad.toml.*\n  fix: ")
        for text, cause in [
            ("", "has no .feed."),
            ("\xff", "not UTF-8"),
            (FEED + "ttl = [", "Invalid value"),
            (FEED + "[partition]\nnumber = 2", "wrong type"),
            (FEED.replace("b =", "c ="), "feed.b is missing"),
            (FEED.replace("239.1.1.3", "10.1.1.3"), "not a multicast group"),
            (FEED.replace("10.9.0.1", "card"), "not an IPv4 address"),
            (FEED.replace("10.9.0.1", "10.9.0.2"), "no card of this host"),
        ]:
            (self.work / "bad.toml").write_text(text, encoding="latin-1")
            self.assertRegex(self.tune(*APPLY, "--feed-routes=bad.toml", code=1), f"{cause}.*\n  fix: ")
        self.assertEqual(self.routes(), set())


class Agent(unittest.TestCase):
    def setUp(self) -> None:
        self.drop_in = Path(self.enterContext(tempfile.TemporaryDirectory()), "feed-routes.conf")
        self.commands = mock.Mock()
        self.enterContext(mock.patch.multiple(tuning, FEED_ROUTES=self.drop_in, run=self.commands))
        names = "run write wait secret settings apt_install Path SECRETS ONLY FIRST_HOST".split()
        for name in names:
            self.enterContext(mock.patch.object(exchange, name))
        self.enterContext(mock.patch.object(exchange, "place", return_value=Place("b", ["10.9.0.1"] * 3)))

    def upgrade(self) -> None:
        exchange.install(mock.MagicMock(fetch=lambda _: DEMO))
        exchange.start()

    def test_an_upgrade_adds_the_routes_now_and_at_every_boot(self) -> None:
        self.upgrade()
        for key in ("ExecStart", "ExecReload"):
            self.assertRegex(self.drop_in.read_text(), f"{key}=.* --apply --feed-routes /etc/portcullis/venue.toml")
        self.commands.assert_called_with("systemctl", "reload", "portcullis-tune-host")

    def test_a_failure_is_only_a_warning(self) -> None:
        self.commands.side_effect = Failure("reload")
        with contextlib.redirect_stderr(io.StringIO()) as errors:
            self.upgrade()
        self.assertIn("may lack its routes", errors.getvalue())
