"""A stand-in for the AWS CLI and the account behind it, without any network.

It evaluates the real templates, and refuses what AWS documents that it refuses. What runs on its instances is up to
`machines`: a model (`model.py`) or containers (`containers.py`).
"""

import json
import re
from dataclasses import dataclass, field
from pathlib import Path

from templates import Template, parse

ACCOUNT = "123456789012"
SEEN = set()
"""Service, operation and options of all calls, which `test_deploy.py` compares with the real CLI."""
NEW_ACCOUNT = {"L-1216C47A": 5, "L-0263D0A3": 5, "L-F678F1CE": 5, "L-3032A538": 6}
"""Default quotas: vCPUs, Elastic IP addresses, VPCs and Fargate vCPUs."""
FREE_TYPES = {"t3.micro", "t3.small", "t4g.micro", "t4g.small", "c7i-flex.large", "m7i-flex.large"}


class Refused(Exception):
    """An error of the CLI."""


@dataclass
class Instance:
    id: str
    region: str
    stack: str
    resource: str
    user_data: str
    state: str = "running"
    is_protected: bool = False
    is_unmanaged: bool = False
    """Systems Manager does not reach it."""
    type: str = ""

    @property
    def settings(self):
        return dict(re.findall(r"(?m)^([A-Z_]+)=(.*)$", self.user_data))

    @property
    def name(self):
        return self.resource.removeprefix("Host").lower()

    @property
    def volume(self):
        volumes = self.settings.get("VOLUMES", "").split(",")
        return volumes["abc".index(self.name)] if self.stack.startswith("core") else volumes[0]


@dataclass
class Stack:
    status: str = "ROLLBACK_COMPLETE"
    text: str = ""
    parameters: dict = field(default_factory=dict)
    ids: dict = field(default_factory=dict)
    outputs: list = field(default_factory=list)
    imports: set = field(default_factory=set)
    events: list = field(default_factory=list)
    versions: list = field(default_factory=list)
    """User data of each version of its launch template."""
    busy_polls: int = 0
    is_protected: bool = False


def options_of(words):
    options, values = {"": []}, None
    for word in words:
        if re.fullmatch(r"--[a-z-]+", word):
            values = options[word[2:]] = []
        elif values is None or word.startswith(("s3://", "/")) or word == "-":
            (options[""] if words[0] == "s3" or values is None else values).append(word)
        else:
            values.append(word)
    return options


def vcpus(kind):
    size = kind.partition(".")[2]
    return 2 if size in ("small", "large") else 4 * int(size.removesuffix("xlarge") or 1)


