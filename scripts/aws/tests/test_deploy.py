"""`deploy` against a stand-in for the AWS CLI that throttles and fails (`cloud.py`, `model.py`)."""

import contextlib
import functools
import io
import json
import os
import pickle
import re
import subprocess
import sys
import tempfile
import time
import tomllib
import unittest
from pathlib import Path
from unittest import mock

from agent.records import INHERITED_SHARED_TOPICS
from cloud import ACCOUNT, FREE_TYPES, SEEN, Cloud, Exports
from deployer import declarations, parameters, venue_file
from deployer.cli import Aws
from deployer.main import STACKS, main
from model import Model
from real_cli import misuses
from templates import FOLDER, read, stacks

FIRST, SECOND = "eu-central-1", "eu-west-1"
BUCKET = f"portcullis-files-{ACCOUNT}-{FIRST}"
SECRET = f"arn:aws:secretsmanager:{FIRST}:{ACCOUNT}:secret:"
WEB = f"web Image=web:1 Certificate=arn:aws:acm:c Accounts={SECRET}one OtherAccounts={SECRET}two"
WORK = tempfile.TemporaryDirectory()
VENUE = '[venue]\ncomp_id = "X"\n[fix]\nlisten = "127.0.0.1:9001"\n[[session]]\nhmac_key = "env:DESK_KEY"\n'
PROXIED = VENUE + '[host]\ntrusted_proxies = ["10.40.0.0/16", "2001:db8::/32"]\n'
ACCOUNTS = '[venue]\nhosts = ["10.40.0.11:9001"]\nsession = "WEB1"\npassword = "text:secret"\n'
CHECK = """#!/bin/sh
case $1 in
check) ! line=$(grep -n wrong "$2") || { echo "$2: line ${line%%:*}: unknown key wrong" >&2; exit 1; } ;;
esac
"""
"""Stands in for `portcullis`. boot.py uses the real one."""


@functools.cache
def package(version="1", architecture="amd64", glibc="2.34"):
    root = Path(tempfile.mkdtemp(dir=WORK.name))
    root.chmod(0o755)
    for folder in ("DEBIAN", "usr/bin"):
        (root / folder).mkdir(0o755, parents=True)
    fields = f"Package: portcullis\nVersion: {version}\nArchitecture: {architecture}\nDepends: libc6 (>= {glibc})\n"
    (root / "DEBIAN/control").write_text(fields + "Maintainer: nobody\nDescription: test\n")
    (root / "usr/bin/portcullis").write_text(CHECK)
    (root / "usr/bin/portcullis").chmod(0o755)
    subprocess.run(["dpkg-deb", "-Znone", "--build", root], check=True, capture_output=True)
    return f"{root}.deb"


def attempt(cloud, command, region=FIRST, execute=None, venue=VENUE, **environment):
    """Exit code and output."""
    Path(WORK.name, "venue.toml").write_bytes(venue if isinstance(venue, bytes) else venue.encode())
    words = command.replace("venue.toml", f"{WORK.name}/venue.toml").split()
    output = io.StringIO()
    with contextlib.redirect_stdout(output), contextlib.redirect_stderr(output):
        with mock.patch.dict(os.environ, {"PACKAGE": package(), "DESK_KEY": "a member's key"} | environment):
            code = main(words, Aws("portcullis", region, execute or cloud.execute, lambda _: None))
    return code, output.getvalue()


def deploy(cloud, *commands, **options):
    for command in commands:
        code, output = attempt(cloud, command, **options)
        assert code == 0, f"deploy {command}:\n{output}"
    return output


@functools.cache
def saved(commands):
    cloud = after(*commands[:-1]) if commands[1:] else Cloud(Model())
    cloud.region = FIRST
    cloud.store_secret("one", ACCOUNTS)
    cloud.store_secret("two", ACCOUNTS.replace("WEB1", "WEB2"))
    deploy(cloud, commands[-1])
    return pickle.dumps(cloud)


def after(*commands):
    cloud = pickle.loads(saved(commands))
    cloud.calls.clear()
    cloud.machines.upgrades.clear()
    return cloud


READY = ("files venue.toml", "network")
CORE = (*READY, "core Size=small")
WHOLE = (*CORE, "watch Mail=operator@example.com", "records", WEB)
STREAM = ("stream", "records Kafka=b.kafka.amazonaws.com:9096")
STANDBY = (*WHOLE, f"standby {SECOND}")


def stack(cloud, name, region=FIRST):
    return cloud.stacks[region, f"portcullis-{name}"]


def host(cloud, name, of="core"):
    return cloud.instances[stack(cloud, of).ids[f"Host{name.upper()}"]]


def changes(cloud):
    """The calls that write."""
    reading = ("describe", "get", "list", "head", "send-command")
    return [words for words in cloud.calls if not words[1].startswith(reading) and "-" not in words]


def outcome(cloud):
    """What a command has achieved, without the ids and versions that depend on the number of attempts."""
    running = [one for one in cloud.instances.values() if one.state == "running"]
    varying = ("Version", "LogKey", "FirstNetwork", "CopyTo", "Web", "Deadline")
    return {
        "stacks": {
            name: [
                one.is_protected,
                {key: value for key, value in one.parameters.items() if not key.startswith(varying)},
            ]
            for name, one in cloud.stacks.items()
        },
        "hosts": sorted(
            (one.region, one.name, one.is_protected, str(cloud.machines.releases[one.id]["files"])) for one in running
        ),
        "volumes": sorted(str(volume.get("Size")) for volume in cloud.volumes.values()),
        "files": {name: sorted(keys) for name, keys in cloud.buckets.items() if "-files-" in name},
        "founding": [keys.get("founding.json") for name, keys in cloud.buckets.items() if "-files-" in name],
        "foundings": cloud.machines.foundings,
        "secrets": sorted(name for name in cloud.secrets if "portcullis/" in name),
    }


class Faulty:
    """Fails one call: before it takes effect, after it, or by ending `deploy` while AWS is still at work."""

    def __init__(self, cloud, at, mode):
        self.cloud, self.at, self.mode, self.calls = cloud, at, mode, 0

    def __call__(self, words):
        self.calls += 1
        if self.calls != self.at:
            return self.cloud.execute(words)
        if self.mode != "refused":
            self.cloud.execute(words)
            if words[1] == "deploy":
                self.cloud.stacks[words[-1], words[3]].busy_polls = 3
        if self.mode == "interrupted":
            raise KeyboardInterrupt
        return 254, "", "(Throttling): Rate exceeded" if self.mode == "response lost" else "(AccessDenied)"


