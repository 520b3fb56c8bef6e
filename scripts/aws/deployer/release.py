"""`deploy files`: validates package, configuration and secrets, and only then publishes them for the hosts.

`release.json` is emptied first and written last, so no host installs half of a release.
"""

import functools
import hashlib
import json
import os
import re
import shutil
import tempfile
import tomllib
import zipapp
from pathlib import Path
from typing import Any

from agent.configuration import SECRET, Place, Table, secret_fields, to_toml
from agent.partitions import count, for_host
from agent.records import INHERITED_SHARED_TOPICS
from agent.system import Failure, run, write

from . import earlier, partitions, secrets, stacks, venue_file
from .cli import Aws, say
from .stacks import FOLDER

HOST_GLIBC = (2, 36)
"""Of Debian 12."""
PACKAGE_FIX = "run scripts/package, or name its .deb file with PACKAGE=FILE"
SECRETS_KEY = "secrets"
"""Name of the secret with `host.secrets_key`."""


def publish(aws: Aws, file: Path) -> None:
    original, venue = venue_file.read(file)
    package = find_package()
    architecture, version = inspect(package)
    values = take_secrets(aws, venue)
    check(file, original, venue, values, package)
    check_partitions(aws, count(venue))
    if warning := venue_file.durability_warning(venue):
        say(warning)

    create_bucket(aws)
    aws.write_object("release.json", "{}")
    versions = {name: secrets.put(aws, f"keys/{name}", value).version for name, value in values.items()}
    versions[SECRETS_KEY] = secrets.generated(aws, f"keys/{SECRETS_KEY}").version
    text = to_toml(venue)
    aws.upload(package, "portcullis.deb")
    aws.write_object("venue.toml", text)
    upload_programs(aws)
    files = {"portcullis.deb": package.read_bytes(), "venue.toml": text.encode()}
    manifest = {"version": version, "architecture": architecture, "secrets": versions, "tls": "tls" in venue}
    if proxies := venue["host"].get("trusted_proxies"):
        manifest["proxies"] = proxies
    if count(venue) > 1:
        manifest["partitions"] = count(venue)
    checksums = {name: hashlib.sha256(content).hexdigest() for name, content in files.items()}
    aws.write_object("release.json", json.dumps(manifest | {"files": checksums}))
    say(f"version {version} and {file.name} are published in {aws.bucket}")
    say("new hosts install them; running hosts do with `deploy upgrade`")
    if count(venue) > 1:
        say(f"they have {count(venue)} partitions: a venue with fewer needs `deploy core Partitions={count(venue)}`")


def check_partitions(aws: Aws, number: int) -> None:
    if (core := stacks.describe(aws, "core")) and core.status not in stacks.NEVER_CREATED:
        if number < partitions.count(core):
            problem = f"the venue has {partitions.count(core)} partitions, and none can be removed"
            raise Failure(f"{problem}\n  fix: keep all [[partition]] tables in the file")


def published(aws: Aws) -> dict[str, Any]:
    if manifest := json.loads(aws.read_object("release.json") or "{}"):
        earlier.check_package("the published package", manifest["version"])
        return dict(manifest)
    raise Failure(f"{aws.bucket} has no complete release\n  fix: deploy files VENUE.toml, in {aws.region}")


def configuration(aws: Aws) -> Table:
    """The published venue.toml. Empty if there is none."""
    return tomllib.loads(aws.read_object("venue.toml") or "")


def copy(source: Aws, target: Aws) -> None:
    """The release and its secrets, to the second region."""
    manifest = published(source)
    create_bucket(target)
    target.write_object("release.json", "{}")
    for name in manifest["secrets"]:
        if not (secret := secrets.get(source, f"keys/{name}")):
            raise Failure(f"the secret {source.venue}/keys/{name} is missing\n  fix: deploy files VENUE.toml")
        manifest["secrets"][name] = secrets.put(target, f"keys/{name}", secret.value).version
    for name in manifest["files"]:
        places = [f"s3://{source.bucket}/{name}", f"s3://{target.bucket}/{name}"]
        target.text("s3", "cp", "--only-show-errors", *places, "--source-region", source.region)
    upload_programs(target)
    target.write_object("release.json", json.dumps(manifest))


def create_bucket(aws: Aws) -> None:
    """S3 makes a new bucket private and encrypted."""
    head = ["s3api", "head-bucket", "--bucket", aws.bucket, "--expected-bucket-owner", aws.account]
    try:
        aws.text(*head)
    except Failure as failure:
        if "(404)" not in str(failure):
            raise
        aws.text("s3", "mb", f"s3://{aws.bucket}")


def upload_programs(aws: Aws, folder: str = "hosts") -> None:
    """What hosts and containers run. They must match the templates, so each stack that needs them uploads them."""
    if folder == "hosts" and not aws.has_object(INHERITED_SHARED_TOPICS):
        aws.write_object(INHERITED_SHARED_TOPICS, "no")  # A new deployment inherits nothing.
    places = [f"{programs().name}/hosts", f"s3://{aws.bucket}/{folder}"]
    aws.text("s3", "cp", "--only-show-errors", "--recursive", *places)


@functools.cache
def programs() -> tempfile.TemporaryDirectory[str]:
    work = tempfile.TemporaryDirectory()
    source, hosts = Path(work.name, "source"), Path(work.name, "hosts")
    shutil.copytree(FOLDER / "agent", source / "agent", ignore=shutil.ignore_patterns("__pycache__"))
    shutil.copytree(FOLDER / "hosts", hosts)
    zipapp.create_archive(source, hosts / "portcullis-aws", "/usr/bin/python3", "agent.main:main")
    return work


