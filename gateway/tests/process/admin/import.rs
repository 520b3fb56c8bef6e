//! `import`, and paging through what it has created.

use super::*;
use ::admin::import::parts::{Added, Part, send};
use ::admin::{Caller, Kind};
use std::fmt::Write;

fn import(venue: &Venue, command_line: &str, text: &str) -> Value {
    let file = venue.directory().join("list");
    std::fs::write(&file, text).unwrap();
    response(venue, &command_line.replace("FILE", file.to_str().unwrap()))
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
    let arguments = "import instruments FILE tick=0.0001 tick_table=us-equities lot=@roundlot quantity_max=1000";
    assert_eq!(import(&venue, arguments, list)["faults"][0]["line"], 1);
    let arguments = format!("{arguments} ignore=traded");
    assert_eq!(counts(&import(&venue, &arguments, list)), [2, 0, 0]);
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

/// The lines of the faults in a list of a response.
fn lines(faults: &Value) -> Vec<u64> {
    faults.as_array().unwrap().iter().map(|fault| fault["line"].as_u64().unwrap()).collect()
}

#[test]
fn distant_rows_that_conflict_stop_the_import_or_are_skipped() {
    let venue = start();
    onboard(&venue);
    let mut list = String::from("comp_id,account,drop_copy,password\nCOPY1,,yes,text:first\n");
    (0..250).for_each(|n| writeln!(list, "S{n},MAIN,no,").unwrap());
    list += "COPY2,,yes,\nLAST,MAIN,no,\n";
    for arguments in ["--dry-run import sessions FILE firm=70", "import sessions FILE firm=70"] {
        let failed = import(&venue, arguments, &list);
        assert_eq!((lines(&failed["faults"]), &failed["applied"]), (vec![253], &0.into()));
        assert!(failed["faults"].to_string().contains("already has a drop copy"), "{failed}");
    }
    rejected(&venue, "get session COPY1", "NotFound");

    // One error of each stage: form, secret and plan.
    list += "ODD,MAIN,perhaps,\nOPEN,MAIN,no,clear\nLOST,NONE,no,\n";
    for arguments in ["--dry-run import", "import"] {
        let done =
            import(&venue, &format!("{arguments} sessions FILE firm=70 on_error=skip"), &list);
        assert_eq!(counts(&done), [252, 0, 0]);
        assert_eq!(lines(&done["skipped"]), [253, 255, 256, 257]);
    }
    assert_eq!(get(&venue, "session LAST")["firm"], 70);
    rejected(&venue, "get session COPY2", "NotFound");

    // An early row can also make way for a late one.
    let list = list.replace("COPY1,,yes,text:first", "COPY1,MAIN,no,");
    let (good, _) = list.split_once("ODD").unwrap();
    assert_eq!(counts(&import(&venue, "import sessions FILE firm=70", good)), [1, 1, 251]);
}

#[test]
fn imported_firms_have_room_for_their_permissions() {
    let venue = start();
    let firms = 2 * get(&venue, "limits")["sessions_max"].as_u64().unwrap() + 1;
    let list: String = (0..firms).map(|n| format!("{}\n", 1000 + n)).collect();
    let arguments = "import firms FILE order_types=[\"limit\"]";
    assert_eq!(counts(&import(&venue, arguments, &format!("number\n{list}"))), [firms, 0, 0]);
}

#[test]
fn imported_instruments_have_pages_for_their_quotes_and_report_a_respelt_asset() {
    let venue = start();
    done(&venue, "set limits pages_max=16");
    let arguments =
        "import instruments FILE tick=0.0001 tick_table=us-equities lot=1 quantity_max=9";
    let list = "symbol,base,quote\nS0,,\nS1,,\nS2,,\nPAIR,NEW,usd\n";
    let notes = import(&venue, arguments, list)["notes"].to_string();
    assert!(notes.contains("pages_max=") && notes.contains("usd is read as USD"), "{notes}");
    let mut client = venue.log_on("CLIENT3");
    for n in 0..30 {
        assert!(bids(&mut client, &format!("S{}", n % 3), &format!("50.{n:02}")), "order {n}");
    }
}

#[test]
fn a_part_is_checked_against_the_room_and_the_assets_of_the_others() {
    let venue = start();
    let check = |kind: Kind, row: &str, instruments, earlier: &str| {
        let others = Added { instruments, ..Added::default() };
        let earlier = serde_json::from_str(earlier).unwrap();
        let part = Part { kind, others, earlier, instruments_listed: 0 };
        send(&venue.data(), Caller::Local("test".into()), true, kind, row, &part)
    };
    let row = r#"{"symbol": "X", "tick": "1", "lot": "1", "quantity_max": "1"}"#;
    let listed = done(&venue, "show instruments")["rows"].as_array().unwrap().len() as u32;
    let rejected = check(Kind::Instrument, row, 65_536 - listed, "[]");
    assert!(rejected["error"].to_string().contains("at least 65537, and 65536"), "{rejected}");
    let fits = check(Kind::Instrument, row, 999 - listed, "[]");
    assert!(fits["data"].to_string().contains("\"instruments_max\":1333"), "{fits}");
    assert_eq!(
        (&fits["data"]["added"]["instruments"], &fits["changes"]),
        (&1.into(), &Value::Null)
    );

    let rejected = check(Kind::Asset, r#"{"name": "gold"}"#, 0, r#"[["asset", {"name": "GOLD"}]]"#);
    assert!(rejected["error"].to_string().contains("only in case"), "{rejected}");
    let secret = r#"[["session", {"comp_id": "S", "hmac_key": "in the clear"}]]"#;
    assert_eq!(check(Kind::Instrument, row, 0, secret)["problems"][0]["key"], "part");
}

#[test]
#[ignore = "full tier: plans 70 000 instruments"]
fn more_instruments_than_a_venue_can_have_are_rejected_whole() {
    let venue = start();
    let list: String = (0..70_000).map(|n| format!("S{n}\n")).collect();
    let arguments = "import instruments FILE tick=1 lot=1 quantity_max=9 on_error=skip";
    let failed = import(&venue, arguments, &format!("symbol\n{list}"));
    assert!(failed["faults"].to_string().contains("65536 is the maximum"), "{failed}");
    rejected(&venue, "get instrument S0", "NotFound");
}

#[test]
fn pages_of_orders_go_on_from_their_order_or_else_from_its_row() {
    let venue = start();
    done(&venue, &format!("create {WIDGET}"));
    let mut client = venue.log_on("CLIENT3");
    done(&venue, "create instrument OTHER tick=1 lot=1 quantity_max=9");
    for n in 0..14 {
        let symbol = if n == 2 { "OTHER" } else { "WIDGET" };
        assert!(bids(&mut client, symbol, &(n + 1).to_string()));
    }
    let page = |command_line: &str| {
        let page = done(&venue, &format!("show orders {command_line}"));
        let rows = page["rows"].as_array().unwrap().iter();
        let prices = rows.map(|row| row["price"].as_str().unwrap().parse::<f64>().unwrap() as u32);
        (prices.collect::<Vec<_>>(), page["next"].as_str().map(str::to_owned))
    };
    for whose in ["", "CLIENT3"] {
        let (mut all, mut after) = (Vec::new(), Some("0".to_owned()));
        while let Some(cursor) = after {
            let (prices, next) = page(&format!("{whose} after={cursor} limit=4"));
            all.extend(prices);
            after = next;
        }
        assert!(all.into_iter().eq(1..=14), "{whose}");
    }
    let [third, fifth] = [2, 4].map(|limit| page(&format!("limit={limit}")).1.unwrap());
    done(&venue, "cancel everyone of OTHER");
    assert_eq!(page(&format!("after={fifth} limit=2")).0, [5, 6], "a count would skip one");
    assert_eq!(page(&format!("after={third} limit=2")).0, [4, 5]);
    assert!(page(&format!("CLIENT1 after={fifth}")).0.is_empty());
}