class EveryFailure(unittest.TestCase):
    """After a failure of any call, the same command ends as if nothing had happened."""

    def check(self, cloud, command, **options):
        start = pickle.dumps(cloud)
        cloud.calls.clear()
        deploy(cloud, command, **options)
        expected, writing = outcome(cloud), changes(cloud)
        points = 0
        for at, words in enumerate(cloud.calls, 1):
            has_effect = words in writing or bool(re.search("hand-over|portcullis-aws (upgrade|export)", str(words)))
            for mode in ("refused", "interrupted", "response lost") if has_effect else ("refused",):
                with self.subTest(call=words[:2], at=at, mode=mode):
                    again = pickle.loads(start)
                    code, output = attempt(again, command, execute=Faulty(again, at, mode), **options)
                    is_reported = code or re.search(rf"warning: not checked: .*{words[1]}: \(AccessDenied", output)
                    self.assertTrue(is_reported or mode == "response lost", f"the failure is ignored:\n{output}")
                    points += 1
                    if not has_effect:
                        continue  # The next call that writes fails in the same state, and is repeated.
                    if code:
                        deploy(again, command, **options)
                    self.assertEqual(outcome(again), expected)

        throttled, calls = pickle.loads(start), iter(range(10**6))

        def throttling(words):
            return throttled.execute(words) if next(calls) % 3 == 2 else (254, "", "(ThrottlingException)")

        deploy(throttled, command, execute=throttling, **options)
        self.assertEqual(outcome(throttled), expected)
        print(f"deploy {command.split()[0]}: {points} failure points")

    def test_files(self):
        self.check(Cloud(Model()), "files venue.toml")

    def test_try(self):
        self.check(Cloud(Model()), "try")

    def test_try_after_its_deadline(self):
        cloud = after("try")
        cloud.terminate(host(cloud, "1", "try"))
        self.check(cloud, "try")

    def test_network(self):
        self.check(after("files venue.toml"), "network")

    def test_core(self):
        self.check(after(*READY), "core Size=small")

    def test_records(self):
        self.check(after(*WHOLE[:4]), "records")

    def test_web(self):
        self.check(after(*WHOLE[:5]), f"{WEB} Edge=yes")

    def test_replace_of_a_leader_without_its_volume(self):
        cloud = after(*CORE)
        del cloud.volumes[host(cloud, "a").volume]
        self.check(cloud, "replace a")

    def test_upgrade(self):
        cloud = after(*STANDBY)
        deploy(cloud, "files venue.toml", PACKAGE=package("2"), venue=PROXIED)
        self.check(cloud, "upgrade Image=web:2")

    def test_standby(self):
        self.check(after(*WHOLE), f"standby {SECOND}")

    def test_promote(self):
        self.check(after(*STANDBY), "promote FirstRegionIsOff=yes", region=SECOND)

    def test_delete(self):
        cloud = after(*CORE)
        cloud.endpoints, cloud.replicas = ["vpce-1"], [SECOND]
        self.check(cloud, "delete core portcullis")


class Case(unittest.TestCase):
    def assert_refused(self, cloud, command, reason, **options):
        """It says why, and has changed nothing."""
        cloud.calls.clear()
        code, output = attempt(cloud, command, **options)
        self.assertEqual((code, changes(cloud)), (1, []), output)
        self.assertIn(reason, output)


class Files(Case):
    def test_what_cannot_start_is_not_uploaded(self):
        for reason, options in {
            "venue.toml: Expected ']'": {"venue": "[venue\n"},
            "as the hosts get it: line 9: unknown key wrong": {"venue": "# a\n# b\n" + VENUE + "wrong = 1\n"},
            "is not UTF-8": {"venue": VENUE.encode("utf-16")},
            "begin each with [[session]]": {"venue": VENUE.replace("[[session]]", "[session]")},
            "begin it with [host]": {"venue": VENUE + "[[host]]\n"},
            "name its .deb file": {"PACKAGE": __file__},
            "has cluster.name": {"venue": VENUE + '[cluster]\nname = "a"\n'},
            "use port 9001": {"venue": VENUE.replace("9001", "9000")},
            "env:OTHER, which does not exist": {"venue": VENUE.replace("DESK_KEY", "OTHER")},
            "file:/none/venue.key, which does not exist": {"venue": VENUE + '[tls]\nkey = "/none/venue.key"\n'},
            "the same secret": {"venue": VENUE + '[[session]]\nhmac_key = "file:DESK_KEY"\n'},
            "env:DESK_KEY is empty": {"DESK_KEY": ""},
            "needs glibc 2.39": {"PACKAGE": package(glibc="2.39")},
            "for riscv64": {"PACKAGE": package(architecture="riscv64")},
            "there is no package /none": {"PACKAGE": "/none"},
        }.items():
            with self.subTest(reason):
                self.assert_refused(Cloud(Model()), "files venue.toml", reason, **options)

    def test_a_file_from_windows_is_published_like_any_other(self):
        cloud = after("files venue.toml")
        expected = cloud.buckets[BUCKET]["venue.toml"]
        output = deploy(cloud, "files venue.toml", venue="\ufeff" + VENUE.replace("\n", "\r\n"))
        self.assertEqual(cloud.buckets[BUCKET]["venue.toml"], expected)
        self.assertIn("deploy upgrade", output)
        self.assertNotIn("warning", output)

    def test_a_message_names_the_line_of_the_operators_file_or_none(self):
        checked = "[[session]]\nfirm = 1\n[[session]]\nfirm = 1\n[feed]\n"
        original = "# Members\n[[session]]\nfirm = 1\n\n[[ session ]] # Second\n  firm=1\n"
        found = [venue_file.relocate(f"line {line}: bad", checked, original) for line in (2, 3, 4, 5)]
        self.assertEqual(found, ["line 3: bad", "line 5: bad", "line 6: bad", "bad"])

    def test_less_durability_than_disk_causes_a_warning(self) -> None:
        disk = VENUE + '[host]\ndurability = "disk"\n'
        for venue, is_warned in [
            (disk, False),
            (disk.replace("disk", "process"), True),
            (disk + '[[partition]]\nnumber = 2\nhost.durability = "process"\n', True),
        ]:
            self.assertEqual("with durability" in deploy(after(*READY), "files venue.toml", venue=venue), is_warned)
        self.assertNotIn("durability", deploy(after(*READY), "core"))
        deploy(cloud := after(*READY), "files venue.toml", venue=disk.replace("disk", "process"))
        self.assertIn("warning: with durability process", deploy(cloud, "core"))

    def test_keys_go_to_secrets_manager_and_not_to_the_bucket(self):
        cloud = after("files venue.toml")
        self.assertEqual(cloud.secrets[f"{SECRET}portcullis/keys/DESK_KEY"]["SecretString"], "a member's key")
        uploaded = tomllib.loads(cloud.buckets[BUCKET]["venue.toml"].decode())
        self.assertEqual(uploaded["session"], [{"hmac_key": "aws-secret:DESK_KEY"}])

    def test_the_secrets_key_is_never_replaced_by_accident(self):
        cloud = after("files venue.toml")
        key = cloud.secrets[f"{SECRET}portcullis/keys/secrets"]["SecretString"]
        deploy(cloud, "files venue.toml")
        self.assertEqual(cloud.secrets[f"{SECRET}portcullis/keys/secrets"]["SecretString"], key)
        venue = VENUE + '[host]\nsecrets_key = "env:KEY"\n'
        self.assert_refused(cloud, "files venue.toml", "lacks the key", venue=venue, KEY="new")
        deploy(cloud, "files venue.toml", venue=venue, KEY=f"new\n{key}")

    def test_hosts_get_the_architecture_of_the_package(self):
        cloud = after(*READY)
        deploy(cloud, "files venue.toml", "core", PACKAGE=package(architecture="arm64"))
        self.assertEqual(stack(cloud, "core").parameters["Image"], "/aws/service/debian/release/12/latest/arm64")
        self.assert_refused(cloud, "records Architecture=amd64", "the package is for arm64")


