"""The parts of `damage-files`.

`samples.py` builds data directories with `server.py` and `members.py`, and `files.py` damages them.
`verdict.py` judges the venue that starts from one, and `scenarios.py` has the cases with several steps.
"""
