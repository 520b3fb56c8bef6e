"""Role: a member of the cluster."""

import json
import shutil
import socket
import sys
import tempfile
import tomllib
from pathlib import Path

from . import follower, tuning, volume
from .configuration import READY_PORT, Place, to_toml
from .partitions import copy_key, count, for_host, founding_key
from .release import Release
from .system import (
    Failure,
    apt_install,
    check_running,
    download,
    operate,
    run,
    secret,
    settings,
    wait,
    write,
    write_unit,
)

UNIT = "portcullis"
SECRETS = Path("/etc/portcullis/secrets")
FIRST_HOST = Path("/run/systemd/system/portcullis.service.d/first-host.conf")
"""Under /run, so that no later boot can found a second cluster."""
ONLY = Path("/etc/systemd/system/portcullis.service.d/partition.conf")
HEALTH_CHECK_HEADER = b"\r\n\r\n\0\r\nQUIT\n\x20\0\0\0"
"""PROXY protocol v2 without a client's address."""


def place() -> Place:
    known = settings()
    own = "abc".index(known["NAME"])
    xdp_address = known["XDP_ADDRESSES"].split(",")[own] if known["XDP_ADDRESSES"] else ""
    partition, first_hosts = int(known.get("PARTITION", "1")), known.get("FIRST_HOSTS", "").split(",")
    return Place(known["NAME"], known["HOSTS"].split(","), known["HOT"], xdp_address, partition, first_hosts)


def serve_command(partition: int) -> str:
    """Instead of the package's, which would run all partitions of the file."""
    return f"/usr/bin/portcullis serve /etc/portcullis/venue.toml --only {partition} $OPTIONS"


def prepare() -> None:
    volume.mount(settings()["VOLUMES"].split(",")["abc".index(place().name)])
    write_unit("portcullis.service.d/volume.conf", f"[Unit]\nRequiresMountsFor={settings()['DATA']}\n")
    tuning.prepare(place())
    run("systemctl", "enable", "--quiet", "portcullis-tune-host")
    try:
        forward_traces()
    except Failure as failure:
        print(f"warning: no traces for X-Ray: {failure}", file=sys.stderr)


def install(release: Release) -> None:
    """Changes nothing unless the new program accepts the new configuration."""
    package = release.fetch_package()
    venue = tomllib.loads(release.fetch("venue.toml").read_text())
    values = {name: secret(f"{settings()['VENUE']}/keys/{name}") for name in release.manifest["secrets"]}
    log_keys = {"log": secret(settings()["LOG_KEY"]), "log-read": secret(settings()["READ_KEY"])}
    with tempfile.TemporaryDirectory(dir="/var/tmp") as trial:
        run("dpkg-deb", "--extract", package, trial)
        for name, value in values.items():
            write(f"{trial}/secrets/{name}", value, 0o600)
        write(f"{trial}/venue.toml", to_toml(for_host(venue, place(), f"{trial}/secrets")))
        run(f"{trial}/usr/bin/portcullis", "check", f"{trial}/venue.toml")

    release.stage()
    apt_install(package)
    for name, value in log_keys.items():
        write(f"/etc/portcullis/keys/{name}", value, 0o600)
    for name, value in values.items():
        write(SECRETS / name, value, 0o640, "portcullis")
    write("/etc/portcullis/venue.toml", to_toml(for_host(venue, place(), str(SECRETS))), 0o640, "portcullis")
    tuning.install_feed_routes()
    if count(venue) > 1:
        write(ONLY, f"[Service]\nExecStart=\nExecStart={serve_command(place().partition)}\n")
    else:
        ONLY.unlink(missing_ok=True)
    for file in SECRETS.iterdir():
        if file.name not in values:
            file.unlink()


def start() -> None:
    data = Path(settings()["DATA"])
    is_member = (data / "cluster.vote").exists()
    # `deploy` permits founding only while it creates the stack: a second founding would be a second exchange.
    may_found = place().name == "a" and not is_member
    founding = json.loads(download(founding_key(place().partition))) if may_found else "no"
    if founding == "from-copy":
        unpack_copy(data, place().partition)
    if founding != "no":
        options = founding_options(founding)
        write(FIRST_HOST, f'[Service]\nEnvironment="OPTIONS={options}"\n')
    if not is_member:
        run("chown", "-R", "portcullis:portcullis", data)
    try:
        run("systemctl", "daemon-reload")
        run("systemctl", "enable", "--quiet", UNIT)
        run("systemctl", "start", "--no-block", "portcullis-tune-host", UNIT)
        # A member with its own log must not wait for a quorum: the other hosts may be replaced only after it.
        wait("this host joins the cluster", lambda: has_joined(needs_vote=not is_member))
    finally:
        FIRST_HOST.unlink(missing_ok=True)
        run("systemctl", "daemon-reload")
    tuning.add_feed_routes()
    if "failed" in run("systemctl", "show", "--property=ActiveState", "portcullis-tune-host"):
        print("warning: this host is not tuned: see `journalctl -u portcullis-tune-host`", file=sys.stderr)


def founding_options(founding: str) -> str:
    """The options of host a, for its first start only."""
    # --restored halts the venue. Hosts b and c get the halt with the log.
    return "--first-host --restored" if founding == "from-copy" else "--first-host"


def has_joined(needs_vote: bool) -> bool:
    check_running(UNIT)
    try:
        hosts = operate("cluster")["cluster"]["hosts"]
    except Failure:
        return False  # The operator socket opens after recovery.
    return not needs_vote or any(host["here"] and host["part"] == "voter" for host in hosts)


def passes_proxied_check(address: str, port: int = READY_PORT) -> bool:
    with socket.create_connection((address, port), timeout=10) as connection:
        try:
            connection.sendall(HEALTH_CHECK_HEADER + b"GET /live HTTP/1.1\r\nHost: portcullis\r\n\r\n")
            return connection.makefile("rb").readline().split()[1:2] == [b"200"]
        except (ConnectionError, TimeoutError):
            return False


def unpack_copy(data: Path, partition: int) -> None:
    """The log of the second region's follower, for `deploy promote`."""
    archive = data / "copy.tar"
    download(copy_key(partition), archive)
    for directory in ("journal", "snapshots", "sessions", "feed"):  # Of an interrupted attempt.
        shutil.rmtree(data / directory, ignore_errors=True)
    run("tar", "--extract", "--file", archive, "--directory", data)
    archive.unlink()
    follower.verify(data, partition)


def forward_traces() -> None:
    architecture = run("dpkg", "--print-architecture").strip()
    url = f"https://amazoncloudwatch-agent.s3.amazonaws.com/debian/{architecture}/latest/amazon-cloudwatch-agent.deb"
    run("curl", "-fsS", "--retry", "3", "--output", "/root/cloudwatch-agent.deb", url)
    apt_install("/root/cloudwatch-agent.deb")
    traces = {"traces": {"traces_collected": {"otlp": {"http_endpoint": "127.0.0.1:4318"}}}}
    write("/etc/portcullis/cloudwatch.json", json.dumps(traces))
    control = "/opt/aws/amazon-cloudwatch-agent/bin/amazon-cloudwatch-agent-ctl"
    run(control, "-a", "fetch-config", "-m", "ec2", "-s", "-c", "file:/etc/portcullis/cloudwatch.json")
