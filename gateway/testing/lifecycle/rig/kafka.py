"""A broker of Apache Kafka from Maven, with `kcat` as its client."""

import json
import shutil
import subprocess
from pathlib import Path

from expect import TIMEOUT_S, Json, Unsupported
from rig import PROJECT
from rig.process import Process, reserve_port

# The optimising JIT and a concurrent collector cost more than they save in a short test.
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx512m"]
SETTINGS = """
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@{controller}
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://{address},CONTROLLER://{controller}
log.dirs=kafka
log.cleaner.dedupe.buffer.size=2097152
offsets.topic.num.partitions=1
offsets.topic.replication.factor=1
transaction.state.log.min.isr=1
transaction.state.log.num.partitions=1
transaction.state.log.replication.factor=1
"""


class Kafka:
    def __init__(self, directory: Path) -> None:
        self.server = Process(directory, "kafka")
        self.address = f"127.0.0.1:{self.server.http}"

    def start(self) -> None:
        if missing := [program for program in ("java", "mvn", "kcat") if not shutil.which(program)]:
            raise Unsupported(f"needs {', '.join(missing)}")
        install = ["scripts/tools/install", "maven", "gateway/services/records/tests/records"]
        libraries = subprocess.check_output(install, cwd=PROJECT, text=True).strip()
        java = [*JAVA, "-cp", f"{libraries}/*"]
        server = self.server
        server.file.write_text(SETTINGS.format(address=self.address, controller=f"127.0.0.1:{reserve_port()}"))
        storage = [*java, "kafka.tools.StorageTool", "format", "-t", "MkU3OEVBNTcwNTJENDM2Qg", "-c", str(server.file)]
        with server.log.open("w") as log:
            subprocess.run(storage, cwd=server.directory, check=True, stdout=log, stderr=log, timeout=TIMEOUT_S)
        server.command = [*java, "kafka.Kafka", server.file]
        server.start()
        server.await_port(server.http)

    def produce(self, topic: str, key: str, messages: list[str]) -> None:
        """Creates the topic if it is missing."""
        command = ["kcat", "-P", "-b", self.address, "-t", topic, "-k", key]
        subprocess.run(command, input="\n".join(messages) + "\n", text=True, check=True, timeout=TIMEOUT_S)


class Consumer(Process):
    """Follows the committed messages of a topic from its beginning."""

    def __init__(self, directory: Path, kafka: Kafka, topic: str) -> None:
        super().__init__(directory, topic)
        self.topic = topic
        self.command = ["kcat", "-C", "-q", "-u", "-b", kafka.address, "-t", topic, "-o", "beginning"]
        self.command += ["-X", "isolation.level=read_committed"]

    def rows(self) -> list[Json]:
        self.require_no_exit()
        complete_lines = self.log.read_text().split("\n")[:-1]
        return [json.loads(line) for line in complete_lines if line.startswith("{")]
