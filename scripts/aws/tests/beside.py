"""The hosts beside the exchange: those of records.yaml and second-region.yaml boot and do their work.

PostgreSQL and Redis stand in for Aurora and Valkey, with certificates of two authorities: one that everybody knows, and
one that signs databases, as at AWS.
"""

from __future__ import annotations

import contextlib
import functools
import http.server
import os
import shutil
import ssl
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from machines import SERVICES, Host, run, succeeds, wait

TRUST_STORE = "truststore.pki.rds.amazonaws.com"
DATABASE, CACHE = "database.test", "cache.test"
ARCHIVE = "archive"
LOGIN = "p" * 40
"""Password of the database."""
KNOWN = {
    "Database.Endpoint.Address": DATABASE,
    "Cache.PrimaryEndPoint.Address": CACHE,
    "Archive": ARCHIVE,
    "DatabaseLogin": "database-login",
}
"""What the stacks of the records know of each other."""


def certify(folder: Path, authority: str, name: str) -> None:
    """A key and a certificate for a name, signed by an authority that is made when it is first needed."""
    request = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "30"]
    if not (folder / f"{authority}.pem").exists():
        files = ["-keyout", f"{folder}/{authority}.key", "-out", f"{folder}/{authority}.pem"]
        run(*request, "-subj", f"/CN={authority}", *files, stderr=subprocess.DEVNULL)
    files = ["-keyout", f"{folder}/{name}.key", "-out", f"{folder}/{name}.pem"]
    signed = ["-CA", f"{folder}/{authority}.pem", "-CAkey", f"{folder}/{authority}.key"]
    more = ["-addext", f"subjectAltName=DNS:{name}", "-addext", "basicConstraints=CA:FALSE"]
    run(*request, "-subj", f"/CN={name}", *more, *signed, *files, stderr=subprocess.DEVNULL)


def prepare(work: Path) -> None:
    """Gives the image of Debian the names and the authority that it finds at AWS."""
    certificates = work / "certificates"
    certificates.mkdir()
    for authority, name in [("public", TRUST_STORE), ("public", CACHE), ("databases", DATABASE)]:
        certify(certificates, authority, name)
    root, known = work / "debian", (certificates / "public.pem").read_text()
    (root / "usr/local/share/ca-certificates/public.crt").write_text(known)
    with (root / "etc/ssl/certs/ca-certificates.crt").open("a") as bundle:
        bundle.write(known)
    with (root / "etc/hosts").open("a") as hosts:
        hosts.write(f"{SERVICES} {TRUST_STORE} {DATABASE} {CACHE}\n")
    # On EC2 the recorder asks the host for its role, and finds S3 by its region.
    unit = root / "etc/systemd/system/portcullis-records.service.d"
    unit.mkdir(parents=True)
    keys = "AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=test AWS_ALLOW_HTTP=true"
    (unit / "test.conf").write_text(f"[Service]\nEnvironment={keys} AWS_ENDPOINT_URL=http://{SERVICES}:5000\n")


def trust_store(certificates: Path) -> None:
    """Serves the certificates that sign databases. Runs in the namespace of the services until it is ended."""
    place = certificates / "served/global"
    place.mkdir(parents=True)
    shutil.copy(certificates / "databases.pem", place / "global-bundle.pem")
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=str(place.parent))
    server = http.server.HTTPServer((SERVICES, 443), handler)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificates / f"{TRUST_STORE}.pem", certificates / f"{TRUST_STORE}.key")
    server.socket = context.wrap_socket(server.socket, server_side=True)
    server.serve_forever()


