//! The core tier's test of the real server: FIX, SBE and the feed across a `kill -9`.
//!
//! It is a binary of its own because `process`, which has the thorough tests, takes long to build.
#![allow(clippy::unwrap_used, reason = "a test")]

use sbe_client::{Driver, Key, Memory, Received, Session, Wants, Width};
use sbe_schemas::header::{Message, text};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{Decimal8, Decimal8Null, Side, TimeInForce};
use testkit::rig::{AUTO, Setup};
use testkit::{FixClient, Venue, WAIT_TIMEOUT, wait_until};

const ONE: i64 = 100_000_000;

#[test]
fn an_order_its_reports_and_the_feed_continue_after_a_kill() {
    let mut venue = Setup::on(AUTO).start();
    let mut feed = venue.listen(&["--verify", "--print"]);
    feed.wait_until_live("ACME");
    let mut seller = connect(&venue, Memory::default());
    let order_id = offer_five_at_ten(&mut seller);
    let mut buyer = venue.log_on("CLIENT1");
    let first_trade = buy(&mut buyer, "before", "2");
    feed.wait_for_order("OrderExecute", &order_id.to_string());

    // The seller has not read its fill.
    venue.kill_9();
    let memory = seller.into_session().memory();
    venue.launch();
    let mut seller = connect(&venue, memory);
    let mut buyer = venue.reconnect(&buyer);
    wait_until("trading has resumed", || {
        !venue.operate("status").to_string().contains("RecoveryLasts")
    });
    let second_trade = buy(&mut buyer, "after", "3");

    for (trade_id, shares) in [(first_trade, 2), (second_trade, 3)] {
        let fill = receive::<oe::ExecutionReportTrade>(&mut seller);
        assert_eq!(fill.order_id.get(), order_id);
        assert_eq!(fill.trade_id.get(), trade_id);
        assert_eq!(fill.last_qty.get(), shares * ONE);
        feed.wait_for("the trade", |line| {
            let published = line["tradeId"].to_string();
            line["type"] == "OrderExecute" && published.trim_matches('"') == trade_id.to_string()
        });
    }
    // `--verify` needs a snapshot of the current books. A new subscriber shows that one was sent, and
    // a later message that the first subscriber has run since.
    venue.listen(&["--print"]).wait_until_live("ACME");
    venue.operate_ok("phase ETH-USD halted");
    feed.wait_for("the halt", |line| line["symbol"] == "ETH-USD" && line["phase"] == "Halted");
    let lines = feed.finish();
    assert_eq!(lines.iter().filter(|line| line["type"] == "OrderExecute").count(), 2);

    buyer.send("2", "7=1|16=0|");
    buyer.expect_skipping(&format!("35=8 150=F 43=Y 11=before 527={first_trade}"));
}

fn connect(venue: &Venue, memory: Memory) -> Driver {
    let key = Key::Hmac(b"binary1".to_vec());
    let wants = Wants { keepalive_ms: 60_000, ..Wants::default() };
    let session = Session::new("BINARY1", key, Width::Narrow, wants, memory);
    let mut driver = Driver::connect(venue.sbe_address().parse().unwrap(), session).unwrap();
    let received = driver.receive(WAIT_TIMEOUT).unwrap();
    assert!(matches!(received, Some(Received::Established { .. })), "{received:?}");
    driver
}

/// The next report of this type.
fn receive<M: Message>(driver: &mut Driver) -> M {
    loop {
        let received = driver.receive(WAIT_TIMEOUT).unwrap();
        let Some(Received::Report(report)) = received else { panic!("no report: {received:?}") };
        if let Some(message) = report.get::<M>() {
            return *message;
        }
    }
}

/// Returns the OrderID.
fn offer_five_at_ten(seller: &mut Driver) -> u64 {
    seller.send(oe::InstrumentListRequest::ZERO).unwrap();
    let mut instruments = std::iter::repeat_with(|| receive::<oe::InstrumentInfo>(seller));
    let acme = instruments.find(|info| text(&info.symbol) == b"ACME").unwrap();
    let offer = oe::NewOrderShort {
        cl_ord_id: 1.into(),
        instrument: acme.instrument,
        side: Side::Sell.into(),
        price: Decimal8Null::new(Some(10 * ONE)),
        order_qty: Decimal8::new(5 * ONE),
        time_in_force: TimeInForce::GoodTillCancel.into(),
        ..oe::NewOrderShort::ZERO
    };
    seller.send(offer).unwrap();
    receive::<oe::ExecutionReportNew>(seller).order_id.get()
}

/// Returns the trade id.
fn buy(buyer: &mut FixClient, cl_ord_id: &str, shares: &str) -> u64 {
    buyer.order(cl_ord_id, "1", shares, "10");
    buyer.expect("35=8 150=0");
    buyer.expect(&format!("35=8 150=F 31=10 32={shares}")).number("527")
}
