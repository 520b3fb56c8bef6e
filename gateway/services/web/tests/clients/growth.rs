//! No query reads more rows as the venue ages. PostgreSQL counts them, at N and at 10 N trades.

use crate::admin_rig::{Admin, create_admin_key};
use crate::recorded::Recorded;
use crate::request::now_ms;
use crate::web::{Web, order, setup};
use crate::workload::UNLIMITED;
use records::history::open_postgres;
use testkit::rig::MIO;
use testkit::{FixClient, wait_until};

const TRADES: usize = 1000;

fn trade(members: &mut [FixClient; 2], names: std::ops::Range<usize>) {
    for hundred in names.step_by(100) {
        for (side, client) in (1..).zip(&mut *members) {
            let terms =
                |n| format!("11=o{n}|55=BTC-USD|54={side}|60=NOW|38=0.001|40=2|44=100|59=1|");
            let orders = Vec::from_iter(
                (hundred..hundred + 100).flat_map(|n| client.message("D", &terms(n))),
            );
            client.send_bytes(&orders);
            client.expect_skipping(&format!("35=8 150=0 11=o{}", hundred + 99));
        }
    }
}

fn await_next_second() {
    let second = now_ms() / 1000;
    wait_until("the next second", || now_ms() / 1000 > second);
}

/// Rows that were read of the tables that grow with each trade. A server process reports its counts
/// at the latest when it ends.
fn rows_read(url: &str) -> i64 {
    let mut database = open_postgres(url).unwrap();
    let mut number = |sql: &str| database.query_one(sql, &[]).unwrap().get::<_, i64>(0);
    wait_until("all others have left", || {
        number("SELECT COUNT(*) FROM pg_stat_activity WHERE backend_type = 'client backend'") == 1
    });
    number(
        "SELECT SUM(n)::BIGINT FROM (SELECT relname, seq_tup_read AS n FROM pg_stat_user_tables UNION ALL
         SELECT relname, idx_tup_read FROM pg_stat_user_indexes) counts
         WHERE relname ~ '^(orders|fills|executions|ledger)'",
    )
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn a_start_does_not_read_the_trades_of_its_snapshots_second() {
    start_after_a_burst(true);
    start_after_a_burst(false);
}