class Database:
    """PostgreSQL as Aurora is: with TLS and a password."""

    def __init__(self, inside: list[str], certificates: Path) -> None:
        self.inside = inside
        self.folder = Path(tempfile.mkdtemp(prefix="portcullis-aws-", dir=os.environ.get("PORTCULLIS_SCRATCH")))
        programs = max(Path("/usr/lib/postgresql").iterdir()) / "bin"
        (self.folder / "password").write_text(LOGIN)
        for kind in ["pem", "key"]:
            shutil.copy(certificates / f"{DATABASE}.{kind}", self.folder / kind)
        (self.folder / "key").chmod(0o600)
        run("chown", "-R", "postgres:postgres", self.folder)
        as_postgres = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]
        data = self.folder / "data"
        options = ["--username=portcullis", f"--pwfile={self.folder}/password", "--auth=scram-sha-256", "--no-sync"]
        run(*as_postgres, programs / "initdb", *options, "-D", data)
        with (data / "pg_hba.conf").open("a") as access:
            access.write("hostssl all all 0.0.0.0/0 scram-sha-256\n")
        settings = {"listen_addresses": SERVICES, "unix_socket_directories": "", "ssl": "on"}
        settings |= {"ssl_cert_file": f"{self.folder}/pem", "ssl_key_file": f"{self.folder}/key"}
        words = [word for name, value in settings.items() for word in ("-c", f"{name}={value}")]
        command = [*inside, *as_postgres, str(programs / "postgres"), "-D", str(data), *words]
        self.server = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        wait("PostgreSQL answers", lambda: self.ask("SELECT 1", "postgres") == "1")
        self.ask("CREATE DATABASE portcullis", "postgres")

    def ask(self, sql: str, database: str = "portcullis") -> str:
        """The first value of the answer; empty: there is none."""
        place = f"postgres://portcullis:{LOGIN}@{SERVICES}/{database}?sslmode=require"
        with contextlib.suppress(subprocess.CalledProcessError):
            return run(*self.inside, "psql", place, "-qtAc", sql, stderr=subprocess.DEVNULL).strip()
        return ""

    def close(self) -> None:
        self.server.terminate()
        self.server.wait()
        shutil.rmtree(self.folder, ignore_errors=True)


@contextlib.contextmanager
def stores(inside: list[str], work: Path, aws: list[str]) -> Iterator[Database]:
    """All that records.yaml makes beside its host."""
    certificates = work / "certificates"
    run(*aws, "s3", "mb", f"s3://{ARCHIVE}")
    run(*aws, "secretsmanager", "create-secret", "--name", KNOWN["DatabaseLogin"], "--secret-string", LOGIN)
    tls = ["--tls-port", "6379", "--port", "0", "--tls-auth-clients", "no", "--bind", SERVICES, "--save", ""]
    tls += ["--tls-cert-file", str(certificates / f"{CACHE}.pem"), "--tls-key-file", str(certificates / f"{CACHE}.key")]
    tls += ["--tls-ca-cert-file", str(certificates / "public.pem")]
    serve = f"import beside, pathlib; beside.trust_store(pathlib.Path({str(certificates)!r}))"
    quiet: dict[str, Any] = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
    beside = [["redis-server", *tls], ["python3", "-c", serve]]
    folder = os.environ | {"PYTHONPATH": str(Path(__file__).parent)}
    servers = [subprocess.Popen([*inside, *command], env=folder, **quiet) for command in beside]
    database = Database(inside, certificates)
    try:
        yield database
    finally:
        database.close()
        for server in servers:
            server.terminate()
            server.wait()


def check_records(database: Database, aws: list[str], trades: int) -> None:
    """Aurora has every confirmed trade, and the archive has files."""

    def recorded() -> int:
        return int(database.ask("SELECT count(*) FROM trades") or 0)

    took = wait("the records have every trade", lambda: recorded() >= trades, 90, interval_s=1)
    print(f"the host of the records has every trade in Aurora's place after another {took:.0f} s")
    wait("the archive has files", lambda: succeeds(*aws, "s3", "ls", f"s3://{ARCHIVE}/venue"), 90, interval_s=3)


def check_second_region(follower: Host, orders: int) -> None:
    """The copy of the log has everything, and is whole: the drill begins like this."""

    def copied() -> int:
        with contextlib.suppress(subprocess.CalledProcessError, OSError):
            return follower.inside("portcullis", "journal", "dump", "/var/lib/portcullis").count("NewOrder")
        return 0

    wait("the second region has every order", lambda: copied() >= orders)
    follower.inside("systemctl", "stop", "portcullis-follow")
    follower.inside("portcullis", "journal", "verify", "/var/lib/portcullis")
    print(f"the second region has a whole log with {copied()} orders")
