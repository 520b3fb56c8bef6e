"""`tune-host --xdp` on a veth pair, in namespaces that hide all other settings of the host."""

import json
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

TUNE_HOST = Path(__file__).resolve().parents[3] / "scripts/tune-host"
APPLY = ("--apply", "--xdp", "venue.toml")
UNSHARE = ["unshare", "--net", "--mount"]
ARP = "/proc/sys/net/ipv4/conf/all"
# Only the namespace's own cards and ARP settings stay visible. Keeps the namespaces until its input is closed.
SETUP = """
    mkdir sys conf
    mount -t sysfs own sys
    mount --bind /proc/sys/net/ipv4/conf conf
    mount -t tmpfs hidden /proc/sys
    mount -t tmpfs hidden /sys
    mkdir -p /sys/class/net /proc/sys/net/ipv4
    ln -s "$PWD/conf" /proc/sys/net/ipv4/conf
    echo 0 | tee conf/all/arp_ignore > conf/all/arp_announce
    ip link add card mtu 9000 numrxqueues 4 numtxqueues 4 type veth peer name other mtu 9000
    ethtool -L card rx 4 tx 3
    ip address add 10.9.0.1/24 dev card
    ip address add 10.8.0.1/24 dev other
    ip address add 10.6.0.1/32 dev lo
    for link in card other; do
        mkdir /sys/class/net/$link
        ln -s "$PWD/sys/class/net/$link/mtu" /sys/class/net/$link/mtu
    done
    echo ready
    read -r _
"""
# A card with combined queues and a table, which veth lacks. It has the rules of Linux for a configured table.
ETHTOOL = """
import json, pathlib, sys
file = pathlib.Path("card.json")
card = json.loads(file.read_text())
option, _, *words = sys.argv[1:]
if option == "-l":
    for title, key in ("Pre-set maximums", "most"), ("Current hardware settings", "used"):
        print(f"{title}:\\nRX:\\t\\tn/a\\nTX:\\t\\tn/a\\nOther:\\t\\t1\\nCombined:\\t{card[key]}")
elif option == "-x":
    table = card["table"] or [entry % card["used"] for entry in range(8)]
    print("RX flow hash indirection table:\\n    0: ", *(f"{queue:5}" for queue in table))
    print("RSS hash key:\\n12:34:56")
elif option == "-i":
    print("driver: other")
elif option == "-L":
    card["used"] = int(words[1])
    if max(card["table"] or [0]) >= card["used"]:
        sys.exit("requested channel counts are too low for existing indirection table")
elif card["is_fixed"]:
    sys.exit("Operation not supported")
elif words[0] == "weight":
    card["table"] = [queue for queue, weight in enumerate(words[1:]) for _ in range(int(weight))]
else:
    card["table"] = [entry % int(words[1]) for entry in range(8)] if words[0] == "equal" else None
file.write_text(json.dumps(card))
"""
FIRST_ONLY = [0] * 8


