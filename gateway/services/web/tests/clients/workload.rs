//! Random trading over REST, for the property tests. A seed gives the same requests every time.

use crate::web::Web;
use serde_json::Value;
use std::hash::{DefaultHasher, Hash, Hasher};
use testkit::Venue;

pub(crate) const MEMBERS: [&str; 2] = ["CLIENT1", "CLIENT2"];
/// Options of an instance that is asked without pauses.
pub(crate) const UNLIMITED: [&str; 2] = ["--weight-limit", "4000000000"];

pub(crate) struct Workload {
    state: u64,
    has_busts: bool,
}

impl Workload {
    pub(crate) fn new(seed: u64) -> Self {
        println!("seed {seed}");
        Self { state: seed, has_busts: true }
    }

    pub(crate) fn without_busts(self) -> Self {
        Self { has_busts: false, ..self }
    }

    pub(crate) fn below(&mut self, bound: usize) -> usize {
        let mut hasher = DefaultHasher::new();
        self.state.hash(&mut hasher);
        self.state = hasher.finish();
        self.state as usize % bound
    }

    /// One request, which may be rejected.
    pub(crate) fn step(&mut self, venue: &Venue, web: &Web) {
        let member = MEMBERS[self.below(2)];
        let request = |method: &str, path: &str, terms: &str| {
            let (status, body) =
                web.request(method, member, path, &format!("symbol=BTCUSD&{terms}"));
            assert!(
                status < 500 && (status == 200 || body["code"].as_i64() < Some(-2000)),
                "{terms}: {body}"
            );
            body
        };
        let (side, sign) = [("BUY", -1), ("SELL", 1)][self.below(2)];
        let price =
            format!("{}.{:02}", 1000 + sign * (self.below(7) as i64 - 2), self.below(2) * 37);
        let order = format!("side={side}&quantity=0.{}0001", 1 + self.below(9));
        let limit = format!("{order}&type=LIMIT&price={price}&timeInForce");
        let (stop, target) = (1000 - 2 * sign, 1000 + 3 * sign);
        let pick = self.below(1 << 16);
        // An open order, or sometimes an unknown one.
        let id = || {
            let open = request("GET", "openOrders", "");
            let picked = rows(&open).get(pick % (rows(&open).len() + 1));
            picked.map_or(1, |order| order["orderId"].as_u64().unwrap())
        };
        match self.below(22) {
            0..=7 => request("POST", "order", &format!("{limit}=GTC")),
            8 => request("POST", "order", &format!("{limit}=IOC")),
            9 => request("POST", "order", &format!("side={side}&quantity=1.5&type=MARKET")),
            10 => {
                let terms =
                    format!("type=STOP_LOSS_LIMIT&stopPrice={stop}&price={price}&timeInForce=GTC");
                request("POST", "order", &format!("{order}&{terms}"))
            }
            11 | 12 => request("DELETE", "order", &format!("orderId={}", id())),
            13 => {
                request("PUT", "order/amend/keepPriority", &format!("orderId={}&newQty=0.1", id()))
            }
            14 => {
                let old = format!("cancelReplaceMode=ALLOW_FAILURE&cancelOrderId={}", id());
                request("POST", "order/cancelReplace", &format!("{old}&{limit}=GTC"))
            }
            15 if self.below(4) == 0 => request("DELETE", "openOrders", ""),
            15 => {
                request("POST", "order", &format!("{limit}=GTC&selfTradePreventionMode=DECREMENT"))
            }
            16 => request("POST", "order", &format!("{limit}=GTC&icebergQty=0.05")),
            17 => {
                let legs = format!(
                    "aboveType=LIMIT_MAKER&abovePrice={target}&belowType=STOP_LOSS&belowStopPrice={stop}"
                );
                request("POST", "orderList/oco", &format!("{order}&{legs}"))
            }
            18 => {
                let entry = format!(
                    "workingType=LIMIT&workingSide={side}&workingPrice={price}&workingTimeInForce=GTC"
                );
                let exit = "pendingType=LIMIT_MAKER&pendingSide=SELL&pendingPrice=1002";
                request(
                    "POST",
                    "orderList/oto",
                    &format!("{entry}&workingQuantity=0.2&{exit}&pendingQuantity=0.2"),
                )
            }
            19 => request("POST", "order", &format!("{order}&type=LIMIT_MAKER&price={price}")),
            20 => request("POST", "order", &format!("{order}&type=STOP_LOSS&trailingDelta=10")),
            _ if !self.has_busts => catch_up(web),
            _ => {
                let trades = request("GET", "myTrades", "limit=1");
                if let Some(trade) = rows(&trades).first() {
                    venue.operate_ok(&format!("bust {}", trade["id"]));
                }
                catch_up(web)
            }
        };
    }
}

/// An order's response proves that the instance has applied all earlier commands.
pub(crate) fn catch_up(web: &Web) -> Value {
    let order = "symbol=ETHUSD&side=BUY&type=LIMIT&timeInForce=IOC&quantity=1&price=1";
    let (status, body) = web.request("POST", "CLIENT4", "order", order);
    assert_eq!(status, 200, "{body}");
    body
}

#[track_caller]
pub(crate) fn rows(list: &Value) -> &[Value] {
    list.as_array().unwrap_or_else(|| panic!("not a list: {list}"))
}
