"""Exceptions. A wrong argument raises `TypeError` or `ValueError`; a rejected order is a report."""


class Error(Exception):
    """The base of this package's exceptions."""


class DisconnectedError(Error, ConnectionError):
    """There is no connection, and the request was not queued; or the venue has not responded in time."""


class RejectedError(Error):
    """The venue rejects the session, a query or a cancel, and another attempt would not help."""


class SystemCallError(Error, OSError):
    """A call of the operating system has failed."""


class InternalError(Error):
    """A bug in the library. Close the session or feed."""


class ClosedError(Error):
    """The session or feed is closed."""