class Stacks(Case):
    def test_parameters_are_read_as_cloudformation_reads_them(self):
        for name, content in read().items():
            for key, one in content["Parameters"].items():
                found = dict(declarations.declared(name)[key])
                self.assertEqual(declarations.choices(found), one.get("AllowedValues", []), key)
                found.pop("AllowedValues", None)
                self.assertEqual(found, {field: str(one[field]).strip() for field in one if field != "AllowedValues"})
                if "Default" in one:
                    declarations.check(name, key, str(one["Default"]))

    def test_each_stack_names_the_stack_that_must_exist_first(self):
        templates = stacks(read())
        exporters = {
            template.value(one["Export"]["Name"]): name
            for name, template in templates.items()
            for one in template.content.get("Outputs", {}).values()
            if "Export" in one
        }
        for name, template in templates.items():
            template.exports = Exports(template.exports, imported := set())
            template.resources()
            self.assertEqual({exporters[one] for one in imported}, set(parameters.NEEDS.get(name, [])), name)
        self.assert_refused(after("files venue.toml"), "core", "deploy network first")
        self.assert_refused(after(*READY), "records", "deploy core first")

    def test_wrong_parameters_change_nothing(self):
        for command, reason in {
            "core Sice=small": "no parameter Sice\n  fix: write Size",
            "core --zones=one": "write Zones",
            "core Colour=red": "deploy core --help",
            "core Venue=other": "VENUE=other",
            "core Files=other": "leave Files out",
            "core Members=10.1.0.0/33": "CIDR notation",
            "core Followers=10.1.0.0": "CIDR notation",
            "core Image=ami-0123": "Systems Manager parameter",
            "core Image=web:1": "Systems Manager parameter",
            "core Certificate=venue.pem": "ARN of a certificate",
            "core Certificate=arn:aws:acm:us-east-1:1:certificate/c": f"one in {FIRST}",
            "network ZoneIds=euc1-az1": "such as euc1-az2,",
            "network ZoneIds=a,b,c": "is the default and cannot change",
            "watch Mail=a@example.com LatencySeconds=5ms": "a number without a unit",
            "records Days=7": "at least 31",
            "records Least=16": "exceeds Most",
            "second-region": "deploy standby",
            f"{WEB} Edge=yes Accelerator=yes": "exclude each other",
            f"{WEB} History=yes": "deploy records first",
            f"{WEB} Sessions=WEB2": "WEB2 is named twice",
            "core Size=huge": "trial, small, production",
            "core Zones=three": "cannot change",
            "core Xdp=yes": "cannot change",
            "core ProxyProtocol=yes": "host.trusted_proxies",
            "records LockDays=1.5": "a whole number",
            "feed SubscriberRange=10.40.1.0/24": "has a route already",
            "feed SubscriberAccounts=arn:aws:iam::111122223333:root": "that matches",
            "core VersionOfB=2": "deploy replace b",
            "records Kafka=a;reboot": "that matches",
            "web Image=x": "needs Accounts, Certificate",
            f"{WEB} MostOrders=3": "as many sessions",
            f"{WEB} BusyLeast=4": "need a schedule",
            "edge Name=x Zone=Z Certificate=arn:aws:acm:us-east-1:c Origin=o": "us-east-1",
            "delete core other": "the venue is portcullis",
            "delete network portcullis": "still needed by core",
            f"standby {FIRST}": "has an exchange",
            "promote": "FirstRegionIsOff=yes",
        }.items():
            with self.subTest(command):
                self.assert_refused(after(*CORE), command, reason)

    def test_accounts_with_which_no_container_can_start_change_nothing(self):
        for reason, content in {
            "there is no secret": None,
            "as plain text": '{"password": "secret"}',
            "does not begin with [venue]": '[[key]]\nkey = "K"\n' + ACCOUNTS,
            'hosts = ["10.40.0.11:9001", ': ACCOUNTS.replace("10.40.0.11", "127.0.0.1"),
            "a variable or a file": ACCOUNTS.replace("text:", "env:"),
        }.items():
            with self.subTest(reason):
                cloud = after(*CORE)
                cloud.secrets[f"{SECRET}one"] = content and cloud.store_secret("one", content)
                self.assert_refused(cloud, WEB, reason)
        cloud = after(*CORE)
        cloud.secrets[f"{SECRET}one"]["ARN"] += "-AbCdEf"
        self.assert_refused(cloud, WEB, f"Accounts={SECRET}one-AbCdEf")

    def test_undefined_sessions_and_public_keys_of_the_web_cause_warnings(self):
        cloud = after(*CORE)
        deploy(cloud, "files venue.toml", venue=VENUE + '[[session]]\ncomp_id = "WEB1"\nacts_for_others = true\n')
        cloud.store_secret("one", ACCOUNTS + '[[key]]\nkey = "OPERATOR"\ndemo = true\n')
        output = deploy(cloud, f"{WEB} Sessions=WEB3")
        self.assertIn("acts_for_others for WEB3, WEB2\n", output)
        self.assertIn("`demo = true`: OPERATOR", output)

    def test_a_load_balancer_that_nobody_reaches_causes_a_warning(self):
        self.assertIn("until you deploy edge", deploy(after(*WHOLE), "web Edge=yes"))

    def test_a_deletion_in_the_wrong_region_does_not_claim_success(self):
        output = deploy(after(*CORE), "delete core portcullis", region=SECOND)
        self.assertEqual(output, f"nothing to delete: {SECOND} has no stack portcullis-core\n")

    def test_a_stack_needs_a_whole_release(self):
        self.assert_refused(after("network"), "core", "deploy files")

    def test_a_failed_first_boot_shows_its_log_and_leaves_nothing(self):
        cloud = after(*READY)
        cloud.machines.failing.add("b")
        code, output = attempt(cloud, "core")
        self.assertEqual((code, cloud.volumes), (1, {}))
        self.assertIn("the reason from the boot log", output)
        deploy(cloud, "core")
        self.assertTrue(stack(cloud, "core").is_protected and all(host(cloud, name).is_protected for name in "abc"))

    def test_a_failed_rollback_is_continued(self):
        cloud = after(*CORE)
        stack(cloud, "core").status = "UPDATE_ROLLBACK_FAILED"
        deploy(cloud, "core Members=10.9.0.0/16")
        self.assertEqual(stack(cloud, "core").parameters["Members"], "10.9.0.0/16")

    def test_a_second_core_takes_the_volumes_back_or_begins_again(self):
        cloud = after(*CORE)
        volumes = " ".join(f"VolumeOf{name.upper()}={host(cloud, name).volume}" for name in "abc")
        self.assertIn("volumes with the log", deploy(cloud, "delete core portcullis"))
        self.assertIn(f"add {volumes} to continue", attempt(cloud, "core")[1])
        deploy(cloud, f"core {volumes}")
        self.assertEqual((cloud.machines.foundings, len(cloud.volumes)), (["empty"], 3))
        deploy(cloud, "delete core portcullis", "core VolumeOfA=")
        self.assertEqual((cloud.machines.foundings, len(cloud.volumes)), (["empty", "empty"], 6))

    def test_alarms_follow_the_other_stacks(self):
        cloud = after(*STANDBY)
        watched = stack(cloud, "watch").parameters
        self.assertEqual((watched["Records"], watched["SecondRegion"], watched["Web"] != ",,"), ("yes", "yes", True))
        deploy(cloud, "delete web portcullis", "delete records portcullis")
        watched = stack(cloud, "watch").parameters
        self.assertEqual((watched["Records"], watched["Web"]), ("no", ",,"))

    def test_stacks_find_each_other(self):
        cloud = after(*WHOLE)
        deploy(cloud, "stream", "feed", "records Kafka=b.kafka.amazonaws.com:9094", "web Sessions=W3,W4 Edge=yes")
        deploy(cloud, "edge Name=x Zone=Z Certificate=arn:aws:acm:us-east-1:c Origin=o", region="us-east-1")
        web = stack(cloud, "web").parameters
        self.assertEqual((web["History"], web["SpareSessions"]), ("yes", "yes"))
        self.assertEqual(web["SecretsKey"], f"{SECRET}portcullis/keys/secrets")
        self.assertEqual(stack(cloud, "records").parameters["KafkaLogin"], stack(cloud, "stream").ids["Login"])
        headers = [one["SecretString"] for name, one in cloud.secrets.items() if name.endswith("portcullis/origin")]
        self.assertEqual(headers, 2 * headers[:1])


