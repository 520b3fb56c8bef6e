"""A network between a session and a test's venue, which can delay or lose what it carries."""

from __future__ import annotations

import contextlib
import select
import socket
import threading

from venue import Host


class Proxy:
    """`is_down` closes every connection, and `is_delaying` holds back what the venue sends."""

    def __init__(self, stack: contextlib.ExitStack, host: Host) -> None:
        self.host = host
        self.listener = stack.enter_context(socket.create_server((host.ip, 0)))
        self.address = f"{host.ip}:{self.listener.getsockname()[1]}"
        self.is_down = False
        self.is_delaying = False
        self.is_stopped = False
        self.peers: dict[socket.socket, socket.socket] = {}
        self.venue_ends: set[socket.socket] = set()
        self.silent_ends: set[socket.socket] = set()
        self.thread = threading.Thread(target=self.run)
        self.thread.start()
        stack.callback(self.stop)

    def silence_connections(self) -> None:
        """Those that exist carry nothing more, not even their end."""
        self.silent_ends = set(self.peers)

    def stop(self) -> None:
        self.is_stopped = True
        self.thread.join()
        for end in self.peers:
            end.close()

    def run(self) -> None:
        while not self.is_stopped:
            for end in select.select([self.listener, *filter(self.is_read, self.peers)], [], [], 0.02)[0]:
                if end is self.listener:
                    self.accept()
                elif end in self.peers and self.is_read(end):
                    self.forward(end)

    def is_read(self, end: socket.socket) -> bool:
        return end not in self.silent_ends and not (self.is_delaying and end in self.venue_ends)

    def accept(self) -> None:
        client, _ = self.listener.accept()
        venue = socket.create_connection((self.host.ip, 29002))
        self.venue_ends.add(venue)
        self.peers.update({client: venue, venue: client})

    def forward(self, end: socket.socket) -> None:
        with contextlib.suppress(ConnectionError):
            data = end.recv(65536)
            if data and not self.is_down:
                self.peers[end].sendall(data)
                return
        for closed in end, self.peers[end]:
            del self.peers[closed]
            closed.close()
