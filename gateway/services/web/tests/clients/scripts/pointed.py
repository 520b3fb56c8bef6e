"""Points clients at the address in the first argument."""

import sys

HOST = sys.argv[1]
HTTP, STREAMS = f"http://{HOST}", f"ws://{HOST}"
PATIENCE = 30


def here(exchange):
    """Every address of the exchange becomes this host, so that nothing else can be asked."""

    def moved(urls):
        if isinstance(urls, dict):
            return {name: moved(url) for name, url in urls.items()}
        path = "/" + urls.split("://", 1)[-1].partition("/")[2]
        return (STREAMS if urls.startswith("ws") else HTTP) + path.rstrip("/")

    exchange.urls["api"] = moved(exchange.urls["api"])
    return exchange
