"""Runs asyncio tests on the standard loop and on uvloop."""

from __future__ import annotations

import asyncio
import functools
import unittest
from collections.abc import Awaitable, Callable

import uvloop
from venue import TIMEOUT_S


def on_both_loops(test: Callable[..., Awaitable[None]]) -> Callable[..., None]:
    """An exception in a callback of the loop also fails the test."""

    async def run_checked(case: unittest.TestCase) -> None:
        errors = []
        asyncio.get_running_loop().set_exception_handler(lambda _, context: errors.append(context))
        await asyncio.wait_for(test(case), TIMEOUT_S)
        case.assertEqual(errors, [])

    @functools.wraps(test)
    def run(case: unittest.TestCase) -> None:
        for module in asyncio, uvloop:
            with case.subTest(loop=module.__name__):
                module.run(run_checked(case))

    return run


async def until(condition: Callable[[], object]) -> None:
    while not condition():
        await asyncio.sleep(0.01)
