//! Fuzzing of order entry with a stable compiler: generated input against the properties of
//! `gateway/testing/fuzz/src`, and one run over the corpus in `gateway/testing/fuzz/corpus`.
//!
//! `generate.rs` (FIX) and `generate_sbe.rs` (SBE) generate the input. A run plays a fixed number of
//! seeds from `FUZZ_SEED`, or as many as fit into `FUZZ_SECONDS`. A failure prints the seed of its
//! case. `FUZZ_SEED=n FUZZ_CASES=1 cargo test -p gateway fuzz::` repeats it.

mod generate;
mod generate_orders;
mod generate_sbe;
mod link;
#[path = "../../../testing/fuzz/src/lib.rs"]
pub(crate) mod properties;
mod shapes;
mod tls;

use generate::Generator;
use properties::venue::Responses;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// Enough cases for every kind of response to occur.
const FIX_CASES: u64 = 5000;
const SBE_CASES: u64 = 25_000;

#[test]
fn whatever_a_client_sends_the_properties_hold() {
    if std::env::var_os("GOLDEN_WRITE").is_some() {
        write_corpus();
    }
    let played = corpus();
    assert!(played >= 30, "a corpus of {played}");
    planted_faults_are_found();
    let mut all = Responses::default();
    let cases = for_each_seed("whatever_a_client", FIX_CASES, |seed| {
        let (reported, length) = catch_unwind(|| play(seed))
            .map_err(|_| Generator::new(seed).stream().bytes.escape_ascii().to_string())?;
        all.messages += reported.messages;
        all.orders += reported.orders;
        all.trades += reported.trades;
        all.reasons.extend(reported.reasons);
        Ok(length)
    });
    println!("{all:?}");
    if cases >= FIX_CASES {
        assert!(all.orders > 100 && all.trades > 10, "{all:?}");
        let reasons = [0, 1, 2, 4, 5, 6, 9, 11, 13, 14, 15, 16, 99];
        assert!(reasons.iter().all(|reason| all.reasons.contains(reason)), "{all:?}");
    }
}

#[test]
fn whatever_an_sbe_client_sends_the_properties_hold() {
    let mut all = properties::sbe::Responses::default();
    let cases = for_each_seed("whatever_an_sbe", SBE_CASES, |seed| {
        let (reported, length) = catch_unwind(|| play_sbe(seed))
            .map_err(|_| format!("{:02x?}", generate_sbe::Generator::new(seed).stream().bytes))?;
        all.frames += reported.frames;
        all.orders += reported.orders;
        all.trades += reported.trades;
        all.repeated += reported.repeated;
        all.gaps += reported.gaps;
        all.fields.extend(reported.fields);
        all.templates.extend(reported.templates);
        Ok(length)
    });
    println!("{all:?}");
    if cases >= SBE_CASES {
        let least = [all.orders, all.trades, all.repeated, all.gaps].into_iter().min();
        assert!(least > Some(100), "{all:?}");
        assert!([2, 3, 5, 6, 7, 8].iter().all(|field| all.fields.contains(field)), "{all:?}");
        let reports = (40..=52).chain([9, 10, 11, 13]);
        let missing: Vec<u16> = reports.filter(|it| !all.templates.contains(it)).collect();
        assert!(missing.is_empty(), "no {missing:?}: {all:?}");
    }
}

/// Runs one seed after another. The error of a case has its input. Returns the number of cases.
fn for_each_seed(
    name: &str,
    enough: u64,
    mut case: impl FnMut(u64) -> Result<usize, String>,
) -> u64 {
    let first = number("FUZZ_SEED").unwrap_or(1);
    let seconds = Duration::from_secs(number("FUZZ_SECONDS").unwrap_or(0));
    let cases_min = number("FUZZ_CASES").unwrap_or(testkit::tier::cases(enough));
    println!("FUZZ_SEED={first}");
    let begun = Instant::now();
    let (mut cases, mut bytes) = (0, 0);
    while cases < cases_min || begun.elapsed() < seconds {
        let seed = first.wrapping_add(cases);
        bytes += case(seed).unwrap_or_else(|input| {
            let again = format!("FUZZ_SEED={seed} FUZZ_CASES=1 cargo test -p gateway fuzz::");
            panic!("failed: {again}{name}\n{input}")
        });
        cases += 1;
    }
    println!("{cases} cases of {bytes} bytes, and all properties hold");
    cases
}

fn number(name: &str) -> Option<u64> {
    std::env::var(name).ok().and_then(|text| text.parse().ok())
}

