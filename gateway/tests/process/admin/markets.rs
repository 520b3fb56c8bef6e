//! Large amounts, fees across currencies, position limits, debts, and what is kept of trades and
//! messages.

use super::*;

/// A funded session of firm 70 with an account of its own.
fn member(venue: &Venue, name: &str, fields: &str) -> FixClient {
    response(venue, "create firm 70");
    done(venue, format!("create account 70/{name} {fields}").trim());
    done(venue, &format!("create session {name} firm=70 account={name} password=text:new"));
    log_on(venue.address(), name, "new").unwrap()
}

/// The first report of an order: `SIDE QUANTITY SYMBOL PRICE`, and further fields.
fn order(client: &mut FixClient, terms: &str, more: &str) -> testkit::fix::Message {
    let [side, qty, symbol, price] = terms.split(' ').collect::<Vec<_>>()[..] else {
        panic!("{terms}")
    };
    let (id, side) = (testkit::fix::now_ns(), if side == "buy" { 1 } else { 2 });
    client.send(
        "D",
        &format!("11={id}|{more}55={symbol}|54={side}|60=NOW|38={qty}|40=2|44={price}|59=1|"),
    );
    client.expect_skipping(&format!("35=8 11={id}"))
}

/// The buyer takes an offer. Returns its fill.
fn trade(buyer: &mut FixClient, seller: &mut FixClient, terms: &str) -> testkit::fix::Message {
    assert!(order(seller, &format!("sell {terms}"), "").has("150=0"), "{terms}");
    assert!(order(buyer, &format!("buy {terms}"), "").has("150=0"), "{terms}");
    buyer.expect_skipping("35=8 150=F")
}

#[test]
fn the_largest_amount_is_exact_in_fix_and_after_a_restart() {
    let mut venue = start();
    done(&venue, "create asset 1000000BABYDOGE");
    member(&venue, "A", "");
    let largest = "99999999999999999999.99999999";
    done(&venue, &format!("ledger deposit {largest} 1000000BABYDOGE to=70/A reference=r"));
    rejected(&venue, "deposit 0.000000001 USD 70/A", "more than 8 decimals");
    rejected(&venue, "deposit 100000000000000000001 USD 70/A", "10^20");
    restart(&mut venue);
    let mut client = log_on(venue.address(), "A", "new").unwrap();
    client.send("BB", "909=b|");
    client.expect_skipping(&format!("35=BA 15=1000000BABYDOGE 922={largest}"));
    assert_eq!(get(&venue, "ledger r")["entry"]["amount"], largest);
    done(&venue, "withdraw 99999999999999999999 1000000BABYDOGE 70/A");
    let row = &done(&venue, "show balances 70/A")["rows"][0];
    assert!(row["asset"] == "1000000BABYDOGE" && row["balance"] == "0.99999999", "{row}");
}

#[test]
fn the_views_of_the_feed_have_exact_totals() {
    let venue = start();
    done(&venue, "create instrument PEPE tick=0.00000001 lot=1 quantity_max=90000000000");
    let (mut a, mut b) = (member(&venue, "A", ""), member(&venue, "B", ""));
    for _ in 0..2 {
        trade(&mut a, &mut b, "60000000000 PEPE 0.00002");
        assert!(order(&mut a, "buy 70000000000 PEPE 0.00001", "").has("150=0"));
    }
    for (view, total) in
        [("top", "140000000000"), ("depth", "140000000000"), ("stats", "120000000000")]
    {
        testkit::wait_until(view, || {
            let arguments =
                ["listen", "--replay", venue.replay(), "--view", view, "--seconds", "1", "--json"];
            let output = Command::new(program()).args(arguments).output().unwrap();
            assert!(output.status.success(), "{output:?}");
            String::from_utf8_lossy(&output.stdout).contains(&format!("\"{total}\""))
        });
    }
}

