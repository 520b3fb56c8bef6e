"""The best prices of the demo venue, until Ctrl-C: python live_book.py [LINE_A LINE_B SNAPSHOT]"""

import sys

from portcullis import EventKind, Feed

groups = sys.argv[1:] or ["239.255.42.1:9101", "239.255.42.2:9102", "239.255.42.3:9103"]
with Feed(*groups, interface="127.0.0.1") as feed:
    for event in feed:
        if event.kind == EventKind.BOOK and (book := feed.book(event.symbol, depth=3)):
            bids = ", ".join(f"{level.quantity} @ {level.price}" for level in book.bids)
            asks = ", ".join(f"{level.quantity} @ {level.price}" for level in book.asks)
            print(f"{book.symbol} bids [{bids}] asks [{asks}]", flush=True)
