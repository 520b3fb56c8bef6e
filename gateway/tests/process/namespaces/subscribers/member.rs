//! The source of the orders, and of the truth about the book.

use codecs::fix::decimal;
use std::collections::BTreeMap;
use testkit::FixClient;

/// By OrderID.
pub(super) type Orders = BTreeMap<u64, OpenOrder>;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct OpenOrder {
    pub(super) price: i64,
    pub(super) qty: i64,
}

/// A client that trades with itself at random.
pub(super) struct Member {
    pub(super) client: FixClient,
    random: u64,
    requests: u64,
    pub(super) open: Orders,
    fills: usize,
    cl_ord_ids: BTreeMap<u64, [String; 2]>,
}

impl Member {
    pub(super) fn new(client: FixClient, seed: u64) -> Self {
        let open = Orders::new();
        Self { client, random: seed, requests: 0, open, fills: 0, cl_ord_ids: BTreeMap::new() }
    }

    /// It is on both sides of each.
    pub(super) fn trades(&self) -> usize {
        self.fills / 2
    }

    pub(super) fn below(&mut self, bound: u64) -> u64 {
        self.random = self.random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (self.random >> 33) % bound
    }

    pub(super) fn trade(&mut self, requests: u64) {
        for _ in 0..requests / 10 {
            (0..10).for_each(|_| self.send_request());
            self.client.send("1", "112=done|");
            for report in self.client.collect_until("35=0 112=done") {
                self.on_report(&report);
            }
        }
    }

    fn send_request(&mut self) {
        self.requests += 1;
        let name = format!("r{}", self.requests);
        if self.below(5) == 0 && !self.cl_ord_ids.is_empty() {
            let position = self.below(self.cl_ord_ids.len() as u64) as usize;
            let [original, side] = self.cl_ord_ids.values().nth(position).unwrap();
            return self
                .client
                .send("F", &format!("11={name}|41={original}|55=ACME|54={side}|60=NOW|"));
        }
        let side = 1 + self.below(2);
        let cents = 950 + 40 * side + self.below(50);
        let qty = 1 + self.below(9);
        let price = format!("{}.{:02}", cents / 100, cents % 100);
        self.client.order(&name, &side.to_string(), &qty.to_string(), &price);
    }

    fn on_report(&mut self, report: &testkit::fix::Message) {
        if report.kind() != "8" {
            return;
        }
        let number = |tag| decimal::parse(report.get(tag).unwrap().as_bytes()).unwrap();
        let id = report.number("37");
        self.fills += usize::from(report.has("150=F"));
        if number("151") == 0 {
            self.open.remove(&id);
            self.cl_ord_ids.remove(&id);
        } else {
            self.open.insert(id, OpenOrder { price: number("44"), qty: number("151") });
            self.cl_ord_ids.insert(id, ["11", "54"].map(|tag| report.get(tag).unwrap().into()));
        }
    }
}
