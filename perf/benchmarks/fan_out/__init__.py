"""Market data with many subscribers: the age of trades, losses, and the cost to the serving thread.

venue.py        the venue, its serving thread and its load
subscribers.py  the subscribers' sockets, and the kernel's times of arrival
wire.py         requests, and the parsers of the feed, its history and FIX
delivery.py     compares what arrived with what was published
trial.py        one measurement of one build
search.py       the highest rate that subscribers follow
report.py       alternates between the builds, and makes the tables
block.py        the table of the page
"""
