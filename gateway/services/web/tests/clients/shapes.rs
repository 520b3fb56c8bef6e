//! The venue decodes the web gateway's requests by learned shapes.

use crate::web::{Web, setup};
use testkit::free_address;
use testkit::rig::{URING, shapes};

#[test]
fn mixed_orders_of_several_members_hit_learned_shapes() {
    let venue = setup(URING).set("host.ready", free_address()).start();
    let web = Web::start(&venue);
    let mut requests = 0;
    for n in 0..480 {
        let member = ["CLIENT1", "CLIENT2", "CLIENT3"][n % 3];
        let symbol = ["BTCUSD", "ETHUSD"][n / 5 % 2];
        let mut request = |method, path, terms: &str| {
            requests += 1;
            let (status, body) =
                web.request(method, member, path, &format!("symbol={symbol}&{terms}"));
            // Lower codes are the venue's rejects, such as a market order in an empty book.
            assert!(status == 200 || body["code"].as_i64() < Some(-2000), "{terms}: {body}");
            body
        };
        let (side, price, stop) = [("BUY", 980, 2000), ("SELL", 1020, 500)][n / 2 % 2];
        let price = format!("price={}.{}", price + n % 11, n % 13);
        let limit = format!("{price}&timeInForce");
        let terms = match n % 7 {
            0 => format!("LIMIT&{limit}=GTC"),
            1 => format!("LIMIT&{limit}={}", ["IOC", "FOK"][n % 2]),
            2 => "MARKET".to_owned(),
            3 => format!("LIMIT_MAKER&{price}"),
            4 => format!("STOP_LOSS&stopPrice={stop}"),
            5 => format!("STOP_LOSS_LIMIT&stopPrice={stop}&{limit}=GTC"),
            _ => format!("LIMIT&{limit}=GTC&icebergQty=0.1"),
        };
        let name = if n % 4 == 0 { format!("&newClientOrderId=o{n}") } else { String::new() };
        let order = format!("side={side}&quantity=0.{}&type={terms}{name}", 20 + n % 17);
        let id = request("POST", "order", &order)["orderId"].take();
        if n % 7 == 0 {
            request("PUT", "order/amend/keepPriority", &format!("orderId={id}&newQty=0.1"));
            request("DELETE", "order", &format!("orderId={id}"));
        }
    }
    shapes::assert_hit_rate(&venue, requests);
}
