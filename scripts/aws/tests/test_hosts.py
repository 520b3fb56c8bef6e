"""What runs on hosts and in containers, as far as `boot.py` cannot reach it."""

import configparser
import contextlib
import io
import json
import os
import re
import runpy
import shutil
import socket
import subprocess
import sys
import tempfile
import tomllib
import unittest
from collections import defaultdict
from pathlib import Path
from unittest import mock

from agent import allowances, exchange, follower, journal, metrics, problems, records, tuning, volume
from agent.configuration import Place, for_host, to_toml
from agent.system import Failure
from cfnlint.decode.cfn_yaml import loads
from real_cli import misuses
from templates import FOLDER

DEMO = tomllib.loads((FOLDER / "../../gateway/control/config/src/demo.toml").read_text())
HOSTS = ["10.40.0.11", "10.40.16.11", "10.40.32.11"]
TUNING_UNIT = "portcullis-tune-host.service.d/aws.conf"


class Configuration(unittest.TestCase):
    def test_text_stays_text(self):
        odd = {"a.b": {'"\n\x7f😀\\': [1, 2.5, True, {"x y": "$(reboot)"}], "empty": []}, "top": "level"}
        odd |= tomllib.loads("[dates]\nday = 2026-12-25\ntime = 2026-12-25T01:02:03Z")
        for document in (DEMO, odd):
            self.assertEqual(tomllib.loads(to_toml(document)), document)

    def test_isolated_cores_poll_unless_the_operator_has_chosen(self):
        for cores, chosen, expected in [
            ("2-6", {}, (True, "poll")),
            ("2-6", {"waiting": "auto"}, (True, "auto")),
            ("2-6", {"dedicated": True, "gateways": 2}, (True, "poll")),
            ("2-6", {"dedicated": False}, (False, None)),
            ("2-6", {"gateways": 2}, (None, None)),
            ("2-6", {"engine_core": 3}, (None, None)),
            ("", {}, (None, None)),
        ]:
            host = for_host(DEMO | {"host": DEMO["host"] | chosen}, Place("b", HOSTS, cores), "")["host"]
            self.assertEqual((host.get("dedicated"), host.get("waiting")), expected, chosen)
            self.assertEqual(host.keys() & {"gateway_core", "engine_core"}, chosen.keys() & {"engine_core"})

    def test_the_data_volume_is_mounted_with_lazytime(self):
        stand_ins = dict.fromkeys(["Path", "run", "settings", "subprocess", "write"], mock.DEFAULT)
        with mock.patch.multiple(volume, **stand_ins) as calls:
            calls["subprocess"].run.return_value.returncode = 0
            volume.mount("vol-1")
        file, table = calls["write"].call_args.args
        self.assertEqual(file, "/etc/fstab")
        self.assertIn("lazytime", table.split()[-3].split(","))

    def test_only_order_entry_moves_to_the_second_interface(self):
        venue = for_host(DEMO, Place("b", HOSTS, "", "10.40.16.12"), "")
        listeners = [venue[name]["listen"] for name in ("fix", "sbe", "fix_market_data")]
        self.assertEqual(listeners, ["10.40.16.12:9001", "10.40.16.12:9002", "0.0.0.0:9003"])
        self.assertEqual((venue["host"]["transport"], venue["feed"]["interface"]), ("xdp", HOSTS[1]))

    def prepare(self, place):
        """The files that tuning writes on a host with two interfaces, and its other calls."""
        links = [("lo", "loopback", "127.0.0.1"), ("ens6", "ether", "10.40.16.12"), ("ens5", "ether", HOSTS[1])]
        links = [{"ifname": name, "link_type": kind, "addr_info": [{"local": at}]} for name, kind, at in links]
        files, outputs = {}, {"ip": json.dumps(links), "dpkg": "arm64\n", "update-grub": ""}
        stand_ins = {
            "write": files.__setitem__,
            "write_unit": files.__setitem__,
            "run": lambda *words: outputs[words[0]],
        }
        with mock.patch.multiple(
            tuning, **stand_ins, **dict.fromkeys(["apt_install", "require", "Path"], mock.DEFAULT)
        ) as calls:
            tuning.prepare(place)
        return files, calls

    def test_a_tuned_host_gets_a_kernel_and_routes_and_then_reboots(self):
        files, calls = self.prepare(Place("b", HOSTS, "2-3", "10.40.16.12"))
        calls["apt_install"].assert_called_once_with("linux-image-6.12-cloud-arm64")
        self.assertIn(calls["Path"].call_args.args[0], (FOLDER / "hosts/first-boot").read_text())
        self.assertIn("--interface ens5 --interface ens6 --cores 2-3", files[TUNING_UNIT])
        network = configparser.ConfigParser()
        network.read_string(files["/etc/systemd/network/00-portcullis-xdp.network"])
        self.assertEqual((network["Match"]["Name"], network["Route"]["Gateway"]), ("ens6", "10.40.16.1"))

    def test_the_order_interface_gets_the_arp_settings_of_the_manual(self):
        files, _ = self.prepare(Place("b", HOSTS, "", "10.40.16.12"))
        documented = re.findall(r"net\.ipv4\.conf\.all\.arp_\w+=\d", (FOLDER / "../../docs/xdp.md").read_text())
        self.assertEqual(set(files["/etc/sysctl.d/60-portcullis-xdp.conf"].split()), set(documented))

    def test_without_xdp_only_the_first_interface_is_tuned(self):
        files, _ = self.prepare(Place("b", HOSTS, ""))
        self.assertEqual(list(files), [TUNING_UNIT])
        self.assertTrue(files[TUNING_UNIT].endswith(".json --interface ens5\n"))

    def test_tune_host_turns_off_interrupt_moderation_on_both_interfaces(self):
        files, _ = self.prepare(Place("b", HOSTS, "", "10.40.16.12"))
        options = files[TUNING_UNIT].split("--apply")[1].split()  # Without it, the script only prints.
        ethtool = subprocess.CompletedProcess([], 0, "Adaptive RX: on  TX: n/a\nrx-usecs: 20\ntx-usecs: 64\n")
        with (
            mock.patch.object(sys, "argv", ["tune-host", *options]),
            mock.patch("subprocess.run", return_value=ethtool),
            mock.patch("shutil.which"),
            mock.patch("os.path.exists"),
            mock.patch("os.path.realpath", return_value="/sys/bus/pci/drivers/ena"),
            contextlib.redirect_stdout(io.StringIO()) as output,
        ):
            runpy.run_path(str(FOLDER / "../tune-host"))
        for interface in ("ens5", "ens6"):
            self.assertIn(f"ethtool -C {interface} adaptive-rx off rx-usecs 0 tx-usecs 0", output.getvalue())

    def test_the_recorder_logs_on_to_msk(self):
        known = defaultdict(str, DAYS="40", KAFKA="b-1:9094,b-2:9094", KAFKA_LOGIN="arn")
        kafka = records.configuration(known)["store"][-1]
        self.assertEqual(kafka["kafka"], "b-1:9096,b-2:9096")
        self.assertEqual(kafka["kafka_settings"]["security.protocol"], "sasl_ssl")

    def test_the_recorder_gets_shared_topics_only_on_request(self) -> None:
        work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        known = defaultdict(str, DAYS="40", KAFKA="b-1:9094", ETC=str(work))
        replacements = {
            "settings": lambda: known,
            "secret": str,
            "write": lambda path, text, *_: (work / Path(path).name).write_text(text),
        }
        self.enterContext(mock.patch.multiple(records, **replacements))
        for inherited, parameter, expected in [
            ("no", "", False),
            ("yes", "", True),
            ("no", "yes", True),
            ("yes", "no", False),
        ]:
            known["SHARED_TOPICS"] = parameter
            with mock.patch.object(records, "download", return_value=inherited):
                records.install(mock.Mock())
            self.assertEqual("shared_topics" in records.installed_configuration()["store"][-1], expected)

    def test_a_partition_without_topics_of_its_own_needs_no_shared_topics(self) -> None:
        stores = [{"store": "kafka-p2", "problems": [{"subject": "kafka-p2: topics"}]}]
        stores.append({"store": "kafka-p3", "problems": []})
        self.assertEqual([records.shares_topics(stores, number) for number in (2, 3)], [False, True])


