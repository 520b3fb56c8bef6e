"""`deploy standby` prepares a second region, and `deploy promote` continues there when the first one is lost."""

from agent.system import Failure

from . import hosts, partitions, preflight, provision, release, secrets, stacks
from .cli import Aws, say
from .parameters import Parameters
from .stacks import Stack


def region(aws: Aws) -> Aws | None:
    """The second region, if this is a first one."""
    if not (peering := stacks.required(aws, "network").parameters["Peering"]):
        return None
    command = ["ec2", "describe-vpc-peering-connections", "--vpc-peering-connection-ids", peering]
    if not (found := aws.json_unless(r"InvalidVpcPeeringConnectionI[Dd]\.NotFound", *command)):
        fix = "deploy network Peering=, and deploy records CopyTo="
        raise Failure(f"the peering connection {peering} to the second region no longer exists\n  fix: {fix}")
    return aws.at(found["VpcPeeringConnections"][0]["RequesterVpcInfo"]["Region"])


def prepare(first: Aws, second: Aws) -> None:
    network, core = stacks.required(first, "network"), stacks.required(first, "core")
    partitions.check_release(partitions.count(core), release.published(first))
    partitions.every(first, core)  # Fails if one has no stack yet.
    if second.region == first.region or stacks.existing(second, "core"):
        raise Failure(f"{second.region} has an exchange\n  fix: name another region")
    if (present := region(first)) and present.region != second.region:
        raise Failure(f"the second region is {present.region}\n  fix: name it, or delete it first: see docs/aws.md")
    there = stacks.existing(second, "network")
    addresses = there.parameters["Range"] if there else network.parameters["OtherRange"]
    if addresses == network.parameters["Range"]:
        raise Failure(f"both networks would have {addresses}\n  fix: deploy network Range=… in {second.region}")
    if not (key := secrets.read(first, core.outputs.get("ReadKey", "none"))):
        raise Failure("core has no read-only key\n  fix: deploy core, and replace its hosts")

    if not there:
        preflight.standby(second, release.published(first)["architecture"], partitions.count(core))
    records = stacks.existing(first, "records")

    release.copy(first, second)
    if origin := secrets.get(first, "origin"):
        secrets.put(second, "origin", origin.value)
    provision.deploy(second, "network", {"Range": addresses}, has_preflight=False)
    values = {"FirstRegion": first.region, "FirstNetwork": network.outputs["Network"], "Hosts": core.outputs["Hosts"]}
    values |= {"FirstRange": network.parameters["Range"], "LogKey": secrets.put(second, "read-key", key.value).arn}
    if records and records.parameters.get("LockDays", "0") != "0":
        values |= {key: records.parameters[key] for key in ("LockDays", "LockMode")}
    outputs = provision.deploy(second, "second-region", values).outputs
    provision.deploy(first, "core", {"Followers": addresses})
    provision.deploy(first, "network", {"Peering": outputs["Peering"], "OtherRange": addresses})
    if records:
        archive = provision.deploy(first, "records", {"CopyTo": outputs["Archive"]}).outputs["Archive"]
        say("copying the archive's earlier files: S3 replicates only new ones")
        places = [f"s3://{archive}", f"s3://{bucket_of(outputs['Archive'])}"]
        second.text("s3", "sync", "--only-show-errors", *places, "--source-region", first.region)
    else:
        say("there is no archive to copy: run this again after `deploy records`")
    say(f"{second.region} is the second region")


def deploy_core(aws: Aws, given: Parameters) -> Stack:
    """`deploy core`, after which the second region follows the added partitions too."""
    core = provision.deploy(aws, "core", given)
    if partitions.count(core) > 1 and (second := region(aws)):
        if partitions.followed(stacks.required(second, "second-region")) < partitions.count(core):
            prepare(aws, second)
    return core


def bucket_of(arn: str) -> str:
    return arn.rpartition(":")[2]


def promote(aws: Aws, given: Parameters) -> Stack:
    """Creates `core` in this region, from the follower's copy of each partition's log."""
    given = dict(given)
    if given.pop("FirstRegionIsOff", "") != "yes":
        why = "two exchanges with one log cannot be joined again"
        raise Failure(f"{why}\n  fix: make sure that no client reaches the first, then add FirstRegionIsOff=yes")
    followed = partitions.followed(stacks.required(aws, "second-region"))
    if not stacks.existing(aws, "core"):
        if (count := int(provision.check(aws, "core", given, None)["Partitions"])) != followed:
            problem = f"the configuration has {count} partitions, but the follower copies {followed}"
            raise Failure(f"{problem}\n  fix: deploy files here, with {followed - 1} [[partition]] tables")
        ends = hosts.of_group(aws, "second-region", "Follower").ask("export", timeout_s=3600 * count)
        for number, last in enumerate(ends if count > 1 else [ends], 1):
            copy = f"the copy of partition {number}" if count > 1 else "the copy"
            say(f"{copy} ends with command {last}; what was acknowledged after it is lost")
    return provision.deploy(aws, "core", given)
