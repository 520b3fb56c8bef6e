//! `import`, and paging through what it has created.

use super::*;
use std::fmt::Write;

fn import(venue: &Venue, words: &str, text: &str) -> Value {
    let file = venue.directory().join("list");
    std::fs::write(&file, text).unwrap();
    response(venue, &words.replace("FILE", file.to_str().unwrap()))
}

#[track_caller]
fn counts(response: &Value) -> [u64; 3] {
    assert_eq!(response["ok"], true, "{}", response["faults"]);
    ["created", "changed", "unchanged"].map(|name| response[name].as_u64().expect("a count"))
}

#[test]
fn a_list_is_applied_whole_or_not_at_all_and_makes_its_own_room() {
    let mut venue = start();
    done(&venue, "create firm 70");
    let mut list = String::from("Firm;Name;Deposit usd\r\n");
    (0..5200).for_each(|n| writeln!(list, "70;C{n};{n},5\r").unwrap());

    let failed = import(&venue, "import accounts FILE", &format!("{list}71;LAST;1\r\n"));
    assert_eq!(failed["faults"][0]["line"], 5202, "{failed}");
    assert_eq!(counts(&import(&venue, "--dry-run import accounts FILE", &list)), [5200, 0, 0]);
    rejected(&venue, "get account 70/C0", "NotFound");

    assert_eq!(counts(&import(&venue, "import accounts FILE", &list)), [5200, 0, 0]);
    restart(&mut venue);
    done(&venue, "set account 70/C1 position_max=5");
    assert_eq!(counts(&import(&venue, "import accounts FILE", &list)), [0, 0, 5200]);
    let account = get(&venue, "account 70/C1");
    assert!(
        account["funded"] == true && account["shared"] == false && account["position_max"] == "5"
    );

    let (mut balances, mut after) = (Vec::new(), Some("0".to_owned()));
    while let Some(position) = after {
        let page = done(&venue, &format!("show balances after={position} limit=999"));
        let rows = page["rows"].as_array().unwrap().iter().filter(|row| row["firm"] == 70);
        balances.extend(rows.map(|row| row["balance"].as_str().unwrap().to_owned()));
        after = page["next"].as_str().map(str::to_owned);
    }
    assert!(balances.into_iter().eq((0..5200).map(|n| format!("{n}.5"))));
    let audit = done(&venue, "audit limit=1000").to_string();
    assert!(audit.contains("70/C5199") && audit.contains("deposits 5199.5 USD"));
}

/// CPU time of the venue's threads that run below its own priority, and of all, in ticks.
fn background_and_total_ticks(venue: &Venue) -> [i64; 2] {
    let ticks_and_nice = |directory: &std::path::Path| {
        let stat = std::fs::read_to_string(directory.join("stat")).ok()?;
        let fields: Vec<&str> = stat.rsplit_once(") ")?.1.split(' ').collect();
        let [user, system, nice] = [11, 12, 16].map(|at| fields[at].parse::<i64>().unwrap());
        Some((user + system, nice))
    };
    let process = std::path::PathBuf::from(format!("/proc/{}", venue.pid()));
    let (total, own_nice) = ticks_and_nice(&process).unwrap();
    let tasks = std::fs::read_dir(process.join("task")).unwrap().flatten();
    let threads = tasks.filter_map(|task| ticks_and_nice(&task.path()));
    [threads.filter(|(_, nice)| *nice > own_nice).map(|(ticks, _)| ticks).sum(), total]
}

#[test]
fn a_list_is_planned_at_normal_priority() {
    let venue = start();
    done(&venue, "create firm 70");
    let mut list = String::from("firm,name\n");
    (0..5000).for_each(|n| writeln!(list, "70,C{n}").unwrap());
    let before = background_and_total_ticks(&venue);
    assert_eq!(counts(&import(&venue, "--dry-run import accounts FILE", &list)), [5000, 0, 0]);
    let after = background_and_total_ticks(&venue);
    let [background, total] = [0, 1].map(|at| after[at] - before[at]);
    assert!(background <= 1 + total / 4, "{background} of {total} ticks at low priority");
}

#[test]
fn imported_instruments_trade_on_their_tick_table() {
    let mut venue = start();
    let list = "Traded|Symbol|Round Lot\nY|BRK.A|1\nY|PENNY|100\nFile Creation Time: 11:02||\n";
    let words = "import instruments FILE tick=0.0001 tick_table=us-equities lot=@roundlot quantity_max=1000";
    assert_eq!(import(&venue, words, list)["faults"][0]["line"], 1);
    let words = format!("{words} ignore=traded");
    assert_eq!(counts(&import(&venue, &words, list)), [2, 0, 0]);
    restart(&mut venue);
    let mut client = venue.log_on("CLIENT3");
    for (price, is_valid) in
        [("0.9999", true), ("1.0001", false), ("1.01", true), ("700000.01", true)]
    {
        assert_eq!(bids(&mut client, "BRK.A", price), is_valid, "{price}");
    }
    let preview = import(&venue, "--dry-run import instruments FILE", "symbol,lot\nBRK.A,100\n");
    assert_eq!(preview["changes"][0], "~ instrument BRK.A lot=\"100\"; cancels 3 open orders");
    rejected(&venue, "set instrument BRK.A tick_table=mifid2-1", "open orders");
    done(&venue, "cancel everyone of BRK.A");
    done(&venue, "set instrument BRK.A tick_table=mifid2-1 price_min=0.5");
    client.send("D", "11=a|55=BRK.A|54=1|60=NOW|38=1|40=2|44=1|");
    client.send("G", "11=b|41=a|55=BRK.A|54=1|60=NOW|38=1|40=2|44=0.4|");
    assert!(client.expect_skipping("35=9 11=b").get("58").unwrap().contains("below the lowest"));
    for (price, is_valid) in [("0.2", false), ("0.505", true), ("50100", false), ("50500", true)] {
        assert_eq!(bids(&mut client, "BRK.A", price), is_valid, "{price}");
    }
}
