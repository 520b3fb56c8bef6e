//! Every kind of order over the wire: the reports are as in docs/fix/messages.md, and the feed
//! shows the order.

use testkit::fix::Message;
use testkit::rig::{MIO, Setup, URING};
use testkit::sandbox::Sandbox;

#[test]
fn fix_4_2_gets_a_fee_in_the_base_asset_as_its_value_in_the_quote_asset() {
    let venue = Setup::on(MIO).set("fee_tier[#0].taker_ppm", 1000).start();
    venue.operate_ok("set instrument ETH-USD fee_asset=received");
    let order = |side| format!("11=a|21=1|55=ETH-USD|54={side}|60=NOW|38=1|40=2|44=2000|");
    let mut seller = venue.log_on("CLIENT2");
    seller.send("D", &order(2));
    seller.expect("150=0");
    let mut buyer = venue.connect("CLIENT1").in_version("FIX.4.2");
    buyer.log_on();
    buyer.send("D", &order(1));
    assert_eq!(buyer.expect_skipping("150=2 12=2 13=3").get("58"), Some("fee 0.001 ETH"));
}

#[test]
fn a_client_that_does_not_ask_for_more_gets_only_tags_of_fix_4_4() {
    let venue = Setup::on(MIO).start();
    let mut stock = venue.connect("CLIENT1");
    stock.send("A", "98=0|108=30|554=client1|5023=60000|");
    stock.expect("35=A");
    let mut messages = Vec::new();
    let mut other = venue.log_on("CLIENT2");
    other.send("D", "11=b1|55=ACME|54=2|60=NOW|38=5|40=2|44=10|59=1|");
    other.expect("35=8 150=0");
    stock.send("D", "11=a1|55=ACME|54=1|60=NOW|38=5|40=2|44=10|18=6|5018=Y|");
    stock.send("D", "11=a2|55=ACME|54=1|60=NOW|38=2|40=2|44=10|59=1|");
    stock.send("D", "11=a3|55=ACME|54=1|60=NOW|38=0|40=2|44=10|");
    stock.send("H", "11=a1|55=ACME|54=1|");
    stock.send("F", "11=a4|41=none|55=ACME|54=1|60=NOW|");
    stock.send("q", "11=a5|60=NOW|530=7|5020=1|");
    while messages.last().is_none_or(|message: &Message| message.kind() != "r") {
        messages.push(stock.read_message().expect("an answer to each"));
    }
    assert!(messages.iter().any(|message| message.has("35=8 150=F")), "{messages:?}");
    for message in &messages {
        let own = message.fields().find(|(tag, _)| tag.parse::<u32>().unwrap() >= 5000);
        assert_eq!(own, None, "{message}");
    }
}

#[test]
fn post_only_iceberg_and_stop_orders_do_what_they_say_and_a_mass_cancel_ends_the_rest() {
    let venue = Setup::on(MIO).start();
    let (mut a, mut b) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
    a.order("a1", "2", "10", "10");
    a.expect("35=8 150=0 11=a1 1=CLIENT1");

    b.send("D", "11=b1|55=ACME|54=1|60=NOW|38=5|40=2|44=10|18=6|");
    b.expect("35=8 150=8 11=b1 103=99 58=post-only, and it would trade at once");
    b.send("D", "11=b2|55=ACME|54=1|60=NOW|38=5|40=2|44=10|18=6|5018=Y|");
    b.expect("35=8 150=0 11=b2 44=9.99 18=6 5018=Y");

    a.send("D", "11=a2|55=ACME|54=2|60=NOW|38=10|40=2|44=11|111=3|");
    a.expect("35=8 150=0 11=a2 111=3");
    a.send("D", "11=a3|55=ACME|54=2|60=NOW|38=10|40=2|44=12|111=0|");
    a.expect("35=8 150=0 11=a3 111=0");

    b.send("D", "11=b3|55=ACME|54=1|60=NOW|38=2|40=3|99=10|");
    b.expect("35=8 150=0 11=b3 40=3 99=10 636=N");
    b.order("b4", "1", "1", "10");
    b.expect("35=8 150=0 11=b4");
    b.expect("35=8 150=F 11=b4 39=2 31=10");
    b.expect("35=8 150=D 378=99 636=Y 11=b3 39=0 58=StopPx is reached");
    b.expect("35=8 150=F 11=b3 39=2 32=2 31=10");
    a.expect("35=8 150=F 11=a1 32=1");
    a.expect("35=8 150=F 11=a1 32=2 151=7");

    b.send("D", "11=b5|1=NOBODY|55=ACME|54=1|60=NOW|38=1|40=2|44=1|");
    b.expect("35=8 150=8 11=b5 103=15 58=unknown account");

    a.send("AF", "584=s1|585=7|");
    a.expect("35=8 150=I 11=a1 39=1 151=7 584=s1 912=N");
    a.expect("35=8 150=I 11=a2 39=0 151=10 584=s1 912=N");
    a.expect("35=8 150=I 11=a3 39=0 584=s1 912=Y");
    a.send("AF", "584=s2|585=1|55=BTC-USD|");
    a.expect("35=8 150=I 37=NONE 39=8 584=s2 912=Y 103=5 58=no open orders");
    a.send("q", "11=q1|60=NOW|530=1|55=NOBODY|");
    a.expect("35=r 11=q1 531=0 532=1 533=0 58=unknown symbol");
    a.send("q", "11=q2|60=NOW|530=1|55=ACME|54=2|");
    a.expect("35=8 150=4 11=a1 14=3 58=mass cancel");
    a.expect("35=8 150=4 11=a2 58=mass cancel");
    a.expect("35=8 150=4 11=a3 58=mass cancel");
    a.expect("35=r 11=q2 530=1 531=1 533=3 55=ACME 54=2");
    a.send("q", "11=q3|60=NOW|530=7|");
    a.expect("35=r 11=q3 530=7 531=7 533=0");
    b.send("F", "11=b7|41=b2|55=ACME|54=1|60=NOW|");
    b.expect("35=8 150=4 11=b7");
}

