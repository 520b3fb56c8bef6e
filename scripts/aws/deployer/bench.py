"""`deploy bench`: `benchmark hosts` on temporary hosts in a cluster placement group, which it deletes in any case."""

import contextlib
import re
import signal
import tarfile
import tempfile
import textwrap
import time
from pathlib import Path

from agent.system import Failure

from . import declarations, lab, release, stacks
from .cli import Aws, say
from .hosts import AGENT
from .parameters import Parameters
from .stacks import FOLDER, Stack

NAME = "bench"
# Four physical cores at least: the hot thread, the shadow engine, the publisher and interrupts.
TYPES = {"amd64": "c7i.2xlarge", "arm64": "c7g.2xlarge"}
RATE = r"([1-9]\d{0,6})"
OPTIONS = {
    "Venues": ("1", "1|3", "Venue hosts, besides the client's. Three are a cluster"),
    "Durability": ("disk", "process|disk", "A commit waits for the page cache, or for the disk as in the sample file"),
    "Rates": ("", f"({RATE}(,{RATE})*)?", "Requests a second, as in 10000,50000. By default from 10000 to saturation"),
    "Rounds": ("3", r"[1-9]\d?", "Rounds at each rate"),
    "Seconds": ("5", r"[1-9]\d?", "Duration of each load"),
    "Out": ("", ".*", "A new or empty directory for the report. By default bench-DATE-TIME"),
}
"""Default, pattern and description of the parameters that are not the template's."""
HARNESS = (
    "perf/benchmarks",
    *(f"scripts/{name}" for name in ("benchmark", "rig", "tune-host", "tools/install", "tools/python.txt")),
)
COMMAND_TIMEOUT_MAX_S = 48 * 3600
"""Of Systems Manager."""
TIMED_OUT = (124, 137)
"""Exit statuses of `timeout`."""


def run(aws: Aws, given: Parameters) -> None:
    options, parameters = separate(given)
    out = Path(options["Out"] or time.strftime("bench-%Y%m%d-%H%M%S"))
    check_directory(out)
    parameters.setdefault("InstanceType", TYPES[release.inspect(release.find_package())[0]])
    count = int(options["Venues"]) + 1
    # Hosts of an earlier command may be measuring. If this one does not fit them, they are not its to delete.
    before = stacks.existing(aws, NAME)
    stack = None
    if before and lab.is_running(aws, NAME, before):
        if before.parameters["HostCount"] != str(count):
            raise Failure(f"{NAME} is running with other Venues\n  fix: deploy delete {NAME} {aws.venue}")
        stack = lab.launch(aws, NAME, parameters, NAME, count)
    handlers = {one: signal.signal(one, signal.default_int_handler) for one in (signal.SIGTERM, signal.SIGHUP)}
    try:
        measure(aws, stack or lab.launch(aws, NAME, parameters, NAME, count), options, out)
    except BaseException as cause:
        delete(aws, cause)
        if isinstance(cause, KeyboardInterrupt):
            raise Failure("interrupted: no hosts are left") from cause
        raise
    else:
        delete(aws, None)
    finally:
        for number, handler in handlers.items():
            signal.signal(number, handler)


def separate(given: Parameters) -> tuple[Parameters, Parameters]:
    """Our options with their defaults, and the template's parameters."""
    known = [*OPTIONS, *declarations.declared(NAME)]
    for key, value in given.items():
        if key not in known and (meant := declarations.closest(key, known)):
            raise Failure(f"{NAME} has no parameter {key}\n  fix: write {meant}")
        if key in OPTIONS and not re.fullmatch(OPTIONS[key][1], value):
            _, pattern, description = OPTIONS[key]
            fix = f"use a value that matches {pattern}"
            raise Failure(f"{key}={value} is invalid\n  {key}: {description}\n  fix: {fix}")
    parameters = {key: value for key, value in given.items() if key not in OPTIONS}
    lab.validate(NAME, parameters)
    return {key: given.get(key, default) for key, (default, *_) in OPTIONS.items()}, parameters


