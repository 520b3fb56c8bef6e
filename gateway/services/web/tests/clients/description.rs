//! FIX, SBE, the feed and REST describe an instrument alike, and that predicts every static reject.

use crate::web::{Web, setup};
use sbe_client::{Driver, Key, Memory, Received, Session, Wants, Width};
use sbe_schemas::Amount;
use sbe_schemas::header::{Message, text};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{InstrumentStatus, OrdRejReason};
use testkit::rig::MIO;
use testkit::{FixClient, Venue, WAIT_TIMEOUT, free_address, wait_until};

const ONE: i64 = 100_000_000;
const CREATE: &str = "create instrument XYZ-USD base=XYZ quote=USD tick=0.0001 tick_table=us-equities \
    lot=2 quantity_max=1000 price_min=0.5 price_max=500 notional_min=3 notional_max=100000";

/// Amounts are mantissas.
#[derive(Debug, PartialEq)]
struct Terms {
    assets: [String; 2],
    /// The definition's, and then those of the table.
    tick: i64,
    bands: Vec<[i64; 2]>,
    lot: i64,
    quantity_max: i64,
    prices: [i64; 2],
    notionals: [i64; 2],
    is_active: bool,
}

impl Terms {
    /// The reasons that apply to a limit order.
    fn faults(&self, price: i64, qty: i64) -> Vec<OrdRejReason> {
        let tick = self.bands.iter().rfind(|band| band[0] <= price).map_or(self.tick, |it| it[1]);
        let notional = i128::from(price) * i128::from(qty) / i128::from(ONE);
        let faults = [
            (qty % self.lot != 0, OrdRejReason::IncorrectQuantity),
            (qty > self.quantity_max, OrdRejReason::OrderExceedsLimit),
            (price % tick != 0, OrdRejReason::InvalidPriceIncrement),
            (price < self.prices[0], OrdRejReason::PriceBelowMin),
            (price > self.prices[1], OrdRejReason::PriceAboveMax),
            (notional < self.notionals[0].into(), OrdRejReason::NotionalTooSmall),
            (notional > self.notionals[1].into(), OrdRejReason::NotionalTooLarge),
        ];
        faults.into_iter().filter_map(|(applies, reason)| applies.then_some(reason)).collect()
    }
}

fn mantissa(text: &str) -> i64 {
    text.parse::<Amount>().unwrap().mantissa().try_into().unwrap()
}

fn from_fix(address: &str, version: &'static str) -> Terms {
    let mut client = FixClient::connect(address, "CLIENT2").in_version(version);
    client.log_on_with(if version == "FIXT.1.1" { "141=Y|1137=9|" } else { "141=Y|" });
    match version {
        "FIX.4.2" => client.send("c", "320=r|321=0|55=XYZ-USD|5031=Y|"),
        _ => client.send("x", "320=r|559=0|55=XYZ-USD|5031=Y|"),
    }
    let listed = client.expect_skipping("320=r");
    client.send("5", "");
    client.read_until_end();
    let command_line = listed.get("58").unwrap_or_else(|| panic!("{listed}"));
    let word = |key: &str| {
        let value =
            command_line.split(' ').find_map(|word| word.strip_prefix(key)?.strip_prefix('='));
        value.unwrap_or_else(|| panic!("no {key} in {listed}"))
    };
    let band = |band: &str| band.split_once(':').map(|(from, tick)| [from, tick].map(mantissa));
    if version == "FIXT.1.1" {
        let rules = "1205=2|1206=0|1208=0.0001|1206=1|1208=0.01|1148=0.5|1149=500";
        assert!(listed.0.contains(rules) && listed.get("969").is_none(), "{listed}");
    }
    Terms {
        assets: ["base", "quote"].map(|key| word(key).into()),
        tick: mantissa(word("tick")),
        bands: word("ticks").split(',').filter_map(band).collect(),
        lot: mantissa(word("lot")),
        quantity_max: mantissa(word("max")),
        prices: ["price_min", "price_max"].map(word).map(mantissa),
        notionals: ["notional_min", "notional_max"].map(word).map(mantissa),
        is_active: word("status") == "active",
    }
}

fn next_report(client: &mut Driver) -> sbe_client::Report {
    match client.receive(WAIT_TIMEOUT).unwrap() {
        Some(Received::Report(report)) => report,
        other => panic!("{other:?}"),
    }
}

fn log_on(venue: &Venue) -> Driver {
    let key = Key::Hmac(b"binary1".into());
    let session = Session::new("BINARY1", key, Width::Narrow, Wants::default(), Memory::default());
    let mut client = Driver::connect(venue.sbe_address().parse().unwrap(), session).unwrap();
    assert!(matches!(client.receive(WAIT_TIMEOUT).unwrap(), Some(Received::Established { .. })));
    client
}

/// With the instrument's number.
fn from_sbe(client: &mut Driver) -> (Terms, u32) {
    client.send(oe::InstrumentListRequest::ZERO).unwrap();
    let mut all =
        std::iter::repeat_with(|| *next_report(client).get::<oe::InstrumentInfo>().unwrap());
    let info = all.find(|info| info.is_last.0 != 0).unwrap();
    let bands = client.session().tick_table(&info).iter();
    let terms = Terms {
        assets: [info.base_name, info.quote_name]
            .map(|it| str::from_utf8(text(&it)).unwrap().into()),
        tick: info.tick_size.get(),
        bands: bands.map(|band| [band.from_price.get(), band.tick_size.get()]).collect(),
        lot: info.lot_size.get(),
        quantity_max: info.quantity_max.get(),
        prices: [info.price_min.get(), info.price_max.get()],
        notionals: [info.notional_min.get(), info.notional_max.get()],
        is_active: info.status == InstrumentStatus::Active.into(),
    };
    (terms, info.instrument.get())
}

