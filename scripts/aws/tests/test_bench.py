"""`deploy bench` against the stand-in for the AWS CLI, and its agent with a stand-in for scripts/benchmark hosts."""

import io
import json
import shlex
import subprocess
import sys
import tarfile
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock

import test_deploy
from agent import bench
from cloud import SEEN, Cloud
from model import Model
from real_cli import misuses
from test_deploy import BUCKET, FIRST, Faulty, attempt, changes, deploy, package

KEY = "ssh-ed25519 AAAA root@client"


def archive(files):
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w:gz") as tar:
        for name, text in files.items():
            member = tarfile.TarInfo(name)
            member.size, member.mode = len(text), 0o755
            tar.addfile(member, io.BytesIO(text.encode()))
    return content.getvalue()


class BenchModel(Model):
    def __init__(self):
        super().__init__()
        self.admitted, self.status, self.options, self.template = set(), 0, None, None

    def launch(self, instances, template):
        self.template = template
        return super().launch(instances, template)

    def shell(self, instance, script):
        match shlex.split(script)[1:]:
            case ["bench-key"]:
                return 0, json.dumps(KEY), ""
            case ["bench-admit", key] if key == KEY:
                self.admitted.add(f"10.42.0.1{instance.name}")
                return 0, "", ""
            case ["bench", *options]:
                self.options = options
                assert (instance.name, instance.settings["ROLE"]) == ("1", "bench")
                assert "harness.tar.gz" in self.files(instance)
                assert {word.partition("=")[2] for word in self.options if "=10.42." in word} == self.admitted
                self.files(instance)["report.tar.gz"] = archive({"./index.html": "curves", "../log.txt": "log"})
                return 0, json.dumps({"status": self.status, "output": "the tables"}), ""
        raise AssertionError(script)


