"""CPU time and wake-ups of servers without clients: of one host with its services, and of a whole deployment."""

import time
from collections.abc import Mapping, Sequence

from scripts.rig.process import Process

from ..availability.deployment import Deployment
from ..processes import cpu_ns
from . import meter
from .exchange import Exchange
from .row import POSTGRES, RECORDER, USUAL, WEB, Figures, Group, Row, Site, installed

TURN_S = 1


def watch(parts: Mapping[str, Sequence[Process]]) -> Figures:
    def read() -> dict[str, float]:
        counters: dict[str, float] = {}
        for name, servers in parts.items():
            counters[f"{name}, µs/s"] = sum(cpu_ns(server.pid) for server in servers) / 1000
            counters[f"{name}, wake-ups/s"] = sum(map(meter.wake_ups, servers))
        return counters

    begun, before = time.monotonic(), read()
    time.sleep(TURN_S)
    elapsed_s, after = time.monotonic() - begun, read()
    return {unit: (after[unit] - before[unit]) / elapsed_s for unit in after}


def watch_exchange(exchange: Exchange, _calls: int) -> Figures:
    return watch({"venue": [exchange.venue.process], "web": [exchange.web.process]})


def start_deployment(site: Site) -> Deployment:
    return Deployment(site.servers, site.build.programs)


def watch_deployment(deployment: Deployment, _calls: int) -> Figures:
    """Leaves out haproxy, PostgreSQL and PgBouncer."""
    hosts, gateways = ([server.process for server in servers] for servers in (deployment.hosts, deployment.gateways))
    recorder = [deployment.recorder.process]
    return watch({"all": [*hosts, *gateways, *recorder], "3 hosts": hosts, "2 web": gateways, "recorder": recorder})


EXCHANGE_ROW = Row("idle host", watch_exchange, requirements=[WEB], is_long=True)
DAEMONS = [installed("haproxy"), installed("pgbouncer")]
DEPLOYMENT_ROW = Row("idle deployment", watch_deployment, requirements=[WEB, RECORDER, POSTGRES, *DAEMONS])
DEPLOYMENT = Group("deployment", start_deployment, [DEPLOYMENT_ROW], sizes=[USUAL])
