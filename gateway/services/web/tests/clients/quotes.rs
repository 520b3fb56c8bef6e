//! A key sees the quotes of its account, although they have no execution reports.

use crate::socket::{Socket, next, user_stream};
use crate::web::{Web, order, venue};
use crate::workload::{catch_up, rows};
use engine::log::simulated::Dice;
use serde_json::Value;
use std::collections::{BTreeMap, HashSet};
use testkit::rig::MIO;
use testkit::wait_until;

/// Price, quantity and filled quantity of the open orders, by `orderId`.
type Open = BTreeMap<u64, [Value; 3]>;

fn listed(web: &Web) -> Open {
    let (_, body) = web.request("GET", "CLIENT1", "openOrders", "symbol=BTCUSD");
    let terms = |order: &Value| ["price", "origQty", "executedQty"].map(|it| order[it].clone());
    rows(&body).iter().map(|order| (order["orderId"].as_u64().unwrap(), terms(order))).collect()
}

/// What a client knows that follows only its stream.
#[derive(Default)]
struct Followed {
    open: Open,
    balances: BTreeMap<String, [Value; 2]>,
    execution_ids: HashSet<u64>,
    trades: usize,
}

impl Followed {
    fn read_until(&mut self, stream: &mut Socket, name: &str) {
        let mut has_seen = false;
        loop {
            let event = next(stream).unwrap()["event"].take();
            if event["e"] == "executionReport" {
                has_seen |= event["c"] == name;
                self.take_report(&event);
                continue;
            }
            for balance in rows(&event["B"]) {
                let amounts = ["f", "l"].map(|it| balance[it].clone());
                self.balances.insert(balance["a"].to_string(), amounts);
            }
            if has_seen {
                return;
            }
        }
    }

    fn take_report(&mut self, report: &Value) {
        assert!(self.execution_ids.insert(report["I"].as_u64().unwrap()), "{report}");
        self.trades += usize::from(report["x"] == "TRADE");
        let id = report["i"].as_u64().unwrap();
        assert_eq!(self.open.remove(&id).is_none(), report["x"] == "NEW", "{report}");
        if report["w"] == true {
            self.open.insert(id, ["p", "q", "z"].map(|it| report[it].clone()));
        }
    }
}

#[test]
fn stream_lists_and_balances_follow_quotes_and_a_key_cancels_them() {
    let venue = venue(MIO);
    let mut web = Web::start(&venue);
    let mut stream = user_stream(&web, "CLIENT1");
    let [mut maker, mut taker] = ["CLIENT1", "CLIENT2"].map(|name| venue.log_on(name));
    let mut dice = Dice(1);
    for n in 0..150 {
        let [bid, offer] = [98 + dice.below(4), 101 + dice.below(4)];
        let quote = format!("117=q{}|55=BTC-USD|301={}|", n % 7, 2 * dice.below(2));
        match dice.below(8) {
            0 => maker.send("Z", &format!("117=z{n}|298=4|")),
            1 => maker.send("S", &format!("{quote}132={bid}|134=2|")),
            2 | 3 => order(&mut taker, &format!("t{n}"), 1 + dice.below(2) as u8, "0.7", "101"),
            _ => maker.send("S", &format!("{quote}132={bid}|133={offer}|134=1|135=2|")),
        }
    }
    maker.send("S", "117=last|55=BTC-USD|132=10|133=500|134=1|135=1|");
    order(&mut maker, "end", 1, "1", "9");
    let mut followed = Followed::default();
    followed.read_until(&mut stream, "end");
    catch_up(&web);
    assert_eq!((followed.open.len(), &followed.open), (3, &listed(&web)));
    let trades = web.request("GET", "CLIENT1", "myTrades", "symbol=BTCUSD").1;
    assert!(followed.trades == rows(&trades).len() && followed.trades > 5, "{trades}");
    let account = web.request("GET", "CLIENT1", "account", "").1;
    let balances = rows(&account["balances"]).iter();
    let known =
        balances.filter_map(|it| Some((it, followed.balances.get(&it["asset"].to_string())?)));
    let checked = known.inspect(|(it, [free, locked])| {
        assert_eq!([&it["free"], &it["locked"]], [free, locked]);
    });
    assert_eq!(checked.count(), 2);

    web.kill_9();
    web.launch();
    wait_until("a new instance has them", || listed(&web) == followed.open);
    let is_offer = |(_, terms): &(&u64, &[Value; 3])| terms[0] == "500.00000000";
    let (offer, _) = followed.open.iter().find(is_offer).unwrap();
    let canceled =
        web.request("DELETE", "CLIENT1", "order", &format!("symbol=BTCUSD&orderId={offer}"));
    assert_eq!(canceled.1["status"], "CANCELED", "{canceled:?}");
    let (_, canceled) = web.request("DELETE", "CLIENT1", "openOrders", "symbol=BTCUSD");
    assert_eq!((rows(&canceled).len(), listed(&web).len()), (2, 0), "{canceled}");
}
