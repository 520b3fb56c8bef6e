"""A first trade on the demo venue: python first_trade.py [HOST:PORT ...]"""

import sys

from portcullis import ReportKind, Session, Side

hosts = sys.argv[1:] or ["127.0.0.1:9002"]
with Session(hosts, "BINARY1", hmac_key="binary1") as maker, Session(hosts, "BINARY2", hmac_key="binary2") as taker:
    maker.new_order("ACME", Side.SELL, quantity=5, price="100.25")
    taker.new_order("ACME", Side.BUY, quantity=5, price="100.25")
    for report in taker:
        if report.kind == ReportKind.TRADE:
            print(f"{report.last_quantity} {report.symbol} traded at {report.last_price}")
            break
        if report.reason:
            sys.exit(f"{report.kind.name}: {report.reason}")
