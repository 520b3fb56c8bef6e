"""One partition of the deployment: a cluster of three hosts, its feed groups and its database."""

from pathlib import Path

from deployment.servers import Host
from scripts.rig.ports import reserve_port


class Partition:
    def __init__(self, directory: Path, number: int) -> None:
        self.number = number
        self.hosts = [Host(directory, name, number) for name in "abc"]
        self.feed = {name: f"239.255.43.{number}:{reserve_port()}" for name in ("line_a", "line_b", "snapshots")}
        self.database = directory / ("records.db" if number == 1 else f"records-p{number}.db")
        self.first_segment = ""

    def streams(self) -> list[str]:
        return [f"127.0.0.1:{host.stream}" for host in self.hosts]

    def fix_addresses(self) -> list[str]:
        return [f"127.0.0.1:{host.fix}" for host in self.hosts]

    def variables(self, index: int) -> dict[str, object]:
        """What the template of one host's file needs."""
        members = ", ".join(f'{host.name} = "127.0.0.1:{host.stream}"' for host in self.hosts)
        return vars(self.hosts[index]) | self.feed | {"members": members}