/// Runs one stream and a few bodies. Returns what the stream led to, and its length.
fn play(seed: u64) -> (Responses, usize) {
    let mut generator = Generator::new(seed);
    let stream = generator.stream();
    properties::frame(&stream.bytes);
    let reported = properties::venue::stream(&stream.bytes, seed);
    if let Some(whole) = stream.whole_messages {
        assert_eq!(reported.messages, whole, "messages between others with a wrong CheckSum");
    }
    properties::venue::stranger(&stream.bytes);
    properties::message_log::lines(&stream.bytes);
    for _ in 0..4 {
        properties::decode(&generator.body());
    }
    if seed.is_multiple_of(2) {
        let mut generator = Generator::new(seed);
        let pieces: Vec<_> = (0..6).map(|_| [b"m".to_vec(), generator.body()].concat()).collect();
        properties::versions::other_versions(&pieces.join(&0));
    }
    (reported, stream.bytes.len())
}

/// Runs one stream of a binary client. Returns what it led to, and its length.
fn play_sbe(seed: u64) -> (properties::sbe::Responses, usize) {
    let stream = generate_sbe::Generator::new(seed).stream();
    let reported = properties::sbe::stream(&stream.bytes, stream.width, seed);
    if let Some(frames) = stream.frames {
        assert_eq!(reported.frames, frames, "frames whose lengths do not lie");
    }
    properties::sbe::stranger(&stream.bytes, stream.width);
    (reported, stream.bytes.len())
}

/// Runs every file of the corpus with its target.
fn corpus() -> usize {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("testing/fuzz/corpus");
    let mut played = 0;
    for (folder, target) in [
        ("frame", properties::frame as fn(&[u8])),
        ("decode", properties::decode),
        ("connection", properties::connection),
        ("connection", |data| properties::versions::other_versions(&data[1..])),
        ("frame", properties::message_log::lines),
        ("sbe_connection", properties::sbe_connection),
        ("shapes", properties::shapes::shapes),
    ] {
        for file in files(&root.join(folder)) {
            target(&std::fs::read(&file).unwrap());
            played += 1;
        }
    }
    played
}

fn files(folder: &Path) -> Vec<PathBuf> {
    let mut all: Vec<PathBuf> =
        std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
    all.sort();
    all
}

/// Each property must detect a planted fault.
fn planted_faults_are_found() {
    let fails = |subject: &str, fault: &dyn Fn()| {
        assert!(catch_unwind(AssertUnwindSafe(fault)).is_err(), "not found: {subject}");
    };
    fails("a wrong CheckSum in a message that was let through", &|| {
        properties::is_a_message(b"8=FIX.4.4\x019=5\x0135=0\x0110=000\x01");
    });
    fails("an order taken twice", &|| {
        let order = "35=D|49=CLIENT1|56=PORTCULLIS|34=2|52=20260102-09:30:00|11=a|55=ACME|54=1|\
                     60=20260102-09:30:00|38=1|40=2|44=1|";
        let body = order.replace('|', "\x01").into_bytes();
        properties::venue::an_order_applied_twice(&properties::framed(&body));
    });
    let request = generate_sbe::request();
    let width = codecs::sbe::frame::Width::Narrow;
    fails("a request done twice", &|| properties::sbe::a_request_applied_twice(&request, width));
    fails("a number that is not counted", &|| {
        properties::sbe::a_number_that_is_not_counted(&request, width);
    });
}

/// Writes a new corpus: `GOLDEN_WRITE=1 cargo test -p gateway fuzz::`.
fn write_corpus() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("testing/fuzz/corpus");
    let write = |folder: &str, name: String, bytes: &[u8]| {
        std::fs::write(root.join(folder).join(name), bytes).unwrap();
    };
    for (at, body) in generate::templates().iter().enumerate() {
        let body = generate::plain(body, at as u64 + 2);
        write("decode", format!("valid-{at:02}"), &body);
        if at % 3 == 0 {
            let two = properties::framed(&body).repeat(2);
            write("frame", format!("valid-{at:02}"), &two);
        }
    }
    for (name, text) in generate::TROUBLE {
        write("frame", format!("trouble-{name}"), text.replace('|', "\x01").as_bytes());
    }
    for (name, pieces) in generate::SESSIONS {
        write("connection", (*name).to_owned(), &generate::pieces(pieces));
    }
    for (seed, input) in shapes::corpus().enumerate() {
        write("shapes", format!("seed-{seed:02}"), &input);
    }
    for seed in 1..=12 {
        let stream = generate_sbe::Generator::new(seed).stream();
        let first = u8::from(stream.width == codecs::sbe::frame::Width::Wide);
        let input: Vec<u8> = std::iter::once(first).chain(stream.bytes).collect();
        write("sbe_connection", format!("seed-{seed:02}"), &input);
    }
}
