"""Runs one row: starts a deployment and its clients, injects the fault, waits for the recovery, and audits."""

import time
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import TextIO

from ..availability import audit
from ..availability.load import Outcome
from ..processes import Servers, fail, warn
from .clients import Clients
from .pauses import DISTURBED_WAIT_S, SETTLE_S, Pause, Window
from .rows import FIRST_HOST, Row
from .testbed import Testbed

ATTEMPTS = 3
# Both are counted from the start of the clients.
WARM_UP_S_MIN = 3
WARM_UP_S_MAX = 20
# After the fault. Some faults, such as a narrow link, take seconds to show.
OBSERVATION_S_MIN = 7
RECOVERY_S_MAX = 40
# A check reads all orders so far, and delays the clients meanwhile.
CHECK_INTERVAL_S = 1


@dataclass(frozen=True)
class Settings:
    programs: Path
    rate: int
    log: TextIO | None


@dataclass(frozen=True)
class Result:
    pauses: dict[str, Pause]
    fix_outcomes: list[Outcome]
    rest_outcomes: list[Outcome]
    # The client order ids for each kind of violation.
    violations: dict[str, list[str]]


class NotSteady(Exception):
    """Before its fault, the deployment is not in the state that the row describes."""


def run_row(row: Row, settings: Settings) -> Result:
    """Only a row whose fault was never injected is repeated."""
    for _ in range(ATTEMPTS):
        with Servers() as servers:
            servers.callback(save_log, row, servers, settings.log)
            try:
                return run_trial(row, Testbed(servers, settings.programs, row.leader, settings.rate))
            except NotSteady as obstacle:
                warn(f"{row.title}: before the fault, {obstacle}")
    fail(f"{ATTEMPTS} deployments were not steady without a fault", "use an idle machine, or lower --rate")


def run_trial(row: Row, testbed: Testbed) -> Result:
    with ExitStack() as stack:
        clients = Clients(stack, testbed.deployment, testbed.rate)
        warm_up(clients)
        check_roles(row, testbed)
        victim = row.find_victim(testbed)
        fault_s = time.monotonic()
        row.inject(testbed, victim)
        pauses = wait_for_recovery(clients, fault_s)
    clients.raise_errors()

    testbed.repair()
    fix_outcomes = clients.fix.list_outcomes()
    rest_outcomes = clients.rest.list_outcomes()
    evidence = audit.collect_evidence(testbed.deployment)
    violations = audit.find_violations(fix_outcomes + rest_outcomes, evidence)
    return Result(pauses, fix_outcomes, rest_outcomes, violations)


def warm_up(clients: Clients) -> None:
    """Until every client has been served promptly for a whole check interval."""
    start_s = time.monotonic()
    time.sleep(WARM_UP_S_MIN)
    while True:
        now_s = time.monotonic()
        pauses = clients.measure_pauses(Window(now_s - CHECK_INTERVAL_S, now_s))
        waiting = [client for client, pause in pauses.items() if pause.longest_s >= DISTURBED_WAIT_S / 2]
        if not waiting:
            return
        if now_s - start_s > WARM_UP_S_MAX:
            raise NotSteady(f"these clients keep pausing: {', '.join(waiting)}")
        time.sleep(CHECK_INTERVAL_S)


def check_roles(row: Row, testbed: Testbed) -> None:
    if not testbed.find_host(row.leader).is_ready():
        raise NotSteady(f"host {row.leader} no longer leads")
    for consumer, host in testbed.find_followed_hosts().items():
        if host != FIRST_HOST:
            raise NotSteady(f"{consumer} follows {host or 'no host'} instead of {FIRST_HOST}")


def wait_for_recovery(clients: Clients, fault_s: float) -> dict[str, Pause]:
    """The fault lasts throughout."""
    deadline_s = fault_s + RECOVERY_S_MAX + SETTLE_S
    time.sleep(OBSERVATION_S_MIN)
    while True:
        window = Window(fault_s, min(time.monotonic(), deadline_s))
        pauses = clients.measure_pauses(window)
        if window.end_s == deadline_s or all(pause.has_recovered for pause in pauses.values()):
            return pauses
        time.sleep(CHECK_INTERVAL_S)


def save_log(row: Row, servers: Servers, log: TextIO | None) -> None:
    if log:
        print(f"== {row.title}\n{servers.output()}", file=log, flush=True)
