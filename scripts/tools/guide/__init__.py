"""Plays the examples of docs/guide against real venues, for scripts/tools/test-guide.

`page` reads a page into steps, and `player` executes them. `venues` starts the servers. `fix` and
`feed` are the clients, and `expect` has the comparisons and waits that all of them share.
"""

from pathlib import Path

DOCS = Path(__file__).resolve().parents[3] / "docs"
# These pages are shell sessions, which scripts/tools/test-tutorial runs instead.
SHELL_PAGES = [DOCS / "tutorial.md", DOCS / "guide/launch.md", DOCS / "guide/run.md", DOCS / "guide/cluster.md"]
SHELL_PAGES += [DOCS / "benchmarks.md"]