class FirstBoot(unittest.TestCase):
    def boot(self, failing: str) -> tuple[list[str], str]:
        """The calls and the log of `first-boot` in a directory of stubs. Calls that match `failing` exit with 100."""
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in ("etc", "var/log", "var/lib/cloud/data", "usr/local/sbin"):
            (root / folder).mkdir(parents=True)
        settings = "ROLE=sandbox\nFILES=files\nSTACK=try\nRESOURCE=Host1\nAWS_DEFAULT_REGION=region\n"
        (root / "etc/portcullis-aws.env").write_text(settings)
        (root / "var/lib/cloud/data/instance-id").write_text("i-1")
        stubs = root / "usr/local/sbin"
        stub = f'#!/bin/sh\ncall="${{0##*/}} $*"\necho "$call" >>{root}/calls\n'
        stub += f"case $call in {failing}) exit 100 ;; esac\n"
        for name in ("apt-get", "aws", "curl", "dpkg", "portcullis-aws", "sleep", "systemctl"):
            (stubs / name).write_text(stub)
            (stubs / name).chmod(0o755)
        script = (FOLDER / "hosts/first-boot").read_text()
        script = re.sub(r"(?<=[\s=>])/(etc|root|run|usr|var)/", rf"{root}/\1/", script)
        subprocess.run(["bash", "-c", script], env={"PATH": f"{stubs}:/usr/bin:/bin"}, capture_output=True, timeout=60)
        return (root / "calls").read_text().splitlines(), (root / "var/log/portcullis-first-boot.log").read_text()

    def test_a_missing_suite_is_only_a_warning(self) -> None:
        calls, log = self.boot("apt-get?update*")
        self.assertEqual(calls[0], "apt-get update -qq")
        self.assertIn("portcullis-aws start", calls)
        self.assertIn("warning: some package lists are not current", log)
        self.assertRegex(calls[-1], "signal-resource .* SUCCESS")

    def test_a_failed_installation_is_reported(self) -> None:
        calls, _ = self.boot("apt-get*")
        self.assertIn("s3://files/boot-logs/i-1.log", calls[-2])
        self.assertRegex(calls[-1], "signal-resource .* FAILURE")


