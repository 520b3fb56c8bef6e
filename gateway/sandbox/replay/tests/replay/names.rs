//! Dates and symbols in file names.

use market_replay::file::name::{date, midnight_ns, symbol};

#[test]
fn the_names_of_the_vendors_give_date_and_symbol() {
    for (name, day) in [
        ("2001-01-01/AAPL_2012-06-21_34200000_57600000_message_10.csv", "2012-06-21"),
        ("01302019.NASDAQ_ITCH50.gz", "2019-01-30"),
        ("20101224.BX_ITCH_50", "2010-12-24"),
        ("S071321-v50.txt.gz", "2021-07-13"),
    ] {
        assert_eq!(date(name), day.parse().ok(), "{name}");
    }
    assert_eq!(date("message_50.csv"), None);
    assert_eq!(symbol("a.zip: BRK.B_2012-06-21_34200000_message_1.csv"), Some("BRK.B"));
    assert_eq!(midnight_ns("X_2012-06-21").unwrap(), 1_340_251_200_000_000_000);
}
