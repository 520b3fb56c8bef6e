"""Runs one row: starts a deployment and its clients, injects the fault, waits for the recovery, and audits."""

import time
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path
from typing import TextIO

from ..availability import audit
from ..processes import Servers, fail, warn
from ..rest_load import HISTORY_SHARE, Outcome
from .clients import REST, Clients
from .pauses import DISTURBED_WAIT_S, SETTLE_S, Pause, Window
from .rows import FIRST_HOST, SECOND_HOST, Row
from .testbed import Testbed

ATTEMPTS = 3
# Both are counted from the start of the clients.
WARM_UP_S_MIN = 3
WARM_UP_S_MAX = 20
# Until the API keys have more finished orders than the web gateways keep in memory.
HISTORY_WARM_UP_S_MAX = 90
# After the fault has begun, or after its end if it has a duration.
# Some faults, such as a narrow link, take seconds to show.
OBSERVATION_S_MIN = 7
RECOVERY_S_MAX = 40
# A check reads all orders so far, and delays the clients meanwhile.
CHECK_INTERVAL_S = 1
# After so many requests, a new REST generator has enough resting orders to send cancels.
FULL_MIX_REQUESTS = 500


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
    new_leaders: int = 0
    # The time until each client's orders are fast again. Only with a slow disk.
    slowdowns: dict[str, Pause] = field(default_factory=dict)
    exited_hosts: list[str] = field(default_factory=list)


class NotSteady(Exception):
    """Before its fault, the deployment is not in the state that the row describes."""


def run_row(row: Row, settings: Settings) -> Result:
    """Only a row whose fault was never injected is repeated."""
    for _ in range(ATTEMPTS):
        with Servers() as servers:
            servers.callback(save_log, row, servers, settings.log)
            try:
                testbed = Testbed(
                    servers, settings.programs, row.leader, settings.rate, row.history_orders, row.transport
                )
                return run_trial(row, testbed)
            except NotSteady as obstacle:
                warn(f"{row.title}: before the fault, {obstacle}")
    fail(f"{ATTEMPTS} deployments were not steady without a fault", "use an idle machine, or lower --rate")


def run_trial(row: Row, testbed: Testbed) -> Result:
    with ExitStack() as stack:
        clients = Clients(stack, testbed.deployment, testbed.rate)
        if row.history_orders is not None:
            wait_for_database_queries(testbed)
        wait_until_steady(clients, WARM_UP_S_MIN)
        time.sleep(FULL_MIX_REQUESTS / testbed.rate)
        check_roles(row, testbed)
        if row.prelude:
            row.prelude(testbed)
            change_leader(testbed, clients)
        victim = row.find_victim(testbed)
        leaders_before = testbed.count_leaders()
        fault_s = time.monotonic()
        row.inject(testbed, victim)
        if row.duration_s is None:
            window = wait_for_recovery(row, clients, fault_s)
            new_leaders = testbed.count_leaders() - leaders_before
        else:
            time.sleep(row.duration_s)
            new_leaders = testbed.count_leaders() - leaders_before
            testbed.end_faults()
            window = wait_for_recovery(row, clients, fault_s)
        if row.transport == "xdp":
            testbed.require_bypass()
        clients.rest.stop()
    pauses = clients.measure_pauses(window)
    slowdowns = clients.measure_slowdowns(window) if row.throttles_disk else {}

    testbed.repair()
    fix_outcomes = clients.fix.list_outcomes()
    rest_outcomes = clients.rest.list_outcomes()
    exited_hosts = testbed.exclude_exited_hosts()
    evidence = audit.collect_evidence(testbed.deployment)
    violations = audit.find_violations(fix_outcomes + rest_outcomes, evidence)
    return Result(pauses, fix_outcomes, rest_outcomes, violations, new_leaders, slowdowns, exited_hosts)


def wait_for_database_queries(testbed: Testbed) -> None:
    """Until the database has had a query for at least every second history request of a check interval."""
    queries_min = testbed.rate * HISTORY_SHARE * CHECK_INTERVAL_S / 2
    deadline_s = time.monotonic() + HISTORY_WARM_UP_S_MAX
    while time.monotonic() < deadline_s:
        before = testbed.deployment.count_pooled_queries()
        time.sleep(CHECK_INTERVAL_S)
        if testbed.deployment.count_pooled_queries() - before >= queries_min:
            return
    raise NotSteady("the history does not come from the database")


def wait_until_steady(clients: Clients, wait_s_min: float) -> None:
    """Until every client has been served promptly for a whole check interval."""
    start_s = time.monotonic()
    time.sleep(wait_s_min)
    while True:
        now_s = time.monotonic()
        clients.rest.hand_over()
        pauses = clients.measure_pauses(Window(now_s - CHECK_INTERVAL_S, now_s))
        waiting = [client for client, pause in pauses.items() if pause.longest_s >= DISTURBED_WAIT_S / 2]
        if not waiting:
            return
        if now_s - start_s > WARM_UP_S_MAX:
            raise NotSteady(f"these clients keep pausing: {', '.join(waiting)}")
        time.sleep(CHECK_INTERVAL_S)


def change_leader(testbed: Testbed, clients: Clients) -> None:
    """Hosts lengthen their election timeout only at an election soon after a disturbance, so this causes one."""
    wait_until_steady(clients, CHECK_INTERVAL_S)
    leader = testbed.find_leader()
    testbed.hand_over(leader, SECOND_HOST if leader.name == FIRST_HOST else FIRST_HOST)
    wait_until_steady(clients, CHECK_INTERVAL_S)


def check_roles(row: Row, testbed: Testbed) -> None:
    if row.transport == "xdp":
        testbed.require_bypass()
    if not testbed.find_host(row.leader).is_ready():
        raise NotSteady(f"host {row.leader} no longer leads")
    for consumer, host in testbed.find_followed_hosts().items():
        if host != FIRST_HOST:
            raise NotSteady(f"{consumer} follows {host or 'no host'} instead of {FIRST_HOST}")


def wait_for_recovery(row: Row, clients: Clients, fault_s: float) -> Window:
    """Returns the time from the fault until all clients have recovered, or until the deadline."""
    deadline_s = fault_s + (row.duration_s or 0) + RECOVERY_S_MAX + SETTLE_S
    time.sleep(OBSERVATION_S_MIN)
    while True:
        window = Window(fault_s, min(time.monotonic(), deadline_s))
        if window.end_s == deadline_s:
            return window
        # A handover closes the REST connections, so none happens while another client still shows the fault.
        if find_unrecovered(row, clients, window) <= {REST}:
            clients.rest.hand_over()
            if not find_unrecovered(row, clients, window):
                return window
        time.sleep(CHECK_INTERVAL_S)


def find_unrecovered(row: Row, clients: Clients, window: Window) -> set[str]:
    pauses = list(clients.measure_pauses(window).items())
    if row.throttles_disk:
        pauses += clients.measure_slowdowns(window).items()
    return {client for client, pause in pauses if not pause.has_recovered}


def save_log(row: Row, servers: Servers, log: TextIO | None) -> None:
    if log:
        print(f"== {row.title}\n{servers.output()}", file=log, flush=True)