class EarlierReleases(Case):
    """A deployment of release 0.8.0 upgrades. An older one is refused before any change."""

    FIX = "\n  fix: run the upgrade with release 0.8.0's `deploy` first"
    OLD_STACK = "is from before release 0.7.0\n  fix: run the upgrade with release 0.7.0's `deploy` first"
    COMMANDS = ("files venue.toml", "upgrade Image=web:2", "replace a", "core", "web", "stream", f"standby {SECOND}")

    def publish_version(self, cloud: Cloud, version: str) -> None:
        manifest = json.loads(cloud.buckets[BUCKET]["release.json"])
        cloud.buckets[BUCKET]["release.json"] = json.dumps(manifest | {"version": version}).encode()

    def assert_stack_refused(self, cloud: Cloud, name: str) -> None:
        for command in self.COMMANDS:
            with self.subTest(stack=name, command=command):
                self.assert_refused(cloud, command, f"the stack {name} {self.OLD_STACK}")

    def test_release_0_8_0_upgrades(self) -> None:
        cloud = after(*WHOLE, *STREAM)
        deploy(cloud, "files venue.toml", "upgrade Image=web:2", "replace a", PACKAGE=package("0.8.0"))
        for version in ("0.9.0", "0.10.0"):
            output = deploy(cloud, "files venue.toml", "upgrade Image=web:3", PACKAGE=package(version))
            self.assertIn(f"all hosts run version {version}", output)

    def test_an_older_stack_is_refused(self) -> None:
        for name, parameter in [
            ("core", "DiskOfA"),
            ("core", "ProxyProtocol"),
            ("web", "Sessions"),
            ("web", "History"),
            ("stream", "StartingPosition"),
        ]:
            cloud = after(*WHOLE, *STREAM)
            del stack(cloud, name).parameters[parameter]
            self.assert_stack_refused(cloud, name)

    def test_an_older_stack_can_be_deleted(self) -> None:
        cloud = after(*WHOLE)
        del stack(cloud, "web").parameters["Sessions"]
        deploy(cloud, "delete web portcullis", "core")

    def test_a_recorder_with_unknown_topics_is_refused(self) -> None:
        cloud = after(*WHOLE, *STREAM)
        del stack(cloud, "records").parameters["SharedTopics"]
        del cloud.buckets[BUCKET][INHERITED_SHARED_TOPICS]
        self.assert_stack_refused(cloud, "records")

    def test_an_older_edge_is_refused_in_both_regions(self) -> None:
        cloud = after(*WHOLE)
        deploy(cloud, "edge Name=x Zone=Z Certificate=arn:aws:acm:us-east-1:c Origin=o", region="us-east-1")
        del stack(cloud, "edge", "us-east-1").parameters["Venue"]
        reason = f"the stack edge {self.OLD_STACK}"
        self.assert_refused(cloud, "web Edge=yes", reason)
        self.assert_refused(cloud, "edge", reason, region="us-east-1")

    def test_an_older_published_release_is_refused(self) -> None:
        cloud = after(*CORE)
        self.publish_version(cloud, "0.7.0")
        for command in self.COMMANDS:
            with self.subTest(command):
                self.assert_refused(cloud, command, f"the published package is version 0.7.0{self.FIX}")

    def test_without_a_core_an_older_published_release_can_be_replaced(self) -> None:
        cloud = after(*READY)
        self.publish_version(cloud, "0.7.0")
        self.assert_refused(cloud, "core", "fix: publish a package of release 0.8.0 or later")
        deploy(cloud, "files venue.toml", "core")

    def test_an_older_host_is_refused(self) -> None:
        cloud = after(*CORE)
        cloud.machines.releases[host(cloud, "b").id]["version"] = "0.7.0"
        for command in ("upgrade", "replace a"):
            self.assert_refused(cloud, command, f"b runs version 0.7.0{self.FIX}")

    def test_an_older_package_is_refused(self) -> None:
        for command in ("files venue.toml", "try", "bench"):
            self.assert_refused(Cloud(Model()), command, "is version 0.7.0\n  fix: ", PACKAGE=package("0.7.0"))


