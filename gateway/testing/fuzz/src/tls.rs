//! Whatever a TLS client sends, the venue reads only what it has encrypted, and serves the next client.
//!
//! Random bytes never get past a handshake, so the input is a script for a real client: see [`Step`].
#![allow(clippy::unwrap_used, reason = "a test")]

use net::stream::sim::{Delivery, SimClient, SimNet};
use net::stream::tls::TlsTransport;
use net::stream::tls::certificates::{CertificateFiles, Certificates};
use net::{Close, ConnId, NetEvent, StreamTransport, TransportLimits};
use rustls::crypto::aws_lc_rs;
use rustls::pki_types::ServerName;
use rustls::version::{TLS12, TLS13};
use rustls::{ClientConfig, ClientConnection, RootCertStore, SupportedProtocolVersion};
use std::cell::RefCell;
use std::io::Write;
use std::sync::Arc;
use std::time::{Duration, Instant};

const STEPS_MAX: usize = 24;
const GREETING: &[u8] = b"next";
const SERVICE_TIMEOUT: Duration = Duration::from_secs(60);

/// Two bytes of the input: the kind, and a size or value.
#[derive(Clone, Copy, Debug)]
pub enum Step {
    /// Sends all that earlier steps have written, at once, and reads the response.
    Exchange,
    /// Writes 32 times as many bytes of application data.
    Data(u8),
    /// Writes a close_notify.
    CloseNotify,
    /// Writes a key update, in TLS 1.3.
    KeyUpdate,
    /// Writes 32 times as many zeros, outside TLS.
    Zeros(u8),
    /// Writes this byte outside TLS.
    Byte(u8),
    /// Inverts the written byte at this distance from the end.
    Invert(u8),
}

/// Plays a script. Its first byte chooses the version.
pub fn session(data: &[u8]) -> usize {
    let Some((version, script)) = data.split_first() else { return 0 };
    let step = |&[kind, value]: &[u8; 2]| match kind % 10 {
        0 | 1 => Step::Data(value),
        2 => Step::CloseNotify,
        3 => Step::KeyUpdate,
        4 => Step::Zeros(value),
        5 => Step::Byte(value),
        6 => Step::Invert(value),
        _ => Step::Exchange,
    };
    let steps = Vec::from_iter(script.as_chunks().0.iter().take(STEPS_MAX).map(step));
    play(if version % 2 == 0 { &TLS13 } else { &TLS12 }, &steps)
}

/// Returns the number of bytes that the venue has decrypted.
pub fn play(version: &'static SupportedProtocolVersion, steps: &[Step]) -> usize {
    thread_local!(static VENUE: RefCell<Venue> = RefCell::new(Venue::open()));
    VENUE.with_borrow_mut(|venue| {
        let mut client = venue.connect(version);
        let mut written = Vec::new();
        for step in steps.iter().chain([&Step::Exchange]) {
            client.collect();
            match *step {
                Step::Exchange => {
                    client.send(&venue.net);
                    venue.serve_next_client();
                    client.receive(&venue.net);
                }
                Step::Data(size) => {
                    let bytes = vec![size; usize::from(size) * 32];
                    let taken = client.tls.writer().write(&bytes).unwrap_or(0);
                    written.extend_from_slice(&bytes[..taken]);
                }
                Step::CloseNotify => {
                    client.tls.send_close_notify();
                    client.has_closed = true;
                }
                Step::KeyUpdate => _ = client.tls.refresh_traffic_keys(),
                Step::Zeros(size) => client.unsent.extend(vec![0; usize::from(size) * 32]),
                Step::Byte(byte) => client.unsent.push(byte),
                Step::Invert(distance) => {
                    if let Some(byte) = client.unsent.iter_mut().nth_back(distance.into()) {
                        *byte = !*byte;
                    }
                }
            }
        }
        let read = venue.disconnect(&client);
        assert!(written.starts_with(&read), "the venue has read what nobody encrypted");
        read.len()
    })
}

struct Client {
    link: SimClient,
    conn: ConnId,
    tls: ClientConnection,
    unsent: Vec<u8>,
    /// The client has sent a close_notify, and reads nothing more. Bad input would make rustls send
    /// another alert, which fails one of its debug assertions.
    has_closed: bool,
}

