//! Plays the worked order books of docs/rulebook.md §4.4, as they stand on that page.

use crate::common::event_text::mantissa;
use crate::play::{Play, Setup};
use sbe_schemas::header::text;
use sbe_schemas::order_entry as oe;

const RULEBOOK: &str = include_str!("../../../docs/rulebook.md");

#[test]
fn each_book_has_the_price_the_fills_and_the_extensions_that_the_page_gives() {
    let (_, section) = RULEBOOK.split_once("#### Worked order books").unwrap();
    let (section, _) = section.split_once("\n#").unwrap();
    let books = Vec::from_iter(section.split("```text\n").skip(1));
    assert!(books.len() >= 8);
    books.iter().for_each(|book| check(book.split_once("```").unwrap().0));
}

#[test]
#[should_panic(expected = "fills 2")]
fn a_wrong_fill_is_found() {
    check("open\nbuy 2 at 99 fills 2\nsell 1 at 99 fills 1\nprice 99, extensions 0");
}

fn check(book: &str) {
    let lines = Vec::from_iter(book.lines().map(|line| line.replace(',', "")));
    let lines = Vec::from_iter(lines.iter().map(|line| Vec::from_iter(line.split_whitespace())));
    let [terms, orders @ .., result] = &lines[..] else { panic!("{book}") };
    let ["price", price, "extensions", extensions] = result[..] else { panic!("{book}") };
    let [call, next] =
        if terms[0] == "open" { ["opening", "continuous"] } else { ["closing", "closed"] };

    let mut play = Play::new(&Setup::venue(""));
    if let [_, setting, .., percent, "%"] = terms[..] {
        play.act(&format!("instrument ACME {setting}={percent}00 action=auction volatility=30s"));
    }
    play.act("operator: reference ACME 100");
    play.act(&format!("operator: phase ACME {call}"));
    for (number, order) in orders.iter().enumerate() {
        let [side, lots, "at", limit, "fills", _] = order[..] else { panic!("{book}") };
        let at = if limit == "market" { "" } else { "@ " };
        assert_eq!(
            play.act(&format!("{side} O{number} {lots} {at}{limit}")),
            [format!("ok O{number}")]
        );
    }
    play.act(&format!("operator: phase ACME {next}"));
    for _ in 0..extensions.parse().unwrap() {
        assert!(play.rig.engine.instruments()[0].is_extended(), "{book}");
        play.act("wait 30s");
    }
    assert!(!play.rig.engine.instruments()[0].is_extended(), "{book}");

    let fills = || play.events.iter().filter_map(|event| event.get::<oe::ExecutionReportTrade>());
    let expected_price = (price != "none").then(|| mantissa(price));
    assert_eq!(fills().next().map(|fill| fill.last_px.get()), expected_price, "{book}");
    for (number, order) in orders.iter().enumerate() {
        let own = fills().filter(|fill| text(&fill.cl_ord_id) == format!("O{number}").as_bytes());
        assert_eq!(own.map(|fill| fill.last_qty.get()).sum::<i64>(), mantissa(order[5]), "{book}");
    }
}