def find_package() -> Path:
    built = sorted(FOLDER.parent.parent.glob("target/packages/portcullis_*.deb"), key=os.path.getmtime)
    package = os.environ.get("PACKAGE") or (built[-1] if built else "")
    if not os.path.isfile(package):
        raise Failure(f"there is no package {package or 'in target/packages'}\n  fix: {PACKAGE_FIX}")
    return Path(package).absolute()


def inspect(package: Path) -> tuple[str, str]:
    """Architecture and version of a package that the hosts can install."""
    if not shutil.which("dpkg-deb"):
        raise Failure("dpkg-deb is missing\n  fix: install dpkg")
    try:
        fields = dict(re.findall(r"^(\w+): (.*)$", run("dpkg-deb", "--field", package), re.MULTILINE))
    except Failure as failure:
        raise Failure(f"{failure}\n  fix: {PACKAGE_FIX}") from failure
    if fields["Package"] != "portcullis" or fields["Architecture"] not in ("amd64", "arm64"):
        raise Failure(f"{package} is {fields['Package']} for {fields['Architecture']}\n  fix: use amd64 or arm64")
    glibc = re.search(r"libc6 \(>= (\d+)\.(\d+)", fields.get("Depends", ""))
    if glibc and (int(glibc[1]), int(glibc[2])) > HOST_GLIBC:
        raise Failure(f"{package} needs glibc {glibc[1]}.{glibc[2]}\n  fix: build it on Debian 12, which the hosts run")
    earlier.check_package(str(package), fields["Version"])
    return fields["Architecture"], fields["Version"]


def take_secrets(aws: Aws, venue: Table) -> dict[str, str]:
    """Replaces the places of secrets in `venue` by names, and returns their values. Only reads from AWS."""
    values: dict[str, str] = {}
    places = {SECRETS_KEY: "host.secrets_key"}
    for table, key, is_path in secret_fields(venue):
        place = f"file:{table[key]}" if is_path else table[key]
        kind, _, rest = place.partition(":")
        if key == "secrets_key":
            name = SECRETS_KEY
        elif kind in ("env", "file", "credential"):
            name = Path(rest).name
            if not re.fullmatch(r"\w[\w.-]*", name, re.ASCII):
                raise Failure(f"{key}: {place}\n  fix: name it with letters, digits, '_', '.' and '-'")
            if places.setdefault(name, place) != place:
                raise Failure(f"{place} and {places[name]} would be the same secret\n  fix: rename one of them")
        else:
            continue  # A hash, or `text:`.
        table[key] = SECRET + name
        if name not in values:
            values[name] = value_of(aws, name, place)
    if SECRETS_KEY in values and (present := secrets.get(aws, f"keys/{SECRETS_KEY}")):
        if set(present.value.split()).isdisjoint(values[SECRETS_KEY].split()):
            raise Failure("host.secrets_key lacks the key that encrypts the log's secrets\n  fix: keep that as a line")
    venue.setdefault("host", {})["secrets_key"] = SECRET + SECRETS_KEY
    return values


def value_of(aws: Aws, name: str, place: str) -> str:
    """From this machine, or else what Secrets Manager has already."""
    kind, _, rest = place.partition(":")
    try:
        match kind:
            case "text":
                value = rest
            case "env":
                value = os.environ[rest]
            case "credential":
                value = Path(os.environ["CREDENTIALS_DIRECTORY"], rest).read_text()
            case "file":
                value = Path(rest).read_text()
            case _:
                raise Failure("host.secrets_key is not a place\n  fix: use env:NAME or file:PATH")
    except (KeyError, FileNotFoundError):
        if not (secret := secrets.get(aws, f"keys/{name}")):
            fix = f"provide it here, or create the secret {aws.venue}/keys/{name}"
            raise Failure(f"the configuration names {place}, which does not exist\n  fix: {fix}") from None
        say(f"{place} is not on this machine: keeping the secret {aws.venue}/keys/{name}")
        return secret.value
    except (OSError, UnicodeError) as error:
        raise Failure(f"{place} is not readable as text: {error}") from error
    if not value.strip():
        raise Failure(f"{place} is empty\n  fix: give it the secret, or remove it to keep what Secrets Manager has")
    return value


def check(file: Path, original: str, venue: Table, values: dict[str, str], package: Path) -> None:
    """`portcullis check` on the file as each host a will have it, by the package's own program if that runs here."""
    with tempfile.TemporaryDirectory() as work:
        for name, value in ({SECRETS_KEY: "0" * 64} | values).items():
            write(f"{work}/secrets/{name}", value, 0o600)
        hosts = {number: [f"10.0.{number - 1}.{at}" for at in (1, 2, 3)] for number in range(1, count(venue) + 1)}
        places = [Place("a", own, partition=number, first_hosts=hosts[1]) for number, own in hosts.items()]
        texts = [to_toml(for_host(venue, place, f"{work}/secrets")) for place in places]
        run("dpkg-deb", "--extract", package, f"{work}/package")
        program = f"{work}/package/usr/bin/portcullis"
        try:
            run(program, "--version")
        except Failure:
            say("the package's program does not run on this machine: checking with `portcullis` from PATH")
            program = "portcullis"
        for checked in texts:
            Path(work, "venue.toml").write_text(checked)
            try:
                run(program, "check", f"{work}/venue.toml")
            except Failure as failure:
                reason = str(failure).removeprefix(f"{program} check {work}/venue.toml: ")
                reason = venue_file.relocate(reason, checked, original)
                raise Failure(reason.replace(f"{work}/venue.toml", f"{file}, as the hosts get it")) from failure
