"""`deploy` with partitions, against the stand-in for the AWS CLI. `linked.py` runs the real programs."""

import functools
import pickle
import tomllib
import unittest

import test_deploy
from agent import metrics, partitions
from agent.configuration import Place, for_host
from agent.records import INHERITED_SHARED_TOPICS
from cloud import SEEN, Cloud, Instance
from model import PartitionedModel
from real_cli import misuses
from test_deploy import ACCOUNTS, FIRST, PROXIED, SECOND, VENUE, WEB, attempt, deploy, host, package, stack

SECOND_TABLE = "[[partition]]\nnumber = 2\n"
TWO = VENUE + SECOND_TABLE
OTHERS = ("watch Mail=operator@example.com", "records", WEB, "feed")
HOSTS_OF_2 = "10.40.0.21,10.40.16.21,10.40.32.21"


@functools.cache
def saved(venue, commands):
    cloud = Cloud(PartitionedModel())
    cloud.region = FIRST
    cloud.store_secret("one", ACCOUNTS)
    cloud.store_secret("two", ACCOUNTS.replace("WEB1", "WEB2"))
    deploy(cloud, "files venue.toml", "network", *commands, venue=venue)
    return pickle.dumps(cloud)


def after(venue, *commands, published=None):
    cloud = pickle.loads(saved(venue, commands))
    if published:
        deploy(cloud, "files venue.toml", venue=published)
    return cloud


def second(cloud):
    return cloud.machines.of("core-2")


class SharedTopics(unittest.TestCase):
    def recorder(self, cloud: Cloud) -> Instance:
        return next(one for one in cloud.instances.values() if (one.stack, one.state) == ("records", "running"))

    def test_a_new_deployment_inherits_nothing(self) -> None:
        self.assertEqual(after(TWO).buckets[test_deploy.BUCKET][INHERITED_SHARED_TOPICS], b"no")

    def test_what_release_0_7_0_has_noted_outlasts_an_upgrade(self) -> None:
        cloud = after(TWO, "core", *OTHERS, *test_deploy.STREAM)
        cloud.buckets[test_deploy.BUCKET][INHERITED_SHARED_TOPICS] = b"yes"
        del stack(cloud, "records").parameters["SharedTopics"]
        deploy(cloud, "files venue.toml", "upgrade Image=web:2", "records", venue=TWO, PACKAGE=package("2"))
        self.assertEqual(cloud.buckets[test_deploy.BUCKET][INHERITED_SHARED_TOPICS], b"yes")

    def test_the_parameter_reaches_the_recorder(self) -> None:
        cloud = after(TWO, "core", *OTHERS, *test_deploy.STREAM)
        self.assertNotIn("SHARED_TOPICS", self.recorder(cloud).settings)
        deploy(cloud, "records SharedTopics=no", "records")
        self.assertEqual(self.recorder(cloud).settings["SHARED_TOPICS"], "no")