#[test]
fn a_good_till_date_order_expires_at_its_time() {
    let sandbox = Sandbox::start("--clock manual --no-market");
    let mut client = sandbox.log_on("FIRM");
    let time = "20260105-10:00:02.000";
    client.send("D", &format!("11=a|55=ACME|54=1|60=NOW|38=1|40=2|44=90|59=6|126={time}|"));
    client.expect("35=8 150=0 11=a 59=6");
    sandbox.control("advance 1999ms");
    client.expect_silence();
    sandbox.control("advance 1ms");
    client.expect("35=8 150=C 39=C 11=a 58=ExpireTime");
}

#[test]
fn a_drop_copy_session_hears_what_its_firm_hears_before_and_after_a_kill() {
    let mut venue = Setup::on(URING)
        .remove("session[CLIENT2].account")
        .set("session[CLIENT2].firm", 1)
        .set("session[CLIENT2].drop_copy", true)
        .start();
    let (mut a, mut b) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT3"));
    a.order("a1", "1", "10", "10");
    a.expect("35=8 150=0 11=a1");
    b.order("b1", "2", "4", "10");
    b.expect("35=8 150=0 11=b1");
    b.expect("35=8 150=F 11=b1");
    a.expect("35=8 150=F 11=a1 14=4");
    venue.kill_9();
    venue.launch();
    // The client was offline. Its session's numbers went on, so it requests what it has missed.
    let mut copies = venue.connect("CLIENT2");
    copies.next_in = 3;
    copies.log_on();
    copies.send("2", "7=1|16=2|");
    copies.expect("35=8 43=Y 34=1 115=CLIENT1 150=0 11=a1 17=1");
    copies.expect("35=8 43=Y 34=2 115=CLIENT1 150=F 11=a1 32=4");
    copies.order("c1", "1", "1", "1");
    copies.expect("35=j 380=6 372=D 58=Not authorized");
    let mut back = venue.connect("CLIENT1");
    (back.next_out, back.next_in) = (a.next_out, a.next_in);
    back.log_on();
    back.send("F", "11=a2|41=a1|55=ACME|54=1|60=NOW|");
    back.expect("35=8 150=4 11=a2");
    copies.expect("35=8 115=CLIENT1 150=4 11=a2 41=a1");
}

