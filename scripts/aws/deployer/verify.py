"""`deploy verify`: follows one trade through a deployment, and tries what operators need in an emergency.

It changes nothing but its test instruments, sessions and alarm. Each check runs even if another has failed.
"""

import json
import secrets
from collections.abc import Callable
from typing import Any

from agent.configuration import FEED_PORT
from agent.system import Failure

from . import hosts, partitions, release, stacks, standby, subscriber
from .cli import Aws, AwsFailure, say
from .hosts import NAMES, Cluster, Host

CATCH_UP_TIMEOUT_S = 300
"""An archive gets a file each minute, and S3 replicates it afterwards."""
REPLAY_TIMEOUT_S = 3600
REPLAYS_MAX = 3
"""S3 replicates in any order, so `progress.json` may briefly name a file that has not arrived."""
FEW_RECEIVERS_MAX = 10
"""With more, a transit gateway carries 15 000 packets a second for each flow instead of 75 000."""
PIPES = ("TradesToQueue", "TradesToFiles")
NEXT_LINE = "\n" + 22 * " "


class Absent(Exception):
    """The stack that a check concerns is not deployed."""


class Caveat(Exception):
    """A check has not failed, but cannot show that its subject works."""


class Verification:
    def __init__(self, aws: Aws) -> None:
        self.aws, self.core = aws, stacks.required(aws, "core")
        self.cores = partitions.every(aws, self.core)
        self.clusters = {number: Cluster(aws, number) for number in self.cores}
        self.cluster = self.clusters[1]
        self.made: dict[int, dict[str, Any]] = {}
        """The test trade of each partition."""

    def run(self) -> bool:
        checks: list[Callable[[], str]] = [self.shells, self.quorum, self.trade]
        checks += [self.links, self.routed_trade, self.direct_trade] if len(self.cores) > 1 else []
        checks += [self.feed, self.multicast, self.database, self.archive, self.stream, self.web]
        checks += [self.second_region, self.archive_copy, self.alarms]
        passed = True
        for check in checks:
            try:
                result, text = "ok", check()
            except Absent as absent:
                result, text = "absent", f"there is no {absent}"
            except Caveat as caveat:
                result, text = "warn", str(caveat)
            except Failure as failure:
                result, text, passed = "FAILED", str(failure), False
            say(f"{result:<7}{check.__name__.replace('_', ' '):<15}{text}")
        return passed

    def stack(self, name: str) -> stacks.Stack:
        if stack := stacks.existing(self.aws, name):
            return stack
        raise Absent(f"{name} stack")

    def other_region(self) -> Aws:
        if other := standby.region(self.aws):
            return other
        raise Absent("second region")

    def each(self, check: Callable[[int], str], first: int = 1) -> str:
        """Runs a check for each partition from `first` on, also if it fails for one."""
        if len(self.cores) == 1:
            return check(1)
        texts, failures, has_caveat = [], [], False
        for number in range(first, len(self.cores) + 1):
            try:
                texts.append(f"partition {number}: {check(number)}")
            except Caveat as caveat:
                texts.append(f"partition {number}: {caveat}")
                has_caveat = True
            except Failure as failure:
                failures.append(f"partition {number}: {failure}")
        if failures:
            raise Failure(NEXT_LINE.join(failures))
        if has_caveat:
            raise Caveat(NEXT_LINE.join(texts))
        return NEXT_LINE.join(texts)

    def test_trade(self, number: int = 1) -> dict[str, Any]:
        if number not in self.made:
            raise Failure("there is no test trade to look for")
        return self.made[number]

    def shells(self) -> str:
        everyone: list[Host] = [host for cluster in self.clusters.values() for host in cluster.hosts.values()]
        if stacks.existing(self.aws, "records"):
            everyone.append(hosts.of_group(self.aws, "records", "Recorder"))
        if other := standby.region(self.aws):
            everyone.append(hosts.of_group(other, "second-region", "Follower"))
        for host in everyone:
            word = secrets.token_hex(8)
            if host.run(["echo", word]).strip() != word:
                raise Failure(f"{host.name} has not run the command")
        return ", ".join(host.name for host in everyone)

    def quorum(self) -> str:
        return self.each(self.quorum_of)

    def quorum_of(self, number: int) -> str:
        cluster = self.clusters[number]
        if problems := cluster.survey():
            raise Failure(f"{'; '.join(problems.values())}\n  fix: {cluster.remedy()}")
        return f"three current voters; {cluster.prefix}{cluster.leader} leads"

    def client(self) -> Host:
        """A follower: the load balancer cannot connect a host to itself."""
        problems = self.cluster.survey()
        if not (followers := [name for name in NAMES if name not in problems and name != self.cluster.leader]):
            raise Failure("no follower can act as the client")
        return self.cluster.hosts[followers[0]]

    def trade(self) -> str:
        address = self.core.outputs["Address"]
        self.made[1] = made = self.client().ask("trade", address, "9001")
        return f"trade {made['tradeId']} in {made['symbol']}, through {address}"

    def links(self) -> str:
        if problem := self.cluster.link_problem(len(self.cores)):
            raise Failure(f"{problem}\n  fix: `journalctl -u portcullis` on its leader has the reason")
        return f"{len(self.cores)} partitions are linked"

    def routed_trade(self) -> str:
        return self.each(lambda number: self.trade_in(number, "routed", self.core), first=2)

    def direct_trade(self) -> str:
        return self.each(lambda number: self.trade_in(number, "direct", self.cores[number]), first=2)

    def trade_in(self, number: int, kind: str, entry: stacks.Stack) -> str:
        address = entry.outputs["Address"]
        made = self.client().ask("trade", address, "9001", str(number), kind)
        view = json.loads(self.clusters[number].leading().run([*hosts.OPERATE, "cluster"]))["cluster"]
        self.made[number] = made | {"sequence": view["sequence"]}
        return f"trade {made['tradeId']} in {made['symbol']}, through {address}"

    def feed(self) -> str:
        return self.each(self.feed_of)

    def feed_of(self, number: int) -> str:
        address = self.cores[number].outputs["Address"]
        source, client = f"{address}:{FEED_PORT}", self.client()
        for seconds in subscriber.DURATIONS_S:
            books = subscriber.build_books(client, address, seconds)
            if books.contradictions:
                raise Failure(f"{books.contradictions} messages or checksums from {source} contradict their books")
            if books.are_live:
                return f"{books.live} order books are live, over TCP from {source}"
        if not books.has_feed:
            raise Failure(f"no message from {source} in {seconds} s\n  {books.complaint}".rstrip())
        problem = f"{source} sends the feed, but {books.live} of {books.count} order books are live after {seconds} s"
        if books.has_snapshots:
            raise Failure(f"{problem}\n  fix: lower feed.snapshot_ms, or raise feed.snapshot_kib_per_s")
        raise Failure(f"{problem}: no snapshot has arrived\n  {books.complaint}".rstrip())

    def multicast(self) -> str:
        """Only a subscriber can tell whether packets arrive: the hosts' security group admits none."""
        stack = self.stack("feed")
        domain = ["--transit-gateway-multicast-domain-id", stack.outputs["Groups"]]
        found = self.aws.json("ec2", "get-transit-gateway-multicast-domain-associations", *domain)
        states = {one["Subnet"]["SubnetId"]: one["Subnet"]["State"] for one in found["MulticastDomainAssociations"]}
        network = stacks.required(self.aws, "network").outputs
        if missing := [one for name in NAMES if states.get(one := network[f"Core{name.upper()}"]) != "associated"]:
            raise Failure(f"the multicast domain lacks {', '.join(missing)}\n  fix: delete feed, and deploy it again")
        sources = {"Sources": self.core.outputs["Hosts"]} | partitions.hosts(self.aws, self.core)
        if any(stack.parameters.get(key, partitions.NO_HOSTS) != value for key, value in sources.items()):
            raise Failure("the subscribers' security group does not name the hosts as its sources\n  fix: deploy feed")
        members = self.aws.json("ec2", "search-transit-gateway-multicast-groups", *domain)["MulticastGroups"]
        receivers = len({one["NetworkInterfaceId"] for one in members if one["GroupMember"]})
        if not receivers:
            fix = "a subscriber joins only with `sysctl net.ipv4.conf.INTERFACE.force_igmp_version=2`"
            raise Caveat(f"the hosts' subnets are in the domain, but it has no receiver\n  fix: {fix}")
        venue = release.configuration(self.aws)
        feeds = [venue.get("feed", {}) | table.get("feed", {}) for table in [venue, *venue.get("partition", [])]]
        is_paced = all(feed.get("pacing_us") for feed in feeds)
        if receivers > FEW_RECEIVERS_MAX and not is_paced:
            problem = f"with {receivers} receivers, an unpaced feed loses packets above 15 000 requests a second"
            raise Failure(f"{problem}\n  fix: set feed.pacing_us")
        return f"the hosts' subnets are in the domain, which has {receivers} receivers"

    def database(self) -> str:
        self.stack("records")
        return self.each(self.database_of)

    def recorded(self, recorder: Host, number: int) -> Any:
        """What the recorder's host knows of a partition's test trade, and of its stores."""
        trade = self.test_trade(number)
        return recorder.ask("recorded", str(trade["tradeId"]), trade["symbol"], str(number))

    def database_of(self, number: int) -> str:
        recorder = hosts.of_group(self.aws, "records", "Recorder")

        def problem() -> str:
            found = self.recorded(recorder, number)
            troubles = [f"{one['store']}: {one['trouble']}" for one in found["stores"] if not one["healthy"]]
            return "; ".join(troubles if found["hasTrade"] else ["the trade has no row", *troubles])

        self.aws.wait("the records are complete", problem, CATCH_UP_TIMEOUT_S)
        return "it has the trade's row, and all stores are healthy"

    def archive(self) -> str:
        bucket = self.stack("records").outputs["Archive"]
        return self.each(lambda number: self.await_archive(self.aws, bucket, number))

    def await_archive(self, aws: Aws, bucket: str, number: int = 1) -> str:
        sequence = self.test_trade(number)["sequence"]
        # An archive that release 0.2.0 has begun continues in its place.
        places = ["venue"] if number == 1 else [f"venue-p{number}", f"venue/partition-{number}"]

        def problem() -> str:
            files = [text for place in places if (text := aws.read_object(f"{place}/progress.json", bucket))]
            if not files:
                return f"there is no archive in {' or '.join(places)}"
            position = json.loads(files[0])["position"]
            return "" if position >= sequence else f"it ends with command {position}"

        aws.wait(f"{bucket} has command {sequence}", problem, CATCH_UP_TIMEOUT_S)
        return f"{bucket} has the log up to the trade"

    def stream(self) -> str:
        """Reads no message: that would take it from the queue's consumers."""
        login = self.stack("stream").outputs["Login"]
        if self.stack("records").parameters.get("KafkaLogin") != login:
            raise Failure("the recorder does not write to these brokers\n  fix: deploy records Kafka=…")
        for name in PIPES:
            pipe = self.aws.json("pipes", "describe-pipe", "--name", stacks.resource(self.aws, "stream", name))
            if pipe["CurrentState"] != "RUNNING":
                raise Failure(f"the pipe {name} is {pipe['CurrentState']}: {pipe.get('StateReason', 'no reason')}")
        return self.each(self.stream_of)

    def stream_of(self, number: int) -> str:
        sequence = self.test_trade(number)["sequence"]
        recorder = hosts.of_group(self.aws, "records", "Recorder")
        name = "kafka" if number == 1 else f"kafka-p{number}"

        def problem() -> str:
            found = self.recorded(recorder, number)
            if number > 1 and not found.get("sharedTopics"):
                fix = "let no consumer read both topics, and deploy records SharedTopics=yes"
                raise Failure(f"the recorder lacks shared_topics, so the pipes miss this partition\n  fix: {fix}")
            store = next((one for one in found["stores"] if one["store"] == name), None)
            if store is None:
                return "the recorder has no such store"
            if not store["healthy"]:
                return store["trouble"] or "it is not checked yet"
            return "" if store["position"] >= sequence else f"it ends with command {store['position']}"

        self.aws.wait(f"{name} has command {sequence}", problem, CATCH_UP_TIMEOUT_S)
        return "Kafka has the trade in the topic that the running pipes read"

    def web(self) -> str:
        known = self.stack("web").parameters
        further = partitions.hosts(self.aws, self.core)
        if any(known.get(key, partitions.NO_HOSTS) != value for key, value in further.items()):
            raise Failure("the containers do not follow all partitions\n  fix: deploy web")
        counts = []
        for name, purpose in (("OrderTargets", "orders"), ("MarketTargets", "market data")):
            group = ["--target-group-arn", stacks.resource(self.aws, "web", name)]
            targets = self.aws.json("elbv2", "describe-target-health", *group)["TargetHealthDescriptions"]
            ready = sum(one["TargetHealth"]["State"] == "healthy" for one in targets)
            if ready < 2:
                raise Failure(f"{ready} of {len(targets)} containers for {purpose} are ready")
            counts.append(f"{ready} containers for {purpose}")
        return ", ".join(counts)

    def second_region(self) -> str:
        other = self.other_region()
        if partitions.followed(stacks.required(other, "second-region")) < len(self.cores):
            raise Failure(f"the follower does not copy all partitions\n  fix: deploy standby {other.region}")
        follower = hosts.of_group(other, "second-region", "Follower")
        return self.each(lambda number: self.copy_of(number, follower))

    def copy_of(self, number: int, follower: Host) -> str:
        sequence, cluster = self.test_trade(number)["sequence"], self.clusters[number]
        leader = cluster.hosts[cluster.leader or NAMES[0]]
        lag = 0

        def problem() -> str:
            nonlocal lag
            # In this order, commands that arrive between the two questions do not count as lag.
            newest = json.loads(leader.run([*hosts.OPERATE, "cluster"]))["cluster"]["sequence"]
            position = follower.ask("position", str(number), timeout_s=600)
            lag = max(0, newest - position)
            return "" if position >= sequence else f"its copy ends with command {position}, {lag} behind"

        self.aws.wait(f"the follower has command {sequence}", problem, 60)
        return f"its copy is intact, has the trade, and lags by {lag} commands"

    def archive_copy(self) -> str:
        original, other = self.stack("records").outputs["Archive"], self.other_region()
        copy = standby.bucket_of(stacks.required(other, "second-region").outputs["Archive"])
        text = self.each(lambda number: self.await_archive(other, copy, number))
        listing = ["s3api", "list-objects-v2", "--bucket", original, "--prefix", "venue/log/", "--max-items", "1"]
        first = self.aws.json(*listing)["Contents"][0]["Key"]
        if not other.has_object(first, copy):
            raise Failure(f"{copy} lacks {first}\n  fix: deploy standby {other.region}")
        follower = hosts.of_group(other, "second-region", "Follower")
        command = ["env", f"AWS_REGION={other.region}", "portcullis-records", "verify", f"s3://{copy}/venue"]
        for replays_left in reversed(range(REPLAYS_MAX)):
            try:
                follower.run([*command, "--from", str(self.test_trade()["sequence"])], timeout_s=REPLAY_TIMEOUT_S)
                break
            except Failure as failure:
                if isinstance(failure, AwsFailure) or not replays_left:
                    raise Failure(f"{failure}\n  fix: if access is denied, deploy standby {other.region}") from failure
                other.sleep(30)
        if len(self.cores) > 1:
            return f"{text}{NEXT_LINE}partition 1 replays from its last base"
        return f"{text}, and replays from its last base"

    def alarms(self) -> str:
        self.stack("watch")
        aws, topic = self.aws, stacks.resource(self.aws, "watch", "Alarms")
        subscriptions = aws.json("sns", "list-subscriptions-by-topic", "--topic-arn", topic)["Subscriptions"]
        if not (readers := [one["Endpoint"] for one in subscriptions if one["SubscriptionArn"].startswith("arn:")]):
            raise Failure("nobody has confirmed the subscription\n  fix: follow the link in the first mail from AWS")
        test = stacks.resource(aws, "watch", "Test")

        def actions() -> list[str]:
            command = ["describe-alarm-history", "--alarm-name", test, "--history-item-type", "Action"]
            items = aws.json("cloudwatch", *command)["AlarmHistoryItems"]
            return [f"{one['Timestamp']} {one['HistorySummary']}" for one in items]

        def problem() -> str:
            new = [action for action in actions() if action not in earlier]
            if failed := [action for action in new if "Successfully executed" not in action]:
                raise Failure(failed[0])
            return "" if new else "it has not acted"

        earlier = actions()
        for state in ("OK", "ALARM"):  # Only a change of the state notifies.
            change = ["--alarm-name", test, "--state-value", state, "--state-reason", "deploy verify"]
            aws.text("cloudwatch", "set-alarm-state", *change)
        aws.wait("the test alarm has notified its topic", problem, 120)
        firing = aws.json("cloudwatch", "describe-alarms", "--action-prefix", topic, "--state-value", "ALARM")
        if names := [one["AlarmDescription"] for one in firing["MetricAlarms"] if one["AlarmName"] != test]:
            raise Failure(f"these alarms are firing: {'; '.join(names)}")
        return f"a test alarm has gone to {', '.join(readers)}, and no other is firing"