class Create(test_deploy.Case):
    def test_a_new_core_has_the_partitions_of_the_file_and_says_what_they_cost(self):
        cloud = after(TWO)
        output = deploy(cloud, "core Size=small Members=10.9.0.0/16")
        self.assertTrue(output.startswith("2 partitions have 6 × c7i.2xlarge: about $446 a month"), output)
        self.assertIn("2 partitions are linked\npartition 1:\nAddress", output)
        first, further = stack(cloud, "core"), stack(cloud, "core-2")
        self.assertEqual(further.parameters["FirstPlacement"], first.ids["Close"])
        self.assertEqual((further.parameters["Members"], further.is_protected), ("10.9.0.0/16", True))
        self.assertEqual(host(cloud, "b", "core-2").settings["LOG_KEY"], first.ids["LogKey"])
        self.assertEqual({volume["Size"] for volume in cloud.volumes.values()}, {"500"})
        self.assertEqual((cloud.machines.foundings, second(cloud).foundings), (["empty"], ["empty"]))

    def test_four_spread_partitions_have_a_placement_group_each(self):
        cloud = after(TWO + "[[partition]]\nnumber = 3\n[[partition]]\nnumber = 4\n", "core Zones=spread")
        self.assertEqual((len(cloud.named("Close")), len(cloud.instances)), (4, 12))

    def test_what_cannot_work_changes_nothing(self):
        for cloud, command, reason in [
            (after(VENUE), "core Partitions=2", "deploy files with 1 [[partition]]"),
            (after(TWO), "core Partitions=5", "one of 1, 2, 3, 4"),
            (after(TWO), "core Xdp=yes", "without Xdp"),
            (after(TWO), "core PartitionNumber=2", "deploy sets PartitionNumber"),
            (after(TWO), "core VolumeOf3A=vol-1", "names no further partition"),
            (after(TWO, "core"), "core VolumeOf2A=vol-1", "only with its host"),
            (after(TWO, "core"), "core Partitions=1", "none can be removed"),
            (after(TWO, "core"), "files venue.toml", "none can be removed"),
            (after(VENUE, "core", published=TWO), f"standby {SECOND}", "deploy core Partitions=2"),
            (after(TWO, "core"), "replace 3a", "no partition 3"),
            (after(VENUE, "core", published=TWO), "core", "deploy core Partitions=2"),
            (after(VENUE, "core", published=TWO), "upgrade", "deploy core Partitions=2"),
            (after(VENUE, "core", published=TWO), "replace a", "deploy core Partitions=2"),
            (after(PROXIED, "core", published=TWO), "core Partitions=2", "also ends the PROXY protocol"),
        ]:
            with self.subTest(command=command, reason=reason):
                self.assert_refused(cloud, command, reason)

    def test_tables_that_the_hosts_cannot_follow_are_not_published(self):
        for text, reason in {
            'feed.a = "239.1.1.1:9101"': "use port 9111",
            'host.trusted_proxies = ["10.0.0.0/8"]': "all partitions share it",
            'sbe.listen = "127.0.0.1:9202"': "add it to the top-level [sbe]",
            "feed = 1": "must be a table",
            4 * SECOND_TABLE: "at most 4",
        }.items():
            with self.subTest(reason):
                self.assert_refused(after(VENUE), "files venue.toml", reason, venue=TWO + text)
        cloud = after(TWO, "core")
        cloud.store_secret("one", ACCOUNTS + SECOND_TABLE)
        self.assert_refused(cloud, WEB, "each container adds these tables")

    def test_the_quota_covers_all_new_hosts(self):
        for cloud, reason in [
            (after(TWO), "0 are in use, and 6 × c7i.xlarge needs 24"),
            (after(VENUE, "core", published=TWO), "12 are in use, and 3 × c7i.xlarge needs 12"),
        ]:
            cloud.quotas["L-1216C47A"] = 23
            self.assert_refused(cloud, "core Partitions=2", reason)

    def test_all_partitions_are_deleted_and_take_their_own_volumes_back(self):
        cloud = after(TWO, "core")
        first, further = (
            " ".join(f"VolumeOf{prefix}{name.upper()}={host(cloud, name, of).volume}" for name in "abc")
            for prefix, of in (("", "core"), ("2", "core-2"))
        )
        deploy(cloud, "delete core portcullis")
        self.assertEqual(list(cloud.stacks), [(FIRST, "portcullis-network")])
        self.assertIn(f"add {further} to continue", attempt(cloud, f"core {first}")[1])
        deploy(cloud, f"core {first} {further}")
        self.assertEqual((second(cloud).foundings, len(cloud.volumes)), (["empty"], 6))