#[test]
fn a_session_sends_orders_for_others_and_they_are_theirs() {
    let venue = Setup::on(URING).start();
    let (mut web, mut other) = (venue.log_on("WEB1"), venue.log_on("WEB2"));
    let mut owner = venue.log_on("CLIENT1");
    web.send("D", "115=CLIENT1|11=a1|55=ACME|54=1|60=NOW|38=5|40=2|44=10|");
    owner.expect("35=8 150=0 11=a1 1=CLIENT1");
    other.send("D", "115=CLIENT1|11=a1|55=ACME|54=1|60=NOW|38=5|40=2|44=10|");
    owner.expect("35=8 150=8 11=a1 103=6");
    // It is logged off, and what happens to its order is kept for it.
    let mut away = venue.log_on("CLIENT2");
    away.send("5", "");
    away.expect("35=5");
    away.expect_end();
    other.send("D", "115=CLIENT2|11=b1|55=ACME|54=2|60=NOW|38=2|40=2|44=10|");
    owner.expect("35=8 150=F 11=a1 32=2");
    let mut back = venue.reconnect(&away);
    back.send("H", "11=b1|55=ACME|54=2|");
    back.expect_skipping("35=8 150=I 11=b1 39=2");
    other.send("G", "115=CLIENT1|11=a2|41=a1|55=ACME|54=1|60=NOW|38=4|40=2|44=10|");
    owner.expect("35=8 150=5 11=a2 41=a1 151=2");
    web.send("q", "115=CLIENT1|11=a3|60=NOW|530=7|");
    owner.expect("35=8 150=4 11=a2");
    owner.expect("35=r 11=a3 533=1");

    web.send("D", "115=NOBODY|11=c1|55=ACME|54=1|60=NOW|38=5|40=2|44=10|");
    web.expect("35=3 371=115 373=5 372=D");
    web.order("c2", "1", "1", "1");
    web.expect("35=j 380=6 372=D");
    web.send("D", "115=WEB2|11=c3|55=ACME|54=1|60=NOW|38=5|40=2|44=10|");
    web.expect("35=j 380=6 372=D");
    web.send("AF", "115=CLIENT1|584=s1|585=7|");
    web.expect("35=j 380=6 372=AF");
    // Who may not, has its own order with a note.
    owner.send("D", "115=CLIENT2|11=d1|55=ACME|54=1|60=NOW|38=5|40=2|44=10|");
    owner.expect("35=8 150=0 11=d1 1=CLIENT1 128=CLIENT2");
}

#[test]
fn a_trade_outside_the_band_becomes_an_auction_and_the_feed_tells_all_of_it() {
    let sandbox = Sandbox::start("--clock manual --no-market");
    sandbox.operate("set venue auctions_wait_for_operator=true");
    let band = "reference_price=10 static_band_bps=1000 band_action=auction";
    sandbox.operate(&format!("set instrument ACME {band} volatility_auction_ms=2500"));
    let mut listener = sandbox.listen(&["--trades"]);
    ["ACME", "ETH-USD"].iter().for_each(|symbol| listener.wait_until_live(symbol));
    let (mut a, mut b) = (sandbox.log_on("CLIENT1"), sandbox.log_on("CLIENT2"));
    a.order("a1", "2", "5", "12");
    a.expect("35=8 150=0 11=a1");
    b.order("b1", "1", "2", "12");
    b.expect("35=8 150=0 11=b1");
    b.send("D", "11=b2|55=ACME|54=1|60=NOW|38=5|40=2|44=11|59=3|");
    b.expect("35=8 150=8 103=99 58=allowed only in continuous trading");
    // The other instrument trades at the same time.
    a.send("D", "11=a2|55=ETH-USD|54=1|60=NOW|38=1.5|40=2|44=3000|");
    a.expect("35=8 150=0 11=a2");
    b.send("D", "11=b3|55=ETH-USD|54=2|60=NOW|38=1|40=1|");
    b.expect("35=8 150=0 11=b3");
    b.expect("35=8 150=F 11=b3 31=3000");
    a.expect("35=8 150=F 11=a2 31=3000");
    sandbox.control("advance 1500ms");
    b.expect_silence();
    sandbox.control("advance 1s");
    // The price is outside the band, so the auction waits for the operator.
    b.expect_silence();
    sandbox.operate("uncross ACME 12");
    b.expect("35=8 150=F 11=b1 31=12 32=2");
    a.expect("35=8 150=F 11=a1 31=12 32=2 151=3");

    listener.wait_until("two trades and the end of the auction", |lines| {
        let count = |kind| lines.iter().filter(|line| line["type"] == kind).count();
        count("trade") >= 2 && count("phase") >= 3 && count("AuctionResult") >= 1
    });
    let lines = listener.finish();
    let of = |kind: &str| lines.iter().filter(|line| line["type"] == kind).collect::<Vec<_>>();
    let phases: Vec<_> = of("phase").iter().map(|line| (&line["phase"], &line["reason"])).collect();
    let reported = ["VolatilityAuction", "PriceBand", "Continuous", "AuctionEnd"];
    let [auction, band, continuous, end] = reported.map(serde_json::Value::from);
    assert_eq!(phases, [(&auction, &band), (&auction, &band), (&continuous, &end)]);
    let indicative = of("AuctionIndicative");
    let last = indicative.last().expect("what it would do was told");
    assert_eq!((&last["symbol"], &last["qty"]), (&"ACME".into(), &"2".into()));
    assert_eq!((&last["price"], &last["imbalanceSide"]), (&"12".into(), &"sell".into()));
    assert_eq!(of("AuctionResult")[0]["price"], "12");
    let trades: Vec<_> =
        of("trade").iter().map(|line| (&line["symbol"], &line["aggressor"])).collect();
    let (eth, acme, nobody) = ("ETH-USD".into(), "ACME".into(), serde_json::Value::Null);
    assert_eq!(trades, [(&eth, &"sell".into()), (&acme, &nobody)], "an uncross is told once");
}
