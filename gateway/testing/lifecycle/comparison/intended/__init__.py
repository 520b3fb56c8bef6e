"""The intended differences from earlier releases, each with its right result. ../README.md has an example."""

from comparison.differences import Intended
from comparison.intended import auctions, cancels, deep_book, funds

INTENDED: list[Intended] = [*auctions.ENTRIES, *deep_book.ENTRIES, *cancels.ENTRIES, *funds.ENTRIES]
