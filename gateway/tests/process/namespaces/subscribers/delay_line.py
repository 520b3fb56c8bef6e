"""Passes all frames between two interfaces after a delay, until standard input ends.

delay_line.py INTERFACE INTERFACE MILLISECONDS
"""

import collections
import select
import socket
import sys
import time

ALL_PROTOCOLS = 3
SO_RCVBUFFORCE = 33


def open_end(interface):
    end = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
    end.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 8 << 20)
    end.bind((interface, ALL_PROTOCOLS))
    return end


first, second = map(open_end, sys.argv[1:3])
opposite = {first: second, second: first}
delay_s = float(sys.argv[3]) / 1000
queue = collections.deque()
while True:
    timeout = max(0, queue[0][0] - time.monotonic()) if queue else None
    ready = select.select([first, second, sys.stdin], [], [], timeout)[0]
    if sys.stdin in ready:
        break
    for end in ready:
        queue.append((time.monotonic() + delay_s, opposite[end], end.recv(2048)))
    while queue and queue[0][0] <= time.monotonic():
        _, end, frame = queue.popleft()
        end.send(frame)