class Add(test_deploy.Case):
    def test_no_host_of_partition_1_is_replaced_and_the_other_stacks_follow(self):
        cloud = after(VENUE, "core", *OTHERS, published=TWO)
        before = [host(cloud, name).id for name in "abc"]
        deploy(cloud, "core Partitions=2")
        self.assertEqual(([host(cloud, name).id for name in "abc"], len(stack(cloud, "core").versions)), (before, 1))
        self.assertEqual(cloud.machines.upgrades, ["b", "c", "a"])
        for name in ("records", "web", "feed", "watch"):
            self.assertEqual(stack(cloud, name).parameters["HostsOf2"], HOSTS_OF_2, name)
        self.assertIn("no host needs an upgrade", deploy(cloud, "upgrade"))

    def test_the_hosts_get_a_new_package_first(self):
        cloud = after(VENUE, "core")
        deploy(cloud, "files venue.toml", venue=TWO, PACKAGE=package("2"))
        self.assert_refused(cloud, "core Partitions=2", "do not run the published package")

    def test_a_failed_first_boot_can_be_repeated(self):
        cloud = after(VENUE, "core", published=TWO)
        second(cloud).failing.add("b")
        self.assertIn("the reason from the boot log", attempt(cloud, "core Partitions=2")[1])
        self.assert_refused(cloud, "verify", "partition 2 has no stack yet")
        self.assertIn("2 partitions are linked", deploy(cloud, "core"))

    def test_every_failure_can_be_repeated(self):
        test_deploy.EveryFailure.check(self, after(VENUE, "core", published=TWO), "core Partitions=2")


class SecondRegion(test_deploy.Case):
    STANDBY = ("core", f"standby {SECOND}")
    PROMOTE = "promote FirstRegionIsOff=yes"

    def test_the_follower_gets_an_added_partition(self) -> None:
        cloud = after(VENUE, *self.STANDBY, published=TWO)
        deploy(cloud, "core Partitions=2")
        deploy(cloud, "second-region", region=SECOND)
        self.assertEqual(stack(cloud, "second-region", SECOND).parameters["HostsOf2"], HOSTS_OF_2)
        self.assertIn("the copy of partition 2 ends", deploy(cloud, self.PROMOTE, region=SECOND))

    def test_a_partition_without_a_copy_prevents_the_promotion(self) -> None:
        cloud = after(VENUE, *self.STANDBY)
        deploy(cloud, "files venue.toml", venue=TWO, region=SECOND)
        self.assertIn("the follower copies 1", attempt(cloud, self.PROMOTE, SECOND)[1])

    def test_failed_and_repeated_promotions_begin_one_link_epoch(self) -> None:
        cloud = after(TWO, *self.STANDBY)
        second(cloud).failing.add("b")
        self.assertEqual(attempt(cloud, self.PROMOTE, SECOND)[0], 1)
        cloud.machines.unlinked.add(2)
        self.assertIn("has not linked", attempt(cloud, self.PROMOTE, SECOND)[1])
        cloud.machines.unlinked.clear()
        self.assertIn("warning: a debt\nthe venue is halted", deploy(cloud, "core", region=SECOND))
        deploy(cloud, self.PROMOTE, region=SECOND)
        self.assertEqual(cloud.machines.link_epochs, [1, 2])
        self.assertEqual(second(cloud).foundings, ["empty", "from-copy", "from-copy"])

    def test_a_venue_that_the_operator_has_reopened_is_not_halted_again(self) -> None:
        cloud = after(TWO, "core")
        cloud.buckets[test_deploy.BUCKET]["link-epoch.json"] = b"null"
        deploy(cloud, "core")
        self.assertEqual(cloud.machines.link_epochs, [1])

    def test_its_deletion_names_the_dismissal(self) -> None:
        output = deploy(after(TWO, *self.STANDBY), "delete second-region portcullis", region=SECOND)
        self.assertIn("consumers remove second-region", output)