class Defaults(Case):
    """New stacks get the safer defaults. Existing ones keep what they have, and their hosts."""

    def placement(self, cloud):
        return [stack(cloud, "core").parameters[key] for key in ("Zones", "Reserved")]

    def test_a_new_core_is_spread_or_has_a_reservation(self):
        for options, expected in {
            "Size=small": ["one", "yes"],
            "Reserved=no": ["one", "no"],
            "Size=production": ["spread", "no"],
            "Size=production Zones=one": ["one", "yes"],
        }.items():
            self.assertEqual(self.placement(after(*READY, f"core {options}")), expected)
        self.assert_refused(after(*READY), "core Zones=three Reserved=yes", "Zones=one")

    def test_an_existing_core_keeps_its_placement(self) -> None:
        cloud = after(*READY, "core Reserved=no")
        deploy(cloud, "core Size=production")
        self.assertEqual((self.placement(cloud), len(cloud.instances)), (["one", "no"], 3))

    def test_existing_pipes_are_not_replaced(self) -> None:
        cloud = after(*READY, "stream")
        self.assertEqual(stack(cloud, "stream").parameters["StartingPosition"], "TRIM_HORIZON")
        stack(cloud, "stream").parameters["StartingPosition"] = "LATEST"
        self.assert_refused(cloud, "stream StartingPosition=TRIM_HORIZON", "cannot change")
        deploy(cloud, "stream")
        self.assertEqual(stack(cloud, "stream").parameters["StartingPosition"], "LATEST")

    def test_a_feed_before_core_warns_of_its_sources(self):
        self.assertIn("admits the whole network", deploy(after(*READY), "feed"))
        self.assertIn("only subscribers within 10.0.0.0/8", deploy(after(*CORE), "feed SubscriberRange=172.16.0.0/12"))


class ObjectLock(Case):
    def test_the_second_region_gets_the_lock_of_the_archive(self):
        cloud = after(*WHOLE)
        deploy(cloud, "records LockDays=30 LockMode=COMPLIANCE", f"standby {SECOND}")
        self.assertEqual(stack(cloud, "second-region", SECOND).parameters["LockMode"], "COMPLIANCE")
        self.assert_refused(cloud, "records LockDays=0", "cannot turn Object Lock off")

    def test_an_existing_replica_is_locked_first(self):
        cloud = after(*STANDBY)
        self.assert_refused(cloud, "records LockDays=30", "deploy second-region LockDays=30")
        deploy(cloud, "second-region LockDays=30", region=SECOND)
        deploy(cloud, "records LockDays=30")


class ProxyProtocol(Case):
    """The model fails a test if a host that rejects the header ever gets one."""

    def test_headers_begin_after_an_upgrade_and_end_before_a_rollback(self):
        cloud = after(*CORE)
        self.assertIn("once `deploy upgrade`", deploy(cloud, "files venue.toml", "core", venue=PROXIED))
        deploy(cloud, "upgrade")
        self.assertTrue(cloud.machines.sends_headers)
        for command in ("upgrade", "replace b"):
            again = pickle.loads(pickle.dumps(cloud))
            deploy(again, "files venue.toml", command)
            self.assertFalse(again.machines.sends_headers)

    def test_a_new_core_sends_headers_only_if_the_load_balancer_is_trusted(self):
        for networks, expected in {"10.0.0.0/8": True, "10.40.0.0/18": True, "10.40.0.0/20": False}.items():
            cloud = after(*READY)
            output = deploy(cloud, "files venue.toml", "core", venue=PROXIED.replace("10.40.0.0/16", networks))
            self.assertEqual((cloud.machines.sends_headers, "does not cover" in output), (expected, not expected))

    def test_headers_that_would_fail_the_health_checks_are_not_sent(self):
        cloud = after(*CORE)
        cloud.machines.passes_proxied_checks = False
        deploy(cloud, "files venue.toml", venue=PROXIED)
        code, output = attempt(cloud, "upgrade")
        self.assertEqual((code, cloud.machines.sends_headers), (1, False))
        self.assertIn("health checks with a PROXY header fail on a, b, c", output)


