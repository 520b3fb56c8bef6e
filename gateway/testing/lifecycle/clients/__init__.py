"""Clients of the public interfaces. They share no code with the exchange.

`fix` and `sbe` implement `session`; `rest` and `admin` use `transport`; `feed` builds order books.
"""
