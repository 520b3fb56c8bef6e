"""The search for the highest rate that a venue sustains with a p99 of at most 10 ms.

../sustained.py measures latency at a fixed rate instead.

options.py  its options on the command line
search.py   its trials and their duration, for ../bisection.py
lag.py      the shadow engine's lag in the course of a run
verdict.py  whether a rate held, and what limited it
curve.py    latency against rate, and the highest rate within 1 ms
report.py   the tables
block.py    the page's block, with its plot
"""