class Preflight(Case):
    def test_what_aws_would_refuse_is_not_begun(self):
        vcpus = "L-1216C47A"
        for before, command, quotas, unoffered, reason in [
            (READY[:1], "network", {vcpus: 5}, None, "is 5: 0 are in use, and the smallest core needs 12"),
            (READY[:1], "network", {"L-F678F1CE": 1}, None, "quota of VPCs"),
            (READY[:1], "network", {"L-0263D0A3": 2}, None, "NatGateways=one"),
            (READY, "core Size=small", {vcpus: 23}, None, f"{vcpus} --desired-value 24"),
            (READY, "core", {}, ("c7i.xlarge", "a"), f"not offered in {FIRST}a"),
            (READY, "core Zones=three", {}, ("c7i.xlarge", "c"), f"not offered in {FIRST}c"),
            (CORE, "core Size=production", {vcpus: 100}, None, "24 are in use, and 3 × c7i.8xlarge needs 96"),
            (CORE, "records", {vcpus: 25}, None, "1 × m7i.large needs 2"),
            (CORE, "records", {}, "m7i.large", "does not offer m7i.large"),
            (CORE, "records", {}, "aurora-postgresql", "serverless Aurora PostgreSQL 17"),
            (CORE, "stream", {}, "kafka", "one of 3.9.x"),
            (CORE, WEB, {"L-3032A538": 2}, None, "Fargate vCPUs"),
            (CORE, f"standby {SECOND}", {}, "m7i.large", f"{SECOND} does not offer"),
            ((*READY, "core Reserved=no", "core Size=small"), "replace b", {vcpus: 15}, None, "8 are in use"),
            (CORE, "replace b", {}, ("c7i.2xlarge", "a"), "not offered"),
        ]:
            with self.subTest(reason):
                cloud = after(*before)
                cloud.quotas |= quotas
                cloud.unoffered.add(unoffered)
                self.assert_refused(cloud, command, reason)

    def test_a_quota_that_just_suffices_passes(self):
        cloud = after(*READY)
        cloud.quotas["L-1216C47A"] = 24
        cloud.unoffered.add(("c7i.2xlarge", "b"))
        cloud.other_instances.append({"InstanceId": "i", "InstanceType": "c7i.large", "InstanceLifecycle": "spot"})
        cloud.other_instances.append({"InstanceId": "j", "InstanceType": "inf2.xlarge"})
        deploy(cloud, "core Size=small", "core", "replace a")

    def test_a_second_region_without_room_for_core_warns_and_keeps_following(self):
        cloud = after(*CORE)
        cloud.quotas.clear()
        self.assertIn("`deploy promote` needs 14", deploy(cloud, f"standby {SECOND}"))
        self.assert_refused(cloud, "promote FirstRegionIsOff=yes", "quota of On-Demand vCPUs", region=SECOND)
        self.assertNotIn("export", str(cloud.calls))

    def test_the_checks_can_be_skipped(self):
        cloud = after("files venue.toml")
        cloud.quotas.clear()
        self.assert_refused(cloud, "network", "use yes or no", PREFLIGHT="off")
        self.assertIn("warning: PREFLIGHT=no", deploy(cloud, "network", PREFLIGHT="no"))


class Try(Case):
    def test_it_fits_a_new_account_and_prints_its_cost_first(self):
        cloud = Cloud(Model())
        cloud.quotas.clear()
        cloud.unoffered.add(("c7i-flex.large", "a"))
        output = deploy(cloud, "try Hours=3")
        self.assertTrue(output.startswith("1 × c7i-flex.large: about $0.11 an hour, $0.33 for 3 hours"), output)
        self.assertIn(f"--target {host(cloud, '1', 'try').id} --document-name AWS-StartPortForwardingSession", output)
        values = stack(cloud, "try").parameters
        self.assertAlmostEqual(int(values["Deadline"]), time.time() + 3 * 3600, delta=600)
        self.assertEqual((values["HostZone"], len(cloud.instances), cloud.secrets), (f"{FIRST}b", 1, {}))

    def test_the_defaults_work_on_the_free_plan(self) -> None:
        for architecture in ("amd64", "arm64"):
            cloud = Cloud(Model())
            cloud.plan = "FREE"
            deploy(cloud, "try", PACKAGE=package(architecture=architecture))
            self.assertIn(host(cloud, "1", "try").type, FREE_TYPES)

    def test_what_the_free_plan_cannot_launch_changes_nothing(self) -> None:
        cloud = Cloud(Model())
        cloud.plan = "FREE"
        for command, reason in {
            "try InstanceType=c7i.large": "paid plan, or use InstanceType=c7i-flex.large",
            "bench InstanceType=c7i.large": "free plan, which cannot launch c7i.large",
            "network": "free plan, which cannot launch c7i.xlarge",
        }.items():
            with self.subTest(command):
                self.assert_refused(cloud, command, reason)

    def test_an_account_without_a_plan_launches_any_type(self) -> None:
        cloud = Cloud(Model())
        cloud.plan = None
        self.assertNotIn("warning", deploy(cloud, "try InstanceType=c7i.large"))

    def test_without_the_price_list_it_prints_an_estimate(self):
        cloud = Cloud(Model())
        output = deploy(cloud, "try", execute=Faulty(cloud, 2, "refused"))
        self.assertIn("about $0.09 an hour, $0.18 for 2 hours (an estimate for us-east-1)", output)

    def test_a_running_host_is_only_shown_and_can_be_deleted(self):
        cloud = after("try")
        self.assertIn("start-session", deploy(cloud, "try"))
        self.assertEqual(changes(cloud), [])
        self.assert_refused(cloud, "try Hours=5", "deploy delete try portcullis")
        deploy(cloud, "delete try portcullis")
        self.assertEqual([one.state for one in cloud.instances.values()], ["terminated"])

    def test_it_leaves_the_release_of_a_venue_alone(self):
        cloud = after(*CORE)
        before = dict(cloud.buckets[BUCKET])
        deploy(cloud, "try", PACKAGE=package(architecture="arm64"))
        self.assertEqual({key: one for key, one in cloud.buckets[BUCKET].items() if key[:4] != "try/"}, before)
        self.assertEqual(host(cloud, "1", "try").type, "t4g.small")

    def test_what_cannot_work_changes_nothing(self):
        for options, reason in {
            "Hours=100": "at most 72",
            "Hours=0": "at least 0.5",
            "Deadline=0": "deploy sets Deadline",
            "InstanceType=c7g.large": "cannot run a package for amd64",
            "InstanceType=c7i.2xlarge": "needs 8; with InstanceType=c7i-flex.large it would be 2",
            "InstanceType=c9.large": "does not offer c9.large",
        }.items():
            with self.subTest(options):
                cloud = Cloud(Model())
                cloud.quotas, cloud.unoffered = {}, {"c9.large"}
                self.assert_refused(cloud, f"try {options}", reason)

    def test_a_failed_first_boot_shows_its_log_and_leaves_no_host(self):
        cloud = Cloud(Model())
        cloud.machines.failing.add("1")
        self.assertIn("the reason from the boot log", attempt(cloud, "try")[1])
        self.assertEqual([one.state for one in cloud.instances.values()], ["terminated"])
        deploy(cloud, "try")


