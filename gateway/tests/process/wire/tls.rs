//! Clients reach the venue over TLS: with OpenSSL's `s_client`, on all ports, with and without client
//! certificates, while certificates are replaced.

use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair, SanType,
    date_time_ymd,
};
use std::io::{BufReader, Read, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use testkit::fix::{Message, Reader, Route, now_ns};
use testkit::rig::{Setup, TRANSPORTS, Transport, URING};
use testkit::{scratch, wait_until};

/// An issuer, and the certificates that it has signed: PEM files in a folder.
struct Authority {
    folder: PathBuf,
    issuer: CertifiedIssuer<'static, KeyPair>,
}

impl Authority {
    fn new() -> Self {
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.distinguished_name.push(DnType::CommonName, "issuer");
        let issuer = CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap();
        let folder = scratch("certificates");
        std::fs::write(folder.join("ca.crt"), issuer.pem()).unwrap();
        Self { folder, issuer }
    }

    /// Writes `NAME.crt` and `NAME.key`, valid until the end of `year`.
    fn sign(&self, name: &str, year: i32) {
        let mut params = CertificateParams::new([name.to_owned()]).unwrap();
        params.subject_alt_names.push(SanType::IpAddress([127, 0, 0, 1].into()));
        (params.not_before, params.not_after) =
            (date_time_ymd(2000, 1, 1), date_time_ymd(year, 12, 31));
        let key = KeyPair::generate().unwrap();
        let signed = params.signed_by(&key, &self.issuer).unwrap();
        std::fs::write(self.path(&format!("{name}.crt")), signed.pem()).unwrap();
        std::fs::write(self.path(&format!("{name}.key")), key.serialize_pem()).unwrap();
    }

    fn path(&self, file: &str) -> PathBuf {
        self.folder.join(file)
    }

    /// The demo venue with these files of the folder.
    fn setup(&self, on: Transport, certificate: &str, key: &str) -> Setup {
        let setup = Setup::on(on).set("tls.certificate", self.path(certificate));
        let ports = ["tls.fix", "tls.sbe", "tls.fix_market_data"].into_iter();
        ports.fold(setup.set("tls.key", self.path(key)), |setup, port| {
            setup.set(port, "127.0.0.1:0")
        })
    }
}

impl Drop for Authority {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.folder);
    }
}

/// `openssl s_client`, which passes on what it is given.
struct Client {
    process: Child,
    input: ChildStdin,
    output: BufReader<ChildStdout>,
    reader: Reader,
    next_out: u64,
}

impl Client {
    fn connect(authority: &Authority, address: &str, options: &[&str]) -> Self {
        let mut process = Command::new("openssl")
            .args(["s_client", "-quiet", "-verify_return_error", "-connect", address, "-CAfile"])
            .arg(authority.path("ca.crt"))
            .args(options)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        let input = process.stdin.take().unwrap();
        let output = BufReader::new(process.stdout.take().unwrap());
        Self { process, input, output, reader: Reader::default(), next_out: 1 }
    }

    fn send(&mut self, kind: &str, fields: &str) {
        let route = Route::new("CLIENT1", "PORTCULLIS");
        let _ = self.input.write_all(&route.message(kind, self.next_out, now_ns(), fields));
        self.next_out += 1;
    }

    /// The next message; `None`: the connection has ended.
    fn receive(&mut self) -> Option<Message> {
        let mut piece = [0; 4096];
        loop {
            if let Some(message) = self.reader.message() {
                return Some(message);
            }
            match self.output.read(&mut piece).unwrap() {
                0 => return None,
                count => self.reader.push(&piece[..count]),
            }
        }
    }

    fn log_on(&mut self) -> Option<Message> {
        self.send("A", "98=0|108=60|141=Y|553=CLIENT1|554=client1|");
        self.receive()
    }
}

