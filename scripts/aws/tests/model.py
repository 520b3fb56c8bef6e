"""Instances of `cloud.py` as a model of hosts and their cluster. It fails the test if `deploy` endangers the quorum."""

import json
import shlex

from agent.partitions import copy_key

CATCH_UP_POLLS = 4
"""A host that has started lags until the cluster was asked so often."""


class Folder:
    """The files of a bucket below a prefix."""

    def __init__(self, files, prefix):
        self.files, self.prefix = files, prefix

    def __contains__(self, key):
        return self.prefix + key in self.files

    def __getitem__(self, key):
        return self.files[self.prefix + key]

    def __setitem__(self, key, content):
        self.files[self.prefix + key] = content


class Model:
    """The cluster of one stack, and all hosts that are in no cluster."""

    def __init__(self, stack="core"):
        self.stack = stack
        self.sends_headers = False
        self.releases, self.lag, self.leader = {}, {}, "a"
        self.crashed, self.unfit, self.failing = set(), set(), set()
        """Names of hosts. Those in `failing` fail their next first boot or upgrade."""
        self.foundings, self.upgrades, self.troubles = [], [], {}
        self.follower_position, self.has_row, self.archives = 500, True, True
        self.failing_replays, self.passes_proxied_checks = 0, True
        self.feed_summary, self.books_live_after_s = {"messages": 1, "packetsSnapshot": 1}, 2
        self.kafka_positions, self.shares_topics = {"kafka": 510, "kafka-p2": 510}, True

    def attributes(self, stack, key, physical):
        return {}

    def update(self, stack, region, template):
        if stack == self.stack:
            self.sends_headers = template.known.get("ProxyProtocol") == "yes"
            self.check_headers(region)

    def check_headers(self, region):
        for one in self.cloud.instances.values():
            if self.sends_headers and (one.region, one.stack, one.state) == (region, self.stack, "running"):
                assert one.name in self.crashed or self.releases[one.id].get("proxies"), f"{one.name} rejects clients"

    def files(self, instance):
        bucket, _, folder = instance.settings["FILES"].partition("/")
        files = self.cloud.buckets[bucket]
        return Folder(files, f"{folder}/") if folder else files

    def launch(self, instances, template):
        failed = []
        for instance in instances:
            key = f"founding{instance.settings.get('PARTITION', '')}.json"
            if instance.name == "a" and (founding := json.loads(self.files(instance)[key])) != "no":
                copy = copy_key(int(instance.settings.get("PARTITION", 1)))
                assert founding != "from-copy" or copy in self.files(instance)
                self.foundings.append(founding)
            assert not instance.volume or instance.volume in self.cloud.volumes, instance.volume
            assert "hosts/first-boot" in self.files(instance)
            if not self.start(instance):
                self.files(instance)[f"boot-logs/{instance.id}.log"] = b"the reason from the boot log"
                failed.append(instance)
        return failed

    def start(self, instance):
        self.releases[instance.id], self.lag[instance.name] = {}, CATCH_UP_POLLS
        if instance.name in self.failing:
            self.failing.remove(instance.name)
            self.crashed.add(instance.name)
            return False
        self.crashed.discard(instance.name)
        self.releases[instance.id] = json.loads(self.files(instance)["release.json"])
        assert self.releases[instance.id], "half a release"
        if instance.stack == self.stack:
            assert not self.sends_headers or self.releases[instance.id].get("proxies"), "it rejects clients"
        return True

    def terminate(self, instance):
        pass

    def alive(self, region):
        hosts = [one for one in self.cloud.instances.values() if (one.region, one.stack) == (region, self.stack)]
        return {one.name for one in hosts if one.state == "running"} - self.crashed

    def is_trading(self, region, partition):
        return len(self.alive(region)) > 1

    def before_stopping(self, instance):
        if instance.name in (alive := self.alive(instance.region)):
            assert instance.name != self.leader, "the leader is stopped without a hand-over"
            assert len({name for name in alive - {instance.name} if not self.lag[name]}) == 2, "the quorum is lost"

    def shell(self, instance, script):
        match shlex.split(script.split(" && ")[-1]):
            case ["echo", word]:
                return 0, word, ""
            case [_, "operate", *_] if instance.name in self.crashed:
                return 1, "", "no venue runs in this data directory"
            case [_, "operate", *_, "cluster"]:
                response = {"cluster": self.view(instance.region)}
            case [_, "operate", *_, "hand-over", name]:
                self.leader = response = name
            case [_, "operate", *_, "status"]:
                response = {"rows": [{"recovery": "operator" if "from-copy" in self.foundings else None}]}
            case [_, "release"]:
                response = self.releases[instance.id]
            case [_, "upgrade"]:
                self.before_stopping(instance)
                self.upgrades.append(instance.name)
                return (0, "", "") if self.start(instance) else (1, "", "portcullis has exited")
            case [_, "trade", _, _]:
                assert instance.name != self.leader
                for name, bucket in self.cloud.buckets.items():
                    if name.startswith("archive") and self.archives:
                        bucket["venue/progress.json"] = b'{"position": 500}'
                response = {"symbol": "PORTCULLIS-TEST", "tradeId": 7, "sequence": 500}
            case [_, "recorded", "7", "PORTCULLIS-TEST", "1"]:
                response = self.recorded(self.has_row)
            case [_, "proxied"]:
                response = self.passes_proxied_checks
            case ["sh", "-c", _, "-", _, "9104", seconds]:
                assert instance.name != self.leader
                live = 3 if int(seconds) >= self.books_live_after_s else 2
                response = {"books": 3, "live": live, "summary": self.feed_summary}
            case ["env", _, "portcullis-records", "verify", place, "--from", "500"]:
                assert place.split("/")[2] == self.cloud.owner(instance.id).ids["Archive"]
                self.failing_replays -= 1
                return (0, "", "") if self.failing_replays < 0 else (1, "", "its batch does not continue the log")
            case [_, "position", *_]:
                response = self.follower_position
            case [_, "export"]:
                self.files(instance)["copy.tar"], response = b"log", self.follower_position
            case other:
                raise AssertionError(other)
        return 0, json.dumps(response), ""

    def recorded(self, has_trade: bool) -> dict[str, object]:
        stores = [
            {"store": name, "position": position, "healthy": name not in self.troubles}
            | {"trouble": self.troubles.get(name, "")}
            for name, position in self.kafka_positions.items()
        ]
        return {"hasTrade": has_trade, "stores": stores, "sharedTopics": self.shares_topics}

    def view(self, region):
        """Like an idle cluster of an earlier version, it shows no lag for a dead host."""
        alive = self.alive(region)
        if self.leader not in alive:
            self.leader = min(alive)
        hosts = [
            {"name": name, "part": "voter", "batchesBehind": 1000 * self.lag.get(name, 0) * (name in alive)}
            | {"unfit": "disk stalled" if name in self.unfit else None}
            for name in "abc"
        ]
        self.lag = {name: max(0, polls - 1) for name, polls in self.lag.items()}
        return {"leader": self.leader if len(alive) > 1 else None, "term": 1, "sequence": 510, "hosts": hosts}


