"""Plays one script against one program, on a venue of its own."""

import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path
from random import Random

from comparison.configuration import HostSettings
from comparison.requests import MassStatus, Order
from comparison.scripts import SCRIPTS
from comparison.scripts.auctions import enter_call, uncross
from comparison.scripts.trading import TRADERS, trade
from comparison.stage import Stage
from comparison.transcript import Step, as_pattern
from comparison.venue import Venue, VenueKind
from scripts.rig.failure import Failure


@dataclass(frozen=True)
class Case:
    script: str
    venue: VenueKind
    seed: int

    def __str__(self) -> str:
        return f"script {self.script}, venue {self.venue}, seed {self.seed}"


@dataclass(frozen=True)
class Recording:
    steps: list[Step]
    failure: str = ""  # Why the script has ended early.


def play(case: Case, earlier: Path, program: Path, directory: Path) -> Recording:
    """Leaves the servers' logs and `transcript.txt` in the directory."""
    directory.mkdir(parents=True)
    script = SCRIPTS[case.script]
    venue = Venue(directory, case.venue.partitions)
    stage = Stage(venue, Random(str(case)))
    failure = ""
    try:
        if case.venue.history == "new":
            _open(stage, program, script.settings)
        else:
            _open(stage, earlier, HostSettings())
            if case.venue.history == "inherited":
                venue.inherit_settings()
            _upgrade(stage, program, script.settings)
        script.play(stage)
    except (Failure, OSError, subprocess.TimeoutExpired) as error:
        failure = f"in or after step '{stage.steps[-1].name}': {error}"
    finally:
        venue.stop()
        for number in venue.partitions:
            shutil.rmtree(venue.leader(number).data, ignore_errors=True)
    _write_transcript(stage.steps, directory / "transcript.txt")
    return Recording([step for step in stage.steps if step.received], failure)


def _open(stage: Stage, program: Path, settings: HostSettings) -> None:
    with stage.step("open"):
        stage.venue.start(program, settings)
        stage.marker.log_on()
        for session in (*TRADERS, "FIX-COPY", "SBE-COPY"):
            stage.log_on(session)


def _upgrade(stage: Stage, program: Path, settings: HostSettings) -> None:
    """Changes the program while orders rest and a call is open. The sessions keep their sequence numbers."""
    trade(stage, 10)
    with stage.step("orders before the upgrade"):
        for session in TRADERS:
            for symbol in ("ONE", "TWO"):
                stage.send(session, Order(f"old-{symbol}", symbol, "Buy", 5, 9998, "GoodTillCancel"))
            stage.send(session, Order("old", "TWO", "Buy", 5, 9000, "GoodTillCancel"))
    enter_call(stage, "call before the upgrade", "opening-auction")
    with stage.step("upgrade"):
        members = [stage.marker, *stage.members.values()]
        for member in members:
            member.log_out()
        stage.venue.stop(gracefully=True)
        stage.venue.start(program, settings)
        for member in members:
            member.log_on()
        for session in TRADERS:
            stage.send(session, MassStatus(stage.new_name(), ""))
    stage.require_seen("SBE", "ExecutionReportStatus|clOrdId=old|ordStatus=New")
    uncross(stage, "uncross after the upgrade", "CALL", "Continuous")


def _write_transcript(steps: list[Step], file: Path) -> None:
    lines = []
    for step in steps:
        lines += [f"# {step.name}", *(f"> {request}" for request in step.requests)]
        lines += [f"{session} {as_pattern(it)}" for session, messages in step.received.items() for it in messages]
    file.write_text("\n".join(lines) + "\n")
