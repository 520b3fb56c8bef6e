"""One `portcullis serve`: a single server, or one host of a cluster or partition."""

import json
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from .failure import Failure, require
from .process import Process
from .programs import Environment, run_unchecked
from .waiting import TIMEOUT_S

Json = dict[str, Any]


class Venue(Process):
    """Its configuration is NAME.toml in `directory`. Its data directory there is NAME by default."""

    def __init__(
        self,
        program: Path,
        directory: Path,
        name: str = "venue",
        *,
        data_name: str | None = None,
        log_name: str | None = None,
        timeout_s: float = TIMEOUT_S,
    ) -> None:
        super().__init__(directory, name, log_name=log_name, timeout_s=timeout_s)
        self.program = program
        self.file = directory / f"{name}.toml"
        self.data = directory / (data_name or name)

    def serve(self, configuration: str, *options: str) -> None:
        """Returns at once, because a cluster's host may need the others to become ready."""
        self.file.write_text(configuration)
        self.command = [self.program, "serve", self.file.name, "--data", self.data.name]
        self.start(*options)

    @contextmanager
    def serving(self, configuration: str, *options: str, stops_gracefully: bool = False) -> Iterator[None]:
        """A failure in the block gets the end of the venue's log."""
        self.serve(configuration, *options)
        try:
            yield
        except Failure as failure:
            raise Failure(f"{failure}\n-- {self.log}\n{self.log_tail()}") from None
        finally:
            self.stop(gracefully=stops_gracefully)

    def await_ready(self) -> None:
        self.await_log("\nready\n")

    def port(self, label: str) -> int:
        """Of a service on 127.0.0.1, such as `SBE`, as the venue has printed it. Waits until it is ready."""
        self.await_ready()
        return int(self.await_pattern(rf"^ *{label} +127\.0\.0\.1:(\d+)")[1])

    def operate(self, *words: str | Path, environment: Environment | None = None) -> Json:
        """The response, which may be a rejection."""
        command = ["--data", self.data.name, *words]
        return operate(self.program, self.directory, *command, environment=environment, timeout_s=self.timeout_s)

    def execute(self, *words: str | Path) -> Json:
        """The response to a command that must succeed."""
        response = self.operate(*words)
        require(response["ok"], f"operate {' '.join(map(str, words))}: {response}")
        return response


def operate(
    program: str | Path,
    directory: Path,
    *words: str | Path,
    environment: Environment | None = None,
    timeout_s: float = TIMEOUT_S,
) -> Json:
    """Runs `portcullis operate --json` in `directory`. Earlier releases print no JSON while their host starts."""
    command = [program, "operate", "--json", *words]
    done = run_unchecked(*command, directory=directory, environment=environment, timeout_s=timeout_s)
    return dict(json.loads(done.stdout)) if done.stdout else {"ok": False, "error": done.stderr}