/// The newest snapshot follows the burst, or at most 100 trades follow the snapshot.
fn start_after_a_burst(is_snapshot_later: bool) {
    let Some(server) = crate::servers::postgres() else { return };
    let url = format!("postgres://postgres@127.0.0.1:{}/postgres", server.port);
    let setup = setup(MIO).set("host.snapshot_commands", 500).set("host.segment_kib", 256);
    let mut recorded = Recorded::beside(setup.start(), Some(&url));
    let mut members = ["CLIENT1", "CLIENT2"].map(|name| recorded.venue.log_on(name));
    await_next_second();
    trade(&mut members, 0..2 * TRADES - 100);
    recorded.age(|| {});
    // One trade at a time, so that a snapshot has at most one open order. To look up many,
    // PostgreSQL would scan these small tables whole.
    for n in 0..100 {
        for (side, client) in (1..).zip(&mut members) {
            order(client, &format!("last{n}"), side, "0.001", "100");
        }
    }
    if is_snapshot_later {
        recorded.age(|| {});
    }
    let options = [UNLIMITED, ["--records", &url]].concat();
    recorded.catch_up_with(&Web::start_with(&recorded.venue, "WEB1", &options));
    recorded.stop_recorder();
    let prepare = "UPDATE progress SET position = position + 1000000; ANALYZE";
    open_postgres(&url).unwrap().batch_execute(prepare).unwrap();
    let before = rows_read(&url);
    let web = Web::start_with(&recorded.venue, "WEB1", &options);
    let candles = web.get("klines?symbol=BTCUSD&interval=1m");
    let trades: u64 = candles.as_array().unwrap().iter().map(|it| it[8].as_u64().unwrap()).sum();
    assert_eq!(trades, 2 * TRADES as u64);
    drop(web);
    let read = rows_read(&url) - before;
    assert!(read < TRADES as i64 / 2, "{read} rows");
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn a_start_and_each_query_read_as_many_rows_after_ten_times_the_trades() {
    compare_rows_read("");
    compare_rows_read("layout = \"compact\"");
}

#[expect(clippy::too_many_lines, reason = "one scenario")]
fn compare_rows_read(layout: &str) {
    let Some(server) = crate::servers::postgres() else { return };
    let url = format!("postgres://postgres@127.0.0.1:{}/postgres", server.port);
    let setup = setup(MIO).set("host.snapshot_commands", 500).set("host.segment_kib", 256);
    let mut recorded = Recorded::with_tables(setup.start(), Some(&url), layout);
    create_admin_key(&recorded.venue);
    let mut members = ["CLIENT1", "CLIENT2"].map(|name| recorded.venue.log_on(name));
    // The queries of the busy instrument that end at the earliest bound find this trade.
    for (side, client) in (1..).zip(&mut members) {
        order(client, "first", side, "1", "100");
    }
    // An instrument that is traded once, and then never again.
    for (side, client) in (1..).zip(&mut members) {
        client.send("D", &format!("11=rare|55=ETH-USD|54={side}|60=NOW|38=1|40=2|44=100|59=1|"));
        client.expect_skipping("35=8 150=0");
    }
    // Times are found to the second: a query may read all trades of the second of its bound. So the
    // first and the last trades get seconds of their own.
    await_next_second();
    let (mut counts, mut first) = (Vec::new(), None);
    for names in [0..TRADES, TRADES..10 * TRADES] {
        trade(&mut members, names.clone());
        await_next_second();
        let late = now_ms();
        (1..).zip(&mut members).for_each(|(side, client)| {
            order(client, &format!("last{}", names.end), side, "1", "100")
        });
        recorded.age(|| {});
        let options = [UNLIMITED, ["--records", &url]].concat();
        let web = Web::start_with(&recorded.venue, "WEB1", &options);
        let own = first.get_or_insert_with(|| {
            web.request("GET", "CLIENT1", "myTrades", "symbol=ETHUSD").1[0].take()
        });
        let (order_id, trade_id, early) = (&own["orderId"], &own["id"], &own["time"]);
        let admin = Admin::of(&web);
        let id =
            admin.data("orders?search=rare")["items"][0]["order_id"].as_str().unwrap().to_owned();
        recorded.catch_up_with(&web);
        drop(web);
        recorded.stop_recorder();
        // The instances below add commands, which change no table.
        let prepare = "UPDATE progress SET position = position + 1000000; ANALYZE";
        open_postgres(&url).unwrap().batch_execute(prepare).unwrap();
        open_postgres(&url).unwrap().batch_execute("VACUUM").unwrap();

        let mut queries = Vec::new();
        for symbol in ["BTCUSD", "ETHUSD"] {
            let bounds = [
                String::new(),
                format!("&startTime={early}"),
                format!("&startTime={late}"),
                format!("&endTime={early}"),
            ];
            for path in ["aggTrades", "myTrades", "allOrders"] {
                queries.extend(
                    bounds.iter().map(|bound| format!("{path}?symbol={symbol}&limit=20{bound}")),
                );
            }
            queries.extend(
                [
                    "historicalTrades?fromId=0",
                    "myTrades?fromId=0",
                    "allOrders?orderId=0",
                    "klines?interval=1m",
                ]
                .map(|it| format!("{it}&symbol={symbol}&limit=20")),
            );
        }
        let groups = [
            queries,
            [
                "order?origClientOrderId=rare".to_owned(),
                format!("order?orderId={order_id}"),
                format!("myTrades?orderId={order_id}"),
            ]
            .map(|it| it + "&symbol=ETHUSD")
            .into(),
            ["allOrderList?limit=20", "allOrderList?fromId=0"].map(String::from).into(),
            [
                format!("orders/{id}"),
                format!("trades/{trade_id}"),
                "orders?search=o7".into(),
                "account-trades/1/CLIENT1?limit=20".into(),
                "account-movements/1/CLIENT1".into(),
            ]
            .into(),
        ];
        let read_by = |queries: &Vec<String>| {
            let before = rows_read(&url);
            let web = Web::start_with(&recorded.venue, "WEB1", &options);
            for query in queries {
                let (path, parameters) = query.split_once('?').unwrap_or((query, ""));
                let body = match path {
                    "aggTrades" | "historicalTrades" | "klines" => web.get(query),
                    "myTrades" | "allOrders" | "order" | "allOrderList" => {
                        web.request("GET", "CLIENT1", path, parameters).1
                    }
                    _ => Admin::of(&web).data(query),
                };
                assert!(!body.is_null() && body.get("code").is_none(), "{query}: {body}");
            }
            drop(web);
            rows_read(&url) - before
        };
        counts.push(Vec::from_iter([Vec::new()].iter().chain(&groups).map(read_by)));
        open_postgres(&url)
            .unwrap()
            .batch_execute("UPDATE progress SET position = position - 1000000")
            .unwrap();
        recorded.start_recorder();
    }
    // One query that read the trades or orders of one account would add 9 N.
    for (group, (few, many)) in counts[0].iter().zip(&counts[1]).enumerate() {
        assert!(*many < few + TRADES as i64, "group {group} has read more rows: {counts:?}");
    }
    println!("rows read: {counts:?}");
}

/// The large database is that of
/// [`a_start_and_each_query_read_as_many_rows_after_ten_times_the_trades`].
#[test]
#[ignore = "full tier: PostgreSQL"]
fn long_pages_scan_no_table_of_a_young_database_with_or_without_statistics() {
    let Some(server) = crate::servers::postgres() else { return };
    let url = format!("postgres://postgres@127.0.0.1:{}/postgres", server.port);
    let mut recorded = Recorded::start(MIO, Some(&url));
    let mut members = ["CLIENT1", "CLIENT2"].map(|name| recorded.venue.log_on(name));
    trade(&mut members, 0..3 * TRADES);
    recorded.age(|| {});
    let options = [UNLIMITED, ["--records", &url]].concat();
    recorded.catch_up_with(&Web::start_with(&recorded.venue, "WEB1", &options));
    recorded.stop_recorder();
    for prepare in ["UPDATE progress SET position = position + 1000000", "ANALYZE"] {
        open_postgres(&url).unwrap().batch_execute(prepare).unwrap();
        let read_by = |paths: &[&str]| {
            let before = rows_read(&url);
            let web = Web::start_with(&recorded.venue, "WEB1", &options);
            for path in paths {
                let page = web.request("GET", "CLIENT1", path, "symbol=BTCUSD&limit=200").1;
                assert_eq!(page.as_array().map(Vec::len), Some(200), "{page}");
            }
            drop(web);
            rows_read(&url) - before
        };
        // One scan of `orders` or `fills` alone would read more.
        let read = read_by(&["allOrders", "myTrades"]) - read_by(&[]);
        assert!(read < 6 * TRADES as i64, "{read} rows after {prepare}");
    }
}
