"""Programs that run to their end. `process.py` has those that keep running."""

import shutil
import subprocess
from collections.abc import Collection, Iterable, Mapping, Sequence
from pathlib import Path

from .failure import Failure
from .waiting import TIMEOUT_S

Command = Sequence[str | Path]
Environment = Mapping[str, str]

COMMAND_CHARS_SHOWN = 400
OUTPUT_CHARS_SHOWN = 8000


def run_unchecked(
    *command: str | Path,
    stdin: str = "",
    directory: Path | None = None,
    environment: Environment | None = None,
    timeout_s: float = TIMEOUT_S,
) -> subprocess.CompletedProcess[str]:
    """Captures the output, whatever the exit code. `environment` replaces this script's."""
    try:
        return subprocess.run(
            command, input=stdin, cwd=directory, env=environment, capture_output=True, text=True, timeout=timeout_s
        )
    except subprocess.TimeoutExpired as timeout:
        errors = (timeout.stderr or b"").decode(errors="replace")
        raise Failure(f"timeout: {_describe(command)}\n{errors[-OUTPUT_CHARS_SHOWN:]}") from None


def run(
    *command: str | Path,
    stdin: str = "",
    directory: Path | None = None,
    environment: Environment | None = None,
    timeout_s: float = TIMEOUT_S,
    exit_codes: Collection[int] = (0,),
) -> str:
    """Returns the standard output without its surrounding white space. Any other exit code fails."""
    done = run_unchecked(*command, stdin=stdin, directory=directory, environment=environment, timeout_s=timeout_s)
    if done.returncode not in exit_codes:
        output = done.stdout[-OUTPUT_CHARS_SHOWN:] + done.stderr[-OUTPUT_CHARS_SHOWN:]
        raise Failure(f"{_describe(command)}: exit code {done.returncode}\n{output}")
    return done.stdout.strip()


def find_daemon(name: str) -> str | None:
    """Debian keeps daemons out of an ordinary user's PATH."""
    return shutil.which(name) or shutil.which(name, path="/usr/sbin")


def list_missing(programs: Iterable[str]) -> str:
    """Those that are not installed, joined with commas."""
    return ", ".join(program for program in programs if not shutil.which(program))


def _describe(command: Command) -> str:
    return " ".join(map(str, command))[:COMMAND_CHARS_SHOWN]
