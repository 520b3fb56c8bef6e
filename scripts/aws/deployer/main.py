"""Deploys and operates a venue on AWS. docs/aws.md has the order. Every command can be run again after a failure.

  deploy try [NAME=VALUE…]          runs a sandbox on one small host, which terminates itself; needs no other step
  deploy bench [NAME=VALUE…]        measures latency between temporary hosts, copies the report, and deletes them
  deploy files VENUE.toml           validates and publishes the package, the configuration and its secrets
  deploy STACK [NAME=VALUE…]        creates or updates a stack
  deploy STACK --help               lists its parameters
  deploy verify                     checks a deployment from end to end, with a test trade
  deploy upgrade [Image=WEB_IMAGE]  installs what `files` has published, one host at a time
  deploy replace a|b|c              replaces a host of the exchange; those of partition 2 are 2a, 2b and 2c
  deploy standby REGION             prepares a second region
  deploy promote FirstRegionIsOff=yes [NAME=VALUE…]
                                    in the second region: creates core from the follower's copy, halted until you reopen
  deploy delete STACK VENUE         deletes a stack; the name of the venue confirms it

Stacks, in the order of creation: network, core, watch, records, web, edge, feed, stream, second-region.

Needs the AWS CLI with credentials. Environment:
  AWS_REGION  the region; by default that of the CLI's profile
  VENUE       the prefix of all names; by default portcullis
  PACKAGE     the Debian package for `files`, `try` and `bench`; by default the newest in target/packages
  PREFLIGHT   no: skips the checks of quotas, instance offerings and engine versions
"""

import os
import re
import sys
from collections.abc import Callable
from pathlib import Path

from agent.system import Failure

from . import bench, cli, declarations, earlier, partitions, provision, release, rolling, standby, trial
from .cli import REGION, Aws, say
from .hosts import EVERY_NAME
from .stacks import FOLDER, LABS, Stack
from .verify import Verification

STACKS = sorted({file.stem for file in FOLDER.glob("*.yaml")} - {"lab"} | {*LABS})
FORMS = {
    "files": "VENUE.toml",
    "verify": "",
    "upgrade": "[Image=WEB_IMAGE]",
    "replace": "a|b|c, or 2a|2b|2c and so on in further partitions",
    "standby": "REGION, such as eu-west-1",
    "promote": "FirstRegionIsOff=yes [NAME=VALUE…]",
    "delete": f"{'|'.join(STACKS)} VENUE",
}
HELP = {"-h", "--help"}
FOR_ANY_RELEASE = {"delete", *LABS}
"""The commands that also work beside a deployment that `earlier.py` refuses."""


class Usage(Exception):
    """The words are no command."""


def main(words: list[str], aws: Aws | None = None) -> int:
    if not words:
        print(__doc__, end="", file=sys.stderr)
        return 2
    if words[0] == "help" or HELP.intersection(words):
        name = next((word for word in words if word not in {"help", *HELP}), "")
        if name == bench.NAME:
            say(bench.help_text())
        else:
            say(declarations.help_text(name) if name in STACKS else str(__doc__).rstrip())
        return 0
    try:
        command = parse(words)
        aws = aws or from_environment()
        if words[0] not in FOR_ANY_RELEASE:
            earlier.check_deployment(aws)
        result = command(aws)
        if isinstance(result, Stack):
            for number, stack in partitions.every(aws, result).items():
                if partitions.count(result) > 1:
                    say(f"partition {number}:")
                show(stack)
        return 1 if result is False else 0
    except Usage as usage:
        print(usage, file=sys.stderr)
        return 2
    except Failure as failure:
        print(failure, file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print("interrupted: AWS continues what has begun; run the command again to complete it", file=sys.stderr)
        return 130


def from_environment() -> Aws:
    venue = os.environ.get("VENUE") or "portcullis"
    if not re.fullmatch(r"[a-z][a-z0-9-]{1,15}", venue):
        raise Failure(f"VENUE={venue}\n  fix: use 2 to 16 lower-case letters, digits and hyphens")
    region = os.environ.get("AWS_REGION") or os.environ.get("AWS_DEFAULT_REGION")
    if not (region := region or cli.execute(["configure", "get", "region"])[1].strip()):
        raise Failure("no region is set\n  fix: export AWS_REGION=eu-central-1")
    if not REGION.fullmatch(region):
        raise Failure(f"{region} is not the name of a region\n  fix: export AWS_REGION=eu-central-1, for example")
    return Aws(venue, region)


def parse(words: list[str]) -> Callable[[Aws], Stack | bool | None]:
    match words:
        case ["files", file]:
            return lambda aws: release.publish(aws, Path(file))
        case ["try", *rest]:
            given = pairs(rest)
            return lambda aws: trial.start(aws, given)
        case ["bench", *rest]:
            given = pairs(rest)
            return lambda aws: bench.run(aws, given)
        case ["verify"]:
            return lambda aws: Verification(aws).run()
        case ["upgrade", *rest]:
            given = pairs(rest)
            return lambda aws: rolling.upgrade(aws, given)
        case ["replace", name] if name in EVERY_NAME:
            return lambda aws: rolling.replace(aws, name)
        case ["standby", region] if REGION.fullmatch(region):
            return lambda aws: standby.prepare(aws, aws.at(region))
        case ["promote", *rest]:
            given = pairs(rest)
            return lambda aws: standby.promote(aws, given)
        case ["delete", name, venue] if name in STACKS:
            return lambda aws: provision.delete(aws, name, venue)
        case ["core", *rest]:
            given = pairs(rest)
            return lambda aws: standby.deploy_core(aws, given)
        case [name, *rest] if name in STACKS:
            given = pairs(rest)
            return lambda aws: provision.deploy(aws, name, given)
        case [name, *_] if name in FORMS:
            raise Usage(f"wrong arguments for {name}\n  fix: deploy {name} {FORMS[name]}".rstrip())
    meant = declarations.closest(words[0], [*FORMS, *STACKS])
    fix = f"write {meant}" if meant else "`deploy --help` lists them"
    raise Usage(f"{words[0]} is neither a command nor a stack\n  fix: {fix}")


def pairs(words: list[str]) -> dict[str, str]:
    given: dict[str, str] = {}
    for word in words:
        key, sign, value = word.partition("=")
        if not sign:
            raise Usage(f"{word} is not a parameter\n  fix: write NAME=VALUE, and quote a value that has spaces")
        if given.setdefault(key, value) != value:
            raise Usage(f"{key} has two values\n  fix: name it once")
    return given


def show(stack: Stack) -> None:
    for key, value in stack.outputs.items():
        say(f"{key:<16}{value}  {stack.descriptions[key]}".rstrip())