class OrderInterface(unittest.TestCase):
    def setUp(self) -> None:
        if not all(map(shutil.which, ("ip", "ethtool"))) or subprocess.run([*UNSHARE, "true"]).returncode:
            self.skipTest("needs root, iproute2 and ethtool")
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.config = self.work / "venue.toml"
        self.config.write_text('fix.listen = "10.9.0.1:9001"')
        command = [*UNSHARE, "sh", "-ec", SETUP]
        holder = subprocess.Popen(command, cwd=self.work, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.enterContext(holder)
        if not holder.stdout or holder.stdout.readline() != b"ready\n":
            self.fail("the namespaces were not set up")
        self.enter = ["nsenter", f"--target={holder.pid}", "--net", "--mount", "--wd"]

    def shell(self, line: str) -> str:
        return subprocess.check_output([*self.enter, "sh", "-ec", line], text=True)

    def tune(self, *options: str, code: int = 0) -> str:
        python = ["env", f"PATH={self.work}", sys.executable]
        command = [*self.enter, *python, str(TUNE_HOST), "--undo-file=undo.json", *options]
        done = subprocess.run(command, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def state(self) -> str:
        queues = "ethtool -l card | sed '1,/Current/d' | grep X:"
        files = f"/sys/class/net/card/mtu {ARP}/arp_ignore {ARP}/arp_announce"
        return " ".join(self.shell(f"{queues}; cat {files}").split())

    def check_card(self, expected: tuple[int, list[int] | None], **before: Any) -> str:
        """`expected`: the queues and the configured table of the stand-in. A second run and --undo follow."""
        stub = self.work / "ethtool"
        stub.write_text(f"#!{sys.executable} -IS{ETHTOOL}")
        stub.chmod(0o755)
        file = self.work / "card.json"
        before = {"table": None, "is_fixed": False, **before}
        file.write_text(json.dumps(before))
        output = self.tune(*APPLY)
        self.assertIn(" 0 refused", output)
        self.tune(*APPLY)
        after = json.loads(file.read_text())
        self.assertEqual((after["used"], after["table"]), expected)
        self.tune("--undo")
        self.assertEqual(json.loads(file.read_text()), before)
        return output

    def test_a_dry_run_changes_nothing(self) -> None:
        output = self.tune(*APPLY[1:])
        for text in ("ethtool -L card rx 1 tx 1", "card/mtu: 9000 -> 1500", "arp_ignore: 0 -> 1", "PEER tx 1"):
            self.assertIn(text, output)
        self.assertEqual(self.state(), "RX: 4 TX: 3 9000 0 0")

    def test_a_card_without_a_table_gets_one_queue_and_repeated_runs_are_undone(self) -> None:
        self.assertIn("4 changed, 0 refused", self.tune(*APPLY, *APPLY))
        self.assertIn("0 changed, 0 refused", self.tune(*APPLY))
        self.shell("ethtool -L card rx 2")
        self.tune(*APPLY)
        self.tune("--apply")
        self.assertEqual(self.state(), "RX: 1 TX: 1 1500 1 2")
        self.tune("--undo")
        self.assertEqual(self.state(), "RX: 4 TX: 3 9000 0 0")

    def test_a_stricter_arp_setting_stays(self) -> None:
        self.shell(f"echo 2 > {ARP}/arp_ignore")
        self.assertNotIn("arp_ignore", self.tune(*APPLY))

    def test_a_card_that_has_gone_does_not_fail_the_undo(self) -> None:
        self.tune(*APPLY)
        self.shell("ip link delete card; rm -r /sys/class/net/card")
        self.assertIn("as it was", self.tune("--undo"))

    def test_the_first_address_that_can_bypass_the_kernel_selects_the_card(self) -> None:
        for first in ("127.0.0.1:1", "0.0.0.0:1", "[::1]:1"):
            listeners = f'tls = {{ sbe = "10.9.0.1:4", fix = "10.8.0.1:3" }}\nfix.listen = "{first}"'
            self.config.write_text(listeners)
            output = self.tune(*APPLY[1:])
            self.assertIn("other/mtu", output)
            self.assertNotIn("card/mtu", output)

    def test_a_file_without_an_order_interface_changes_nothing(self) -> None:
        for text, message in [
            ('fix.listen = "127.0.0.1:1"\nsbe.listen = "0.0.0.0:2"', "none of fix.listen, sbe.listen, tls.fix"),
            ("fix = 1", "none of fix.listen"),
            ('sbe.listen = "10.7.0.1:1"', "no Ethernet card of this host has sbe.listen 10.7.0.1"),
            ('fix.listen = "10.6.0.1:1"', "no Ethernet card"),
        ]:
            self.config.write_text(text)
            self.assertIn(message, self.tune(*APPLY, code=1))
        self.assertIn("give --xdp the venue's", self.tune("--apply", "--xdp=missing.toml", code=1))
        self.assertEqual(self.state(), "RX: 4 TX: 3 9000 0 0")

    def test_a_card_with_a_table_gets_two_queues_if_it_has_them(self) -> None:
        for used in (1, 2, 8):
            self.check_card((2, FIRST_ONLY), most=8, used=used)
        self.check_card((1, None), most=1, used=1)

    def test_the_table_of_an_operator_is_restored(self) -> None:
        for table in ([0, 1, 2, 0, 1, 2, 0, 1], [1, 1, 1, 1, 1, 1, 3, 3], FIRST_ONLY):
            self.check_card((2, FIRST_ONLY), most=8, used=4, table=table)

    def test_a_card_that_refuses_a_new_table_gets_one_queue(self) -> None:
        for used in (1, 4):
            self.check_card((1, None), most=8, used=used, is_fixed=True)

    def test_ena_keeps_half_of_its_queues_unless_its_driver_is_new(self) -> None:
        self.shell("mkdir -p /sys/module/ena /sys/class/net/card/device; ln -s ena /sys/class/net/card/device/driver")
        self.check_card((2, FIRST_ONLY), most=4, used=4)
        self.check_card((1, FIRST_ONLY), most=2, used=2)
        self.assertIn("ENA rejects XDP", self.check_card((1, None), most=1, used=1))
        self.shell("echo 2.17.0g > /sys/module/ena/version")
        self.check_card((2, FIRST_ONLY), most=2, used=2)
