//! Learned shapes against the general decoder: with generated messages, and in a connection.

use super::for_each_seed;
use super::generate_orders::{Form, Generator, add, body};
use super::properties::NOW_NS;
use super::properties::shapes::{Session, directory};
use super::properties::venue::{LIMITS, logged_on_in, shared};
use super::properties::versions::framed_in;
use acceptors::command_ring::CommandReceivers;
use acceptors::order_entry::connection::{ConnectionLimits, Outcome};
use codecs::command_slot::Slot;
use codecs::fix::dictionary::{self, Kind, Values};
use codecs::fix::fields::Scanner;
use codecs::fix::inbound::{Expected, command, msg_type_of};
use codecs::fix::versions::FixVersion;
use engine::Inputs;
use engine::log::command::{CommandBuffer, Commands, head};
use sbe_schemas::types::{CommandHead, Verdict};
use std::panic::{AssertUnwindSafe, catch_unwind};

const SECOND_NS: u64 = 1_000_000_000;
/// Lines of [`Session::step`] that change what the general decoder depends on.
const CHANGES: [&str; 15] = [
    "t", "d", "r1", "r0", "c1", "c0", "z1", "z0", "i4NEW", "i0NEW", "i1ACME", "s1C", "s5B", "~7",
    "~0",
];

fn form(fields: &str) -> Form {
    let mut form = Vec::new();
    add(&mut form, fields);
    form
}

/// A limit order with further fields, or with other values.
fn order(fields: &str) -> Form {
    let mut form =
        form("35=D|34=*|49=CLIENT1|52=*|56=PORTCULLIS|11=*|55=*|54=*|60=*|38=*|40=2|44=*");
    add(&mut form, fields);
    form
}

/// Sends `count` messages of a form. Returns the number of misses.
fn misses(session: &mut Session, generator: &mut Generator, form: &Form, count: usize) -> usize {
    let now = session.expected.now;
    (0..count).filter(|_| !session.send(&body(&generator.fill(form, now)))).count()
}

#[test]
fn a_shape_accepts_only_what_has_the_general_decoders_command() {
    let (mut sent, mut hits) = ([0; 2], [0; 2]);
    let cases = for_each_seed("shapes::a_shape_accepts", 3000, |seed| {
        let mut generator = Generator::new(seed);
        let mut session = Session::new(generator.version, generator.acts_for_others);
        let forms = [(); 2].map(|()| generator.unusual_form());
        let mut bytes = 0;
        let play = AssertUnwindSafe(|| {
            for _ in 0..150 {
                if generator.draw.below(25) == 0 {
                    session.step(generator.pick(&CHANGES).as_bytes());
                } else if generator.draw.below(4) == 0 {
                    (session.expected.throttled, session.expected.refuses_orders) = (false, false);
                }
                session.expected.now += generator.draw.below(2) as u64 * SECOND_NS;
                let (now, [form, is_mutated]) =
                    (session.expected.now, [(); 2].map(|()| generator.draw.below(2)));
                let fields = generator.fill(&forms[form], now);
                let body =
                    if is_mutated == 1 { generator.mutated(fields, now) } else { body(&fields) };
                sent[is_mutated] += 1;
                hits[is_mutated] += usize::from(session.send(&body));
                bytes += body.len();
            }
        });
        catch_unwind(play).map_err(|_| format!("{forms:?}"))?;
        Ok(bytes)
    });
    println!("hits of unchanged and mutated messages: {hits:?} of {sent:?}");
    if cases >= 100 {
        assert!(hits[0] * 4 > sent[0] && hits[1] * 20 > sent[1], "too few were compared");
    }
}

/// Finds a field that the general decoder relates to a varying one, unknown to the shapes.
#[test]
fn no_constant_field_changes_the_meaning_of_a_varying_one() {
    let mut hits = 0;
    for (seed, tag) in (0..).zip((1..1200).chain(5018..5031)) {
        let values: Vec<String> = match dictionary::field(tag).map(|it| (it.kind, it.values)) {
            Some((_, Values::Words(words))) => words.iter().map(|word| (*word).into()).collect(),
            Some((_, chars @ Values::Chars(_))) => {
                (0..128).filter(|c| chars.contain(&[*c])).map(|c| char::from(c).into()).collect()
            }
            Some((Kind::Text, _)) => vec!["ACME".into(), "USD".into()],
            Some((Kind::Bool, _)) => vec!["Y".into(), "N".into()],
            Some((Kind::Date, _)) => vec!["20260105".into()],
            Some((Kind::UtcTimestamp, _)) => vec!["20260102-09:30:00".into()],
            _ => vec!["0".into(), "1".into(), "3".into()],
        };
        let mut generator = Generator::new(seed);
        let mut session = Session::new(generator.version, false);
        for (value, kind) in values.iter().flat_map(|value| ["D", "F", "G"].map(|it| (value, it))) {
            let mut form = order(if kind == "D" { "1=*|59=*" } else { "1=*|59=*|41=*" });
            form[0].1 = kind.into();
            add(&mut form, &format!("{tag}={value}"));
            let count = 8 - misses(&mut session, &mut generator, &form, 8);
            hits += count;
            if count > 0 {
                session = Session::new(generator.version, false);
            }
        }
    }
    assert!(hits > 5000, "{hits}");
}

