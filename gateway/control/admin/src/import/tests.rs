//! Files as people save them, and files that could mean two things.

use super::*;
use serde_json::{Value, json};

const PLAIN: &str =
    "symbol,tick,lot,quantity_max,phase\nA,0.00000001,1,1500000,pre-open\nB,0.5,10,2000,\n";

fn read(kind: Kind, file: impl AsRef<[u8]>, words: &[&str]) -> Result<Vec<Value>, String> {
    match Import::read(kind, file.as_ref(), words) {
        Ok(import) => Ok(import.rows.iter().map(|row| json!(row.fields())).collect()),
        Err(faults) => Err(faults[0].to_string()),
    }
}

fn instruments(file: impl AsRef<[u8]>) -> Result<Vec<Value>, String> {
    read(Kind::Instrument, file, &[])
}

#[test]
fn a_file_gives_the_same_rows_however_it_was_saved() {
    let expected = instruments(PLAIN).unwrap();
    assert_eq!(
        expected[1],
        json!({"symbol": "B", "tick": "0.5", "lot": "10", "quantity_max": "2000"})
    );
    let utf16 = format!("\u{feff}{}", PLAIN.replace(',', "\t"));
    let variants = [
        utf16.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        utf16.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        format!("\u{feff}{}", PLAIN.replace('\n', "\r\n")).into_bytes(),
        PLAIN.replace('\n', "\r").into(),
        format!("{}TOTAL,0.50000001,11,1502000,\n", PLAIN.replace("1500000", "1.500000E+06")).into(),
        PLAIN.replace(',', " | ").into(),
        PLAIN.replace('\n', ",,\n,,,,\n\n").into(),
        format!("sep=;\n{}", PLAIN.replace(',', ";").replace('.', ",")).into(),
        format!("Listings, May\n\n{PLAIN}\nFile Creation Time: 11:02,,\nTotal,,,,\n").into(),
        b"Symbol;Tick Size;LOT;Quantity-Max;Phase\nA;1,00E-08;1;1.500.000;PRE_OPEN\nB;0,50;10;2.000;".into(),
        b"symbol,tick,lot,quantity_max,phase\n\"A\",1e-8,1.0,\"1,500,000\",Pre Open\nB,.5,1E+1,\"2,000\",".into(),
    ];
    for file in variants {
        assert_eq!(instruments(&file).as_ref(), Ok(&expected), "{}", file.escape_ascii());
    }
}

#[test]
fn utf_16_without_a_byte_order_mark_needs_its_name() {
    let file = Vec::from_iter(PLAIN.encode_utf16().flat_map(u16::to_le_bytes));
    assert!(instruments(&file).unwrap_err().contains("encoding=utf-16le"));
    assert_eq!(read(Kind::Instrument, &file, &["encoding=utf-16le"]), instruments(PLAIN));
}

#[test]
fn an_ambiguous_file_gives_the_line_and_the_cause() {
    for (file, error) in [
        ("symbol,lot\n\n\nA,\"1,000\"\n", "line 4: lot: \"1,000\" may have thousands or decimals"),
        ("symbol;lot\nA;1.000\n", "line 2: lot: \"1.000\" may have thousands or decimals"),
        ("symbol;lot\nA;0.5\nB;0,5\n", "line 3: \"0,5\" and \"0.5\" on line 2 have different"),
        ("symbol,lot\nA,9.22E+10\n", "line 2: lot: \"9.22E+10\" may be rounded"),
        ("symbol,lot\nA,1E-09\n", "line 2: lot: \"1E-09\" has more than 8 decimals"),
        ("symbol,lot\nA,0,5\n", "line 2: its 3 cells do not match the header"),
        ("symbol,lot,tick\nA,1\n", "line 2: its 2 cells do not match the header"),
        ("symbol,lot\nA,1\r\nA,2\n", "line 3: A is on line 2 too"),
        ("symbol,lot\n,1\n", "line 2: symbol is empty"),
        ("symbol,lot\nA,1\nTotal,1\n", "line 3: the last row may be a total"),
        ("symbol,lot\nA,1\nB,2\nSumme,3\n", "line 4: the last row may be a total"),
        (
            "symbol,lot\nA,1\nB,2\nConfidential,\n",
            "line 4: the last row may be a total or a remark",
        ),
        ("symbol,lot,Lot Size\nA,1,1\n", "line 1: columns \"lot\" and \"Lot Size\" both are lot"),
        ("symbol,colour\nA,red\n", "line 1: unknown columns \"colour\""),
        ("A,1\n", "there is no column \"symbol\""),
        ("symbol,lot\n", "the file has no instrument"),
        ("PK\x03\x04\x14\0", "the file is not text"),
    ] {
        let found = instruments(file).unwrap_err();
        assert!(found.starts_with(error), "{file:?}: {found}");
    }
}

