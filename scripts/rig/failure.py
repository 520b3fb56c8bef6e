"""How a test or a measurement fails."""


class Failure(Exception):
    """A program has not behaved as expected. The message says how."""


class Mismatch(Failure):
    """A server has responded, but not with the expected values."""


def require(condition: object, message: str) -> None:
    if not condition:
        raise Failure(message)