class Cloud:
    def __init__(self, machines):
        self.machines, machines.cloud = machines, self
        self.stacks, self.buckets, self.secrets, self.instances, self.volumes = {}, {}, {}, {}, {}
        self.endpoints, self.replicas, self.alarm_actions, self.firing = [], [], [], []
        self.is_subscribed, self.alarms_may_publish, self.ready_containers = True, True, 2
        self.invocations, self.calls, self.count = {}, [], 0
        self.quotas, self.unoffered, self.other_instances = {"L-1216C47A": 256}, set(), []
        """Raised quotas. Zones and versions that AWS lacks. Instances that no stack has launched."""
        self.locked_buckets, self.receivers, self.association = set(), 1, "associated"
        self.pipe_state = "RUNNING"
        self.plan = "PAID"
        """None for an account from before there were plans."""

    def execute(self, words, root=""):
        """`root`: where the caller's files are."""
        options = options_of(words)
        service, operation, *self.places = options.pop("")
        self.calls.append(words)
        SEEN.add((service, operation, *sorted(options)))
        self.region, self.root = options.pop("region", [None])[0], root
        options = {key.replace("-", "_"): values[0] if len(values) == 1 else values for key, values in options.items()}
        try:
            result = getattr(self, f"{service}_{operation}".replace("-", "_"))(**options)
        except Refused as error:
            return 254, "", f"An error occurred {error}"
        return 0, result if isinstance(result, str) else json.dumps(result or {}), ""

    def new_id(self, kind):
        self.count += 1
        return f"{kind}-{self.count:04x}"

    def sts_get_caller_identity(self, **_):
        return ACCOUNT

    # --- CloudFormation

    def stack(self, name):
        if (self.region, name) not in self.stacks:
            raise Refused(f"(ValidationError): Stack with id {name} does not exist")
        return self.stacks[self.region, name]

    def template(self, name, stack, region=None):
        region = region or self.region
        exports = {
            one["ExportName"]: one["OutputValue"]
            for (place, _), other in self.stacks.items()
            for one in other.outputs
            if place == region and "ExportName" in one
        }
        known = {"AWS::Region": region, "AWS::AccountId": ACCOUNT, "AWS::StackName": name, "AWS::StackId": name}
        return Template(parse(stack.text), Exports(exports, stack.imports), known | stack.parameters | stack.ids)

    def cloudformation_deploy(self, stack_name, template_file, parameter_overrides, **_):
        old = self.stacks.get((self.region, stack_name))
        if old and (old.busy_polls or old.status == "ROLLBACK_COMPLETE" or old.status.endswith("FAILED")):
            state = "UPDATE_IN_PROGRESS" if old.busy_polls else old.status
            raise Refused(f"(ValidationError): Stack:{stack_name} is in {state} state and can not be updated.")
        before = old or Stack()
        text = Path(template_file).read_text()
        words = [parameter_overrides] if isinstance(parameter_overrides, str) else parameter_overrides
        values = before.parameters | dict(word.split("=", 1) for word in words)
        declared = parse(text)["Parameters"]
        parameters = {key: str(values[key] if key in values else one["Default"]) for key, one in declared.items()}
        for key, one in declared.items():
            assert re.fullmatch(one.get("AllowedPattern", ".*"), parameters[key]), (key, parameters[key])
            assert parameters[key] in one.get("AllowedValues", [parameters[key]]), (key, parameters[key])
        status = "UPDATE_COMPLETE" if old else "CREATE_COMPLETE"
        new = Stack(status, text, parameters, dict(before.ids), versions=before.versions)
        new.is_protected, region = before.is_protected, self.region
        try:
            self.provide(stack_name, new, before)
        except Refused as error:
            before.status = "UPDATE_ROLLBACK_COMPLETE" if old else "ROLLBACK_COMPLETE"
            before.events = [("Resource", "CREATE_FAILED", str(error)), (stack_name, "IN_PROGRESS", "User Initiated")]
            self.remove(new.ids.items() - before.ids.items(), keeps_volumes=False)
            self.stacks[region, stack_name] = before
            raise Refused("Failed to create/update the stack") from error
        self.stacks[region, stack_name] = new
        return ""

    def provide(self, name, new, old):
        kind, region = name.partition("-")[2], self.region
        template = self.template(name, new)
        kinds = {key: one["Type"] for key, one in template.content["Resources"].items()}
        kinds = {
            key: one
            for key, one in kinds.items()
            if template.holds(template.content["Resources"][key].get("Condition"))
        }
        for key in parse(old.text)["Resources"] if old.text else []:
            if key not in kinds:
                new.ids.pop(key, None)
        for key, one in kinds.items():
            if key not in new.ids and one not in ("AWS::EC2::Instance", "AWS::AutoScaling::AutoScalingGroup"):
                new.ids |= self.create(kind, key, one, template)
        template = self.template(name, new)
        for key, volume in template.resources("AWS::EC2::Volume").items():
            present = self.volumes.get(new.ids[key], {})
            if int(volume["Size"]) < int(present.get("Size", 0)):
                raise Refused("New size cannot be smaller than existing size")
            present |= volume
        for key, bucket in template.resources("AWS::S3::Bucket").items():
            if bucket.get("ObjectLockEnabled"):
                self.locked_buckets.add(new.ids[key])
                for rule in bucket.get("ReplicationConfiguration", {}).get("Rules", []):
                    if rule["Destination"]["Bucket"].rpartition(":")[2] not in self.locked_buckets:
                        raise Refused("(InvalidRequest): the destination must have Object Lock enabled")
        if "Template" in kinds:
            data = template.resources("AWS::EC2::LaunchTemplate")["Template"]["LaunchTemplateData"]
            user_data = data["UserData"]
            if user_data not in new.versions[-1:]:
                new.versions.append(user_data)
        template.resources("AWS::ECS::TaskDefinition")  # For their imports.
        launched = []
        for key, one in kinds.items():
            present = self.instances.get(new.ids.get(key))
            if one == "AWS::EC2::Instance":
                version = f"VersionOf{key[-1]}"
                if key in new.ids and new.parameters.get(version) == old.parameters.get(version):
                    continue
                if present and present.state != "terminated":
                    raise Refused("Interface is currently in use")
                user_data = new.versions[int(new.parameters.get(version, 1)) - 1]
            elif one != "AWS::AutoScaling::AutoScalingGroup" or (present and present.user_data == user_data):
                continue
            elif present:
                self.terminate(present)
            instance = Instance(self.new_id("i"), region, kind, key, user_data, type=data["InstanceType"])
            self.instances[instance.id], new.ids[key] = instance, instance.id
            launched.append(instance)
        failed = self.machines.launch(launched, template) if launched else []
        self.region = region
        self.machines.update(kind, region, template)
        if failed:
            raise Refused(f"Received FAILURE signal with UniqueId {failed[0].id}")
        template.known |= new.ids
        for key, one in template.content.get("Outputs", {}).items():
            if template.holds(one.get("Condition")):
                export = {"ExportName": template.value(one["Export"]["Name"])} if "Export" in one else {}
                new.outputs.append({"OutputKey": key, "OutputValue": str(template.value(one["Value"])), **export})

    def create(self, stack, key, kind, template):
        """The physical id of a resource, and its attributes."""
        ids = {key: self.new_id({"AWS::EC2::Volume": "vol", "AWS::EC2::VPC": "vpc"}.get(kind, key.lower()))}
        if kind == "AWS::EC2::Volume":
            self.volumes[ids[key]] = {"Region": self.region}
        elif kind == "AWS::SecretsManager::Secret":
            value = '{"password": "kafka"}' if key == "Login" else ids[key] * 3
            ids[key] = self.store_secret(ids[key], value)["ARN"]
        elif kind == "AWS::S3::Bucket":
            self.buckets[ids[key]] = {}
            ids[f"{key}.Arn"] = f"arn:aws:s3:::{ids[key]}"
        elif kind == "AWS::Logs::LogGroup":
            name = template.resources(kind)[key].get("LogGroupName", ids[key])
            ids[f"{key}.Arn"] = f"arn:aws:logs:{self.region}:{ACCOUNT}:log-group:{name}:*"
        elif kind == "AWS::EC2::Subnet":
            ids[f"{key}.AvailabilityZone"] = self.region + key[-1].lower()
            ids[f"{key}.AvailabilityZoneId"] = f"az-{key[-1].lower()}"
        elif kind == "AWS::KMS::Key":
            ids[f"{key}.Arn"] = f"arn:aws:kms:{self.region}:{ACCOUNT}:key/{ids[key]}"
        elif kind == "AWS::EC2::VPCPeeringConnection":
            ids[key] = f"pcx-{self.region}"
        elif kind == "AWS::EC2::NetworkInterface":
            network = template.exports[f"{template.known['Venue']}-range"].removesuffix(".0.0/16")
            host = 10 * int(template.known.get("PartitionNumber") or 1) + (1 if key.startswith("Address") else 2)
            ids[f"{key}.PrimaryPrivateIpAddress"] = f"{network}.{16 * 'ABC'.index(key[-1])}.{host}"
        return ids | self.machines.attributes(stack, key, ids[key])

    def remove(self, ids, keeps_volumes):
        for _, physical in sorted(ids, reverse=True):
            if physical in self.instances:
                self.terminate(self.instances[physical])
            elif not keeps_volumes:
                self.volumes.pop(physical, None)

    def cloudformation_describe_stacks(self, stack_name, **_):
        stack = self.stack(stack_name)
        status = "UPDATE_IN_PROGRESS" if stack.busy_polls else stack.status
        stack.busy_polls = max(0, stack.busy_polls - 1)
        parameters = [{"ParameterKey": key, "ParameterValue": value} for key, value in stack.parameters.items()]
        return {"Stacks": [{"StackStatus": status, "Parameters": parameters, "Outputs": stack.outputs}]}

    def cloudformation_describe_stack_resource(self, stack_name, logical_resource_id, **_):
        if not (physical := self.stack(stack_name).ids.get(logical_resource_id)):
            raise Refused(f"(ValidationError): Resource {logical_resource_id} does not exist for stack {stack_name}")
        return {"StackResourceDetail": {"PhysicalResourceId": physical}}

    def cloudformation_describe_stack_events(self, stack_name, **_):
        keys = ("LogicalResourceId", "ResourceStatus", "ResourceStatusReason")
        return {"StackEvents": [dict(zip(keys, event, strict=True)) for event in self.stack(stack_name).events]}

    def cloudformation_continue_update_rollback(self, stack_name):
        self.stack(stack_name).status = "UPDATE_ROLLBACK_COMPLETE"

    def cloudformation_list_imports(self, export_name, **_):
        users = [name for (at, name), one in self.stacks.items() if at == self.region and export_name in one.imports]
        if not users:
            raise Refused(f"(ValidationError): Export '{export_name}' is not imported by any stack.")
        return {"Imports": users}

    def cloudformation_delete_stack(self, stack_name):
        stack = self.stack(stack_name)
        hosts = [self.instances[one] for one in stack.ids.values() if one in self.instances]
        is_used = "MemberLink" in stack.ids and (self.endpoints or self.replicas)
        if stack.is_protected or is_used or any(host.is_protected for host in hosts):
            stack.status = "DELETE_FAILED"
        else:
            del self.stacks[self.region, stack_name]
            self.remove(stack.ids.items(), keeps_volumes=True)

    # --- Hosts

    def terminate(self, instance):
        if instance.state != "terminated":
            self.machines.terminate(instance)
        instance.state, instance.is_protected = "terminated", False

    def instance(self, name):
        if name not in self.instances:
            raise Refused("(InvalidInstanceID.NotFound)")
        return self.instances[name]

    def ec2_describe_instances(self, filters, **_):
        if filters == "Name=instance-state-name,Values=running":
            ours = [one for one in self.instances.values() if (one.region, one.state) == (self.region, "running")]
            running = [{"InstanceId": one.id, "InstanceType": one.type} for one in ours] + self.other_instances
            return {"Reservations": [{"Instances": [one]} for one in running]}
        found = self.instances.get(filters.partition("Values=")[2])
        return {"Reservations": [{"Instances": [{"State": {"Name": found.state}}]}] if found else []}

    def ec2_modify_instance_attribute(self, instance_id, **flags):
        self.instance(instance_id).is_protected = "disable_api_termination" in flags

    def ec2_terminate_instances(self, instance_ids):
        if self.instance(instance_ids).is_protected:
            raise Refused("(OperationNotPermitted)")
        self.machines.before_stopping(self.instance(instance_ids))
        self.terminate(self.instance(instance_ids))

    def ec2_create_launch_template_version(self, launch_template_id, **_):
        (versions,) = [one.versions for one in self.stacks.values() if one.ids.get("Template") == launch_template_id]
        versions.append(versions[-1])
        return {"LaunchTemplateVersion": {"VersionNumber": len(versions)}}

    def ec2_describe_volumes(self, filters=(), volume_ids="", **_):
        filters = [f"Name=volume-id,Values={volume_ids}"] if volume_ids else filters
        used = {one.volume for one in self.instances.values() if one.state != "terminated" and not volume_ids}
        found = []
        for name, volume in self.volumes.items():
            state = "in-use" if name in used else "available"
            facts = {f"tag:{tag['Key']}": tag["Value"] for tag in volume.get("Tags", [])}
            facts |= {"volume-id": name, "status": state}
            wanted = re.findall(
                r"Name=([^,]+),Values=(\S+)", filters if isinstance(filters, str) else " ".join(filters)
            )
            if volume["Region"] == self.region and all(facts.get(key) in values.split(",") for key, values in wanted):
                found.append({"VolumeId": name, "State": state, "Tags": volume.get("Tags", [])})
        return {"Volumes": found}

    def autoscaling_describe_auto_scaling_groups(self, auto_scaling_group_names, **_):
        hosts = [{"InstanceId": auto_scaling_group_names, "LifecycleState": "InService"}]
        return {"AutoScalingGroups": [{"Instances": hosts}]}

    def ssm_send_command(self, instance_ids, parameters, **_):
        instance = self.instances.get(instance_ids)
        if not instance or instance.state != "running" or instance.region != self.region or instance.is_unmanaged:
            raise Refused("(InvalidInstanceId)")
        code, output, error = self.machines.shell(instance, *json.loads(parameters)["commands"])
        status = "Failed" if code else "Success"
        result = {"Status": status, "StatusDetails": status}
        result |= {"StandardOutputContent": output, "StandardErrorContent": error}
        # The first poll comes too early for some: this API is eventually consistent.
        self.invocations[name := self.new_id("command")] = [result] if self.count % 7 else [result, None]
        return {"Command": {"CommandId": name}}

    def ssm_get_command_invocation(self, command_id, **_):
        if (result := self.invocations[command_id][-1]) is None:
            self.invocations[command_id].pop()
            raise Refused("(InvocationDoesNotExist)")
        return result

    # --- S3 and Secrets Manager

    def bucket(self, name):
        if name not in self.buckets:
            raise Refused("(404): Not Found")
        return self.buckets[name]

    def s3api_head_bucket(self, bucket, expected_bucket_owner):
        assert expected_bucket_owner == ACCOUNT
        self.bucket(bucket)

    def s3api_head_object(self, bucket, key, **_):
        if key not in self.bucket(bucket):
            raise Refused("(404): Not Found")

    def s3api_list_objects_v2(self, bucket, prefix, **_):
        return {"Contents": [{"Key": key} for key in sorted(self.bucket(bucket)) if key.startswith(prefix)]}

    def s3_mb(self):
        self.buckets.setdefault(self.places[0].removeprefix("s3://"), {})

    def located(self, place):
        bucket, _, key = place.removeprefix("s3://").partition("/")
        return self.bucket(bucket), key

    def s3_cp(self, recursive=None, **_):
        source, target = self.places
        if source.startswith("s3://"):
            bucket, key = self.located(source)
            if key not in bucket:
                raise Refused("(404): Not Found")
            contents = {"": bucket[key]}
        elif recursive is None:
            contents = {"": Path(self.root + source).read_bytes()}
        else:
            contents = {f"/{file.name}": file.read_bytes() for file in Path(source).iterdir()}
        if target.startswith("s3://"):
            bucket, key = self.located(target)
            bucket |= {key + name: content for name, content in contents.items()}
        elif target != "-":
            Path(self.root + target).write_bytes(contents[""])
        return contents[""].decode() if target == "-" else ""

    def s3_rm(self, **_):
        bucket, key = self.located(self.places[0])
        bucket.pop(key, None)

    def s3_sync(self, **_):
        self.located(self.places[1])[0].update(self.located(self.places[0])[0])

    def store_secret(self, name, value):
        arn = f"arn:aws:secretsmanager:{self.region}:{ACCOUNT}:secret:{name}"
        self.secrets[arn] = {"ARN": arn, "VersionId": self.new_id("version"), "SecretString": value}
        return self.secrets[arn]

    def secretsmanager_get_secret_value(self, secret_id, **_):
        prefix = f"arn:aws:secretsmanager:{self.region}:{ACCOUNT}:secret:"
        if not (secret := self.secrets.get(prefix + secret_id.removeprefix(prefix))):
            raise Refused("(ResourceNotFoundException)")
        return secret

    def secretsmanager_create_secret(self, name, secret_string, **_):
        if f"arn:aws:secretsmanager:{self.region}:{ACCOUNT}:secret:{name}" in self.secrets:
            raise Refused("(ResourceExistsException)")
        return self.secretsmanager_put_secret_value(name, secret_string)

    def secretsmanager_put_secret_value(self, secret_id, secret_string, **_):
        assert secret_string.startswith("file://"), "a secret on the command line"
        return self.store_secret(secret_id, Path(secret_string.removeprefix("file://")).read_text())

    def secretsmanager_describe_secret(self, **_):
        return {"ReplicationStatus": [{"Region": region} for region in self.replicas]}

    def secretsmanager_remove_regions_from_replication(self, remove_replica_regions, **_):
        self.replicas = [one for one in self.replicas if one != remove_replica_regions]

    def s3api_get_object_lock_configuration(self, bucket, **_):
        if bucket not in self.locked_buckets:
            raise Refused("(ObjectLockConfigurationNotFoundError)")
        return {"ObjectLockConfiguration": {"ObjectLockEnabled": "Enabled"}}

    # --- Quotas, offerings and prices

    def service_quotas_get_service_quota(self, quota_code, **_):
        if quota_code not in self.quotas:
            raise Refused("(NoSuchResourceException)")
        return {"Quota": {"Value": float(self.quotas[quota_code])}}

    def service_quotas_get_aws_default_service_quota(self, quota_code, **_):
        return {"Quota": {"Value": float(NEW_ACCOUNT[quota_code])}}

    def named(self, prefix):
        """The resources of this region whose logical ids begin so."""
        here = [stack for (region, _), stack in self.stacks.items() if region == self.region]
        return [key for stack in here for key in stack.ids if key.startswith(prefix) and "." not in key]

    def ec2_describe_vpcs(self, **_):
        return {"Vpcs": [{"IsDefault": True}, *({} for _ in self.named("Network"))]}

    def ec2_describe_addresses(self, **_):
        return {"Addresses": [{"PublicIpv4Pool": "amazon"} for _ in self.named("AddressOut")]}

    def ec2_describe_capacity_reservations(self, **_):
        found = []
        for (region, name), stack in self.stacks.items():
            if region == self.region and "Capacity" in stack.ids:
                kind = self.template(name, stack).resources("AWS::EC2::CapacityReservation")["Capacity"]["InstanceType"]
                hosts = [self.instances[one] for one in stack.ids.values() if one in self.instances]
                used = sum((one.type, one.state) == (kind, "running") for one in hosts)
                found.append({"InstanceType": kind, "AvailableInstanceCount": 3 - used})
        return {"CapacityReservations": found}

    def ec2_describe_instance_types(self, filters, **_):
        return {
            "InstanceTypes": [
                {"InstanceType": kind, "VCpuInfo": {"DefaultVCpus": vcpus(kind)}}
                | {"FreeTierEligible": kind in FREE_TYPES}
                | {"ProcessorInfo": {"SupportedArchitectures": ["arm64" if "g." in kind else "x86_64"]}}
                | {"PlacementGroupInfo": {"SupportedStrategies": ["spread"] + ["cluster"] * (kind[0] != "t")}}
                for kind in filters.partition("Values=")[2].split(",")
            ]
        }

    def ec2_describe_instance_type_offerings(self, filters, **_):
        kind = filters.partition("Values=")[2]
        zones = [zone for zone in "cba" if self.unoffered.isdisjoint({kind, (kind, zone)})]
        return {"InstanceTypeOfferings": [{"Location": self.region + zone} for zone in zones]}

    def rds_describe_orderable_db_instance_options(self, engine, **_):
        return {"OrderableDBInstanceOptions": [] if engine in self.unoffered else [{"Engine": engine}]}

    def kafka_list_kafka_versions(self, **_):
        status = "DEPRECATED" if "kafka" in self.unoffered else "ACTIVE"
        return {"KafkaVersions": [{"Version": "3.8.x", "Status": status}, {"Version": "3.9.x", "Status": "ACTIVE"}]}

    def freetier_get_account_plan_state(self, **_: str) -> dict[str, str]:
        assert self.region == "us-east-1", "only this region has the API"
        if not self.plan:
            raise Refused("(ResourceNotFoundException)")
        return {"accountPlanType": self.plan}

    def pricing_get_products(self, **_):
        assert self.region == "us-east-1", "few regions have this API"
        term = {"priceDimensions": {"one": {"unit": "Hrs", "pricePerUnit": {"USD": "0.1018500000"}}}}
        return {"PriceList": [json.dumps({"terms": {"OnDemand": {"one": term}}})]}

    # --- The rest

    def pipes_describe_pipe(self, name: str, **_: str) -> dict[str, str]:
        assert name in self.stack("portcullis-stream").ids.values()
        return {"CurrentState": self.pipe_state}

    def ec2_get_transit_gateway_multicast_domain_associations(self, **_):
        network = self.stacks[self.region, "portcullis-network"]
        subnets = [{"SubnetId": network.ids[f"Core{zone}"], "State": self.association} for zone in "ABC"]
        return {"MulticastDomainAssociations": [{"Subnet": one} for one in subnets]}

    def ec2_search_transit_gateway_multicast_groups(self, **_):
        members = [{"NetworkInterfaceId": f"eni-{number}", "GroupMember": True} for number in range(self.receivers)]
        return {"MulticastGroups": 3 * members}

    def owner(self, physical):
        return next(stack for stack in self.stacks.values() if physical in stack.ids.values())

    def elbv2_modify_load_balancer_attributes(self, load_balancer_arn, attributes):
        self.owner(load_balancer_arn).is_protected = attributes == "Key=deletion_protection.enabled,Value=true"

    def rds_modify_db_cluster(self, db_cluster_identifier, **flags):
        self.owner(db_cluster_identifier).is_protected = "deletion_protection" in flags

    def elbv2_describe_target_health(self, target_group_arn, **_):
        states = ["healthy"] * self.ready_containers + ["draining"]
        if target_group_arn == (owner := self.owner(target_group_arn)).ids.get("FixTargets"):
            is_trading = self.machines.is_trading(self.region, owner.parameters.get("PartitionNumber", ""))
            states = ["healthy" if is_trading else "unhealthy", "unhealthy", "unhealthy"]
        return {"TargetHealthDescriptions": [{"TargetHealth": {"State": state}} for state in states]}

    def ec2_describe_managed_prefix_lists(self, filters, **_):
        return {"PrefixLists": [{"PrefixListId": f"pl-{len(filters)}"}]}

    def ec2_describe_vpc_peering_connections(self, vpc_peering_connection_ids, **_):
        if not any(one.ids.get("Peering") == vpc_peering_connection_ids for one in self.stacks.values()):
            raise Refused("(InvalidVpcPeeringConnectionID.NotFound)")
        requester = {"Region": vpc_peering_connection_ids.removeprefix("pcx-")}
        return {"VpcPeeringConnections": [{"RequesterVpcInfo": requester}]}

    def ec2_describe_vpc_endpoint_connections(self, **_):
        connections = [{"VpcEndpointId": one, "VpcEndpointState": "available"} for one in self.endpoints]
        return {"VpcEndpointConnections": connections}

    def ec2_reject_vpc_endpoint_connections(self, vpc_endpoint_ids, **_):
        self.endpoints = [one for one in self.endpoints if one != vpc_endpoint_ids]

    def sns_list_subscriptions_by_topic(self, **_):
        arn = "arn:aws:sns:subscription" if self.is_subscribed else "PendingConfirmation"
        return {"Subscriptions": [{"SubscriptionArn": arn, "Endpoint": "operator@example.com"}]}

    def cloudwatch_set_alarm_state(self, state_value, **_):
        if state_value == "ALARM":
            summary = "Successfully executed action" if self.alarms_may_publish else "Failed to execute action"
            self.alarm_actions.append({"Timestamp": self.new_id("time"), "HistorySummary": summary})

    def cloudwatch_describe_alarm_history(self, **_):
        return {"AlarmHistoryItems": self.alarm_actions}

    def cloudwatch_describe_alarms(self, **_):
        return {"MetricAlarms": [{"AlarmName": text, "AlarmDescription": text} for text in self.firing]}


class Exports(dict):
    """Notes which of them a stack imports."""

    def __init__(self, values, imported):
        super().__init__(values)
        self.imported = imported

    def __getitem__(self, name):
        if name not in self:
            raise Refused(f"No export named {name} found")
        self.imported.add(name)
        return super().__getitem__(name)