class Rolling(Case):
    def test_no_host_is_stopped_unless_the_others_are_fit_and_current(self):
        for reason, harm in {
            "batches behind": lambda cloud: cloud.machines.lag.update(c=100),
            "c is unfit": lambda cloud: cloud.machines.unfit.add("c"),
            "c: no venue runs": lambda cloud: cloud.machines.crashed.add("c"),
            "not connected to Systems Manager": lambda cloud: cloud.terminate(host(cloud, "c")),
        }.items():
            with self.subTest(reason):
                harm(cloud := after(*CORE))
                self.assert_refused(cloud, "replace b", reason)

    def test_replacements_in_a_row_keep_the_quorum_and_resize_one_volume_each(self):
        cloud = after(*CORE)
        self.assertIn("deploy replace", deploy(cloud, "core Size=production"))
        for done, name in enumerate("abc"):
            self.assertEqual(sum(volume["Size"] == "1000" for volume in cloud.volumes.values()), done)
            deploy(cloud, f"replace {name}")
        self.assertIn("cannot shrink", deploy(cloud, "core Size=trial", "replace a"))
        self.assertEqual((len(cloud.instances), cloud.machines.foundings), (7, ["empty"]))

    def test_hosts_that_ec2_has_forgotten_are_replaced_even_without_a_quorum(self):
        cloud = after(*CORE)
        for name in "bc":
            del cloud.instances[host(cloud, name).id]
        self.assertIn("c is down too", deploy(cloud, "replace b"))
        self.assertIn("current voters: a, b, c", deploy(cloud, "replace c"))

    def test_hosts_that_run_without_their_service_are_replaced_even_without_a_quorum(self):
        cloud = after(*CORE)
        cloud.machines.crashed |= {"b", "c"}
        for command in ("replace a", "upgrade"):
            self.assert_refused(cloud, command, "deploy replace b")
        self.assertIn("c is down too", deploy(cloud, "replace b"))
        self.assertIn("current voters: a, b, c", deploy(cloud, "replace c"))
        cloud.machines.crashed |= {"a", "b", "c"}
        self.assertIn("has no quorum\n  fix: deploy replace b", attempt(cloud, "replace a")[1])
        self.assertIn("current voters: a, b, c", deploy(cloud, "replace b", "replace c"))

    def test_hosts_that_only_systems_manager_has_lost_stay(self):
        cloud = after(*CORE)
        for name in "abc":
            host(cloud, name).is_unmanaged = True
        self.assert_refused(cloud, "replace b", "host b must stay")

    def test_a_replacement_that_fails_to_boot_can_be_repeated(self):
        cloud = after(*CORE)
        cloud.machines.failing.add("b")
        self.assertIn("the reason from the boot log", attempt(cloud, "replace b")[1])
        self.assertIn("current voters: a, b, c", deploy(cloud, "replace b"))

    def test_an_upgrade_takes_the_consumers_first_and_the_leader_last(self):
        cloud = after(*STANDBY)
        deploy(cloud, "files venue.toml", PACKAGE=package("2"))
        self.assert_refused(cloud, "upgrade", "deploy upgrade Image=")
        deploy(cloud, "upgrade Image=web:2", "upgrade")
        self.assertEqual(cloud.machines.upgrades, ["recorder", "follower", "b", "c", "a"])
        self.assertEqual(stack(cloud, "web").parameters["Image"], "web:2")

    def test_a_new_key_restarts_only_the_exchange(self):
        cloud = after(*WHOLE)
        deploy(cloud, "files venue.toml", "upgrade", DESK_KEY="rotated")
        self.assertEqual(cloud.machines.upgrades, ["b", "c", "a"])

    def test_an_upgrade_stops_at_a_host_that_fails_and_resumes_there(self):
        cloud = after(*CORE)
        deploy(cloud, "files venue.toml", PACKAGE=package("2"))
        cloud.machines.failing.add("c")
        self.assertEqual((attempt(cloud, "upgrade")[0], cloud.machines.upgrades), (1, ["b", "c"]))
        deploy(cloud, "files venue.toml", "upgrade", PACKAGE=package("3"))
        self.assertEqual(cloud.machines.upgrades, ["b", "c", "c", "b", "a"])


class SecondRegion(Case):
    def test_it_gets_the_keys_and_the_earlier_archive(self):
        cloud = after(*WHOLE)
        cloud.buckets[stack(cloud, "records").ids["Archive"]]["venue/log/1"] = b"log"
        deploy(cloud, f"standby {SECOND}")
        self.assertIn("venue/log/1", cloud.buckets[stack(cloud, "second-region", SECOND).ids["Archive"]])
        keys = [one["SecretString"] for name, one in cloud.secrets.items() if name.endswith("keys/secrets")]
        self.assertEqual(keys, 2 * keys[:1])

    def test_commands_for_the_other_region_say_so(self):
        cloud = after(*STANDBY)
        self.assert_refused(cloud, "promote FirstRegionIsOff=yes", "set AWS_REGION to the second region")
        for command in ("verify", "upgrade", "replace a", "records"):
            self.assert_refused(cloud, command, f"set AWS_REGION={FIRST}", region=SECOND)

    def test_no_empty_exchange_is_founded_beside_the_follower(self):
        cloud = after(*STANDBY)
        self.assertIn("deploy promote", attempt(cloud, "core", SECOND)[1])
        self.assertEqual(cloud.machines.foundings, ["empty"])

    def test_after_its_deletion_the_first_region_learns_what_is_left_to_do(self):
        cloud = after(*STANDBY)
        self.assertIn("deploy network Peering=", deploy(cloud, "delete second-region portcullis", region=SECOND))
        self.assertIn("deploy network Peering=", attempt(cloud, "upgrade")[1])
        deploy(cloud, "network Peering=", "records CopyTo=", "upgrade")

    def test_after_a_failed_promotion_core_still_begins_with_the_copy(self):
        cloud = after(*STANDBY)
        cloud.machines.failing.add("c")
        self.assertEqual(attempt(cloud, "promote FirstRegionIsOff=yes", SECOND)[0], 1)
        self.assertIn("the venue is halted", deploy(cloud, "core", region=SECOND))
        self.assertEqual(cloud.machines.foundings, ["empty", "from-copy", "from-copy"])

    def test_a_promotion_says_how_to_reopen(self) -> None:
        output = deploy(after(*STANDBY), "promote FirstRegionIsOff=yes", region=SECOND)
        self.assertIn("sudo portcullis operate --data /var/lib/portcullis reopen\n", output)


