//! Binary order entry against the real program: a script for every rule of docs/wire/sbe.md, with
//! both network back ends and placements. The client knows only the published XML. `SBE_RULES=word`
//! runs only the scripts whose name contains the word.

pub mod client;
pub mod schema;
mod script;
mod together;
mod wireshark;

use schema::{Schema, XML, XML_0, XML_1};
use script::Play;
use std::fmt::Write;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, RwLock};
use testkit::rig::{MIO, MIO_SPLIT, Setup, TRANSPORTS, Transport, URING, URING_GATEWAYS};
use wireshark::Frame;

/// Number of instruments in the demo venue; those of the scripts follow.
const DEMO_INSTRUMENTS: u32 = 3;
/// Scripts that run at the same time.
const PLAYS_AT_ONCE: usize = 8;
/// Scripts that send messages which are in no schema.
const WRONG_ON_PURPOSE: [&str; 3] = ["credentials", "fields", "malformed"];

fn all_scripts() -> Vec<(String, String)> {
    let folder = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/process/sbe/rules");
    let word = std::env::var("SBE_RULES").unwrap_or_default();
    let mut scripts: Vec<_> = std::fs::read_dir(folder)
        .expect("the rules")
        .map(|entry| entry.expect("a rule").path())
        .map(|path| {
            let name = path.file_stem().expect("a name").to_string_lossy().into_owned();
            (name, std::fs::read_to_string(path).expect("text"))
        })
        .collect();
    scripts.sort();
    scripts.retain(|(name, _)| name.contains(&word));
    assert!(!scripts.is_empty());
    scripts
}

/// The demo venue with an instrument, an account and three sessions for each script.
fn stage(on: Transport, scripts: usize) -> Setup {
    let mut text = String::new();
    for n in 0..scripts {
        let _ = write!(
            text,
            "\n[[instrument]]\nsymbol = \"R{n}\"\ntick = \"0.01\"\nlot = \"1\"\nquantity_max = \"1000\"\nprice_max = \"1000\"\n"
        );
        let _ = write!(text, "\n[[firm]]\nnumber = {}\n", 100 + n);
        let _ = write!(text, "\n[[account]]\nfirm = {}\nname = \"MAIN\"\n", 100 + n);
        for who in ["A", "B", "D"] {
            let role = if who == "D" { "drop_copy = true" } else { "account = \"MAIN\"" };
            let _ = write!(
                text,
                "\n[[session]]\ncomp_id = \"S{n}{who}\"\nprotocol = \"sbe\"\nfirm = {}\nhmac_key = \"text:secret-key\"\n{role}\n",
                100 + n
            );
        }
    }
    Setup::on(on).set("limits.sessions_max", 512).set("limits.accounts_max", 1024).merge(&text)
}

/// Scripts with messages or values of later versions.
const AFTER_VERSION_1: [&str; 3] = ["accounts", "iceberg_slices", "repeated_requests"];

/// Scripts that wait for a timer of the venue.
fn is_timed((_, text): &(String, String)) -> bool {
    text.lines().any(|line| line.starts_with("wait ") || line.ends_with("KeepaliveLapsed"))
}

/// The scripts that need no timer.
fn scripts() -> Vec<(String, String)> {
    all_scripts().into_iter().filter(|script| !is_timed(script)).collect()
}

/// Returns the frames of both sides, without those that are wrong on purpose.
fn play_as(xml: &str, scripts: &[(String, String)], on: Transport, wide: bool) -> Vec<Frame> {
    let schema = Schema::read(xml);
    let venue = RwLock::new(stage(on, scripts.len()).set("sbe.wide_frames", wide).start());
    let (failed, frames) = (Mutex::new(String::new()), Mutex::new(Vec::new()));
    let play = |n: usize| {
        let (name, text) = &scripts[n];
        let play = Play {
            schema: &schema,
            venue: &venue,
            prefix: format!("S{n}"),
            instrument: DEMO_INSTRUMENTS + 1 + n as u32,
            narrow: !wide,
        };
        match play.run(text) {
            Ok(mut all) if !WRONG_ON_PURPOSE.contains(&name.as_str()) => {
                frames.lock().unwrap().append(&mut all);
            }
            Ok(_) => {}
            Err(why) => {
                let _ = write!(failed.lock().unwrap(), "\n{name}, {why}");
            }
        }
    };
    // Scripts mostly wait, so they run at the same time; those that kill the venue run alone.
    let kills = |n: &usize| scripts[*n].1.lines().any(|line| line == "kill");
    let (killing, others): (Vec<usize>, Vec<usize>) = (0..scripts.len()).partition(kills);
    let next = AtomicUsize::new(0);
    std::thread::scope(|scope| {
        for _ in 0..PLAYS_AT_ONCE {
            scope.spawn(|| {
                while let Some(n) = others.get(next.fetch_add(1, Ordering::Relaxed)) {
                    play(*n);
                }
            });
        }
    });
    killing.into_iter().for_each(play);
    let (failed, frames) = (failed.into_inner().unwrap(), frames.into_inner().unwrap());
    assert!(failed.is_empty(), "{on:?}:{failed}");
    for (_, frame) in frames.iter().filter(|_| !wide) {
        schema.decode(&frame[4..]).expect("as in the schema");
    }
    frames
}