#[test]
fn auction_totals_are_exact_in_fix_market_data_and_for_subscribers() {
    let venue = start();
    let steps = "tick=0.00000001 lot=1 quantity_max=90000000000";
    done(
        &venue,
        &format!("create instrument PEPE {steps} phase=opening-auction indicative_ms=100"),
    );
    let mut listener = venue.listen(&[]);
    listener.wait_until_live("PEPE");
    let mut fix = FixClient::connect(venue.market_data(), "CLIENT2");
    fix.log_on();
    fix.send("V", "262=r|263=1|264=1|265=1|267=2|269=4|269=A|146=1|55=PEPE|");
    fix.expect_skipping("35=W 262=r");
    let (mut a, mut b) = (member(&venue, "A", ""), member(&venue, "B", ""));
    for _ in 0..2 {
        assert!(order(&mut b, "sell 60000000000 PEPE 0.00002", "").has("150=0"));
    }
    for _ in 0..3 {
        assert!(order(&mut a, "buy 90000000000 PEPE 0.00002", "").has("150=0"));
    }
    let (qty, left) = ("120000000000", "150000000000");
    assert!(
        fix.expect_skipping(&format!("35=X 269=A|55=PEPE|271={left}")).has(&format!("271={qty}"))
    );
    done(&venue, "phase PEPE continuous");
    assert!(fix.expect_skipping("35=X 286=1").has(&format!("271={qty}")));
    listener.wait_until("exact totals", |lines| {
        let of = |kind| lines.iter().filter(move |it| it["type"] == kind && it["qty"] == qty);
        of("AuctionIndicative").any(|it| it["imbalanceQty"] == left)
            && of("AuctionResult").count() == 1
    });
}

#[test]
fn fees_follow_plan_and_group_and_limits_value_each_currency() {
    let mut venue = start();
    let steps = "tick=1 lot=1 quantity_max=1000 price_max=90000000000";
    done(&venue, &format!("create instrument X-USD base=X quote=USD {steps} fee_asset=received"));
    done(&venue, &format!("create instrument X-IDR base=X quote=IDR {steps} fee_group=asia"));
    done(&venue, "set asset USD rate=1");
    done(&venue, "set asset IDR rate=0.0001");
    let tiers = [
        "{maker_ppm=0,taker_ppm=1000}",
        "{fee_group='asia',maker_ppm=0,taker_ppm=2000}",
        "{plan='vip',fee_group='asia',maker_ppm=0,taker_ppm=500}",
    ];
    done(&venue, &format!("set fees tiers=[{}]", tiers.join(",")));
    rejected(&venue, "create account 1/V fee_plan=gold", "no fee tier has this plan");
    let funds = "deposit={USD='10000',IDR='100000000000',X='1000'}";
    member(&venue, "A", &format!("{funds} open_notional_max=1000"));
    member(&venue, "V", &format!("{funds} fee_plan=vip"));
    restart(&mut venue);
    let [mut a, mut v] = ["A", "V"].map(|name| log_on(venue.address(), name, "new").unwrap());
    assert!(trade(&mut a, &mut v, "10 X-USD 50").has("12=0.01 479=X"));
    assert!(trade(&mut a, &mut v, "1 X-IDR 1000000").has("12=2000"));
    assert!(trade(&mut v, &mut a, "1 X-IDR 1000000").has("12=500"));
    done(&venue, "set account 70/V fee_plan=");
    done(&venue, &format!("set fees tiers=[{}]", tiers[0]));
    assert!(trade(&mut v, &mut a, "1 X-IDR 1000000").has("12=1000"));
    // 900 USD in rupiah, and then 101 or 100 USD.
    for (terms, is_accepted) in
        [("1 X-IDR 9000000", true), ("1 X-USD 101", false), ("1 X-USD 100", true)]
    {
        assert_eq!(order(&mut a, &format!("buy {terms}"), "").has("150=0"), is_accepted, "{terms}");
    }
}

#[test]
fn positions_have_limits_by_instrument_and_can_be_settled() {
    let mut venue = start();
    done(&venue, &format!("create {WIDGET} position_max=10"));
    let (mut a, mut b) =
        (member(&venue, "A", ""), member(&venue, "B", "position_limits={WIDGET='50'}"));
    let position =
        |venue: &Venue| done(venue, "show positions 70/A")["rows"][0]["position"].clone();
    trade(&mut a, &mut b, "10 WIDGET 1");
    assert!(!bids(&mut a, "WIDGET", "1") && order(&mut b, "sell 40 WIDGET 9", "").has("150=0"));
    for _ in 0..2 {
        done(&venue, "--request-id once position adjust WIDGET 70/A -3");
    }
    rejected(&venue, "position adjust WIDGET 70/A 0.5", "multiple of the lot");
    restart(&mut venue);
    assert_eq!(position(&venue), "7");
    done(&venue, "position settle *");
    assert_eq!(position(&venue), Value::Null);
}

#[test]
fn an_account_is_its_owners_alone_and_keeps_its_funds_while_in_debt() {
    let venue = start();
    let (mut a, mut b) =
        (member(&venue, "A", "funded=false"), member(&venue, "B", "deposit={USD='90000'}"));
    assert!(order(&mut a, "buy 1 BTC-USD 60000", "1=B|").has("150=8"));
    trade(&mut b, &mut a, "1 BTC-USD 60000");
    rejected(&venue, "withdraw 1 USD 70/A", "InDebt");
    rejected(&venue, "ledger transfer 1 USD from=70/A to=70/B reference=r", "InDebt");
    done(&venue, "deposit 1 BTC 70/A");
    done(&venue, "withdraw 1 USD 70/A");
}