class Verify(Case):
    def results(self, cloud):
        code, output = attempt(cloud, "verify")
        lines = [line for line in output.splitlines() if not line.startswith(" ")]
        found = {line[7:22].strip(): line[:7].strip() for line in lines}
        self.assertEqual(code, int("FAILED" in found.values()))
        return found

    def test_stacks_that_do_not_exist_are_named(self):
        passed = [check for check, result in self.results(after(*CORE)).items() if result != "absent"]
        self.assertEqual(passed, ["shells", "quorum", "trade", "feed"])

    def test_the_feed_passes_only_with_live_books(self) -> None:
        for summary, live_after_s, expected in [
            ({"packetsSnapshot": 9}, 60, "ok"),
            ({"packetsSnapshot": 9}, 1000, "FAILED"),
            ({"packetsSnapshot": 9, "checksumsFailed": 1}, 0, "FAILED"),
            ({"messages": 9}, 0, "ok"),
            ({"messages": 9}, 1000, "FAILED"),
            ({}, 1000, "FAILED"),
        ]:
            with self.subTest(summary=summary, live_after_s=live_after_s):
                cloud = after(*CORE)
                cloud.machines.feed_summary, cloud.machines.books_live_after_s = summary, live_after_s
                self.assertEqual(self.results(cloud)["feed"], expected)

    def test_multicast_without_a_receiver_is_a_warning(self) -> None:
        cloud = after(*CORE, "feed")
        cloud.receivers = 0
        self.assertEqual(self.results(cloud)["multicast"], "warn")

    def test_each_check_finds_its_fault(self):
        def copy(cloud):
            return cloud.buckets[stack(cloud, "second-region", SECOND).ids["Archive"]]

        for expected, harm in [
            ([], lambda cloud: None),
            (["shells", "quorum"], lambda cloud: cloud.terminate(host(cloud, "c"))),
            (["feed"], lambda cloud: setattr(cloud.machines, "books_live_after_s", 1000)),
            (["multicast"], lambda cloud: setattr(cloud, "association", "disassociated")),
            (["multicast"], lambda cloud: stack(cloud, "feed").parameters.update(Sources=",,")),
            ([], lambda cloud: setattr(cloud, "receivers", 10)),
            (["multicast"], lambda cloud: setattr(cloud, "receivers", 11)),
            ([], lambda cloud: setattr(cloud.machines, "failing_replays", 1)),
            (["archive copy"], lambda cloud: setattr(cloud.machines, "failing_replays", 3)),
            (["database"], lambda cloud: setattr(cloud.machines, "has_row", False)),
            (["database", "stream"], lambda cloud: cloud.machines.troubles.update(kafka="no broker")),
            (["stream"], lambda cloud: cloud.machines.kafka_positions.update(kafka=499)),
            (["stream"], lambda cloud: setattr(cloud, "pipe_state", "STOPPED")),
            (["stream"], lambda cloud: deploy(cloud, "records Kafka=")),
            ([], lambda cloud: setattr(cloud.machines, "shares_topics", False)),
            (["archive", "archive copy"], lambda cloud: setattr(cloud.machines, "archives", False)),
            (["archive copy"], lambda cloud: copy(cloud).clear()),
            (["web"], lambda cloud: setattr(cloud, "ready_containers", 1)),
            (["second region"], lambda cloud: setattr(cloud.machines, "follower_position", 499)),
            (["alarms"], lambda cloud: setattr(cloud, "is_subscribed", False)),
            (["alarms"], lambda cloud: setattr(cloud, "alarms_may_publish", False)),
            (["alarms"], lambda cloud: cloud.firing.append("No host accepts clients")),
        ]:
            cloud = after(*STANDBY, "feed", *STREAM)
            for bucket in (cloud.buckets[stack(cloud, "records").ids["Archive"]], copy(cloud)):
                bucket["venue/log/1"] = b"log"
            harm(cloud)
            self.assertEqual([check for check, result in self.results(cloud).items() if result != "ok"], expected)


class Program(unittest.TestCase):
    def offline(self, command, **environment):
        """Exit code and output without a region, and with no CLI to call."""
        output = io.StringIO()
        with contextlib.redirect_stdout(output), contextlib.redirect_stderr(output):
            with mock.patch.dict(os.environ, {"PATH": "/none"} | environment, clear=True):
                return main(command.split()), output.getvalue()

    def test_help_needs_no_aws_and_names_every_stack_and_parameter(self):
        code, general = self.offline("--help")
        self.assertEqual((code, self.offline("help"), self.offline("upgrade -h")), (0, (0, general), (0, general)))
        for name in STACKS:
            self.assertIn(name, general)
            code, text = self.offline(f"{name} --help")
            self.assertEqual((code, [key for key in declarations.declared(name) if key not in text]), (0, []))
        self.assertIn("Zones=one|spread|three (default: one)", self.offline("help core")[1])

    def test_a_wrong_command_line_says_what_is_wrong(self):
        for command, reason in {
            "netwrok": "write network",
            "status": "deploy --help",
            "replace a b": "deploy replace a|b|c",
            "standby Ireland": "such as eu-west-1",
            "delete core": "|web VENUE",
            "core Size small": "Size is not a parameter",
            "core Size=trial Size=small": "Size has two values",
        }.items():
            with self.subTest(command):
                code, output = self.offline(command)
                self.assertEqual(code, 2)
                self.assertIn(reason, output)
        self.assertIn("not the name of a region", self.offline("verify", AWS_REGION="eu-central-1a")[1])

    def test_it_retries_a_throttled_cli_and_reports_other_errors(self):
        with tempfile.TemporaryDirectory() as work:
            first = f'[ -e {work}/called ] || {{ : >{work}/called; echo "(Throttling)" >&2; exit 254; }}'
            Path(work, "aws").write_text(f'#!/bin/sh\n{first}\necho "(ExpiredToken)" >&2; exit 254\n')
            Path(work, "aws").chmod(0o755)
            # Nothing else is on PATH, and no launcher of Python can add to it, so a real CLI cannot run.
            environment = {"PATH": work, "AWS_REGION": FIRST, "AWS_EC2_METADATA_DISABLED": "true"}
            done = subprocess.run(
                [sys.executable, FOLDER / "deploy", "core"], env=environment, capture_output=True, text=True
            )
        self.assertEqual((done.returncode, done.stderr), (1, "aws cloudformation describe-stacks: (ExpiredToken)\n"))

    def test_the_uploaded_agent_runs(self):
        with tempfile.NamedTemporaryFile() as file:
            file.write(after("files venue.toml").buckets[BUCKET]["hosts/portcullis-aws"])
            file.flush()
            self.assertIn(
                "portcullis-aws COMMAND",
                subprocess.run([sys.executable, file.name], capture_output=True, text=True).stderr,
            )
        self.assertEqual(json.loads(after("files venue.toml").buckets[BUCKET]["release.json"])["version"], "1")


def tearDownModule():
    assert not (wrong := misuses(SEEN)), wrong
    WORK.cleanup()