#[test]
fn options_supply_defaults_and_name_columns() {
    let file = "Code|Name|Round Lot\nA|Caf\u{e9}, Inc.|100\nB|B Corp|\n";
    let words = ["symbol=@code", "base=@Code+.US", "lot=@round lot", "lot=1", "ignore=Name"];
    let expected = [("A", "100"), ("B", "1")]
        .map(|(s, lot)| json!({"symbol": s, "base": format!("{s}.US"), "lot": lot}));
    assert_eq!(read(Kind::Instrument, file, &words).unwrap(), expected);
}

#[test]
fn accounts_have_a_column_for_each_deposit() {
    let file = "Account,Funded,Deposit USD,deposit.PEPE\n7/ANN,YES,0,150000000000.00000001\n";
    let deposit = json!({"PEPE": "150000000000.00000001"});
    let expected = json!({"firm": 7, "name": "ANN", "funded": true, "deposit": deposit});
    assert_eq!(read(Kind::Account, file, &[]).unwrap(), [expected]);
    for total in ["Total", ""] {
        let file = format!("name,deposit USD\nA,10\nB,20.5\n{total},30.5\n");
        assert_eq!(read(Kind::Account, file, &[]).unwrap().len(), 2);
    }
}

#[test]
fn exchange_info_gives_ranges_and_names_what_it_skips() {
    let filters = json!([
        {"filterType": "PRICE_FILTER", "minPrice": "0.10", "maxPrice": "0.00", "tickSize": "0.01"},
        {"filterType": "LOT_SIZE", "minQty": "1.00", "maxQty": "92233720368.00", "stepSize": "1.00"},
        {"filterType": "ICEBERG_PARTS", "limit": 10},
    ]);
    let symbol = json!({"symbol": "AB", "status": "HALT", "baseAsset": "A", "quoteAsset": "B", "filters": filters});
    let file = format!("{:#}", json!({"symbols": [symbol]}));
    let import = Import::read(Kind::Instrument, file.as_bytes(), &[]).unwrap();
    let expected = json!({"symbol": "AB", "base": "A", "quote": "B", "phase": "halted", "tick": "0.01",
        "price_min": "0.1", "lot": "1", "quantity_max": "92233720368"});
    assert_eq!(json!(import.rows[0].fields()), expected);
    assert_eq!(
        import.notes,
        [
            "not imported: ICEBERG_PARTS".into(),
            format!("line {}: maxPrice 0 is read as no value", import.rows[0].line)
        ]
    );
    assert!(file.lines().nth(import.rows[0].line - 1).unwrap().contains("\"symbol\""));
}

#[test]
fn exchange_info_reports_each_status_and_key_that_it_does_not_take_as_written() {
    let symbol = |name: &str, status: Value| {
        let filter = json!({"filterType": "MIN_NOTIONAL", "notional": "5", "avgPriceMins": 5});
        json!({"symbol": name, "status": status, "baseAsset": "A", "quoteAsset": "B",
            "contractType": "PERPETUAL", "filters": [filter]})
    };
    let symbols = [symbol("X", json!("1")), symbol("Y", json!("1")), symbol("Z", Value::Null)];
    let file = json!({"symbols": symbols}).to_string();
    let import = Import::read(Kind::Instrument, file.as_bytes(), &[]).unwrap();
    assert_eq!(import.rows[0].fields()["notional_min"], "5");
    let expected = [
        "keys not imported: MIN_NOTIONAL.avgPriceMins, contractType",
        "line 1: a missing status is read as the phase continuous",
        "line 1 and 1 more: status \"1\" is read as the phase closed",
    ];
    assert_eq!(import.notes, expected);
}