#[test]
fn a_request_for_trades_says_if_some_are_no_longer_kept() {
    let venue = start();
    done(&venue, &format!("create {WIDGET}"));
    done(&venue, "set limits trades_kept=3");
    let (mut a, mut b) = (member(&venue, "A", ""), member(&venue, "B", ""));
    let first = trade(&mut a, &mut b, "1 WIDGET 1").number("527");
    for _ in 0..2 {
        trade(&mut a, &mut b, "1 WIDGET 1");
    }
    a.send("AD", "568=whole|569=0|");
    a.expect_skipping("35=AE 568=whole 912=Y");
    trade(&mut a, &mut b, "1 WIDGET 1");
    a.send("AD", "568=part|569=0|");
    for _ in 0..3 {
        a.expect_skipping("35=AE 568=part 912=N");
    }
    assert!(a.expect_skipping("35=AQ 568=part 749=99").get("58").unwrap().contains("incomplete"));
    rejected(&venue, &format!("bust {first}"), "UnknownTrade");
    done(&venue, &format!("bust {}", first + 1));
}

#[test]
fn expired_messages_free_their_space_and_are_resent_as_a_gap() {
    let mut venue = start();
    venue.configure(|config| config.set("host.messages_kept", 1024));
    restart(&mut venue);
    let mut client = member(&venue, "A", "");
    let sessions = done(&venue, "show sessions")["rows"].as_array().unwrap().len();
    let store = venue.data().join(format!("sessions/{sessions}/2.out"));
    testkit::wait_until("the first block is released", || {
        for _ in 0..100 {
            assert!(!bids(&mut client, "NONE", "1"));
        }
        let file = std::fs::read(&store).unwrap_or_default();
        file.starts_with(b"PRGX") && file[4096..65_536].iter().all(|byte| *byte == 0)
    });
    restart(&mut venue);
    let mut again = FixClient::connect(venue.address(), "A");
    again.next_out = client.next_out;
    again.send("A", "98=0|108=30|554=new|");
    again.send("2", "7=1|16=0|");
    let mut resent = std::iter::from_fn(|| again.read_message()).filter(|m| m.is_resent());
    let (gap, first) = (resent.next().unwrap(), resent.next().unwrap());
    assert!(gap.has("35=4 34=1 123=Y") && first.has("35=8"), "{gap:?} {first:?}");
    assert!(
        gap.number("36") == first.seq() && (256..client.next_out - 1024).contains(&first.seq())
    );
    venue.kill_9();
    assert!(venue.journal("replay", &["--check-message-stores"]).status.success());
}

#[test]
fn the_default_of_price_max_is_shown_and_stays_a_default() {
    let venue = start();
    let created = done(&venue, "create instrument GOLD tick=0.0001 lot=1 quantity_max=9");
    assert!(created["changes"].to_string().contains("takes prices up to 1677.7216"), "{created}");
    rejected(&venue, "set instrument GOLD reference_price=2480", "above 1677.7216");
    let mut client = venue.log_on("CLIENT1");
    client.send("D", "11=a|55=GOLD|54=1|60=NOW|38=1|40=2|44=2480|");
    client.expect("35=8 150=8 58=a price is above the highest allowed, price_max 1677.7216");

    assert_eq!(get(&venue, "instrument GOLD")["price_max"], "1677.7216");
    done(&venue, "set instrument GOLD symbol=GOLD status=active tick=0.01 price_max=1677.7216");
    assert_eq!(get(&venue, "instrument GOLD")["price_max"], "167772.16");
}

#[test]
fn an_auction_pays_a_rebate_only_if_the_venue_states_that() {
    let venue = start();
    done(&venue, "set fees tiers=[{maker_ppm=-100,taker_ppm=500}]");
    let mut client = venue.log_on("CLIENT1");
    for (setting, is_paid) in [("", false), ("true", true), ("", false)] {
        done(&venue, &format!("set venue auction_rebates={setting}"));
        done(&venue, "phase BTC-USD opening-auction");
        for side in [1, 2] {
            let id = testkit::fix::now_ns();
            client.send("D", &format!("11={id}|55=BTC-USD|54={side}|60=NOW|38=1|40=2|44=100|"));
            client.expect("35=8 150=0");
        }
        done(&venue, "phase BTC-USD continuous");
        for _ in 0..2 {
            assert_eq!(client.expect("35=8 150=F").has("12=-0.01"), is_paid, "{setting}");
        }
    }
}