class Bench(test_deploy.Case):
    def setUp(self):
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.out, self.cloud = self.work / "out", Cloud(BenchModel())

    def assert_nothing_is_left(self, cloud):
        self.assertEqual((cloud.stacks, {one.state for one in cloud.instances.values()} - {"terminated"}), ({}, set()))

    def test_it_prints_its_cost_first_copies_the_report_and_deletes_the_stack(self):
        output = deploy(self.cloud, f"bench Out={self.out}")
        self.assertTrue(output.startswith("2 × c7i.2xlarge: about $0.22 an hour, $0.44 for 2 hours"), output)
        self.assertIn("the tables", output)
        self.assertIn("--durability=disk", self.cloud.machines.options)
        self.assertEqual(sorted(self.work.rglob("*.*")), [self.out / "index.html", self.out / "log.txt"])
        self.assertEqual([one.type for one in self.cloud.instances.values()], ["c7i.2xlarge"] * 2)
        template = self.cloud.machines.template
        self.assertEqual(template.resources("AWS::EC2::PlacementGroup"), {"Close": {"Strategy": "cluster"}})
        self.assertAlmostEqual(int(template.known["Deadline"]), time.time() + 2 * 3600, delta=600)
        self.assert_nothing_is_left(self.cloud)

    def test_the_uploaded_harness_accepts_the_options_for_a_cluster(self):
        command = f"bench Out={self.out} Venues=3 Rates=100,200 Durability=process"
        deploy(self.cloud, command, PACKAGE=package(architecture="arm64"))
        self.assertEqual([one.type for one in self.cloud.instances.values()], ["c7g.2xlarge"] * 4)
        subprocess.run(["tar", "-xzC", self.work], input=self.cloud.buckets[BUCKET]["bench/harness.tar.gz"], check=True)
        # The directory is not empty, so it ends after its options and before any connection.
        command = [sys.executable, "-I", self.work / "scripts/benchmark", "hosts", "--via=false", f"--out={self.out}"]
        done = subprocess.run([*command, *self.cloud.machines.options], capture_output=True, text=True)
        self.assertIn("is not empty", done.stderr)
        self.assertEqual(sum(word.startswith("--venue") for word in self.cloud.machines.options), 3)

    def test_two_small_hosts_fit_a_new_account(self):
        self.cloud.quotas.clear()
        deploy(self.cloud, f"bench Out={self.out} InstanceType=c7i.large")

    def test_what_cannot_work_changes_nothing(self):
        (self.work / "file").touch()
        self.cloud.quotas, self.cloud.unoffered = {}, {"c9.large"}
        for options, reason in {
            "": "2 × c7i.2xlarge needs 16",
            "InstanceType=c9.large": "does not offer c9.large",
            "InstanceType=t3.large": "cluster placement group\n  fix: use c7i.large",
            "Venues=2": "matches 1|3",
            "Rates=1;reboot": "Rates=1;reboot is invalid",
            "Round=1": "write Rounds",
            "Hours=100": "at most 72",
            f"Out={self.work}": "is not empty",
            f"Out={self.work}/file/out": "cannot write",
        }.items():
            with self.subTest(options):
                self.assert_refused(self.cloud, f"bench {options}", reason)

    def test_a_failed_benchmark_still_copies_its_log_and_deletes_the_stack(self):
        for status, reason in {1: "failed with status 1", 124: "raise Hours"}.items():
            self.cloud.machines.status = status
            code, output = attempt(self.cloud, f"bench Out={self.out}{status}")
            self.assertEqual((code, reason in output), (1, True), output)
            self.assertTrue(Path(f"{self.out}{status}/log.txt").exists())
            self.assert_nothing_is_left(self.cloud)

    def test_a_failed_first_boot_shows_its_log_and_deletes_the_stack(self):
        self.cloud.machines.failing.add("2")
        self.assertIn("the reason from the boot log", attempt(self.cloud, f"bench Out={self.out}")[1])
        self.assert_nothing_is_left(self.cloud)

    def test_hosts_that_remain_are_named_and_used_again_but_not_deleted_by_a_command_that_does_not_fit(self):
        def undeletable(words):
            return (254, "", "(AccessDenied)") if words[1] == "delete-stack" else self.cloud.execute(words)

        self.cloud.machines.status = 1
        _, output = attempt(self.cloud, f"bench Out={self.out}1", execute=undeletable)
        self.assertRegex(output, "(?s)failed with status 1.*cost money.*deploy delete bench portcullis")
        for options in ("Venues=3", "InstanceType=c7i.large"):
            self.assert_refused(self.cloud, f"bench {options}", "is running with")
        self.cloud.machines.status = 0
        deploy(self.cloud, f"bench Out={self.out}")
        self.assertEqual(len(self.cloud.instances), 2)
        self.assert_nothing_is_left(self.cloud)

    def test_after_a_failure_of_any_call_the_stack_is_deleted_or_the_output_says_how(self):
        deploy(self.cloud, f"bench Out={self.out}")
        writing, points = changes(self.cloud), 0
        deleting = max(at for at, words in enumerate(self.cloud.calls, 1) if words[:2] == ["s3", "cp"])
        for at, words in enumerate(self.cloud.calls, 1):
            has_effect = words in writing or words[0] == "ssm"
            for mode in ("refused", "interrupted", "response lost") if has_effect else ("refused",):
                with self.subTest(call=words[:2], at=at, mode=mode):
                    cloud, out, points = Cloud(BenchModel()), self.work / f"{at}-{mode[:3]}", points + 1
                    code, output = attempt(cloud, f"bench Out={out}", execute=Faulty(cloud, at, mode))
                    self.assertTrue(code or mode == "response lost" or "warning: not checked" in output, output)
                    self.assertTrue(code or (out / "index.html").exists(), output)
                    if (FIRST, "portcullis-bench") in cloud.stacks:
                        self.assertGreater(at, deleting, output)
                        self.assertIn("deploy delete bench portcullis", output)
                        deploy(cloud, "delete bench portcullis")
                    self.assert_nothing_is_left(cloud)
        print(f"deploy bench: {points} failure points")

    def test_it_completes_while_two_calls_of_three_are_throttled(self):
        calls = iter(range(10**6))

        def throttling(words):
            return self.cloud.execute(words) if next(calls) % 3 == 2 else (254, "", "(ThrottlingException)")

        deploy(self.cloud, f"bench Out={self.out} Venues=3", execute=throttling)
        self.assertEqual((self.out / "index.html").read_text(), "curves")
        self.assert_nothing_is_left(self.cloud)
        self.assertEqual(misuses(SEEN), [])


class Agent(unittest.TestCase):
    def test_a_repeated_command_measures_once_and_a_failure_uploads_its_log(self):
        work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (work / "deadline").write_text(str(int(time.time()) + 3600))
        script = f'#!/bin/sh\necho "$@" | tee -a {work}/runs\nexit 3\n'
        uploads = []
        replacements = {
            "STATE": work,
            "DEADLINE": work / "deadline",
            "LOCK": work / "lock",
            "settings": lambda: {"FILES": "bucket/bench"},
            "download": lambda _, to: to.write_bytes(archive({"scripts/benchmark": script})),
            "aws": lambda *words: uploads.append(words[-2]),
        }
        with mock.patch.multiple(bench, **replacements):
            first, second = bench.measure(["--rounds=1"]), bench.measure(["--rounds=1"])
        self.assertEqual((first, first["status"]), (second, 3))
        self.assertRegex((work / "runs").read_text(), r"\Ahosts --via ssh .* --tune .* --rounds=1\n\Z")
        with tarfile.open(uploads[-1]) as report:
            self.assertIn("./log.txt", report.getnames())