impl Drop for Client {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

#[test]
fn orders_and_market_data_go_over_tls() {
    if !testkit::tier::has_program("openssl") {
        return;
    }
    let authority = Authority::new();
    authority.sign("venue", 2999);
    for (on, version) in TRANSPORTS.into_iter().zip(["-tls1_2", "-tls1_3"].repeat(2)) {
        let venue = authority.setup(on, "venue.crt", "venue.key").start();
        let [fix, sbe, data] = venue.tls_addresses();
        let mut plain = venue.log_on("CLIENT2");
        let mut client = Client::connect(&authority, fix, &[version]);
        assert!(client.log_on().expect("a Logon").has("35=A"));
        for n in 0..200 {
            client.send("D", &format!("11=a{n}|55=ACME|54=1|60=NOW|38=1|40=2|44=10|"));
        }
        for n in 0..200 {
            assert!(client.receive().expect("a report").has(&format!("35=8 150=0 11=a{n}")));
        }
        plain.order("b", "2", "1", "10");
        plain.expect("35=8 150=0");
        plain.expect("35=8 150=F");
        assert!(client.receive().expect("a trade").has("35=8 150=F 11=a0"));

        let mut subscriber = Client::connect(&authority, data, &[version]);
        assert!(subscriber.log_on().expect("a Logon").has("35=A"));
        subscriber.send("V", "262=v|263=0|264=1|267=1|269=0|146=1|55=ACME|");
        assert!(subscriber.receive().expect("a book").has("35=W 262=v 270=10"));

        // Garbage ends a binary connection; what counts is that TLS was complete.
        let mut binary = Client::connect(&authority, sbe, &[version]);
        binary.input.write_all(&[0xFF; 64]).unwrap();
        assert_eq!(binary.receive(), None);

        // The planned stop reaches clients over TLS, too.
        drop((plain, subscriber));
        venue.signal("TERM");
        assert!(client.receive().expect("a Logout").has("35=5"));
        client.send("5", "");
        assert_eq!(client.receive(), None);
    }
}

#[test]
#[ignore = "full tier: counts page faults"]
fn large_records_cause_no_page_faults_on_the_hot_thread() {
    if !testkit::tier::has_program("openssl") {
        return;
    }
    let authority = Authority::new();
    authority.sign("venue", 2999);
    let venue = authority.setup(URING, "venue.crt", "venue.key").start();
    let exchange = |client: &mut Client, bytes: &[u8]| {
        client.input.write_all(bytes).unwrap();
        client.receive().expect("a response")
    };
    let mut clients = [1, 2, 3, 4, 5, 6, 7, 8].map(|number| {
        let name = format!("CLIENT{number}");
        let route = Route::new(&name, "PORTCULLIS");
        let logon = format!("98=0|108=600|141=Y|553={name}|554=client{number}|");
        let mut client = Client::connect(&authority, venue.tls_addresses()[0], &[]);
        assert!(exchange(&mut client, &route.message("A", 1, now_ns(), &logon)).has("35=A"));
        // One write that fills a record of 16 KiB, with a response to its last message.
        let mut burst = Vec::from_iter((2..300).flat_map(|n| route.message("0", n, now_ns(), "")));
        burst.extend(route.message("1", 300, now_ns(), "112=last|"));
        (client, burst)
    });
    let faults = clients.each_mut().map(|(client, burst)| {
        let before = super::page_faults::faults(&venue);
        assert!(exchange(client, burst).has("35=0 112=last"));
        super::page_faults::faults(&venue) - before
    });
    // Without the reserve, every connection takes some. The kernel causes a few when it moves
    // pages.
    assert!(faults.iter().filter(|count| **count == 0).count() >= 4, "{faults:?}");
}

#[test]
fn only_clients_with_a_certificate_get_in_if_the_venue_wants_one() {
    if !testkit::tier::has_program("openssl") {
        return;
    }
    let authority = Authority::new();
    authority.sign("venue", 2999);
    authority.sign("member", 2999);
    let setup = authority.setup(URING, "venue.crt", "venue.key");
    let venue = setup.set("tls.client_ca", authority.path("ca.crt")).start();
    let address = venue.tls_addresses()[0];
    let (certificate, key) = (authority.path("member.crt"), authority.path("member.key"));
    let own = ["-cert", certificate.to_str().unwrap(), "-key", key.to_str().unwrap()];
    assert!(Client::connect(&authority, address, &own).log_on().expect("a Logon").has("35=A"));
    assert_eq!(Client::connect(&authority, address, &[]).log_on(), None);
    wait_until("the refusal is logged", || venue.stderr().contains("TLS handshake with 127.0.0.1"));
}

/// Subject names of the certificate that the venue shows.
fn shown(address: &str) -> String {
    let connect = format!("openssl s_client -connect {address} </dev/null 2>/dev/null");
    let print = "openssl x509 -noout -ext subjectAltName";
    let output = Command::new("sh").args(["-c", &format!("{connect} | {print}")]).output().unwrap();
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn a_replaced_certificate_is_used_without_a_restart() {
    if !testkit::tier::has_program("openssl") {
        return;
    }
    let authority = Authority::new();
    ["venue", "next"].iter().for_each(|name| authority.sign(name, 2999));
    let venue = authority.setup(URING, "venue.crt", "venue.key").start();
    let address = venue.tls_addresses()[0];
    let mut client = Client::connect(&authority, address, &[]);
    assert!(client.log_on().expect("a Logon").has("35=A"));
    assert!(shown(address).contains("DNS:venue"));
    let replace = |from: &str, to: &str| {
        std::fs::copy(authority.path(from), authority.path(to)).unwrap();
    };
    // Half of a replacement, and a damaged file: the last certificate stays in use.
    replace("next.key", "venue.key");
    wait_until("the mismatch is logged", || venue.stderr().contains("is not the key of"));
    assert!(shown(address).contains("DNS:venue"));
    replace("next.crt", "venue.crt");
    wait_until("the new one is used", || shown(address).contains("DNS:next"));
    client.send("1", "112=still here|");
    assert!(client.receive().expect("a Heartbeat").has("35=0 112=still here"));
}

fn check(configuration: &Path) -> String {
    let mut check = Command::new(testkit::program());
    String::from_utf8(check.arg("check").arg(configuration).output().unwrap().stderr).unwrap()
}

#[test]
fn a_certificate_that_cannot_be_used_is_found_by_check() {
    let authority = Authority::new();
    authority.sign("venue", 2999);
    authority.sign("other", 2999);
    authority.sign("old", 2020);
    std::fs::write(authority.path("empty.key"), "").unwrap();
    for (certificate, key, wanted) in [
        ("venue.crt", "venue.key", ""),
        ("none.crt", "venue.key", "tls.certificate: cannot read"),
        ("venue.key", "venue.key", "tls.certificate: "),
        ("old.crt", "old.key", "expired on 2020-12-31"),
        ("venue.crt", "none.key", "tls.key: cannot read"),
        ("venue.crt", "empty.key", "has no private key"),
        ("venue.crt", "other.key", "is not the key of"),
    ] {
        let venue = authority.setup(URING, certificate, key).prepare();
        let found = check(&venue.config_file());
        assert!(found.contains(wanted) && found.is_empty() == wanted.is_empty(), "{found}");
    }
}