class Problems(unittest.TestCase):
    def published(self, *scrapes: str | OSError) -> list[dict[str, float]]:
        """What the agent sends for scrapes that are a minute apart, by the dimensions after `venue`."""
        run = mock.Mock()
        clock = mock.Mock()
        clock.monotonic = lambda: 60 * clock.sleep.call_count
        scrape = mock.Mock(side_effect=[metrics.parse(one) if isinstance(one, str) else one for one in scrapes])
        known = defaultdict(str, ROLE="exchange", PARTITION="2")
        with mock.patch.multiple(metrics, run=run, time=clock, scrape=scrape, settings=lambda: known):
            with self.assertRaises(StopIteration), contextlib.redirect_stderr(io.StringIO()):
                metrics.publish_for_ever()
        sent = [json.loads(call.args[-1]) for call in run.call_args_list]
        return [{", ".join(it["Value"] for it in one["Dimensions"][1:]): one["Value"] for one in data} for data in sent]

    def line(self, kind: str, severity: str = "page", subject: str = "") -> str:
        return f'portcullis_problem{{kind="{kind}",severity="{severity}",subject="{subject}"}} 1\n'

    def test_each_kind_counts_after_its_delay_and_clears(self) -> None:
        for kind, delay_s in problems.DELAYS_S.items():
            minutes = range(0, (delay_s or 0) + 120, 60)
            expected = [delay_s is not None and now_s >= delay_s for now_s in minutes]
            sent = self.published(*[self.line(kind)] * len(minutes), "")
            self.assertEqual([one["page"] for one in sent], [*expected, 0], kind)

    def test_a_delay_begins_again_after_a_gap_or_an_outage(self) -> None:
        halt = self.line("RecoveryLasts")
        sent = self.published(halt, halt, "", halt, OSError(), halt, halt, halt)
        self.assertEqual([one["page"] for one in sent], [0, 0, 0, 0, 0, 0, 1])

    def test_a_kind_with_its_own_alarm_is_only_shown(self) -> None:
        for kind in ("DiskLow", "DiskNearlyFull", "LinkDown", "RecorderHasLostTheVenue", "HostIsDown"):
            last = self.published(*[self.line(kind)] * 5)[-1]
            self.assertEqual(last, {"page": 0, "warning": 0, f"{kind}, partition 2": 1})

    def test_a_kind_of_a_later_release_counts_unless_it_is_advice(self) -> None:
        text = self.line("New", "warning", r"\"a") + self.line("New", "warning", r"\"b") + self.line("Tip", "advice")
        self.assertEqual(self.published(text), [{"page": 0, "warning": 2, "New, partition 2": 2}])


