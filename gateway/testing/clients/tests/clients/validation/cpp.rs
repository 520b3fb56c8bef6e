//! Validation by QuickFIX C++. Its Rust binding validates only within a session, so the messages
//! are replayed to an acceptor, with other sequence numbers and another TargetCompID.

use super::{SAMPLES, Sample, assert_only_planted_faults, body_of};
use crate::dictionaries::{published, stock_of_quickfix};
use quickfix::{
    Acceptor, Application, ApplicationCallback, ConnectionHandler, FixSocketServerKind, LogFactory,
    MemoryMessageStoreFactory, NullLogger, SessionSettings,
};
use std::fmt::Write;
use std::time::Duration;
use testkit::fix::{Message, Route, frame_in, now_ns};
use testkit::{FixClient, free_port};

const VENUE: &str = "PORTCULLIS";

struct NoApplication;

impl ApplicationCallback for NoApplication {}

#[test]
fn quickfix_accepts_every_message() {
    let (port, folder) = (free_port(), testkit::scratch("validator"));
    let file = folder.join("acceptor.cfg");
    std::fs::write(&file, settings(port)).unwrap();
    let settings = SessionSettings::try_from_path(&file).unwrap();
    std::fs::remove_dir_all(folder).unwrap();
    let application = Application::try_new(&NoApplication).unwrap();
    let (store, log) =
        (MemoryMessageStoreFactory::new(), LogFactory::try_new(&NullLogger).unwrap());
    let kind = FixSocketServerKind::SingleThreaded;
    let mut acceptor = Acceptor::try_new(&settings, &application, &store, &log, kind).unwrap();
    // `start` would give QuickFIX a thread, which frees the server while `stop` still iterates over
    // its sockets. So this thread drives it. The first call opens the port.
    acceptor.poll().unwrap();
    let client = std::thread::spawn(move || {
        assert_only_planted_faults(SAMPLES.iter().flatten().flat_map(|sample| {
            sample.with_planted_fault().map(move |message| replay(port, sample, &message))
        }));
    });
    while !client.is_finished() {
        acceptor.poll().unwrap();
        std::thread::sleep(Duration::from_micros(100));
    }
    client.join().unwrap();
}

/// A session for each sample. Validation has its defaults, but the messages may be old.
fn settings(port: u16) -> String {
    let mut text = format!(
        "[DEFAULT]\nConnectionType=acceptor\nSocketAcceptPort={port}\nSocketNodelay=Y\n\
         NonStopSession=Y\nResetOnDisconnect=Y\nCheckLatency=N\nTargetCompID={VENUE}\n\
         DefaultApplVerID=FIX.5.0SP2\n"
    );
    for sample in SAMPLES.iter().flatten() {
        let [transport, application] = match sample.version {
            version if sample.venue_tags => published(version, sample.is_market_data),
            "FIX.4.2" => ["FIX-4.2"; 2].map(stock_of_quickfix),
            "FIX.4.4" => ["FIX-4.4"; 2].map(stock_of_quickfix),
            _ => ["FIXT-1.1", "FIX-5.0-SP2"].map(stock_of_quickfix),
        };
        let Route { version, target, .. } = route_of(sample);
        writeln!(
            text,
            "[SESSION]\nBeginString={version}\nSenderCompID={target}\nDataDictionary={application}\n\
             TransportDataDictionary={transport}\nAppDataDictionary={application}"
        )
        .unwrap();
    }
    text
}

fn route_of(sample: &Sample) -> Route {
    let target = format!("VALIDATOR-{}-{}", sample.venue_tags, sample.is_market_data);
    Route { sender: VENUE.into(), target, version: sample.version }
}

/// Sends a Logon, the message, a TestRequest and a Logout on a new connection. The message is valid
/// if QuickFIX has counted it without a Reject. Returns the error otherwise.
fn replay(port: u16, sample: &Sample, message: &Message) -> String {
    let route = route_of(sample);
    let renumbered = |message, number| {
        let replaced = [("56", route.target.as_str()), ("34", number), ("36", "3"), ("789", "1")];
        frame_in(sample.version, &body_of(message, &replaced))
    };
    let own = |kind, number, fields| route.message(kind, number, now_ns(), fields);
    let (logon, mut rest) = match message.kind() {
        "A" => (message, own("0", 2, "")),
        _ => (&sample.messages[0], renumbered(message, "2")),
    };
    let mut connection = FixClient::connect(&format!("127.0.0.1:{port}"), VENUE);
    connection.send_bytes(&renumbered(logon, "1"));
    if connection.read_message().is_none_or(|response| response.kind() != "A") {
        return "Logon refused".into();
    }
    rest.extend([own("1", 3, "112=counted|"), own("5", 4, "")].concat());
    connection.send_bytes(&rest);
    let responses: Vec<_> = std::iter::from_fn(|| connection.read_message()).collect();
    let proof = if message.kind() == "5" { "35=5" } else { "112=counted" };
    match responses.iter().find(|response| matches!(response.kind(), "3" | "j")) {
        Some(reject) => ["58", "371"].map(|tag| reject.get(tag).unwrap_or("?")).join(", tag "),
        None if responses.iter().any(|response| response.has(proof)) => String::new(),
        None => "ignored as garbled".into(),
    }
}
