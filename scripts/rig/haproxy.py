"""The manual's example of a load balancer in front of two web gateways."""

import re

from . import ROOT
from .configuration import with_replacements

EXAMPLE = ROOT / "docs/examples/haproxy.cfg"


def haproxy_configuration(port: int, first_gateway: str, second_gateway: str, *, connections_max: int) -> str:
    """Only the example's addresses change."""
    addresses = {"*:80": f"127.0.0.1:{port}", "10.0.0.5:8080": first_gateway, "10.0.0.6:8080": second_gateway}
    text = with_replacements(EXAMPLE.read_text(), {re.escape(shown): address for shown, address in addresses.items()})
    # By default, haproxy allocates memory for the whole limit of open files.
    return f"global\n    maxconn {connections_max}\n{text}"
