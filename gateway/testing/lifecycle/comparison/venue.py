"""The servers of one side: one process for each partition, on loopback."""

import re
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from clients.transport import request
from comparison.configuration import HostSettings, configuration
from deployment.partition import Partition
from deployment.servers import Host
from scripts.rig.failure import require
from scripts.rig.venue import Json, operate
from scripts.rig.waiting import wait_for

# What an upgrade from an older release has left on, and a new venue has off.
INHERITED_SETTINGS = ["auctions_wait_for_operator"]


@dataclass(frozen=True)
class VenueKind:
    history: str  # "new"; "upgraded" from the earlier release; or "inherited": upgraded, with INHERITED_SETTINGS.
    partitions: int

    def __str__(self) -> str:
        return f"{self.history}-{self.partitions}"


USUAL_VENUES = (VenueKind("new", 1), VenueKind("new", 2), VenueKind("inherited", 2))
ALL_VENUES = (*USUAL_VENUES, VenueKind("upgraded", 1))


class Venue:
    def __init__(self, directory: Path, partitions: int) -> None:
        self.directory = directory
        self.partitions = {number: Partition(directory, number) for number in range(1, partitions + 1)}
        self.lost: set[int] = set()

    def leader(self, partition: int) -> Host:
        return self.partitions[partition].hosts[0]

    def start(self, program: Path, settings: HostSettings) -> None:
        file = self.directory / "venue.toml"
        file.write_text(configuration(list(self.partitions.values()), settings))
        for number in self.partitions:
            host = self.leader(number)
            host.command = [program, "serve", file]
            if len(self.partitions) > 1:
                host.command += ["--only", str(number)]
            host.start()
            host.await_port(host.fix)
            host.await_log("\nready\n")
        self.await_trading()

    def stop(self, *, gracefully: bool = False) -> None:
        for number in reversed(self.partitions):
            self.leader(number).stop(gracefully=gracefully)

    def await_trading(self) -> None:
        if len(self.partitions) > 1:
            for number in self.partitions:
                wait_for(f"partition {number} to link and reopen", partial(self._is_trading, number))

    def inherit_settings(self) -> None:
        """A release that lacks such a setting behaves as if it were on, and its successor turns it on."""
        for name in INHERITED_SETTINGS:
            if self._operate(f"--dry-run set venue {name}=true")["ok"]:
                self.operate(f"set venue {name}=true")

    def funds_waits(self) -> int:
        """The number of requests that have waited for funds in the last partition."""
        _, metrics = request(self.leader(max(self.partitions)).http, "GET", "/metrics")
        return sum(map(int, re.findall(r"(?m)^portcullis_funds_waits_total\S* (\d+)", metrics)))

    def operate(self, words: str, partition: int = 1) -> Json:
        response = self._operate(words, partition)
        require(response["ok"], f"operate {words}: {response}")
        return response

    def _operate(self, words: str, partition: int = 1) -> Json:
        host = self.leader(partition)
        host.require_no_exit()
        return operate(host.command[0], self.directory, "--data", host.data, *words.split())

    def _is_trading(self, partition: int) -> bool:
        links = [row["up"] for row in self.operate("show links", partition)["rows"]]
        return links == [True] and not self.operate("status", partition)["rows"][0]["recovery"]
