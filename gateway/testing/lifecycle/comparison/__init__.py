"""Compares what two releases of the server send to their clients. See README.md.

`scripts/` say what happens. `stage` plays a script on a `venue`, through `members` and `subscriber`,
and returns a `transcript`. `differences` compares two transcripts, with the list in `intended`.
"""