fn from_rest(web: &Web) -> Option<Terms> {
    let info = web.get("exchangeInfo");
    let symbol = info["symbols"].as_array()?.iter().find(|it| it["symbol"] == "XYZUSD")?;
    let amount = |value: &serde_json::Value| mantissa(value.as_str().unwrap());
    let filter = |key| symbol["filters"].as_array().unwrap().iter().find_map(|it| it.get(key));
    let filter = |key| amount(filter(key).unwrap());
    let bands = symbol["tickBands"].as_array()?.iter();
    Some(Terms {
        assets: ["baseAsset", "quoteAsset"].map(|key| symbol[key].as_str().unwrap().into()),
        tick: filter("tickSize"),
        bands: bands.map(|band| ["fromPrice", "tickSize"].map(|key| amount(&band[key]))).collect(),
        lot: filter("stepSize"),
        quantity_max: filter("maxQty"),
        prices: ["minPrice", "maxPrice"].map(filter),
        notionals: ["minNotional", "maxNotional"].map(filter),
        is_active: symbol["listingStatus"] == "ACTIVE",
    })
}

/// FIX market data is a subscriber of the feed: it has the first description from a snapshot.
fn assert_alike(venue: &Venue, web: &Web, terms: &Terms) {
    for version in ["FIX.4.2", "FIX.4.4", "FIXT.1.1"] {
        assert_eq!(from_fix(venue.address(), version), *terms, "{version}");
    }
    for version in ["FIX.4.4", "FIXT.1.1"] {
        wait_until("the feed has it", || from_fix(venue.market_data(), version) == *terms);
    }
    wait_until("REST has it", || from_rest(web).as_ref() == Some(terms));
}

#[test]
fn every_channel_has_the_same_terms_and_they_predict_each_reject() {
    let setup =
        setup(MIO).set("fix_market_data.listen", free_address()).set("feed.snapshot_ms", 20);
    let mut venue = setup.start();
    venue.operate_ok(CREATE);
    venue.kill_9();
    venue.launch();
    let web = Web::without_accounts(&venue, venue.log_stream(), &[]);
    let mut client = log_on(&venue);
    for change in ["set instrument XYZ-USD notional_max=90000", "set instrument XYZ-USD lot=4"] {
        venue.operate_ok(change);
        let (terms, instrument) = from_sbe(&mut client);
        assert_eq!((terms.notionals[1], terms.bands.len()), (90_000 * ONE, 2));
        assert_alike(&venue, &web, &terms);
        assert_predicts(&mut client, instrument, &terms);
    }
    venue.operate_ok("suspend instrument XYZ-USD");
    let (terms, _) = from_sbe(&mut client);
    assert!(!terms.is_active);
    assert_alike(&venue, &web, &terms);

    venue.operate_ok("activate instrument XYZ-USD");
    let mut plain = venue.log_on("CLIENT1");
    plain.send("x", "320=r|559=0|55=XYZ-USD|");
    assert_eq!(plain.expect("35=y").get("58"), Some("tick=0.0001 lot=4 max=1000"));
    plain.send("D", "11=a|55=XYZ-USD|54=1|60=NOW|38=4|40=2|44=187.4321|");
    plain.expect("150=8 58=a price is not a multiple of its tick, 0.01");
}

fn assert_predicts(client: &mut Driver, instrument: u32, terms: &Terms) {
    use sbe_schemas::types::{Decimal8, Decimal8Null, Side, TimeInForce};
    let prices = "0.4999 0.5 0.50005 0.75 0.9999 1 1.0001 1.01 90 90.01 187.4321 500 500.01";
    let mut seen = std::collections::BTreeSet::new();
    for price in prices.split(' ').map(mantissa) {
        for qty in [1, 2, 4, 6, 8, 1000, 1004].map(|qty| qty * ONE) {
            let order = oe::NewOrderShort {
                cl_ord_id: client.session().memory().next_request.into(),
                price: Decimal8Null::new(Some(price)),
                order_qty: Decimal8::new(qty),
                instrument: instrument.into(),
                side: Side::Buy.into(),
                time_in_force: TimeInForce::ImmediateOrCancel.into(),
                ..Message::ZERO
            };
            client.send(order).unwrap();
            let report = next_report(client);
            let reason =
                report.get::<oe::ExecutionReportRejected>().and_then(|it| it.reason.known());
            if reason.is_none() {
                assert_eq!(next_report(client).name(), "ExecutionReportCanceled");
            }
            let faults = terms.faults(price, qty);
            let is_predicted = reason.map_or(faults.is_empty(), |it| faults.contains(&it));
            assert!(is_predicted, "{qty} at {price}: {reason:?}, not {faults:?}");
            seen.insert(reason.map(|it| it as u8));
        }
    }
    assert_eq!(seen.len(), 8, "each reason, and none");
}
