//! CSV as spreadsheets and pandas save it gives the same records, or an error with its line.

use crate::files::{CME_DAY, LEVELS, dbn, dbn_csv};
use crate::{open, records};

const LOBSTER: &str = "34200.5,1,7,18,5853300,1\n34201.25,4,7,8,5853300,1\n";

/// The text with a change to each line, which also gets its index.
fn each_line(text: &str, change: impl Fn(usize, &str) -> String) -> String {
    text.lines().enumerate().map(|(at, line)| change(at, line) + "\n").collect()
}

#[test]
fn every_form_of_a_table_gives_the_same_records() {
    let named = format!("Time,Event Type,Order ID,Size,Price,Direction\n{LOBSTER}");
    for plain in [LOBSTER, &named, LEVELS, &dbn_csv(CME_DAY, true), &dbn_csv(CME_DAY, false)] {
        let index = |at: usize| match plain == LOBSTER {
            true => at.to_string(),
            false => at.checked_sub(1).map_or(String::new(), |at| at.to_string()),
        };
        let texts = [
            plain.replace(',', ";"),
            plain.replace(',', ";").replace('.', ","),
            plain.replace(',', "\t").replace('\n', "\r\n"),
            plain.replace(',', " | ").replace('\n', "\r"),
            plain.replace('\n', ",,\n") + ",,,,,,,\n\n",
            format!("\u{feff}sep=,\nAn export,,,\n\n{plain}"),
            each_line(plain, |_, line| format!("\"{}\"", line.replace(',', "\",\""))),
            each_line(plain, |at, line| format!("{},{line}", index(at))),
        ];
        let utf16 = format!("\u{feff}{plain}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        let expected = records(open(plain, &[])).unwrap();
        for bytes in texts.map(String::into_bytes).into_iter().chain([utf16]) {
            let found = records(open(&bytes, &[]));
            assert_eq!(found.as_ref(), Ok(&expected), "{}", String::from_utf8_lossy(&bytes));
        }
    }
}

#[test]
fn a_header_decides_the_order_of_the_columns() {
    let expected = records(open(LOBSTER, &[]));
    for text in [
        "time,type,order_id,price,size,direction\n34200.5,1,7,5853300,18,1\n34201.25,4,7,5853300,8,1\n",
        ",0,1,2,3,4,5\n0,34200.5,1.0,7.0,18.0,5853300.0,1.0\n1,34201.25,4,7,8,5.8533e+06,1\n",
        "Zeit;Art;Nummer;Menge;Preis;Seite\n09:30:00.5;1;7;18;5853300;1\n09:30:01.25;4;7;8;5853300;1\n",
    ] {
        assert_eq!(records(open(text, &[])), expected, "{text}");
    }
}

#[test]
fn databentos_csv_gives_the_records_of_its_binary_encoding() {
    let expected = records(open(dbn(3, 0, CME_DAY), &[]));
    let pretty = dbn_csv(CME_DAY, true);
    let pandas = pretty.replace("02T", "02 ").replace('Z', "+00:00").replace(".000000000,", ".0,");
    for text in [pretty, pandas, dbn_csv(CME_DAY, false)] {
        assert_eq!(records(open(&text, &[])), expected, "{text}");
        assert!(open(&text, &[]).unwrap().is_cme());
    }
}

#[test]
fn levels_side_by_side_have_many_spellings() {
    let read = |header: &str, time: &str, size: &str| {
        records(open(format!("{header}\n{time},99.5,{size},100,2\n"), &[])).unwrap()
    };
    let expected = read("time,bid,bid_size,ask,ask_size", "1700000000.25", "0.00003");
    assert_eq!((expected.len(), expected[0].time_ns), (2, 1_700_000_000_250_000_000));
    for (header, time, size) in [
        (",bid,bid_size,ask,ask_size", "2023-11-14 22:13:20.250", "0.00003"),
        (
            "timestamp,bids[0].price,bids[0].amount,asks[0].price,asks[0].amount",
            "1700000000250000",
            "3e-05",
        ),
        (
            "DateTime,BidPrice1,BidQty1,AskPrice1,AskQty1",
            "2023-11-14 22:13:20.25",
            "0.000030000000000000004",
        ),
        (
            "event_time,best_bid_price,best_bid_qty,best_ask_price,best_ask_qty",
            "1700000000250",
            "3E-5",
        ),
    ] {
        assert_eq!(read(header, time, size), expected, "{header}");
    }
}

#[test]
fn a_value_that_is_lost_or_ambiguous_is_an_error_with_its_line() {
    let level = |row: &str| format!("time,side,price,size\n1700000000,bid,1.5,1\n{row}\n");
    for (text, cause) in [
        (
            LOBSTER.replace(",4,7,", ",4,1.61136E+07,"),
            "line 2: \"1.61136E+07\" is not a valid order id: its last digits were lost",
        ),
        (
            LOBSTER.replace("8,5853300,1\n", "8,585.33,1\n"),
            "line 1: \"585.33\" is not a valid price in units of 0.0001",
        ),
        (level("1.7E+18,bid,1,1"), "line 3: \"1.7E+18\" is not a valid time"),
        (level("202401020930,bid,1,1"), "line 3: \"202401020930\" is not a time"),
        ("time,side,price,size\n1700000000,b,2,1\n1700000000,b,1,1\n".into(), "--levels FILE"),
        ("time,book,price,size\n1700000000,bid,2,1\n".into(), "--levels FILE"),
        (level("01/02/2024 09:30,bid,1,1"), "line 3: \"01/02/2024 09:30\" is not a time"),
        (level("1700000000,bid,\"1,234\",1"), "remove thousands separators"),
        (level("1700000000,bid,1,234,1"), "line 3: it has 5 cells, and the header 4"),
        (level("1700000000,bid,0.123456789,1"), "more than 8 decimals"),
        (level("1700000000,bid,$1,1"), "without units"),
        (level("1700000000,bid,1,-1"), "the size is negative"),
        (level("1700000000,left,1,1"), "the side is \"left\""),
        (level("1700000000,buy,1,0"), "write bid or ask"),
        (level("1700000000,\"bid,1,1"), "line 3: a quote is not closed"),
        ("time\tside\tprice\tsize\n1700000000\tbid\t1,234\t1\n".into(), "may be a decimal mark or"),
        ("side,price,size\nbid,1,1\n".into(), "no column \"time\""),
        ("time,bid,ask\n1700000000,1,2\n".into(), "the column \"bid\" has no size"),
    ] {
        let error = records(open(&text, &[])).unwrap_err();
        assert!(error.contains(cause), "{error}, not {cause}");
    }
}
