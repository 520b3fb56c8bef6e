"""Sessions over TLS, on a venue with wide frames."""

from __future__ import annotations

import contextlib
import os
import unittest
from pathlib import Path
from unittest import mock

from portcullis import Error, ReportKind, Session, Side, Tls
from venue import TIMEOUT_S, Host, expect, run

WIDE_FRAMES = (r"^wide_frames = false", "wide_frames = true")


def create_certificate(directory: Path, name: str, names: str) -> Path:
    """It is self-signed, and its key is beside it."""
    certificate = directory / f"{name}.crt"
    key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-keyout", key_of(certificate)]
    extensions = ["-addext", "basicConstraints=CA:FALSE", "-addext", f"subjectAltName={names}"]
    run("openssl", "req", "-x509", "-subj", f"/CN={name}", *key, *extensions, "-out", certificate)
    return certificate


def key_of(certificate: Path) -> Path:
    return certificate.with_suffix(".key")


class TlsVenue(unittest.TestCase):
    requires_certificate = False

    @classmethod
    def setUpClass(cls) -> None:
        host = Host("alone", WIDE_FRAMES)
        cls.address = f"{host.ip}:29012"
        cls.root = create_certificate(host.directory, "venue", f"DNS:venue.test,IP:{host.ip}")
        cls.member = create_certificate(host.directory, "member", "DNS:member.test")
        settings = f'[tls]\ncertificate = "{cls.root}"\nkey = "{key_of(cls.root)}"\nsbe = "{cls.address}"\n'
        if cls.requires_certificate:
            settings += f'client_ca = "{cls.member}"\n'
        stack = contextlib.ExitStack()
        cls.addClassCleanup(stack.close)
        stack.enter_context(host.running(settings=settings))

    def log_on(self, tls: Tls | bool, timeout: float = TIMEOUT_S) -> Session:
        return Session(self.address, "BINARY1", hmac_key="binary1", tls=tls, wide_frames=True, timeout=timeout)

    def assert_trades(self, tls: Tls | bool) -> None:
        with self.log_on(tls) as session:
            session.new_order("ACME", Side.BUY, 1, 1)
            expect(session, ReportKind.NEW)

    def assert_fails(self, tls: Tls | bool, cause: str) -> None:
        """A logon is tried until its timeout, and a busy machine may need a longer one to see the cause."""
        for timeout in 0.2, 2:
            with self.assertRaises(Error) as raised:
                self.log_on(tls, timeout)
            if cause in str(raised.exception):
                return
        self.assertRaisesRegex(Error, cause, self.log_on, tls, 20)


class ServerCertificate(TlsVenue):
    def test_a_given_root_is_trusted(self) -> None:
        self.assert_trades(Tls(ca_file=self.root))
        self.assert_trades(Tls(ca_file=str(self.root), server_name="venue.test"))

    def test_the_roots_of_the_system_are_trusted(self) -> None:
        with mock.patch.dict(os.environ, SSL_CERT_FILE=str(self.root)):
            self.assert_trades(True)

    def test_another_root_is_not_trusted(self) -> None:
        self.assert_fails(Tls(ca_file=self.member), "certificate")

    def test_another_name_is_not_accepted(self) -> None:
        self.assert_fails(Tls(ca_file=self.root, server_name="other.test"), "other.test")

    def test_a_plain_client_is_told_about_tls(self) -> None:
        self.assert_fails(False, "TLS")

    def test_a_missing_file_is_named(self) -> None:
        self.assertRaisesRegex(ValueError, "absent.crt", self.log_on, Tls(ca_file=self.root.with_name("absent.crt")))


class ClientCertificate(TlsVenue):
    requires_certificate = True

    def test_only_a_client_with_a_certificate_logs_on(self) -> None:
        self.assert_fails(Tls(ca_file=self.root), "Certificate")
        self.assert_trades(Tls(ca_file=self.root, certificate_file=self.member, key_file=key_of(self.member)))
