"""Whether a rate held, and what limited it.

A snapshot pauses the shadow engine, so its lag is a sawtooth. The troughs show whether it keeps up; the peaks do not.
"""

from collections.abc import Sequence
from dataclasses import dataclass

from .. import shadow, tables
from ..bench import WARM_UP_S, Result
from ..open_loop import SUSTAINED_SHARE
from ..venue import SHADOW_THREAD
from .lag import Sample

# The end-to-end p99 of the whole run, at a rate that holds.
P99_NS_MAX = 10_000_000
# Lags are in seconds of the offered load. Sampling can miss a trough by one interval.
CAUGHT_UP_S = shadow.SAMPLE_INTERVAL_S
# A run may end with this multiple of the highest lag that it has recovered from.
PEAK_FACTOR_MAX = 2
# Samples this close to the end may be from after the load, when any shadow engine catches up.
END_MARGIN_S = 0.1
# A thread, or all cores together, count as the limit from this utilisation on.
UTILISATION_LIMIT = 0.85
# A thread that fell behind lacked a core if it waited for this share of the time.
WAITING_LIMIT = 1 - UTILISATION_LIMIT
HOT_THREAD_PREFIXES = ("portcullis", "engine", "gateway", "publisher")
SHADOW_BEHIND = "the shadow engine fell behind"
MARKET_DATA_BEHIND = "FIX market data fell behind"
MARKET_DATA_LAG_MS_MAX = 250
# The thread that each of these failures concerns.
LAGGING_THREADS = {SHADOW_BEHIND: SHADOW_THREAD, MARKET_DATA_BEHIND: "market-data"}


def limit_text(p99_ns_max: int) -> str:
    return f"{p99_ns_max / 1e6:g} ms"


@dataclass(frozen=True)
class Usage:
    """The shares of the time in which a thread ran, and in which it waited for a core."""

    role: str
    running: float
    waiting: float


@dataclass(frozen=True)
class Trial:
    """One full run at one rate."""

    rate: int
    seconds: float
    result: Result
    samples: Sequence[Sample] = ()
    p99_ns_max: int = P99_NS_MAX

    @property
    def failure(self) -> str:
        """Why the rate did not hold. Empty if it held."""
        return f"the p99 is above {limit_text(self.p99_ns_max)}" if self.may_have_stalled else self.overload

    @property
    def holds(self) -> bool:
        return not self.failure

    @property
    def may_have_stalled(self) -> bool:
        """It misses only the p99."""
        return not self.overload and self.result["latency"]["p99_ns"] > self.p99_ns_max

    @property
    def overload(self) -> str:
        """How the venue failed to keep up, whatever its latency. Empty if it kept up."""
        if self.result["lost"]:
            return f"{self.result['lost']} requests were lost"
        if self.result["answered_per_s"] < SUSTAINED_SHARE * self.result["due_per_s"]:
            return "the offered rate was not achieved"
        if self.result.get("market_data_failure"):
            return MARKET_DATA_BEHIND
        if (self.result.get("market_data_catch_up_ms") or 0) > MARKET_DATA_LAG_MS_MAX:
            return MARKET_DATA_BEHIND
        return SHADOW_BEHIND if self._has_growing_lag() else ""

    @property
    def snapshots(self) -> int:
        """Those of the measured time after which the shadow engine caught up under load."""
        positions = {sample.newest_snapshot for sample in self._until_last_caught_up()}
        return sum(position >= self._position(0) for position in positions)

    @property
    def cpu_ns_by_thread(self) -> dict[str, int]:
        """Per request."""
        return dict(self.result["venue_cpu_ns_per_request_by_thread"])

    @property
    def generator_cpu_ns(self) -> int:
        """Per request. Without ticks the generator may spin while it is idle, so its busy time counts."""
        key = "client_cpu_ns_per_request" if self.result.get("tick_us") else "client_busy_ns_per_request"
        return int(self.result[key])

    def latency_us(self, percentile: str) -> float:
        """End-to-end, of the whole run."""
        return tables.latency_us([self.result], percentile)

    def bottleneck(self, cores: int) -> str:
        """Of a trial that failed. A thread is slow if a core of its own would hardly have sufficed."""
        cpu_ns = self.cpu_ns_by_thread
        wait_ns = self.result["venue_wait_ns_per_request_by_thread"]
        if thread := LAGGING_THREADS.get(self.failure):
            usage = self._usage(thread, cpu_ns[thread], wait_ns.get(thread, 0))
            is_starved = usage.running < UTILISATION_LIMIT and usage.waiting >= WAITING_LIMIT
            return f"{usage.role} waiting for a core" if is_starved else usage.role

        hot = [name for name in cpu_ns if name.startswith(HOT_THREAD_PREFIXES)]
        usages = [self._usage("hot thread", cpu_ns[name], wait_ns.get(name, 0)) for name in hot]
        usages.append(self._usage("generator", self.generator_cpu_ns, self.result.get("client_wait_ns_per_request", 0)))
        busiest = max(usages, key=lambda usage: usage.running)
        if busiest.running >= UTILISATION_LIMIT:
            return busiest.role
        least_idle = max(usages, key=lambda usage: usage.running + usage.waiting)
        if least_idle.running + least_idle.waiting >= UTILISATION_LIMIT:
            return f"{least_idle.role} waiting for a core"
        if self._share(sum(cpu_ns.values()) + self.generator_cpu_ns) >= cores * UTILISATION_LIMIT:
            return "shared cores"
        return "tail latency" if self.may_have_stalled else "I/O or stalls"

    def _usage(self, role: str, cpu_ns: int, wait_ns: int) -> Usage:
        return Usage(role, self._share(cpu_ns), self._share(wait_ns))

    def _share(self, ns_per_request: int) -> float:
        return float(ns_per_request * self.result["answered_per_s"] / 1e9)

    def _has_growing_lag(self) -> bool:
        recovered = self._until_last_caught_up()
        if not recovered or recovered[-1].committed < self._position(self.seconds / 2):
            return True
        if not self.snapshots:
            # The final lag may be the first snapshot's pause. Only a longer run can tell.
            return False
        peak_s = max(sample.lag for sample in recovered) / self.rate
        catch_up_s: float = self.result["background"]["shadow_catch_up_ms"] / 1000
        final_s = max(self._under_load()[-1].lag / self.rate, catch_up_s)
        return final_s > PEAK_FACTOR_MAX * (peak_s + shadow.SAMPLE_INTERVAL_S)

    def _position(self, elapsed_s: float) -> float:
        """The commands in the log after this much of the measured time. Each request is one command."""
        return float(self.result["book"] + WARM_UP_S * self.rate + elapsed_s * self.result["due_per_s"])

    def _under_load(self) -> list[Sample]:
        end = self._position(self.seconds - END_MARGIN_S)
        return [sample for sample in self.samples if self._position(0) <= sample.committed < end]

    def _until_last_caught_up(self) -> list[Sample]:
        samples = self._under_load()
        while samples and samples[-1].lag > CAUGHT_UP_S * self.rate:
            samples.pop()
        return samples


class ShortTrial(Trial):
    """A run without snapshots. Its lag is no sawtooth, so the generator's own figures suffice, without samples."""

    def _has_growing_lag(self) -> bool:
        return shadow.is_behind(self.result)