class PartitionedModel(Model):
    """Partition 1, which passes on what concerns the hosts of a further one."""

    def __init__(self):
        super().__init__()
        self.further, self.count, self.unlinked = {}, 1, set()
        self.trades, self.unrecorded, self.unarchived = [], set(), set()
        self.archive_prefix = "venue/partition-"
        self.link_epochs, self.recovery = [1], ""

    def of(self, stack):
        if not stack.startswith("core-"):
            return super()
        model = self.further.setdefault(stack, Model(stack))
        model.cloud, model.releases = self.cloud, self.releases
        return model

    def update(self, stack, region, template):
        self.of(stack).update(stack, region, template)

    def launch(self, instances, template):
        if instances[0].stack == "core" and len(instances) == 3:
            self.count = json.loads(self.files(instances[0])["release.json"]).get("partitions", 1)
        assert int(instances[0].settings.get("PARTITION", 1)) <= self.count, "partition 1 does not know it"
        return self.of(instances[0].stack).launch(instances, template)

    def is_trading(self, region, partition):
        return self.of(f"core-{partition}" if partition else "core").is_trading(region, partition)

    def before_stopping(self, instance):
        self.of(instance.stack).before_stopping(instance)

    def shell(self, instance, script):
        match shlex.split(script):
            case [_, "export"] if "PARTITION_HOSTS" in instance.settings:
                for number in range(1, self.count + 1):
                    self.files(instance)[copy_key(number)] = b"log"
                self.recovery, response = "operator", self.count * [self.follower_position]
            case [*_, "status"]:
                response = {"rows": [{"recovery": self.recovery + ",restore" * bool(self.unlinked)}]}
            case [*_, "get", "venue"]:
                response = {"data": {"link_epoch": self.link_epochs[-1]}}
            case ["sh", "-c", command] if "reopen --dry-run" in command:
                return 0, "warning: a debt", ""
            case [*_, "set", "venue", setting] if setting.startswith("link_epoch="):
                self.link_epochs.append(int(setting.removeprefix("link_epoch=")))
                self.recovery, response = "operator", {}
            case [*_, "set", "venue", setting]:
                self.count = int(setting.removeprefix("partitions="))
                hosts = [one for one in self.cloud.instances.values() if (one.stack, one.state) == ("core", "running")]
                assert all(self.releases[one.id].get("partitions") == self.count for one in hosts), "an earlier file"
                response = {}
            case [*_, "show", "links"]:
                numbers = range(2, self.count + 1)
                response = {"rows": [{"partition": one, "up": one not in self.unlinked} for one in numbers]}
            case [_, "trade", address, _, partition, kind]:
                assert instance.stack == "core" and instance.name != self.leader
                self.trades.append((address, partition, kind))
                for name, bucket in self.cloud.buckets.items():
                    if name.startswith("archive") and int(partition) not in self.unarchived:
                        bucket[f"{self.archive_prefix}{partition}/progress.json"] = b'{"position": 510}'
                response = {"symbol": f"PORTCULLIS-TEST{partition}", "tradeId": 8, "sequence": 9999}
            case [_, "recorded", "8", _, partition]:
                response = self.recorded(int(partition) not in self.unrecorded)
            case _:
                return self.of(instance.stack).shell(instance, script)
        return 0, json.dumps(response), ""
