"""What the order entry and feed clients need to know of the servers."""

from pathlib import Path
from typing import Protocol

from deployment.partition import Partition
from deployment.servers import Host


class Deployment(Protocol):
    directory: Path
    partitions: dict[int, Partition]
    lost: set[int]  # Partitions that are kept down.

    def leader(self, partition: int) -> Host: ...
