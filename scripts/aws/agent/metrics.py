"""Publishes what watch.yaml needs to CloudWatch, with the dimension `venue`.

The CloudWatch agent drops Prometheus histograms, and an alarm cannot relate series whose labels it does not know in
advance. So percentiles, ratios and the worst of all stores are computed here.
"""

import json
import math
import re
import sys
import time
import urllib.request
from collections import Counter
from collections.abc import Callable, Iterable
from ipaddress import ip_address, ip_network

from . import allowances, records
from .configuration import READY_PORT
from .problems import SEVERITIES, Problem, Timers
from .system import Failure, operate, run, settings, start_helper

INTERVAL_S = 20
LABEL = re.compile(r'(\w+)="((?:[^"\\]|\\.)*)"')
Datum = dict[str, object]
Samples = list[tuple[str, dict[str, str], float]]
Worst = Callable[[Iterable[float]], float]

EXCHANGE: dict[str, Worst] = {
    "portcullis_ready": max,
    "portcullis_disk_low": max,
    "portcullis_disk_free_bytes": min,
    "portcullis_journal_stalled": max,
    "portcullis_engine_stalled": max,
    "portcullis_cluster_has_leader": min,
    "portcullis_cluster_member_unfit": max,
    "portcullis_cluster_behind_batches": max,
    "portcullis_configuration_drift": max,
    "portcullis_log_consumer_lost": max,
    "portcullis_open_orders": max,
    "portcullis_sessions_connected": max,
}
OF_ONE_CLUSTER = {
    "portcullis_ready",
    "portcullis_cluster_failure_tolerance",
    "portcullis_log_consumer_lost",
    "portcullis_commit_and_match_seconds_p99",
    "portcullis_second_region_behind_commands",
}
"""One good host decides their alarms, and would hide a failed partition. So further ones add a dimension."""
RECORDS: dict[str, Worst] = {
    "portcullis_records_venue_up": min,
    "portcullis_records_up": min,
    "portcullis_records_lag_seconds": max,
    "portcullis_records_differences": max,
    "portcullis_records_dead_letters": max,
}


def parse(text: str) -> Samples:
    found = re.findall(r"^(\w+)(?:\{(.*)\})? (\S+)$", text, re.MULTILINE)
    return [(name, dict(LABEL.findall(labels)), float(value)) for name, labels, value in found]


def series(samples: Samples, metric: str, label: str = "", **only: str) -> dict[str, float]:
    """The values of a metric by one of its labels."""
    return {
        labels.get(label, str(labels)): value
        for name, labels, value in samples
        if name == metric and only.items() <= labels.items()
    }


def worst(samples: Samples, metrics: dict[str, Worst]) -> dict[str, float]:
    return {name: pick(values.values()) for name, pick in metrics.items() if (values := series(samples, name))}


def latency_p99(samples: Samples, earlier: Samples) -> float | None:
    """Upper bound of the bucket, for the requests between two scrapes. None without requests, or after a restart."""
    now, before = (
        series(one, "portcullis_request_stage_seconds_bucket", "le", stage="commit_and_match")
        for one in (samples, earlier)
    )
    if not now or not before or now["+Inf"] <= before["+Inf"]:
        return None
    counts = {float(bound): count - before[bound] for bound, count in now.items()}
    bound = min(bound for bound, count in counts.items() if count >= 0.99 * counts[math.inf])
    return min(bound, max(one for one in counts if math.isfinite(one)))


def of_exchange(samples: Samples, earlier: Samples, network: str, sequence: Callable[[], int]) -> dict[str, float]:
    values = worst(samples, EXCHANGE)
    if any(series(samples, "portcullis_cluster_leads").values()):  # A host that is cut off sees no redundancy.
        values |= worst(samples, {"portcullis_cluster_failure_tolerance": min})
    if any(series(samples, "portcullis_ready").values()):  # A follower's state can be out of date.
        values |= of_links(samples)
    if (p99 := latency_p99(samples, earlier)) is not None:
        values["portcullis_commit_and_match_seconds_p99"] = p99
    for limit in series(samples, "portcullis_capacity_limit", capacity="disk_bytes").values():
        used = sum(series(samples, "portcullis_capacity_used", capacity="disk_bytes").values())
        values["portcullis_disk_used_percent"] = 100 * used / limit if limit else 100
    limits = series(samples, "portcullis_log_consumer_retained_bytes_max", "consumer")
    if retained := series(samples, "portcullis_log_consumer_retained_bytes", "consumer"):
        shares = [size / limits[name] if limits[name] else 1 for name, size in retained.items()]
        values["portcullis_log_retention_percent"] = 100 * max(shares)
    followers = series(samples, "portcullis_log_follower_commands", "follower")
    remote = [sent for peer, sent in followers.items() if ip_address(peer.split(":")[0]) not in ip_network(network)]
    if remote:
        values["portcullis_second_region_behind_commands"] = max(0, sequence() - max(remote))
    return values