def check_directory(out: Path) -> None:
    """Before anything costs money."""
    try:
        if out.exists() and any(out.iterdir()):
            raise Failure(f"{out} is not empty\n  fix: name another Out")
        tempfile.TemporaryFile(dir=next(one for one in (out, *out.absolute().parents) if one.exists())).close()
    except OSError as error:
        raise Failure(f"cannot write to {out}: {error.strerror}\n  fix: name another Out") from error


def measure(aws: Aws, stack: Stack, options: Parameters, out: Path) -> None:
    client, *venues = lab.hosts(aws, NAME, stack)
    upload_harness(aws)
    key = client.ask("bench-key")
    for host in (client, *venues):
        host.run([AGENT, "bench-admit", key])
    words = ["--client=10.42.0.11", *(f"--venue=10.42.0.1{index + 2}" for index in range(len(venues)))]
    words += [f"--{key.lower()}={options[key]}" for key in ("Durability", "Rates", "Rounds", "Seconds") if options[key]]
    deadline = int(stack.parameters["Deadline"])
    say(f"measuring; the hosts end themselves at {time.strftime('%F %H:%M UTC', time.gmtime(deadline))} at the latest")
    timeout_s = min(max(deadline - int(time.time()), 60), COMMAND_TIMEOUT_MAX_S)
    result = client.ask("bench", *words, timeout_s=timeout_s)
    say(result["output"].rstrip())
    download_report(aws, out)
    if result["status"] in TIMED_OUT:
        raise Failure(f"the time ran out; {out} has the completed rates\n  fix: raise Hours, or name fewer Rates")
    if result["status"]:
        raise Failure(f"the benchmark has failed with status {result['status']}; {out} has its log and any results")
    say(f"report: {out / 'index.html'}")


def upload_harness(aws: Aws) -> None:
    with tempfile.NamedTemporaryFile() as file:
        with tarfile.open(file.name, "w:gz", compresslevel=1) as archive:
            for name in HARNESS:
                archive.add(FOLDER.parent.parent / name, name)
        aws.upload(Path(file.name), f"{NAME}/harness.tar.gz")


def download_report(aws: Aws, out: Path) -> None:
    """Takes only plain files, by their last names."""
    place = f"s3://{aws.bucket}/{NAME}/report.tar.gz"
    try:
        with tempfile.TemporaryDirectory() as work:
            aws.text("s3", "cp", "--only-show-errors", place, f"{work}/report.tar.gz")
            out.mkdir(parents=True, exist_ok=True)
            with tarfile.open(f"{work}/report.tar.gz") as archive:
                for member in archive:
                    if member.isfile() and (content := archive.extractfile(member)):
                        (out / Path(member.name).name).write_bytes(content.read())
    except (Failure, OSError, tarfile.TarError) as error:
        raise Failure(f"{error}\n  fix: the report stays in the bucket: aws s3 cp {place} .") from error


def delete(aws: Aws, cause: BaseException | None) -> None:
    """Does not wait for a creation that is under way: deleting the stack cancels it."""
    try:
        if stacks.describe(aws, NAME):
            with contextlib.suppress(OSError):  # A closed terminal must not keep the hosts.
                say(f"{NAME}: deleting")
            stacks.delete(aws, NAME)
            say(f"{NAME} is deleted")
    except (Failure, KeyboardInterrupt) as failure:
        remains = f"{NAME} may still exist, and its hosts then cost money until their deadline"
        lines = [str(cause or ""), str(failure), remains, f"  fix: deploy delete {NAME} {aws.venue}"]
        raise Failure("\n".join(filter(None, lines))) from failure


def help_text() -> str:
    lines = []
    for key, (default, pattern, description) in OPTIONS.items():
        values = pattern if re.fullmatch(r"[\w|]+", pattern) else "…"
        lines.append(f"  {key}={values} ({f'default: {default}' if default else 'optional'})")
        lines += [f"      {line}" for line in textwrap.wrap(description, 94)]
    head, _, set_by_deploy = declarations.help_text(NAME).rpartition("\n\n")
    for architecture, kind in TYPES.items():
        head = head.replace(lab.TYPES[architecture], kind)
    return "\n".join([head, *lines, "", set_by_deploy])
