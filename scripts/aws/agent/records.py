"""Role: the recorder. Nothing on this host is lost with it."""

import json
import tomllib
import urllib.request
from pathlib import Path
from typing import Any

from .configuration import LOG_PORT, Table, to_toml
from .release import Release
from .system import check_running, download, require, retry, run, secret, settings, wait, write, write_unit

UNIT = "portcullis-records"
CREDENTIALS = f"file:/run/credentials/{UNIT}.service"
AUTHORITIES = "/etc/ssl/rds.pem"
PORT, DATABASE_PORT, CACHE_PORT = 9007, 5432, 6379
INHERITED_SHARED_TOPICS = "hosts/shared-topics"
"""`yes` or `no`, in the files bucket, where it outlives this host. `deploy` writes it once."""
READER = """
SELECT 'CREATE ROLE reader' WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = 'reader') \\gexec
\\getenv password READER_PASSWORD
ALTER ROLE reader LOGIN PASSWORD :'password';
GRANT SELECT ON ALL TABLES IN SCHEMA public TO reader;
ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT SELECT ON TABLES TO reader;
"""
"""The user of the web gateway and of queries."""
READER_OF_PARTITIONS = """
ALTER DEFAULT PRIVILEGES GRANT USAGE ON SCHEMAS TO reader;
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO reader;
"""
"""For the schemas that the recorder then creates: `p2`, …, and `venue`."""


def prepare() -> None:
    require("psql", "postgresql-client")
    bundle = "https://truststore.pki.rds.amazonaws.com/global/global-bundle.pem"  # AWS signs its databases itself.
    retry("curl", "-fsS", "--output", AUTHORITIES, bundle)
    write_unit(
        f"{UNIT}.service.d/region.conf", f"[Service]\nEnvironment=AWS_REGION={settings()['AWS_DEFAULT_REGION']}\n"
    )
    script = READER + (READER_OF_PARTITIONS if further_partitions(settings()) else "")
    retry(*psql(), env=login() | {"READER_PASSWORD": secret(settings()["READER_LOGIN"])}, stdin=script)


def install(release: Release) -> None:
    known = settings()
    release.stage()
    release.install_package()
    write("/etc/portcullis/keys/log-read", secret(known["READ_KEY"]), 0o600)
    write("/etc/portcullis/keys/database", address(f":{secret(known['DATABASE_LOGIN'])}"), 0o600)
    if known["KAFKA_LOGIN"]:
        write("/etc/portcullis/keys/kafka", json.loads(secret(known["KAFKA_LOGIN"]))["password"], 0o600)
    write("/etc/portcullis/records.toml", to_toml(configuration(known, wants_shared_topics(known))))


def wants_shared_topics(known: dict[str, str]) -> bool:
    if not known["KAFKA"]:
        return False
    return (known.get("SHARED_TOPICS") or download(INHERITED_SHARED_TOPICS).strip()) == "yes"


def configuration(known: dict[str, str], shared_topics: bool = False) -> Table:
    stores: list[Table] = [
        {"name": "aurora", "postgres": f"{CREDENTIALS}/key_database", "keep_days": int(known["DAYS"])},
        {"name": "valkey", "redis": f"rediss://{known['CACHE']}:{CACHE_PORT}"},
        {"name": "archive", "archive": f"s3://{known['ARCHIVE']}/venue"},
    ]
    if known["KAFKA"]:
        brokers, options = known["KAFKA"], {"security.protocol": "ssl"}
        if known["KAFKA_LOGIN"]:
            brokers = brokers.replace(":9094", ":9096")  # MSK's ports for TLS alone, and for SCRAM.
            options = {"security.protocol": "sasl_ssl", "sasl.mechanism": "SCRAM-SHA-512"}
            options |= {"sasl.username": "recorder", "sasl.password": f"{CREDENTIALS}/key_kafka"}
        kafka: Table = {"name": "kafka", "kafka": brokers, "kafka_settings": options}
        if shared_topics:  # The pipes and Redshift do not read a partition's own topics.
            kafka["shared_topics"] = True
        stores.append(kafka)
    venue = {"hosts": log_streams(known["HOSTS"]), "key": f"{CREDENTIALS}/key_log"}
    recorder = {"data": "/var/lib/portcullis-records", "listen": f"0.0.0.0:{PORT}", "venue": venue, "store": stores}
    return recorder | ({"partition": tables} if (tables := further_partitions(known)) else {})


def further_partitions(known: dict[str, str]) -> list[Table]:
    present = [hosts for hosts in known.get("PARTITION_HOSTS", "").split() if hosts.strip(",")]
    return [{"number": number, "hosts": log_streams(hosts)} for number, hosts in enumerate(present, 2)]


def log_streams(hosts: str) -> list[str]:
    return [f"{host}:{LOG_PORT}" for host in hosts.split(",")]


def start() -> None:
    """A store that is down or catching up does not fail the boot: alarms and `deploy verify` report that."""
    run("systemctl", "enable", "--quiet", "--now", UNIT)
    wait("the recorder reaches the exchange", has_reached_venue, 300)


def has_reached_venue() -> bool:
    check_running(UNIT)
    try:
        return any(store["venueUp"] for store in json.loads(get("status")))
    except OSError:
        return False


def installed_configuration() -> Table:
    return tomllib.loads(Path(settings()["ETC"], "records.toml").read_text())


def get(path: str) -> str:
    port = installed_configuration()["listen"].rpartition(":")[2]
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/{path}", timeout=10) as response:
        return str(response.read().decode())


def address(password: str = "") -> str:
    place = f"{settings()['DATABASE']}:{DATABASE_PORT}"
    return f"postgres://portcullis{password}@{place}/portcullis?sslmode=verify-full&sslrootcert={AUTHORITIES}"


def psql() -> list[str]:
    return ["psql", "--no-psqlrc", "--quiet", "--tuples-only", "--no-align", "--set=ON_ERROR_STOP=1", address()]


def login() -> dict[str, str]:
    return {"PGPASSWORD": secret(settings()["DATABASE_LOGIN"]), "PGCONNECT_TIMEOUT": "20"}


def recorded(trade_id: int, symbol: str, partition: int = 1) -> dict[str, Any]:
    """What the database itself says about a trade, and what the recorder says about its stores."""
    table = "trades" if partition == 1 else f"p{partition}.trades"
    rows = run(*psql(), env=login(), stdin=f"SELECT symbol FROM {table} WHERE trade_id = {trade_id};")
    stores = json.loads(get("status"))
    return {"hasTrade": rows.split() == [symbol], "stores": stores, "sharedTopics": shares_topics(stores, partition)}


def shares_topics(stores: list[dict[str, Any]], partition: int) -> bool:
    """False if the recorder reports that a further partition writes only to its own topics."""
    subject = f"kafka-p{partition}: topics"
    return all(problem["subject"] != subject for store in stores for problem in store["problems"])