#[test]
fn ordinary_clients_miss_once_for_each_form() {
    for_each_seed("shapes::ordinary_clients", 300, |seed| {
        let mut generator = Generator::new(seed);
        let mut session = Session::new(generator.version, generator.acts_for_others);
        let kinds = ["D", "D", "D", "D", "D", "F", "F", "G", "G", "G"];
        let forms = kinds.map(|kind| generator.usual_form(kind));
        let mut missed = forms.each_ref().map(|_| 0);
        for _ in 0..400 {
            // New minutes, days and years.
            session.expected.now += [0, 1, 61, 400_000][generator.draw.below(4)] * SECOND_NS;
            let index = generator.draw.below(forms.len());
            missed[index] += misses(&mut session, &mut generator, &forms[index], 1);
        }
        match forms.iter().zip(missed).find(|(_, missed)| *missed > 1) {
            Some((form, missed)) => Err(format!("{missed} misses: {form:?}")),
            None => Ok(0),
        }
    });
}

#[test]
fn hubs_and_mixed_flows_miss_once() {
    let flows =
        [("115=*", "59=*"), ("115=*|116=*|144=*", "528=*|77=*|1=*"), ("50=*", "528=*|77=*")];
    for version in [FixVersion::Fix44, FixVersion::Fix50Sp2] {
        for (header, fields) in flows {
            for kind in ["D", "G"] {
                let mut message = order(fields);
                message[0].1 = kind.into();
                if kind == "G" {
                    add(&mut message, "41=*");
                }
                message.splice(5..5, form(header));
                let mut session = Session::new(version, false);
                assert_eq!(
                    misses(&mut session, &mut Generator::new(1), &message, 300),
                    1,
                    "{message:?}"
                );
            }
        }
    }
}

#[test]
fn shapes_return_after_a_change_and_survive_among_messages_that_never_repeat() {
    let (mut generator, mut session) = (Generator::new(1), Session::new(FixVersion::Fix44, false));
    let steady = order("59=*");
    for change in ["", "r1", "r0", "c1", "z1", "i4NEW"] {
        session.step(change.as_bytes());
        assert_eq!(misses(&mut session, &mut generator, &steady, 10), 1, "{change}");
    }
    for change in ["i4NEW", "s5OTHER"] {
        session.step(change.as_bytes());
        assert_eq!(misses(&mut session, &mut generator, &steady, 10), 0, "{change}");
    }
    let mut missed = 0;
    for n in 0..5000 {
        missed += misses(&mut session, &mut generator, &steady, 2);
        misses(&mut session, &mut generator, &order(&format!("{}=x", 6000 + n)), 1);
    }
    assert!(missed < 10, "{missed}");
    for n in 0..5000 {
        misses(&mut session, &mut generator, &order(&format!("{}=x", 12_000 + n)), 1);
    }
    // It takes at most one refill of the budget until a full table makes room.
    misses(&mut session, &mut generator, &order("21=1"), 2100);
    assert_eq!(misses(&mut session, &mut generator, &order("21=1"), 100), 0);
}

#[test]
fn possible_duplicates_and_messages_with_data_fields_have_no_shape() {
    let mut resent = order("59=*");
    resent.splice(5..5, form("43=Y|122=20260102-09:30:00"));
    for form in [resent, order("354=7|355=x\u{1}110=1")] {
        let mut session = Session::new(FixVersion::Fix44, false);
        assert_eq!(misses(&mut session, &mut Generator::new(1), &form, 40), 40);
    }
}