/// A client of version 1 knows neither accounts nor TooManySlices; everything else works.
#[test]
fn rules_hold_for_a_client_of_an_earlier_version() {
    let mut scripts = scripts();
    scripts.retain(|(name, _)| !AFTER_VERSION_1.contains(&name.as_str()));
    let scripts: Vec<_> = scripts
        .into_iter()
        .map(|(name, text)| (name, text.replace(" priceMin=0.01", "")))
        .collect();
    play_as(XML_1, &scripts, URING, false);
}

/// The same for version 0, without quotes and assets.
#[test]
fn rules_hold_for_a_client_of_the_first_version() {
    let mut scripts = scripts();
    scripts.retain(|(name, _)| name != "quotes" && !AFTER_VERSION_1.contains(&name.as_str()));
    let scripts: Vec<_> = scripts.into_iter().map(|(name, text)| (name, without(&text))).collect();
    play_as(XML_0, &scripts, URING, false);
}

/// The schema without the additions of later versions.
fn without(text: &str) -> String {
    let text = text.replace(" baseAsset=BTC quote=USD priceMin=0.01", "");
    let known = |line: &&str| !line.contains("MassQuote") && !line.contains("refTemplate=28");
    text.lines().filter(known).collect::<Vec<_>>().join("\n")
}

/// A client of a future version: its requests are longer than the venue knows, and the reports are
/// shorter than it knows. A request with an unknown template is rejected.
#[test]
fn rules_hold_for_a_client_of_a_later_version() {
    let later = r#"<field name="later" id="90" type="uint64" sinceVersion="12"/>"#;
    let grown = |xml: String, message: &str| {
        let (before, at) = xml.split_once(&format!("name=\"{message}\" id=")).expect("a message");
        let end = at.find("<group").unwrap_or(usize::MAX);
        let end = end.min(at.find("</sbe:message>").expect("its end"));
        format!("{before}name=\"{message}\" id={}{later}{}", &at[..end], &at[end..])
    };
    let mut xml = XML.replacen("id=\"1\" version=\"11\"", "id=\"1\" version=\"12\"", 1);
    assert_ne!(xml, XML);
    for message in
        ["NewOrder", "Cancel", "CancelReplace", "MassQuote", "ExecutionReportNew", "InstrumentInfo"]
    {
        xml = grown(xml, message);
    }
    let request = r#"<sbe:message name="Later" id="35" sinceVersion="9"><field name="head" id="1" type="RequestHead"/></sbe:message></sbe:messageSchema>"#;
    let xml = xml.replace("</sbe:messageSchema>", request);
    let mut scripts = scripts();
    let requests = "A logs on\nA> Later\nA< BusinessReject refSeqNum=1 refTemplate=35 reason=3\n";
    scripts.push(("later".into(), requests.into()));
    play_as(&xml, &scripts, URING, false);
}

#[test]
fn rules_hold_over_io_uring_fused() {
    play_as(XML, &scripts(), URING, false);
}

#[test]
fn rules_hold_over_io_uring_gateways_in_wide_frames() {
    play_as(XML, &scripts(), URING_GATEWAYS, true);
}

#[test]
fn rules_hold_over_mio_fused() {
    play_as(XML, &scripts(), MIO, false);
}

#[test]
fn rules_hold_over_mio_split() {
    play_as(XML, &scripts(), MIO_SPLIT, false);
}

#[test]
#[ignore = "full tier: real timers"]
fn timed_rules_hold_in_every_version_and_on_every_transport() {
    let scripts: Vec<_> = all_scripts().into_iter().filter(is_timed).collect();
    for (on, xml) in TRANSPORTS.into_iter().zip([XML_0, XML_1, XML, XML]) {
        play_as(xml, &scripts, on, false);
    }
}

#[test]
#[ignore = "full tier: tshark"]
fn wireshark_decodes_every_message() {
    if testkit::tier::has_program("tshark") {
        let (schema, frames) = (Schema::read(XML), play_as(XML, &all_scripts(), URING, false));
        let name = |(_, frame): &Frame| schema.decode(&frame[4..]).expect("as in the schema").name;
        wireshark::understands(&frames, &frames.iter().map(name).collect::<Vec<_>>());
    }
}
