//! The availability mix. Of twenty requests, eight are orders, two cancels, four of an account, two
//! of history and four public.

use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;
use std::collections::VecDeque;
use std::time::{SystemTime, UNIX_EPOCH};

/// `CLIENT1` and so on.
const KEYS: u64 = 8;
const SYMBOL: &str = "symbol=BTCUSD";
const RESTING_PRICE: u32 = 40_000;
const TRADING_PRICE: u32 = 50_000;
/// From so many on, an order is cancelled for each new one.
const RESTING_ORDERS: usize = 100;
/// Late acknowledgements leave more. From so many on, no new one rests.
const RESTING_ORDERS_MAX: usize = 110;

/// A request, ready to be sent.
#[derive(Default)]
pub(super) struct Request {
    pub(super) kind: String,
    pub(super) message: String,
    /// Of the order that it enters or cancels.
    pub(super) cl_ord_id: String,
    /// The order that rests once it has succeeded.
    pub(super) resting: Option<Order>,
}

#[derive(Clone, Copy)]
pub(super) struct Order {
    key: u64,
    number: u64,
}

/// Cancels only acknowledged orders that cannot trade, so every request should get 200.
pub(super) struct Mix {
    mac: Hmac<Sha256>,
    /// Tells the client order ids of this run from those of earlier ones.
    run: u128,
    /// A parameter of each signed request, or nothing.
    recv_window: String,
    next_number: u64,
    resting: VecDeque<Order>,
}

fn now_us() -> u128 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_micros())
}

impl Mix {
    /// All keys have this secret.
    pub(super) fn new(secret: &str, recv_window_ms: u32) -> Self {
        let recv_window = match recv_window_ms {
            0 => String::new(),
            ms => format!("&recvWindow={ms}"),
        };
        let mac = Hmac::new_from_slice(secret.as_bytes()).expect("a key can have any length");
        Self { mac, run: now_us(), recv_window, next_number: 0, resting: VecDeque::new() }
    }

    pub(super) fn next_request(&mut self) -> Request {
        let number = self.next_number;
        self.next_number += 1;
        let step = number % 20;
        // Half of the keys buy, and the others sell to them.
        let is_seller = step >= 10;
        let key = (2 * (number / 20) + u64::from(is_seller)) % KEYS + 1;
        let order = Order { key, number };
        let history = if is_seller { "allOrders" } else { "myTrades" };
        let cancels = match step % 10 {
            0 => self.resting.len() >= RESTING_ORDERS_MAX,
            1 => self.resting.len() >= RESTING_ORDERS,
            _ => false,
        };
        if cancels && let Some(cancel) = self.next_cancel() {
            return cancel;
        }
        match (step % 10, is_seller) {
            (0 | 1, _) => {
                Request { resting: Some(order), ..self.order(order, "BUY", RESTING_PRICE) }
            }
            (2 | 5 | 8, false) => self.order(order, "BUY", TRADING_PRICE),
            (2 | 5 | 8, true) => self.order(order, "SELL", TRADING_PRICE),
            (3, _) => self.signed(key, "GET", "account", "omitZeroBalances=false"),
            (6, _) => self.signed(key, "GET", "openOrders", SYMBOL),
            (9, _) => self.signed(key, "GET", history, &format!("{SYMBOL}&limit=500")),
            (4, false) => public("depth?limit=20"),
            (4, true) => public("klines?interval=1m"),
            (_, false) => public("trades?limit=100"),
            (_, true) => public("ticker/24hr?type=FULL"),
        }
    }

    pub(super) fn on_resting(&mut self, order: Order) {
        self.resting.push_back(order);
    }

    /// Of the oldest resting order.
    pub(super) fn next_cancel(&mut self) -> Option<Request> {
        let Order { key, number } = self.resting.pop_front()?;
        let cl_ord_id = format!("{:x}-{number}", self.run);
        let query = format!("{SYMBOL}&origClientOrderId={cl_ord_id}");
        Some(Request { cl_ord_id, ..self.signed(key, "DELETE", "order", &query) })
    }

    fn order(&self, Order { key, number }: Order, side: &str, price: u32) -> Request {
        let cl_ord_id = format!("{:x}-{number}", self.run);
        let query = format!(
            "{SYMBOL}&type=LIMIT&timeInForce=GTC&quantity=0.001&side={side}&price={price}\
             &newClientOrderId={cl_ord_id}"
        );
        Request { cl_ord_id, ..self.signed(key, "POST", "order", &query) }
    }

    fn signed(&self, key: u64, method: &str, path: &str, query: &str) -> Request {
        let query = format!("{query}{}&timestamp={}", self.recv_window, now_us());
        let signature = hex::encode(self.mac.clone().chain_update(&query).finalize().into_bytes());
        let message = format!(
            "{method} /api/v3/{path}?{query}&signature={signature} HTTP/1.1\r\n\
             X-MBX-APIKEY: CLIENT{key}\r\n\r\n"
        );
        let kind = match (method, path) {
            ("POST", _) => "order",
            ("DELETE", _) => "cancel",
            (_, "account" | "openOrders") => "account",
            _ => "history",
        };
        Request { kind: kind.into(), message, ..Request::default() }
    }
}

fn public(path: &str) -> Request {
    let message = format!("GET /api/v3/{path}&{SYMBOL} HTTP/1.1\r\n\r\n");
    Request { kind: "public".into(), message, ..Request::default() }
}

#[test]
fn twenty_requests_have_the_shares_of_the_manual() {
    let mut mix = Mix::new("secret", 0);
    let mut requests = Vec::from_iter((0..2000).map(|_| {
        let Request { message, resting, .. } = mix.next_request();
        resting.inspect(|order| mix.on_resting(*order));
        message
    }));
    let last = requests.split_off(1980);
    let count = |part: &str| last.iter().filter(|message| message.contains(part)).count();
    let parts = ["POST", "DELETE", "account?", "openOrders", "limit=500", "X-MBX-APIKEY"];
    assert_eq!(parts.map(count), [8, 2, 2, 2, 2, 16]);
    assert_eq!(["side=SELL", "price=50000"].map(count), [3, 6]);
    assert_eq!(mix.resting.len(), RESTING_ORDERS);
}