impl Client {
    fn collect(&mut self) {
        while self.tls.wants_write() {
            self.tls.write_tls(&mut self.unsent).expect("a vector takes all bytes");
        }
    }

    fn send(&mut self, net: &SimNet) {
        self.collect();
        let sent = net.client_send(self.link, &self.unsent);
        self.unsent.drain(..sent);
    }

    fn receive(&mut self, net: &SimNet) {
        let bytes = net.client_recv(self.link);
        let mut rest = bytes.as_slice();
        while !self.has_closed && self.tls.wants_read() && !rest.is_empty() {
            if self.tls.read_tls(&mut rest).is_err() || self.tls.process_new_packets().is_err() {
                return;
            }
        }
    }
}

struct Venue {
    net: SimNet,
    transport: TlsTransport,
    roots: RootCertStore,
    accepted: Option<ConnId>,
    /// The decrypted bytes of each slot.
    read: Vec<Vec<u8>>,
}

impl Venue {
    fn open() -> Self {
        let own = rcgen::generate_simple_self_signed(["venue".to_owned()]).unwrap();
        let folder =
            std::env::temp_dir().join(format!("tls-fuzz-{:x?}", own.cert.der().last_chunk::<8>()));
        let certificate = folder.join("venue.crt");
        let key = folder.join("venue.key");
        std::fs::create_dir_all(&folder).unwrap();
        std::fs::write(&certificate, own.cert.pem()).unwrap();
        std::fs::write(&key, own.signing_key.serialize_pem()).unwrap();
        let certificates =
            Certificates::load(CertificateFiles { certificate, key, client_ca: None });
        std::fs::remove_dir_all(folder).unwrap();
        let mut roots = RootCertStore::empty();
        roots.add(own.cert.der().clone()).unwrap();

        let limits = TransportLimits { connections_max: 4, ..TransportLimits::default() };
        let net = SimNet::new(1);
        net.set_delivery(Delivery::Immediate);
        let inner = Box::new(net.transport(limits).unwrap());
        let mut transport = TlsTransport::new(inner, limits, 0, certificates.unwrap());
        transport.listen(([127, 0, 0, 1], 0).into()).unwrap();
        let read = vec![Vec::new(); limits.connections_max.into()];
        Self { net, transport, roots, accepted: None, read }
    }

    fn connect(&mut self, version: &'static SupportedProtocolVersion) -> Client {
        let config = ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
            .with_protocol_versions(&[version])
            .unwrap()
            .with_root_certificates(self.roots.clone())
            .with_no_client_auth();
        let name = ServerName::try_from("venue").unwrap();
        let tls = ClientConnection::new(Arc::new(config), name).unwrap();
        let link = self.net.connect(0).expect("the venue listens");
        let conn = loop {
            self.turn();
            if let Some(conn) = self.accepted.take() {
                break conn;
            }
        };
        Client { link, conn, tls, unsent: Vec::new(), has_closed: false }
    }

    /// Returns what the venue has decrypted from the client.
    fn disconnect(&mut self, client: &Client) -> Vec<u8> {
        self.transport.close(client.conn, Close::Now);
        self.net.client_reset(client.link);
        std::mem::take(&mut self.read[usize::from(client.conn.slot)])
    }

    /// Handshakes are served in order, so this also waits for the scripted client's last step.
    fn serve_next_client(&mut self) {
        let mut client = self.connect(&TLS13);
        client.tls.writer().write_all(GREETING).unwrap();
        let begun = Instant::now();
        while self.read[usize::from(client.conn.slot)] != GREETING {
            assert!(begun.elapsed() < SERVICE_TIMEOUT, "the next client is not served");
            client.send(&self.net);
            self.turn();
            client.receive(&self.net);
            std::thread::yield_now();
        }
        self.disconnect(&client);
    }

    fn turn(&mut self) {
        let mut events = Vec::with_capacity(16);
        self.net.advance(Duration::from_millis(1));
        self.transport.poll(&mut events);
        for event in events {
            if let NetEvent::Accepted { conn, .. } = event {
                self.accepted = Some(conn);
            }
            let NetEvent::Readable { conn } = event else { continue };
            let bytes = self.transport.received(conn).to_vec();
            self.transport.consume(conn, bytes.len());
            self.read[usize::from(conn.slot)].extend(bytes);
        }
        self.transport.flush();
    }
}
