//! The suite over TLS: the transport on mio inside `TlsTransport`, and clients with rustls.

use std::io::{ErrorKind, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpStream};
use std::sync::Arc;
use std::time::Duration;

use net::stream::tls::TlsTransport;
use net::stream::tls::certificates::{CertificateFiles, Certificates};
use net::{StreamTransport, TransportKind, TransportLimits};
use rustls::pki_types::ServerName;
use rustls::{ClientConfig, ClientConnection, RootCertStore};
use testkit::scratch;

use crate::transport::rigs::{Rig, Seen};

pub(crate) struct TlsRig {
    transport: TlsTransport,
    address: SocketAddr,
    config: Arc<ClientConfig>,
}

/// A client that never blocks.
pub(crate) struct TlsClient {
    socket: TcpStream,
    tls: ClientConnection,
    seen: Seen,
}

/// TLS over each back end.
pub(crate) fn over(kind: TransportKind) -> impl FnOnce(TransportLimits) -> TlsRig {
    over_at(kind, "127.0.0.1:0".parse().unwrap())
}

pub(crate) fn over_at(
    kind: TransportKind,
    at: SocketAddr,
) -> impl FnOnce(TransportLimits) -> TlsRig {
    move |limits| {
        let own = rcgen::generate_simple_self_signed(["venue".to_owned()]).unwrap();
        let folder = scratch("tls");
        let (certificate, key) = (folder.join("venue.crt"), folder.join("venue.key"));
        std::fs::write(&certificate, own.cert.pem()).unwrap();
        std::fs::write(&key, own.signing_key.serialize_pem()).unwrap();
        let files = CertificateFiles { certificate, key, client_ca: None };
        let certificates = Certificates::load(files).unwrap();
        std::fs::remove_dir_all(folder).unwrap();

        let (inner, fallback) = net::open(kind, limits).unwrap();
        assert_eq!(fallback, None);
        let mut transport = TlsTransport::new(inner, limits, 0, certificates);
        if kind != TransportKind::Xdp {
            transport
                .enable_timestamps(net::stream::timestamps::TimestampSource::Software)
                .unwrap();
        }
        let address = transport.listen(at).unwrap();
        let mut roots = RootCertStore::empty();
        roots.add(own.cert.der().clone()).unwrap();
        let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
        let config = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_root_certificates(roots)
            .with_no_client_auth();
        TlsRig { transport, address, config: Arc::new(config) }
    }
}

impl TlsClient {
    /// Passes encrypted bytes to and from the socket.
    fn pump(&mut self) {
        while self.tls.wants_write() {
            match self.tls.write_tls(&mut self.socket) {
                Ok(_) => {}
                Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                Err(_) => break, // Reading says how the connection has ended.
            }
        }
    }

    fn take(&mut self) {
        match self.tls.read_tls(&mut self.socket) {
            Ok(0) if self.seen == Seen::Open => self.seen = Seen::Eof,
            Ok(_) => {
                self.tls.process_new_packets().unwrap();
            }
            Err(error) if error.kind() == ErrorKind::ConnectionReset => self.seen = Seen::Reset,
            Err(_) => {} // It would block, or what came before must be read first.
        }
    }
}

impl Rig for TlsRig {
    const REAL: bool = true;
    type Client = TlsClient;

    fn transport(&mut self) -> &mut dyn StreamTransport {
        &mut self.transport
    }

    fn connect(&mut self) -> Option<TlsClient> {
        let socket = super::xdp::connect(&mut self.transport, self.address)?;
        socket.set_nonblocking(true).unwrap();
        socket.set_nodelay(true).unwrap();
        let name = ServerName::try_from("venue").unwrap();
        let mut tls = ClientConnection::new(Arc::clone(&self.config), name).unwrap();
        tls.set_buffer_limit(Some(64 << 10));
        let mut client = TlsClient { socket, tls, seen: Seen::Open };
        client.pump();
        Some(client)
    }

    fn send(&mut self, client: &mut TlsClient, bytes: &[u8]) -> usize {
        client.pump();
        if client.tls.is_handshaking() {
            client.take();
            client.pump();
            return 0;
        }
        if client.tls.wants_write() {
            return 0;
        }
        let sent = client.tls.writer().write(bytes).unwrap();
        client.pump();
        sent
    }

    fn recv(&mut self, client: &mut TlsClient, into: &mut Vec<u8>) -> Seen {
        let mut piece = [0; 4096];
        loop {
            client.take();
            client.pump();
            match client.tls.reader().read(&mut piece) {
                Ok(0) => return Seen::Eof,
                Ok(bytes) => into.extend_from_slice(&piece[..bytes]),
                Err(_) => return client.seen,
            }
        }
    }

    fn finish(&mut self, client: &mut TlsClient) {
        client.tls.send_close_notify();
        client.pump();
        client.socket.shutdown(Shutdown::Write).unwrap();
    }

    fn reset(&mut self, client: TlsClient) {
        socket2::SockRef::from(&client.socket).set_linger(Some(Duration::ZERO)).unwrap();
    }
}
