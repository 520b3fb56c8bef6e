//! QuickFIX C++ with the published settings files for FIX 4.2 and FIX 5.0 SP2.

use crate::client::{Client, Dictionary};
use crate::server::{Server, small};
use testkit::rig::URING;

#[test]
fn quickfix_trades_and_receives_market_data_in_fix_4_2() {
    let example = include_str!("../../../../../docs/examples/quickfix-cpp-4.2.cfg");
    trade(example, "20=0|150=2");
}

#[test]
fn quickfix_trades_and_receives_market_data_in_fix_5_0_sp2() {
    let example = include_str!("../../../../../docs/examples/quickfix-cpp-5.0sp2.cfg");
    trade(example, "150=F|1057=N");
}

/// `fill`: how this version reports the fill of a resting order.
fn trade(example: &'static str, fill: &str) {
    let server = Server::start(small(URING));
    let log_on = |comp_id, dictionary, port| {
        let mut client = Client::new(comp_id, dictionary, &server.directory, port);
        client.example = example;
        client.log_on();
        client
    };
    let mut trader = log_on("CLIENT3", Dictionary::Venues, server.port);
    let mut data = log_on("CLIENT4", Dictionary::MarketData, server.market_data_port);
    data.ask_for_market_data(&[(262, "md"), (263, "1"), (264, "0"), (265, "1")], &["2"]);
    data.expect("35=W|262=md");

    trader.order("a", "buy 10 ACME @ 5");
    trader.expect("35=8|150=0|11=a");
    trader.replace("b", "a", "buy 20 ACME @ 6");
    trader.expect("35=8|150=5|11=b|41=a");
    let mut seller = server.venue().log_on("CLIENT1");
    seller.order("c", "2", "20", "6");
    trader.expect(&format!("35=8|{fill}|39=2|11=b|32=20|31=6"));
    data.expect("35=X|269=2|270=6|271=20");
    // QuickFIX stops faster when it need not log out.
    server.terminate();
}
