//! The stream `!instruments`, which Binance lacks: it replaces polling `exchangeInfo`.

use super::payloads::messages;
use crate::App;
use crate::json::Time;
use crate::market::{Exchange, News, status_of};

pub(super) const NAME: &str = "!instruments";

messages! {
    struct Status {
        "e" kind: &'static str,
        "E" time: Time,
        "s" symbol: String,
        "status" status: &'static str,
    }

    struct Bust {
        "e" kind: &'static str,
        "E" time: Time,
        "s" symbol: String,
        "t" trade_id: u64,
    }

    struct Notice {
        "e" kind: &'static str,
        "E" time: Time,
    }
}

impl Notice {
    pub(super) fn of_shutdown() -> Self {
        Self { kind: "serverShutdown", time: Time::now() }
    }
}

pub(super) fn publish(app: &App, exchange: &Exchange, news: &News) {
    let Some(engine) = exchange.engine() else {
        return;
    };
    if !news.has_definitions && news.statuses.is_empty() && news.busts.is_empty() {
        return;
    }
    let to = app.hub.audience_named(NAME);
    let time = Time(exchange.time());
    for &(at, trade_id) in &news.busts {
        let symbol = exchange.markets()[at].name.clone();
        to.send(&Bust { kind: "tradeBusted", time, symbol, trade_id });
    }
    if news.has_definitions {
        return to.send(&Notice { kind: "instrumentsChanged", time });
    }
    for at in news.statuses.iter().filter(|at| exchange.sibling_of(**at).is_none()) {
        let symbol = exchange.markets()[*at].name.clone();
        let status = status_of(engine.instruments()[*at].phase);
        to.send(&Status { kind: "instrumentStatus", time, symbol, status });
    }
}
