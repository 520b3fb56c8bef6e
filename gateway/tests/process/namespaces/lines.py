"""Prints as JSON which hosts send lines A and B, and whether the lines have the same packets.

lines.py INTERFACE SECONDS

It listens for up to a minute longer, until each line has had enough packets.
"""

import json
import select
import socket
import struct
import sys
import time

GROUPS = {"a": ("239.255.42.1", 9101), "b": ("239.255.42.2", 9102)}
PACKETS_MIN = 20


def join(group: str, port: int, interface: str) -> socket.socket:
    """A socket that gets the packets of this group only."""
    line = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    line.bind((group, port))
    membership = socket.inet_aton(group) + socket.inet_aton(interface)
    line.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, membership)
    return line


def main(interface: str, seconds: float) -> None:
    """Listens, then compares. The first and last packets may be on one line only."""
    lines = {join(*group, interface): name for name, group in GROUPS.items()}
    packets: dict[str, dict[int, bytes]] = {name: {} for name in GROUPS}
    senders: dict[str, set[str]] = {name: set() for name in GROUPS}
    end = time.monotonic() + seconds
    while time.monotonic() < end + (60 if min(map(len, packets.values())) < PACKETS_MIN else 0):
        for line in select.select(list(lines), [], [], 0.1)[0]:
            packet, (sender, _) = line.recvfrom(2048)
            senders[lines[line]].add(sender)
            messages, sequence = struct.unpack_from("<H10xQ", packet, 4)
            if messages:
                packets[lines[line]][sequence] = packet
    a, b = packets["a"], packets["b"]
    begin, last = max(min(a, default=0), min(b, default=0)), min(max(a, default=0), max(b, default=0))
    within = [{s: packet for s, packet in line.items() if begin <= s <= last} for line in (a, b)]
    answer = {name: sorted(hosts) for name, hosts in senders.items()}
    print(json.dumps({**answer, "packets": len(within[0]), "same": within[0] == within[1]}))


main(sys.argv[1], float(sys.argv[2]))
