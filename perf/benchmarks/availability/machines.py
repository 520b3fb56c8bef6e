"""Where the servers of a deployment run. Each host and each web gateway has a machine with its name."""

from contextlib import AbstractContextManager, nullcontext
from typing import Protocol

# The script's own machine. It has the clients, haproxy, the recorder and the database.
SERVICES = "services"


class Machines(Protocol):
    def address(self, machine: str) -> str: ...

    def enter(self, machine: str) -> AbstractContextManager[None]:
        """Programs that start within this block run on that machine."""


class Loopback:
    """All machines are this one."""

    def address(self, machine: str) -> str:
        return "127.0.0.1"

    def enter(self, machine: str) -> AbstractContextManager[None]:
        return nullcontext()
