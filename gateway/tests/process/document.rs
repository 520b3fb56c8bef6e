//! Runs the examples of order entry in docs/fix: a client sends the lines with `>`,
//! and the venue must respond with the lines with `<`.
//!
//! Each block runs alone, with CLIENT1 and a new demo venue. CLIENT1 is logged on unless the block
//! begins with a Logon, whose BeginString selects the version. Header fields that a line leaves out
//! are filled in, and `…` is the current time in a sent message.
//!
//! A response must have every field of the example, with its value and in this order. Times, log
//! sequences, BodyLength and CheckSum may differ. `…` as a value matches any value, and `…` alone
//! stands for other fields. A whole message on the page, from 8 to 10, must also have the right
//! BodyLength and CheckSum. `# CLIENT2 buys|sells N at this price` trades against the last order.

use codecs::fix::frame::checksum;
use std::path::Path;
use testkit::FixClient;
use testkit::rig::{MIO, Setup};

/// Fields that this test fills in.
const FILLED: [&str; 8] = ["8", "9", "35", "49", "56", "34", "52", "10"];
/// Fields that differ from run to run.
const VARY: [&str; 5] = ["52", "60", "122", "9", "10"];

/// Examples that are played at the same time.
const AT_ONCE: usize = 6;

/// Pages, and the least number of examples on each.
const PAGES: [(&str, usize); 10] = [
    ("messages.md", 6),
    ("orders.md", 11),
    ("lists.md", 2),
    ("quotes.md", 2),
    ("accounts.md", 4),
    ("instruments.md", 2),
    ("versions.md", 2),
    ("other-fields.md", 1),
    ("sessions.md", 1),
    ("reasons.md", 1),
];

#[test]
fn the_examples_of_the_pages_are_true() {
    for (page, count) in PAGES {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/fix").join(page);
        let document = std::fs::read_to_string(path).unwrap();
        let stories: Vec<&str> = blocks(&document)
            .into_iter()
            .filter(|block| block.starts_with("> ") || block.starts_with("< "))
            .collect();
        assert!(stories.len() >= count, "the examples of docs/fix/{page} were not found");
        stories.iter().flat_map(|story| story.lines()).for_each(check_frame);
        // They mostly wait.
        for some in stories.chunks(AT_ONCE) {
            std::thread::scope(|scope| {
                some.iter().for_each(|story| drop(scope.spawn(|| play(story))));
            });
        }
    }
}

/// Checks BodyLength and CheckSum of a message that the page prints whole.
fn check_frame(line: &str) {
    let Some((_, message)) = line.split_once(' ').filter(|(_, m)| m.contains("|9=")) else {
        return;
    };
    let (framed, sum) = message.rsplit_once("10=").expect("a CheckSum");
    let mut parts = framed.splitn(3, '|');
    let (length, body) = (parts.nth(1).unwrap(), parts.next().unwrap());
    assert_eq!(length, format!("9={}", body.len()), "{line}");
    let bytes = framed.replace('|', "\u{1}");
    assert_eq!(sum, format!("{:03}|", checksum(bytes.as_bytes())), "{line}");
}

#[test]
fn an_example_that_is_not_true_is_found() {
    let order = "> 35=D|34=2|11=a1|55=ACME|54=1|60=…|38=100|40=2|44=10.5|59=1|\n";
    let wrongs =
        ["< 35=8|150=4|", "< 35=8|39=0|150=0|", "< 35=8|150=0|9999=…|", "# nobody does anything"];
    std::thread::scope(|scope| {
        let plays = wrongs.map(|wrong| scope.spawn(move || play(&format!("{order}{wrong}"))));
        for (play, wrong) in plays.into_iter().zip(wrongs) {
            assert!(play.join().is_err(), "{wrong}");
        }
    });
}

fn blocks(document: &str) -> Vec<&str> {
    let parts = document.split("```text\n").skip(1);
    parts.map(|part| part.split("```").next().unwrap_or("")).collect()
}

fn play(story: &str) {
    let venue = Setup::on(MIO).start();
    if story.contains("|55=STOCK|") {
        let terms = "tick=0.0001 tick_table=us-equities lot=1 quantity_max=1000 price_max=10000";
        venue.operate_ok(&format!("create instrument STOCK {terms}"));
    }
    let version = ["FIX.4.2", "FIXT.1.1"].into_iter().find(|version| story.contains(version));
    let mut client = venue.connect("CLIENT1").in_version(version.unwrap_or("FIX.4.4"));
    let mut other = None;
    let begins = story.lines().next().unwrap_or("");
    if !begins.contains("|35=A|") && !begins.starts_with("> 35=A|") {
        client.log_on();
    }
    let mut price = String::new();
    for line in story.lines() {
        if let Some(message) = line.strip_prefix("> ") {
            let fields = fields(message);
            price = value(&fields, "44").unwrap_or(&price).to_owned();
            send(&mut client, &fields);
        } else if let Some(wanted) = line.strip_prefix("< ") {
            let seen = client.read_message().unwrap_or_else(|| panic!("nothing for {line}"));
            matches(&fields(wanted), &fields(&seen), line);
        } else {
            let client2 = other.get_or_insert_with(|| venue.log_on("CLIENT2"));
            act(client2, line, &price);
        }
    }
}

type Field<'a> = (&'a str, &'a str);

/// `…` by itself is a field without tag.
fn fields(text: &str) -> Vec<Field<'_>> {
    let all = text.trim().split('|').filter(|field| !field.is_empty());
    all.map(|field| field.split_once('=').unwrap_or(("", field))).collect()
}

fn value<'a>(fields: &[Field<'a>], tag: &str) -> Option<&'a str> {
    fields.iter().find(|field| field.0 == tag).map(|field| field.1)
}

fn send(client: &mut FixClient, fields: &[Field<'_>]) {
    if let Some(number) = value(fields, "34") {
        assert_eq!(number, client.next_out.to_string(), "the number of the message");
    }
    let body: Vec<String> = fields
        .iter()
        .filter(|(tag, _)| !FILLED.contains(tag))
        .map(|(tag, value)| format!("{tag}={}|", value.replace('…', "NOW")))
        .collect();
    client.send(value(fields, "35").expect("a message has a MsgType"), &body.concat());
}

/// Does the message have all expected fields, in this order?
fn matches(wanted: &[Field<'_>], seen: &[Field<'_>], line: &str) {
    let mut rest = seen.iter();
    for (tag, value) in wanted.iter().filter(|(tag, _)| !tag.is_empty()) {
        // A mass cancel report has the log sequence as its OrderID.
        let is_sequence = *tag == "37" && wanted.contains(&("35", "r"));
        let free = *value == "…" || VARY.contains(tag) || is_sequence;
        let found = rest.any(|(t, v)| t == tag && (free || v == value));
        assert!(found, "no {tag}={value} in its place: {line}\n  {seen:?}");
    }
}

/// `# CLIENT2 sells 40 at this price`.
fn act(other: &mut FixClient, line: &str, price: &str) {
    let words: Vec<&str> = line.split_whitespace().collect();
    let (side, quantity) = match words[..] {
        ["#", "CLIENT2", "buys", quantity, "at", "this", "price"] => ("1", quantity),
        ["#", "CLIENT2", "sells", quantity, "at", "this", "price"] => ("2", quantity),
        _ => panic!("not an event that the runner knows: {line}"),
    };
    let name = format!("other-{}", other.next_out);
    other.order(&name, side, quantity, price);
    other.expect("35=8 150=0");
}