class Metrics(unittest.TestCase):
    def histogram(self, *counts):
        bounds = zip(["0.001", "0.002", "0.004", "+Inf"], counts, strict=True)
        lines = [
            f'portcullis_request_stage_seconds_bucket{{stage="commit_and_match",le="{le}"}} {n}' for le, n in bounds
        ]
        return metrics.parse("\n".join(lines))

    def test_the_percentile_is_that_of_the_last_interval(self):
        before = self.histogram(9000, 9000, 9000, 9000)
        self.assertEqual(metrics.latency_p99(self.histogram(9099, 9100, 9100, 9100), before), 0.001)
        self.assertEqual(metrics.latency_p99(self.histogram(9098, 9100, 9100, 9100), before), 0.002)
        self.assertEqual(metrics.latency_p99(self.histogram(9000, 9000, 9000, 9001), before), 0.004)
        self.assertIsNone(metrics.latency_p99(before, before))
        self.assertIsNone(metrics.latency_p99(self.histogram(1, 1, 1, 1), before))

    def test_a_follower_reports_the_second_region_and_retention_but_not_redundancy(self):
        samples = metrics.parse("""
portcullis_cluster_leads 0
portcullis_cluster_failure_tolerance 0
portcullis_log_follower_commands{follower="10.40.48.21:1"} 1000
portcullis_log_follower_commands{follower="10.41.48.21:1"} 700
portcullis_log_consumer_retained_bytes{consumer="records"} 60
portcullis_log_consumer_retained_bytes_max{consumer="records"} 100
""")
        expected = {"portcullis_second_region_behind_commands": 300, "portcullis_log_retention_percent": 60}
        self.assertEqual(metrics.of_exchange(samples, [], "10.40.0.0/16", lambda: 1000), expected)

    def test_a_follower_reports_the_share_of_its_disk(self):
        samples = metrics.parse("""
portcullis_capacity_used{capacity="orders"} 9
portcullis_capacity_limit{capacity="orders"} 10
portcullis_capacity_used{capacity="disk_bytes"} 50
portcullis_capacity_limit{capacity="disk_bytes"} 200
""")
        self.assertEqual(metrics.of_exchange(samples, [], "10.40.0.0/16", int), {"portcullis_disk_used_percent": 25})

    def test_the_exchange_publishes_the_problems_of_web_gateways_but_not_of_the_recorder(self) -> None:
        samples = metrics.parse("""
portcullis_consumer_problem{consumer="web gateway a:80",kind="WebNearlyFull",severity="warning",subject=""} 1
portcullis_consumer_problem{consumer="web gateway b:80",kind="WebNearlyFull",severity="warning",subject=""} 1
portcullis_consumer_problem{consumer="recorder records",kind="RetentionFails",severity="warning",subject="a"} 1
""")
        known, timers = {"VENUE": "x", "ROLE": "exchange"}, metrics.Timers()
        kind = metrics.datum("portcullis_problem", 2, known, kind="WebNearlyFull", source="web gateway")
        for now_s, overdue in ((0, 0), (300, 2)):
            pages, warnings, *kinds = metrics.of_problems(samples, timers, now_s, known)
            self.assertEqual((pages["Value"], warnings["Value"], kinds), (0, overdue, [kind]))

    def test_the_allowances_count_what_the_ena_cards_have_added(self) -> None:
        cards = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for card, driver in {"ens5": "ena", "ens6": "ena", "eth0": "virtio_net"}.items():
            (cards / card / "device").mkdir(parents=True)
            (cards / card / "device/driver").symlink_to(driver)
        shown = " pps_allowance_exceeded: {}\n bw_in_allowance_exceeded: 4\n conntrack_allowance_available: 9\n"
        ethtool = mock.Mock(side_effect=[*map(shown.format, (1, 2, 11, 22)), Failure("no ethtool")])
        with mock.patch.multiple(allowances, CARDS=cards, run=ethtool), contextlib.redirect_stderr(io.StringIO()):
            before, now, failed = (allowances.read() for _ in range(3))
        self.assertEqual(allowances.growth(now, before), {"pps": 30, "bw_in": 0})
        self.assertEqual(allowances.growth(now, failed), {})

    def test_the_worst_store_counts(self):
        samples = metrics.parse('portcullis_records_up{store="a"} 1\nportcullis_records_up{store="b"} 0')
        self.assertEqual(metrics.worst(samples, metrics.RECORDS), {"portcullis_records_up": 0})


class Founding(unittest.TestCase):
    def test_only_a_copy_is_served_as_restored_and_halted(self) -> None:
        self.assertEqual(exchange.founding_options("empty"), "--first-host")
        self.assertEqual(exchange.founding_options("from-copy"), "--first-host --restored")


