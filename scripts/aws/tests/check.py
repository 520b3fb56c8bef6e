"""Checks the templates with cfn-lint and with the rules, and the rules with planted faults."""

from __future__ import annotations

import subprocess
import sys
import tempfile
from itertools import product
from pathlib import Path
from typing import Any

from rules import RULES
from templates import FOLDER, read, stacks

FAULTS = [
    (
        "zones",
        "core",
        'SubnetId: !If [IsClose, { "Fn::ImportValue": !Sub "${Venue}-core-a" }, { "Fn::ImportValue": !Sub "${Venue}-core-b" }]',
        'SubnetId: { "Fn::ImportValue": !Sub "${Venue}-core-b" }',
    ),
    (
        "zones",
        "core",
        'AvailabilityZone: !If [IsClose, !Select [0, !GetAZs ""], !Select [2, !GetAZs ""]]',
        'AvailabilityZone: !Select [2, !GetAZs ""]',
    ),
    ("hosts", "core", "Type: c7i.xlarge", "Type: t3.xlarge"),
    ("hosts", "core", "        DisableApiTermination: true", "        InstanceMarketOptions: { MarketType: spot }"),
    ("hosts", "core", "Version: !Ref VersionOfB", "Version: !GetAtt Template.LatestVersionNumber"),
    ("ports", "core", "FromPort: 9104", "FromPort: 9101"),
    ("ports", "web", "          FromPort: 8080", "          FromPort: 8079"),
    ("ports", "records", "FromPort: 5432, ToPort: 5432", "FromPort: 5432, ToPort: 5433"),
    ("health", "core", "HealthCheckTimeoutSeconds: 2", "HealthCheckTimeoutSeconds: 6"),
    ("health", "core", "HealthCheckPath: /ready", "HealthCheckPath: /live"),
    ("timeouts", "web", 'Value: "120"', 'Value: "15"'),
    ("sessions", "web", "        MaximumPercent: 100\n", "        MaximumPercent: 200\n"),
    ("secrets", "records", '!Sub "{{resolve:secretsmanager:${DatabaseLogin}}}"', "a password in a template"),
    (
        "secrets",
        "web",
        "          Secrets:\n",
        "          Environment: [{ Name: PASSWORD, Value: web1 }]\n          Secrets:\n",
    ),
    ("stores", "core", "Encrypted: true", "Encrypted: false"),
    ("stores", "records", "TransitEncryptionEnabled: true", "TransitEncryptionEnabled: false"),
    ("stores", "stream", "ClientBroker: TLS", "ClientBroker: TLS_PLAINTEXT"),
    ("stores", "records", "BlockPublicAcls: true", "BlockPublicAcls: false"),
    ("stores", "records", "PubliclyAccessible: false", "PubliclyAccessible: true"),
    ("retained", "core", "    DeletionPolicy: Retain\n", ""),
    ("permissions", "core", "Action: secretsmanager:GetSecretValue", "Action: secretsmanager:*"),
    (
        "permissions",
        "records",
        "Action: s3:ListBucket, Resource: !GetAtt Archive.Arn",
        'Action: s3:ListBucket, Resource: "*"',
    ),
    (
        "firewall",
        "web",
        "{ Name: NoUserAgent_HEADER, ActionToUse: { Count: {} } }",
        "{ Name: NoUserAgent_HEADER, ActionToUse: { Block: {} } }",
    ),
    ("multicast", "feed", "StaticSourcesSupport: disable", "StaticSourcesSupport: enable"),
    ("ports", "records", "      Port: 5432", ""),
    ("stores", "watch", "KmsMasterKeyId: !Ref AlarmKey", ""),
    ("alarms", "watch", "!Ref AlarmKey", "alias/aws/sns"),
    ("alarms", "watch", "Service: cloudwatch.amazonaws.com", "Service: sns.amazonaws.com"),
    ("alarms", "watch", "kms:Decrypt, ", ""),
]
"""A rule, and a change of a template that it must find."""


def problems(contents: dict[str, Any]) -> set[tuple[str, str]]:
    """What the rules find, with all sizes and placements of the hosts."""
    found = set()
    for size, zones in product(["trial", "small", "production"], ["one", "three"]):
        templates = stacks(contents, {"Size": size, "Zones": zones})
        found |= {(rule.__name__, problem) for rule in RULES for problem in rule(templates)}
    return found


def main() -> int:
    lint = subprocess.run([Path(sys.executable).parent / "cfn-lint", *FOLDER.glob("*.yaml")], check=False)
    contents = read()
    found = problems(contents)
    for rule, problem in sorted(found):
        print(f"{problem} ({rule})")
    missed = 0
    for rule, name, right, wrong in FAULTS:
        with tempfile.TemporaryDirectory() as folder:
            file = Path(folder) / f"{name}.yaml"
            text = (FOLDER / file.name).read_text()
            assert right in text, f"{name}.yaml no longer has {right!r}"
            file.write_text(text.replace(right, wrong, 1))
            if rule not in {rule for rule, _ in problems(contents | read(Path(folder))) - found}:
                print(f"the rule {rule!r} does not find {wrong!r} in {name}.yaml")
                missed += 1
    print(f"{len(FAULTS) - missed} of {len(FAULTS)} planted faults were found")
    return 1 if lint.returncode or found or missed else 0


if __name__ == "__main__":
    sys.exit(main())
