"""Points clients at the address in the first argument."""

import re
import sys
from pathlib import Path

HOST = sys.argv[1]
HTTP, STREAMS = f"http://{HOST}", f"ws://{HOST}"
PATIENCE = 30
MANUAL = Path(__file__).resolve().parents[6] / "docs/web.md"


def configure_python_binance() -> None:
    """Runs the manual's settings, with this host's address."""
    [settings] = re.findall(r"(?s)```python\n(from binance .*?)```", MANUAL.read_text())
    exec(settings.replace("127.0.0.1:8080", HOST), {})


def here(exchange):
    """Every address of the exchange becomes this host, so that nothing else can be asked."""

    def moved(urls):
        if isinstance(urls, dict):
            return {name: moved(url) for name, url in urls.items()}
        path = "/" + urls.split("://", 1)[-1].partition("/")[2]
        return (STREAMS if urls.startswith("ws") else HTTP) + path.rstrip("/")

    exchange.urls["api"] = moved(exchange.urls["api"])
    return exchange