class Operate(test_deploy.Case):
    def test_an_upgrade_covers_all_hosts_and_each_load_balancer(self):
        cloud = after(TWO, "core", published=PROXIED + SECOND_TABLE)
        output = deploy(cloud, "upgrade")
        order = [line.partition(":")[0] for line in output.splitlines() if line.endswith(": upgrading")]
        self.assertEqual(order, ["2b", "2c", "2a", "b", "c", "a"])
        self.assertTrue(cloud.machines.sends_headers and second(cloud).sends_headers)
        deploy(cloud, "files venue.toml", "upgrade", venue=TWO)
        self.assertFalse(cloud.machines.sends_headers or second(cloud).sends_headers)

    def test_a_partition_without_a_spare_host_stops_upgrade_and_replace(self):
        cloud = after(TWO, "core")
        second(cloud).crashed |= {"b", "c"}
        for command in ("upgrade", "replace 2a"):
            self.assert_refused(cloud, command, "deploy replace 2b")
        self.assertIn("2c is down too", deploy(cloud, "replace 2b"))

    def test_a_host_is_replaced_in_its_own_partition(self):
        cloud = after(TWO, "core")
        del cloud.volumes[host(cloud, "a", "core-2").volume]
        self.assertIn("current voters: 2a, 2b, 2c", deploy(cloud, "core Size=small", "replace 2a"))
        larger = [(one.stack, one.name) for one in cloud.instances.values() if one.type == "c7i.2xlarge"]
        self.assertEqual((larger, second(cloud).foundings), ([("core-2", "a")], ["empty"]))

    def test_verify_finds_each_fault_of_partition_2(self):
        for expected, harm in [
            (["shells", "quorum"], lambda cloud: cloud.terminate(host(cloud, "c", "core-2"))),
            (["feed"], lambda cloud: setattr(cloud.machines, "books_live_after_s", 1000)),
            (["links"], lambda cloud: cloud.machines.unlinked.add(2)),
            (["multicast"], lambda cloud: stack(cloud, "feed").parameters.update(HostsOf2=",,")),
            (["database"], lambda cloud: cloud.machines.unrecorded.add(2)),
            (["archive"], lambda cloud: cloud.machines.unarchived.add(2)),
            ([], lambda cloud: setattr(cloud.machines, "archive_prefix", "venue-p")),
            (["stream"], lambda cloud: setattr(cloud.machines, "shares_topics", False)),
            (["stream"], lambda cloud: cloud.machines.kafka_positions.pop("kafka-p2")),
            (["stream"], lambda cloud: cloud.machines.kafka_positions.update({"kafka-p2": 509})),
            (["database", "stream"], lambda cloud: cloud.machines.troubles.update({"kafka-p2": "no broker"})),
            (["web"], lambda cloud: stack(cloud, "web").parameters.update(HostsOf2=",,")),
            ([], lambda cloud: None),
        ]:
            harm(cloud := after(TWO, "core", *OTHERS, *test_deploy.STREAM))
            results = test_deploy.Verify.results(self, cloud)
            self.assertEqual([check for check, result in results.items() if result == "FAILED"], expected)
        self.assertEqual([trade[1:] for trade in cloud.machines.trades], [("2", "routed"), ("2", "direct")])


class Hosts(unittest.TestCase):
    def test_one_partition_has_the_same_file_as_without_this_module(self):
        arguments = tomllib.loads(VENUE), Place("b", HOSTS_OF_2.split(",")), ""
        self.assertEqual(partitions.for_host(*arguments), for_host(*arguments))

    def test_only_the_leader_reports_its_worst_link(self):
        links = """
portcullis_link_up{peer="2"} 1
portcullis_link_up{peer="3"} 0
portcullis_link_lag_seconds{peer="2"} 2
portcullis_link_lag_seconds{peer="3"} 90
portcullis_link_queue_bytes{peer="3"} 30
portcullis_link_queue_bytes_max{peer="3"} 100
"""
        for ready, expected in {1: [0, 2, 30], 0: []}.items():
            values = metrics.of_exchange(metrics.parse(f"portcullis_ready {ready}{links}"), [], "10.40.0.0/16", int)
            self.assertEqual([value for name, value in values.items() if "_link_" in name], expected)


def tearDownModule():
    assert not (wrong := misuses(SEEN)), wrong
