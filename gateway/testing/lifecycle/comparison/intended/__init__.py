"""The intended differences from the last release, each with its right result. ../README.md has an example."""

from comparison.differences import Intended

INTENDED: list[Intended] = []