def of_links(samples: Samples) -> dict[str, float]:
    """The worst link of this partition. Empty without partitions."""
    if not (up := series(samples, "portcullis_link_up", "peer")):
        return {}
    lags, sizes, limits = (
        series(samples, f"portcullis_link_{name}", "peer") for name in ("lag_seconds", "queue_bytes", "queue_bytes_max")
    )
    shares = [size / limits[peer] for peer, size in sizes.items() if limits.get(peer)]
    return {
        "portcullis_link_up": min(up.values()),
        "portcullis_link_lag_seconds": max((lag for peer, lag in lags.items() if up[peer]), default=0),
        "portcullis_link_queue_percent": 100 * max(shares, default=0),
    }


def of_problems(samples: Samples, timers: Timers, now_s: float, known: dict[str, str]) -> list[Datum]:
    """A count for the alarm of each severity, and one for each current kind, which the dashboard shows."""
    own = "recorder" if known["ROLE"] == "records" else f"partition {known.get('PARTITION', 1)}"
    current: list[Problem] = []
    kinds: Counter[tuple[str, str]] = Counter()
    for name, labels, _ in samples:
        if name not in ("portcullis_problem", "portcullis_consumer_problem") or labels["severity"] not in SEVERITIES:
            continue
        consumer = labels["consumer"] if name == "portcullis_consumer_problem" else ""
        if consumer.startswith("recorder "):  # Its own host publishes these.
            continue
        current.append(Problem(labels["kind"], labels["severity"], f"{consumer}/{labels.get('subject', '')}"))
        # Without the address: each new container would be another metric, which is billed.
        kinds[labels["kind"], "web gateway" if consumer.startswith("web gateway") else own] += 1
    overdue = Counter(problem.severity for problem in timers.overdue(current, now_s))
    data = [datum("portcullis_problems", overdue[severity], known, severity=severity) for severity in SEVERITIES]
    for (kind, source), count in kinds.items():
        data.append(datum("portcullis_problem", count, known, kind=kind, source=source))
    return data


def datum(metric: str, value: float, known: dict[str, str], **further: str) -> Datum:
    return {"MetricName": metric, "Value": value, "Dimensions": dimensions(metric, known, **further)}


def dimensions(metric: str, known: dict[str, str], **further: str) -> list[dict[str, str]]:
    found = {"venue": known["VENUE"]} | further
    if "PARTITION" in known and metric in OF_ONE_CLUSTER:
        found["partition"] = known["PARTITION"]
    return [{"Name": name, "Value": value} for name, value in found.items()]


def scrape() -> Samples:
    if settings()["ROLE"] == "records":
        return parse(records.get("metrics"))
    with urllib.request.urlopen(f"http://127.0.0.1:{READY_PORT}/metrics", timeout=10) as response:
        return parse(response.read().decode())


def publish_for_ever() -> None:
    """Publishes nothing while the service is down: the alarms for that treat missing data as breaching."""
    known = settings()
    earlier: Samples = []
    timers = Timers()
    exceeded: Counter[str] = Counter()
    while True:
        samples: Samples = []
        try:
            samples = scrape()
            data = of_problems(samples, timers, time.monotonic(), known)
            values = worst(samples, RECORDS)
            if known["ROLE"] == "exchange":
                values = of_exchange(
                    samples, earlier, known["RANGE"], lambda: operate("cluster")["cluster"]["sequence"]
                )
                exceeded_before = exceeded
                exceeded = allowances.read()
                for name, packets in allowances.growth(exceeded, exceeded_before).items():
                    data.append(datum("portcullis_allowance_exceeded_packets", packets, known, allowance=name))
            earlier = samples
            data += [datum(name, value, known) for name, value in values.items()]
            put = ["cloudwatch", "put-metric-data", "--namespace", "portcullis", "--metric-data", json.dumps(data)]
            run("aws", "--region", known["AWS_DEFAULT_REGION"], *put, timeout_s=30)
        except (OSError, Failure) as error:
            print(f"no metrics: {error}", file=sys.stderr)
            if not samples:  # The time in which the service is down does not count towards a delay.
                timers.clear()
        time.sleep(INTERVAL_S)


def start() -> None:
    start_helper("metrics", "CloudWatch metrics of portcullis")
