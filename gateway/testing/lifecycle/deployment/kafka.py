"""A broker of Apache Kafka from Maven, with `kcat` as its client."""

import json
import subprocess
from pathlib import Path

from expect import Unsupported
from scripts.rig import ROOT
from scripts.rig.kafka import MAVEN_PROJECT, start_broker
from scripts.rig.process import Process
from scripts.rig.programs import list_missing, run
from scripts.rig.venue import Json

# The optimising JIT and a concurrent collector cost more than they save in a short test.
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx512m"]


class Kafka:
    def __init__(self, directory: Path) -> None:
        self.server = Process(directory, "kafka")
        self.address = ""

    def start(self) -> None:
        if missing := list_missing(["java", "mvn", "kcat"]):
            raise Unsupported(f"needs {missing}")
        libraries = subprocess.check_output([ROOT / "scripts/tools/install", "maven", MAVEN_PROJECT], text=True).strip()
        java = [*JAVA, "-cp", f"{libraries}/*"]
        self.address = start_broker(self.server, java, "log.cleaner.dedupe.buffer.size=2097152")

    def produce(self, topic: str, key: str, messages: list[str]) -> None:
        """Creates the topic if it is missing."""
        run("kcat", "-P", "-b", self.address, "-t", topic, "-k", key, stdin="\n".join(messages) + "\n")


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
