"""The servers of the deployment. Their ports stay reserved during a restart."""

from pathlib import Path

from scripts.rig.ports import reserve_port
from scripts.rig.process import Process


class Server(Process):
    """Its configuration is in `file`, and it answers HTTP at the port `http`."""

    def __init__(self, directory: Path, name: str) -> None:
        super().__init__(directory, name)
        self.http = reserve_port()
        self.file = directory / f"{name}.conf"


class Host(Server):
    """A member of one partition's cluster."""

    def __init__(self, directory: Path, name: str, partition: int) -> None:
        label = name if partition == 1 else f"{name}-p{partition}"
        super().__init__(directory, label)
        self.name, self.data = name, directory / label  # All clusters have the same member names.
        self.fix, self.sbe, self.stream, self.replay = (reserve_port() for _ in range(4))

    def segments(self) -> list[str]:
        return sorted(file.name for file in self.data.glob("journal/*.log"))