class Export(unittest.TestCase):
    def test_a_half_replaced_copy_is_not_uploaded_and_replication_continues(self) -> None:
        data = Path(self.enterContext(tempfile.TemporaryDirectory()))
        known, aws, calls = {"DATA": str(data), "HOSTS": "a,b,c", "PARTITION_HOSTS": "d,e,f ,, ,,"}, mock.Mock(), []

        def run(*words: str) -> str:
            calls.append(words)
            if words[1] == "stop":
                (data / "partition-2/replace.unfinished").touch()
            return '{"lastSeq": 5}'

        with mock.patch.multiple(follower, settings=lambda: known, aws=aws, run=run):
            follower.name_copies()
            self.assertRaisesRegex(Failure, "was replacing a copy", follower.export)
            self.assertRaisesRegex(Failure, "partition 2 is being replaced", follower.export)
        self.assertIn(("systemctl", "start", "portcullis-follow", "portcullis-follow2"), calls)
        self.assertFalse(aws.called or (data / follower.PROMOTED).exists())


class HealthCheck(unittest.TestCase):
    def test_only_a_200_after_the_header_permits_the_proxy_protocol(self):
        for response, expected in {b"HTTP/1.1 200 OK": True, b"HTTP/1.1 400 Bad Request": False, b"": False}.items():
            ours, theirs = socket.socketpair()
            with theirs, mock.patch("socket.create_connection", return_value=ours):
                theirs.sendall(response)
                theirs.shutdown(socket.SHUT_WR)
                self.assertEqual(exchange.passes_proxied_check("host"), expected)
                self.assertTrue(theirs.recv(100).startswith(b"\r\n\r\n\0\r\nQUIT\n\x20\0\0\0GET /live "))


class Journal(unittest.TestCase):
    def lines(self, times_ms, message="text"):
        for number, time_ms in enumerate(times_ms):
            yield json.dumps({"__CURSOR": str(number), "__REALTIME_TIMESTAMP": str(1000 * time_ms), "MESSAGE": message})

    def test_a_batch_keeps_the_limits_of_cloudwatch(self):
        for lines, expected in [
            (self.lines([1, 1, 2]), (3, "2", False)),
            (self.lines([5, 6, 4]), (2, "1", True)),
            (self.lines([0, 1, 24 * 3600 * 1000]), (2, "1", True)),
            (self.lines(range(10_001)), (10_000, "9999", True)),
            (self.lines(range(100), "é" * 20_000), (32, "31", True)),
            ([], (0, "", False)),
        ]:
            events, cursor, has_more = journal.batch(lines)
            self.assertEqual((len(events), cursor, has_more), expected)

    def test_a_message_that_is_not_text_is_shipped_too(self):
        found = [journal.batch(self.lines([1], message))[0][0]["message"] for message in ([97, 255], None)]
        self.assertEqual(found, ["unknown: a\ufffd", "unknown: "])

    def test_the_cursor_moves_only_after_the_upload(self):
        cursor = Path(self.enterContext(tempfile.TemporaryDirectory()), "cursor")
        logs = mock.Mock(side_effect=[Failure("throttled"), "{}"])
        with mock.patch.multiple(journal, CURSOR=cursor, logs=logs, read=lambda: journal.batch(self.lines([1, 2]))):
            self.assertRaises(Failure, journal.ship)
            self.assertFalse(cursor.exists())
            journal.ship()
        self.assertEqual(cursor.read_text(), "1")


class Kubernetes(unittest.TestCase):
    """boot.py runs `portcullis check` on its configuration."""

    def setUp(self):
        documents = map(loads, (FOLDER / "../../docs/examples/kubernetes.yaml").read_text().split("\n---\n"))
        self.objects = {(one["kind"], one["metadata"]["name"]): one for one in documents}

    def test_the_ingress_serves_only_https(self):
        notes = self.objects["Ingress", "portcullis-web"]["metadata"]["annotations"]
        self.assertEqual(json.loads(notes["alb.ingress.kubernetes.io/listen-ports"]), [{"HTTPS": 443}])
        self.assertIn("alb.ingress.kubernetes.io/certificate-arn", notes)

    def test_the_web_gateway_follows_the_venue_with_its_read_only_key(self):
        venue = tomllib.loads(self.objects["ConfigMap", "portcullis"]["data"]["venue.toml"])
        (server,) = self.objects["StatefulSet", "portcullis"]["spec"]["template"]["spec"]["containers"]
        (web,) = self.objects["Deployment", "portcullis-web"]["spec"]["template"]["spec"]["containers"]
        port = int(venue["log_stream"]["listen"].rpartition(":")[2])
        self.assertIn(port, [one["port"] for one in self.objects["Service", "portcullis"]["spec"]["ports"]])
        self.assertIn(f"--from=portcullis:{port}", web["args"])
        secrets = {f"env:{one['name']}": one["valueFrom"] for one in server["env"]}
        self.assertEqual([secrets[place] for place in venue["log_stream"]["read_keys"]], [web["env"][0]["valueFrom"]])


