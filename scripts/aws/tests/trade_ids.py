"""Makes the agent's test trade for `promoted.py`, and prints the ids that the member has seen.

trade_ids.py HOST PARTITION
"""

import json
import sys
from unittest import mock

from agent import trade

TAGS = {"17": "ExecID", "37": "OrderID", "527": "trade id"}
seen: set[str] = set()


class RecordingSession(trade.Session):
    def expect(self, wanted: dict[str, str]) -> dict[str, str]:
        message = super().expect(wanted)
        seen.update(f"{message['55']}: {name} {message[tag]}" for tag, name in TAGS.items() if tag in message)
        return message


if __name__ == "__main__":
    with mock.patch.object(trade, "Session", RecordingSession):
        trade.test_trade(sys.argv[1], 9001, int(sys.argv[2]))
    print(json.dumps(sorted(seen)))
