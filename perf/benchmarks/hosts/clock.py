"""Measures how far another host's clock is ahead of this one's, over UDP. Runs on the hosts.

  clock.py serve ADDRESS        prints its port, and answers each datagram with the time
  clock.py probe ADDRESS PORT   prints the lowest and the highest possible offset in nanoseconds, as JSON

The other clock was read between the send and the receive. So each probe bounds the offset from both sides, whatever
the asymmetry of the path. Source: RFC 5905, section 8.
"""

import json
import socket
import struct
import sys
import time

PROBES = 200
PROBE = struct.Struct("<qq")


def serve(address: str) -> None:
    with socket.socket(type=socket.SOCK_DGRAM) as udp:
        udp.bind((address, 0))
        print(udp.getsockname()[1], flush=True)
        while True:
            request, peer = udp.recvfrom(PROBE.size)
            udp.sendto(request[:8] + struct.pack("<q", time.time_ns()), peer)


def probe(address: str, port: int) -> None:
    lows, highs = [], []
    with socket.socket(type=socket.SOCK_DGRAM) as udp:
        udp.settimeout(5)
        udp.connect((address, port))
        for _ in range(PROBES):
            udp.send(PROBE.pack(time.time_ns(), 0))
            response = udp.recv(PROBE.size)
            received_ns = time.time_ns()
            sent_ns, other_ns = PROBE.unpack(response)
            lows.append(other_ns - received_ns)
            highs.append(other_ns - sent_ns)
    print(json.dumps([max(lows), min(highs)]))


if __name__ == "__main__":
    if sys.argv[1] == "serve":
        serve(sys.argv[2])
    else:
        probe(sys.argv[2], int(sys.argv[3]))
