"""A single broker of Apache Kafka on loopback."""

from . import ROOT
from .ports import reserve_port
from .process import Process
from .programs import Command, run

# `scripts/tools/install maven` turns it into a directory with the broker's libraries.
MAVEN_PROJECT = ROOT / "gateway/services/records/tests/records"
CLUSTER_ID = "MkU3OEVBNTcwNTJENDM2Qg"
SETTINGS = """
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@{controller}
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://{address},CONTROLLER://{controller}
log.dirs=kafka
offsets.topic.num.partitions=1
offsets.topic.replication.factor=1
transaction.state.log.min.isr=1
transaction.state.log.num.partitions=1
transaction.state.log.replication.factor=1
"""


def start_broker(server: Process, java: Command, *settings: str) -> str:
    """Returns its address. `java` includes the class path, and each further setting is KEY=VALUE."""
    port = reserve_port()
    address = f"127.0.0.1:{port}"
    file = server.directory / "kafka.properties"
    file.write_text(SETTINGS.format(address=address, controller=f"127.0.0.1:{reserve_port()}") + "\n".join(settings))
    storage_tool = [*java, "kafka.tools.StorageTool", "format", "-t", CLUSTER_ID, "-c", file]
    run(*storage_tool, directory=server.directory, timeout_s=server.timeout_s)
    server.command = [*java, "kafka.Kafka", file]
    server.start()
    server.await_port(port)
    return address