#[test]
fn a_sheet_reports_what_it_does_not_take_as_written() {
    let header = "Account;Colour;Status;Deposit USD;No\n";
    let file = format!("{header}A;red;CLOSED;0;1\n{header}B;blue;active;0;1\nC;;;1,5;1\n");
    let import = Import::read(Kind::Account, file.as_bytes(), &["ignore=*", "firm=@No+0"]).unwrap();
    let expected = [
        "the comma is read as the decimal mark",
        "line 2 and 1 more: Deposit USD is 0, so nothing is deposited",
        "line 3: a repeated header is skipped",
        "line 1: column \"Account\" is read as name",
        "line 1: column \"Colour\" is not imported",
        "line 2 and 2 more: firm is not text, so +0 is dropped",
        "line 2: status \"CLOSED\" is read as \"closed\"",
    ];
    assert_eq!(import.notes, expected);
}

#[test]
fn skipping_lists_every_bad_row_and_keeps_neither_of_two_duplicates() {
    let bad: String = (0..1500).map(|n| format!("BAD{n},x\n")).collect();
    let file = format!("symbol,lot\nTWICE,1\n{bad}TWICE,2\nGOOD,1\n");
    let read = |option| File::read(Kind::Instrument, file.as_bytes(), &[option]);
    let file = read("on_error=skip").unwrap();
    assert!(file.bad_rows.iter().map(|fault| fault.line.unwrap()).eq(2..=1503));
    assert!(file.import.rows.iter().map(|row| &row.id).eq(["GOOD"]));
    assert!(!read("on_error=stop").unwrap().skips_bad_rows && read("on_error=ignore").is_err());
}

#[test]
fn a_stray_quote_swallows_no_rows_unnoticed() {
    let accounts = |file: &str| read(Kind::Account, file, &["firm=1", "ignore=remark"]);
    for (rows, error) in [
        ("A,\"calls\nB,ok\n", "line 2: a quote is never closed"),
        ("A,ok\nB,\"calls\nC,\"ok\"\n", "line 3: a quote is closed within a cell of line 4"),
        ("\"A\"1,ok\n", "line 2: a quote is closed within a cell of line 2"),
    ] {
        assert!(
            accounts(&format!("name,remark\n{rows}")).unwrap_err().starts_with(error),
            "{rows}"
        );
    }
    let valid = "\"New\" customers\nname,remark\nA,12\" wide\nB,\"a \"\"b\"\"\nc\" \nC,\"x\"";
    assert_eq!(accounts(valid).unwrap().len(), 3);
    let notes = Import::read(Kind::Account, valid.as_bytes(), &["ignore=remark"]).unwrap().notes;
    assert!(notes.contains(&"line 4: a quoted cell continues to line 5".into()), "{notes:?}");
}

#[test]
fn windows_1252_is_read_on_request_and_rejected_otherwise() {
    let file = b"number,display_name,remark\n1,Plain,\xE9\n2,M\xFCller \x80 \x9F,\n";
    let error = read(Kind::Firm, file, &["ignore=remark"]).unwrap_err();
    assert!(error.starts_with("line 3: display_name has a character that cannot be"), "{error}");
    let words = ["ignore=remark", "encoding=Windows-1252"];
    assert_eq!(read(Kind::Firm, file, &words).unwrap()[1]["display_name"], "Müller € Ÿ");
    assert!(read(Kind::Firm, "number,display_name\n1,ü", &words).unwrap_err().contains("is UTF-8"));
}

#[test]
fn every_decimal_has_the_marks_of_its_file_and_an_account_has_one_firm() {
    let assets = read(Kind::Asset, "name;rate;approval_above\nEUR;1,08;10.000\n", &[]).unwrap();
    assert_eq!(assets, [json!({"name": "EUR", "rate": "1.08", "approval_above": "10000"})]);
    let accounts = |row: &str| read(Kind::Account, format!("account,firm\n{row}\n"), &[]);
    assert_eq!(accounts("30/ANN,30").unwrap(), [json!({"name": "ANN", "firm": 30})]);
    assert!(accounts("30/ANN,31").unwrap_err().starts_with("line 2: 30/ANN is not of firm 31"));
}
