//! The three formats, their variants, and files that are damaged or foreign.

use crate::files::{
    CME_DAY, DAY_START_NS, LEVELS, dbn, dbn_csv, dbn_header, dbn_mapping, itch, itch_day,
};
use crate::{NAME, open, properties, records};
use market_replay::history::History;
use market_replay::record::{Action, Omission, Shown, Side};

const LOBSTER: &str = "34200.5,1,7,18,5853300,1\n34201,4,7,8,5853300,1\n34202,7,0,0,-1,-1\n";

#[test]
fn all_versions_of_dbn_give_the_same_records() {
    let [one, two, three] = [1, 2, 3].map(|it| records(open(dbn(it, 0, CME_DAY), &[])).unwrap());
    let shown = Shown { side: Side::Buy, price: 10_100_000_000, qty: 5 };
    assert_eq!((one[0].time_ns, one[0].action), (DAY_START_NS, Action::Add { id: 1, shown }));
    assert!(one == two && two == three);
}

#[test]
fn a_symbol_mapping_names_an_instrument_in_all_versions_of_dbn() {
    for version in 1..=3 {
        let mut file = dbn(version, 0, "#3 A B 1 5 10");
        let first = dbn_header(version, 0).len();
        let symbols =
            |file| History::new(open(file, &[]).unwrap()).unwrap().file().symbols().to_vec();
        assert_eq!(symbols(file.clone()), ["3"]);
        file.splice(first..first, dbn_mapping(version, "NQH4"));
        assert_eq!(symbols(file), ["NQH4"], "{version}");
    }
}

#[test]
fn a_dbn_record_of_any_type_may_be_too_short() {
    for version in 1..=3 {
        for (rtype, words) in (0..=u8::MAX).flat_map(|rtype| [(rtype, 4), (rtype, 14)]) {
            let mut record = vec![0; 4 * usize::from(words)];
            record[..2].copy_from_slice(&[words, rtype]);
            let file = [dbn(version, 0, CME_DAY), record].concat();
            let is_read = [22, 160].contains(&rtype); // Symbol mappings and orders.
            assert!(records(open(file, &[])).is_ok() || is_read, "{version} {rtype}");
        }
    }
}

#[test]
fn a_lobster_file_may_have_a_header_a_byte_order_mark_crlf_and_a_seventh_column() {
    let plain = records(open(LOBSTER, &[])).unwrap();
    assert_eq!((plain.len(), plain[0].time_ns), (3, 1_340_285_400_500_000_000));
    for variant in [
        format!(
            "\u{feff}Time,Type,ID,Size,Price,Direction\r\n{}\r\n",
            LOBSTER.replace('\n', "\r\n")
        ),
        LOBSTER.replace('\n', ",null\n"),
        LOBSTER.trim_end().replace("34200.5", "\"34200.500000000001\""),
    ] {
        assert_eq!(records(open(&variant, &[])).unwrap(), plain, "{variant}");
    }
}

#[test]
fn only_the_requested_symbols_are_read() {
    let mut history = History::new(open(itch_day(), &["BBB"]).unwrap()).unwrap();
    while history.advance(&mut Vec::new()).unwrap().is_some() {}
    assert_eq!(history.file().symbols(), ["BBB"]);
    assert_eq!(history.omissions()[&Omission::OtherSymbol], 13);
    let error = History::new(open(itch_day(), &["CCC"]).unwrap()).err().unwrap().to_string();
    assert!(error.ends_with("the file has no CCC; its symbols include AAA, BBB"), "{error}");
    let spread = History::new(open(dbn(3, 0, CME_DAY), &["ES H4-M4"]).unwrap()).unwrap();
    assert_eq!(spread.file().symbols(), ["ES_H4-M4"]);
}

#[test]
fn a_whole_market_needs_a_selection() {
    let listed = |n: u16| itch(b'R', n, 0, &[format!("S{n:<7}").as_bytes(), &[b'N'; 20]]);
    let market: Vec<u8> = (1..=1001).flat_map(listed).collect();
    assert!(records(open(&market, &[])).unwrap_err().contains("select some with --symbol"));
    assert_eq!(records(open(&market, &["S1001"])).unwrap().len(), 1001);
}

#[test]
fn an_error_has_the_offset_and_the_cause() {
    let (cme, day) = (dbn(3, 0, "A B 1 1 1\nA B 2 1 1"), itch_day());
    let last = cme.len() - 56;
    let cases: [(&[u8], String); 10] = [
        (b"", "offset 0: the file is empty".into()),
        (b"5859400,200,5853300,18\n", "offset 0: not a DBN, LOBSTER message or ITCH".into()),
        (&dbn(3, 5, ""), "offset 0: the DBN schema is ohlcv-1s".into()),
        (&dbn(9, 0, ""), "offset 0: DBN version 9 is not supported".into()),
        (&cme[..50], "offset 0: the file is truncated: the DBN metadata has 50 of".into()),
        (&cme[..last + 9], format!("offset {last}, record 2: the file is truncated")),
        (&day[..20], "offset 14, record 2: the file is truncated: the last message has 6".into()),
        (&[&day[..14], b"\0\x0b!"].concat(), "offset 14, record 2: '!' is not an ITCH".into()),
        (&LOBSTER.as_bytes()[..33], "offset 25, record 2: the file is truncated in line 2".into()),
        (&LOBSTER.replace(",8,", ",x,").into_bytes(), "line 2: \"x\" is not a valid size".into()),
    ];
    for (bytes, cause) in cases {
        let error = records(open(bytes, &[])).unwrap_err();
        assert!(error.starts_with(NAME) && error.contains(&cause), "{error}, not {cause}");
    }
}

#[test]
fn changed_bytes_and_truncations_cause_no_panic() {
    for file in [
        dbn(1, 0, CME_DAY),
        itch_day(),
        LOBSTER.into(),
        LEVELS.into(),
        dbn_csv(CME_DAY, true).into(),
    ] {
        assert!(properties::check(NAME, &file) > 2);
        // Each field of a DBN record is hit in some record.
        for at in (0..file.len()).step_by(if file.len() > 1000 { 5 } else { 1 }) {
            let mut changed = file.clone();
            changed[at] ^= [1, 2, 0x80][at % 3];
            properties::check(NAME, &changed);
            properties::check(NAME, &file[..at]);
        }
    }
}
