"""Sends admin requests through the CLI on any host, or through haproxy, until the outcome is final.

Queries go to the selected partition, or with `of_venue` cover all. A command goes to the one that it names.
"""

import json
from collections import Counter
from random import Random
from urllib.parse import urlencode

from clients.commands import Command, assignments, path_of
from clients.transport import request
from deployment import Rig
from deployment.servers import Host
from model.reference import COLLECTIONS, SETTINGS, comparable, id_of
from scripts.rig.failure import require
from scripts.rig.venue import Json
from scripts.rig.waiting import wait_for

CHANNELS = ("cli", "http")


class Admin:
    def __init__(self, rig: Rig, seed: int) -> None:
        self.rig, self.random = rig, Random(seed)
        self.channel, self.token = "cli", ""
        self.page_size = 10  # Of lists of entities. Small, so that there are several pages.
        self.next_host: Host | None = None  # Of the next attempt through the CLI; otherwise a random one.
        self.outcomes: Counter[str] = Counter()
        self.succeeded: set[tuple[str, str]] = set()  # Channel and label.
        self.routes: set[str] = set()  # Method and first path segment.

    def channel_of(self, command: Command) -> str:
        if not command.words:
            return "http"
        return self.channel if command.route else "cli"

    def send(self, command: Command, request_id: str = "", *, dry_run: bool = False) -> Json:
        channel = self.channel_of(command)

        def attempt() -> Json:
            response = (self._cli if channel == "cli" else self._http)(command, request_id, dry_run)
            if request_id:
                self.outcomes[response["outcome"]] += 1
                with (self.rig.directory / "admin.messages").open("a") as file:
                    print(channel, request_id, *command.words, "->", response, file=file)
            if response.get("outcome") in ("unavailable", "unknown"):
                raise ConnectionError(response)
            return response

        response = wait_for(" ".join(command.words), attempt)
        if response["ok"]:
            self.succeeded.add((channel, "dry run" if dry_run else command.label))
        return response

    def query(self, words: str, path: str, *, of_venue: bool = False, **paging: object) -> Json:
        route = f"GET {path}?{urlencode(paging)}".rstrip("?")
        all_words = words.split() + assignments(paging)
        partition = 1 if of_venue else self.rig.selected.number
        response = self.send(Command(all_words[0], all_words, route, partition=partition, of_venue=of_venue))
        require(response["ok"], f"{words}: {response}")
        return dict(response.get("data", response))

    def items(self, words: str, path: str, **paging: object) -> list[Json]:
        """All pages of a list."""
        return [item for page in self._pages(words, path, paging) for item in page["items"]]

    def show(self, name: str, *, of_venue: bool = False) -> list[Json]:
        paging = {"limit": 1000} if self.channel == "http" else {}
        pages = self._pages(f"show {name}", f"state/{name}", paging, of_venue=of_venue)
        require(not pages[-1]["more"], f"the table {name} has more rows, but names no next page")
        return [row for page in pages for row in page["rows"]]

    def entities(self) -> dict[tuple[str, str], Json]:
        found = [(kind, self.query(f"get {kind}", kind)) for kind in SETTINGS]
        for kind in COLLECTIONS:
            found += [(kind, item) for item in self.items(f"list {kind}", path_of(kind), limit=self.page_size)]
        return {(kind, id_of(kind, fields)): comparable(fields) for kind, fields in found}

    def call(self, port: int, token: str, route: str, body: Json | None = None) -> tuple[int, Json]:
        """A request with any token. It has no request id, so it must be a query or a dry run."""

        def attempt() -> tuple[int, Json] | None:
            status, response = self._exchange(port, route, {"Authorization": f"Bearer {token}"}, body)
            return (status, response) if status < 500 else None

        return wait_for(route, attempt)

    def _pages(self, words: str, path: str, paging: Json, *, of_venue: bool = False) -> list[Json]:
        pages = [self.query(words, path, of_venue=of_venue, **paging)]
        while pages[-1].get("next"):
            pages.append(self.query(words, path, of_venue=of_venue, **(paging | {"after": pages[-1]["next"]})))
        return pages

    def _cli(self, command: Command, request_id: str, dry_run: bool) -> Json:
        host, self.next_host = self.next_host or self.random.choice(self.rig.running_hosts(command.partition)), None
        options = ["--dry-run"] if dry_run else ["--request-id", request_id] if request_id else []
        if command.of_venue:
            options += ["--partition", "all"]
        elif self._must_name_first_partition(command):
            options += ["--partition", "1"]
        return self.rig.operate(host, *options, *command.words)

    def _http(self, command: Command, request_id: str, dry_run: bool) -> Json:
        headers = {"Authorization": f"Bearer {self.token}"} | ({"Idempotency-Key": request_id} if request_id else {})
        route = command.route + ("?dry_run=true" if dry_run else "")
        partition = "all" if command.of_venue else command.partition
        if partition != 1 or self._must_name_first_partition(command):
            route += f"{'&' if '?' in route else '?'}partition={partition}"
        status, response = self._exchange(self.rig.proxy.http, route, headers, command.body)
        require((status == 200) == response["ok"], f"{route}: status {status} for {response}")
        return response

    def _must_name_first_partition(self, command: Command) -> bool:
        """Otherwise these reads cover the whole venue."""
        return command.label in ("show", "export") and command.partition == 1 and len(self.rig.partitions) > 1

    def _exchange(self, port: int, route: str, headers: dict[str, str], body: Json | None) -> tuple[int, Json]:
        method, path = route.split()
        self.routes.add(route.split("?")[0].split("/")[0])
        content = None if body is None else json.dumps(body)
        status, text = request(port, method, f"/admin/v1/{path}", headers, content)
        if not text.startswith("{"):
            raise ConnectionError(f"{status} {text}")  # From haproxy, or the API is not on yet.
        return status, json.loads(text)
