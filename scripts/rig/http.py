"""HTTP requests that never use a proxy."""

import urllib.request


def http_get(port: int, path: str, address: str = "127.0.0.1", *, timeout_s: float | None = None) -> bytes:
    """The body of a response. An error status raises OSError."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(f"http://{address}:{port}{path}", timeout=timeout_s) as response:
        return bytes(response.read())
