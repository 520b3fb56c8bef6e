"""The TLS options of a session."""

from __future__ import annotations

import os
from dataclasses import dataclass


@dataclass(frozen=True)
class Tls:
    """The files are PEM. Without `ca_file`, the system's roots are trusted.

    `server_name` is the name in the venue's certificate; the default is that of each host. `certificate_file` and
    `key_file` are for a venue that requires a client certificate.
    """

    ca_file: str | os.PathLike[str] | None = None
    server_name: str | None = None
    certificate_file: str | os.PathLike[str] | None = None
    key_file: str | os.PathLike[str] | None = None