/// In each case the shapes do not learn of a change.
#[test]
fn planted_faults_are_found() {
    for (fields, change) in [
        ("59=*", "t"),
        ("59=*", "d"),
        ("59=*", "+?\n+?"),
        ("59=*", "i4ACME"),
        ("55=ACME|15=USD", "c1"),
        ("59=6|432=20260105", "c1"),
        ("55=ACME|48=NEW", "i4NEW"),
        ("55=ACME|40=J|44=0|99=1", "z1"),
    ] {
        for is_planted in [false, true] {
            let (mut generator, form) = (Generator::new(1), order(fields));
            let mut session = Session::new(FixVersion::Fix44, false);
            assert_eq!(misses(&mut session, &mut generator, &form, 5), 1, "{fields}");
            session.outdated = is_planted.then(|| (session.expected, directory()));
            change.lines().for_each(|line| session.step(line.as_bytes()));
            let send =
                || (0..30).for_each(|_| _ = session.send(&body(&generator.fill(&form, NOW_NS))));
            let has_failed = catch_unwind(AssertUnwindSafe(send)).is_err();
            assert_eq!(has_failed, is_planted, "{fields} after {change}");
        }
    }
}

/// The ring wraps around and runs full, and the last messages exceed the soft rate.
#[test]
fn a_connection_writes_the_same_commands_into_the_ring_without_allocating() {
    const MESSAGES: usize = 6000;
    const THROTTLED: usize = 50;
    for seed in 0..3 {
        let mut generator = Generator::new(seed);
        let (version, directory) = (generator.version, directory());
        let forms = ["D", "D", "F", "G"].map(|kind| generator.usual_form(kind));
        let bodies: Vec<_> = (0..MESSAGES)
            .map(|n| {
                let mut fields = generator.fill(&forms[n % forms.len()], NOW_NS);
                // A shape notices this only after it has begun to write.
                let id = fields.iter_mut().find(|(tag, _)| *tag == 11).unwrap();
                id.1 += if n % 100 == 7 { "\t" } else { "" };
                body(&fields)
            })
            .collect();
        let bytes: Vec<u8> = bodies.iter().flat_map(|body| framed_in(version, body)).collect();

        let (mut scanner, mut slot) = (Scanner::new(), Slot::EMPTY);
        let limits = ConnectionLimits { rate_soft: (MESSAGES - THROTTLED) as u32, ..LIMITS };
        let mut shared = shared(&mut scanner, &mut slot, &directory);
        shared.limits = &limits;
        let mut connection = logged_on_in(version, &mut shared, &mut Default::default());
        let (mut partition, mut batch) = (CommandReceivers::default(), CommandBuffer::new());
        let (mut ring, mut done, mut commands) = (partition.add(), 0, Vec::new());
        while done < bytes.len() || partition.has_commands() {
            let before = testkit::allocations::count();
            let (used, outcome) =
                connection.on_bytes(NOW_NS, &bytes[done..], usize::MAX, &mut shared, &mut ring);
            assert_eq!(testkit::allocations::count(), before);
            done += used;
            assert_eq!(outcome == Outcome::RingFull, done < bytes.len());
            partition.take(&mut batch);
            commands.extend(Commands::new(batch.bytes()).map(<[u8]>::to_vec));
            batch.clear();
        }
        assert_eq!(commands.len(), MESSAGES);
        let misses = (THROTTLED + forms.len() + MESSAGES / 100) as u64;
        assert_eq!(connection.take_shape_counts(), [MESSAGES as u64 - misses, misses]);

        let own = CommandHead { received: NOW_NS.into(), ..connection.head() };
        let mut expected = Session::new(version, false).expected;
        for (n, (body, decoded)) in bodies.iter().zip(&commands).enumerate() {
            let is_cancel = msg_type_of(body) == b"F";
            expected = Expected { throttled: n >= MESSAGES - THROTTLED && !is_cancel, ..expected };
            let fields = scanner.scan_in(version, body);
            command(&fields, msg_type_of(body), own, &expected, &directory, &mut slot);
            assert_eq!(decoded, slot.bytes(), "{n}: {}", body.escape_ascii());
            assert_eq!(
                head(decoded).unwrap().verdict == Verdict::Throttled.into(),
                expected.throttled
            );
        }
    }
}

/// Inputs for the fuzzer: a valid message, and then edits of it.
pub(super) fn corpus() -> impl Iterator<Item = Vec<u8>> {
    (0..24).map(|seed| {
        let mut generator = Generator::new(seed);
        let form = generator.unusual_form();
        let [first, second] = [(); 2].map(|()| generator.fill(&form, NOW_NS));
        let mut lines = vec![[&[b'0' + seed as u8 % 6, b'm'], &body(&first)[..]].concat()];
        let edits = second.iter().filter(|field| !first.contains(field));
        lines.extend(edits.map(|(tag, value)| format!("e{tag}={value}").into_bytes()));
        lines.extend([generator.pick(&CHANGES), "e34=9"].map(|line| line.as_bytes().to_vec()));
        lines.join(&b'\n')
    })
}