AWS = r"""#!/bin/bash
echo "$*" >>"$SHARED/calls"
[[ $* =~ \"session\":\ \{\"S\":\ \"([^\"]+) ]] && item=$SHARED/owner-${BASH_REMATCH[1]}
case $2 in
get-item) [ -z "$IS_DOWN" ] || exit 254; [ -e "$item" ] && [ -z "$READS_ARE_OLD" ] && cat "$item" || echo None ;;
describe-tasks) [[ " $STOPPED " = *" $6 "* ]] && echo STOPPED || echo RUNNING ;;
put-item)
    [ ! -e "$item" ] || [[ ${*: -1} = *\"$(cat "$item")\"* ]] ||
        { echo "(ConditionalCheckFailedException)" >&2; exit 254; }
    echo "$TASK" >"$item" ;;
esac
"""
ACCOUNTS = '[venue]\nsession = "WEB1" # ours\npassword = "text:$(x) \\\\1&"\n[[key]]\nsession = "CLIENT1"'


class WebTask(unittest.TestCase):
    def setUp(self):
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, text in {"aws": AWS, "curl": '#!/bin/sh\necho "{\\"TaskARN\\":\\"$TASK\\"}"\n'}.items():
            (self.work / name).write_text(text)
            (self.work / name).chmod(0o755)
        for name in ("bash", "cat", "grep", "sed", "shuf", "tr"):  # No real `aws` or `curl` is on PATH.
            os.symlink(shutil.which(name), self.work / name)

    def start(self, task, **more):
        """The accounts file that the task gets, or None."""
        (file := self.work / "accounts.toml").unlink(missing_ok=True)
        environment = {"PATH": self.work, "SHARED": self.work, "TASK": task, "WAIT_S": "0", "HISTORY": "no"}
        environment |= {"TABLE": "t", "CLUSTER": "c", "ECS_CONTAINER_METADATA_URI_V4": "", "SESSIONS": "WEB3"}
        environment |= {"ACCOUNTS": ACCOUNTS, "OTHER_ACCOUNTS": ACCOUNTS.replace("WEB1", "WEB2")}
        done = subprocess.run([FOLDER / "hosts/web-task"], env=environment | more, capture_output=True)
        self.assertEqual(done.returncode == 0, file.exists(), done.stderr)
        return tomllib.loads(file.read_text()) if file.exists() else None

    def test_each_running_task_has_a_session_of_its_own(self):
        files = [self.start(f"task{number}") for number in range(3)]
        sessions = [file["venue"].pop("session") for file in files]
        self.assertEqual(sorted(sessions), ["WEB1", "WEB2", "WEB3"])
        self.assertEqual(files, 3 * [{"venue": {"password": "text:$(x) \\1&"}, "key": [{"session": "CLIENT1"}]}])
        self.assertIsNone(self.start("task3"))
        self.assertIsNone(self.start("task3", READS_ARE_OLD="yes"))
        self.assertEqual(self.start("task3", STOPPED="task1")["venue"]["session"], sessions[1])
        calls = [line.split() for line in (self.work / "calls").read_text().splitlines()]
        self.assertEqual(
            misuses({(*call[:2], *(one[2:] for one in call if one.startswith("--"))) for call in calls}), []
        )

    def test_the_accounts_file_gets_the_further_partitions(self):
        tables = self.start("task", PARTITION_HOSTS="a,b,c ,, ,,")["partition"]
        self.assertEqual(tables, [{"number": 2, "hosts": ["a:9001", "b:9001", "c:9001"]}])

    def test_an_error_is_not_a_free_session(self):
        self.assertIsNone(self.start("task", IS_DOWN="yes"))
        self.assertIsNone(self.start("task", ACCOUNTS='[[key]]\nsession = "CLIENT1"\n' + ACCOUNTS))
