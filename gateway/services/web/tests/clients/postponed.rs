//! Requests that the engine postpones, from hand-made events.

use engine::Event;
use engine::state::orders::table::OrderId;
use sbe_schemas::header::Message;
use sbe_schemas::types::{CancelCause, CommandHead, ListType, OrdStatus, Side};
use sbe_schemas::{journal as j, order_entry as oe};
use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use testkit::{WAIT_TIMEOUT, fix};
use tokio::runtime::Runtime;
use tokio::task::JoinHandle;
use web::accounts::entry::{Entry, Logged, NoResponse, Request, VenueResponse};
use web::accounts::keys::Venue;
use web::accounts::orders::History;
use web::accounts::requests::Requests;
use web::market::trades::{Trade, Trades};

const CLIENT: u32 = 1;

/// Command `seq`, which is also its MsgSeqNum. Mass cancels are for instrument 1.
fn command(kind: &str, seq: u64) -> Vec<u8> {
    let mut head = CommandHead { session: 9.into(), msg_seq_num: seq.into(), ..CommandHead::ZERO };
    head.set_on_behalf_of(CLIENT);
    let list_type = ListType::OneCancelsOther.into();
    let mut bytes = vec![0; 512];
    let written = match kind {
        "mass" => {
            j::MassAction { head, instrument: 1.into(), ..j::MassAction::ZERO }.encode(&mut bytes)
        }
        "list" => j::NewOrderListEncoder::new(&mut bytes)
            .block(&j::NewOrderList { head, list_type, ..j::NewOrderList::ZERO })
            .orders(&[j::NewOrderListOrders::ZERO; 2], |out, order| out.block(order))
            .finish(),
        "order" => j::NewOrder { head, ..j::NewOrder::ZERO }.encode(&mut bytes),
        _ => j::Tick::ZERO.encode(&mut bytes),
    };
    bytes.truncate(written.unwrap());
    bytes
}

/// Orders from 100 on are in instrument 2.
fn event(kind: &str, number: u64) -> Event {
    let (seq, order_id, side) = (number.into(), number.into(), Side::Buy.into());
    let instrument = (1 + number as u32 / 100).into();
    let canceled = |cause: CancelCause| {
        let (cause, ord_status) = (cause.into(), OrdStatus::Canceled.into());
        let zero = oe::ExecutionReportCanceled::ZERO;
        Event::of(&oe::ExecutionReportCanceled { order_id, instrument, cause, ord_status, ..zero })
    };
    let zero = oe::ExecutionReportNew::ZERO;
    match kind {
        "postponed" => Event::of(&j::Postponed { seq }),
        "resumed" => Event::of(&j::Resumed { seq }),
        "completed" => Event::of(&j::Completed { seq }),
        "new" => Event::of(&oe::ExecutionReportNew { order_id, instrument, side, ..zero }),
        "hit" => canceled(CancelCause::MassCancel),
        "expired" => canceled(CancelCause::DayEnd),
        _ => panic!("{kind}"),
    }
}

/// Each line is a command, numbered from 1, with its events. Answers are shown as order ids.
fn check(script: &[&str], expected: &[&str]) -> Requests {
    let (mut requests, mut history) = (Requests::default(), History::default());
    for (seq, line) in (1..).zip(script) {
        let (kind, events) = line.split_once(": ").unwrap();
        requests.begin(seq, &command(kind, seq), kind != "tick");
        for (kind, number) in events.split(", ").map(|text| text.split_once(' ').unwrap()) {
            let mut event = event(kind, number.parse().unwrap());
            event.head.session = CLIENT.into();
            match history.take(&event, 0) {
                Some(id) => requests.on_report(&event, history.with_id_mut(id)),
                None => requests.on_control(&event),
            }
        }
        requests.end();
    }
    let ids = |response: &VenueResponse| {
        response.orders.iter().map(|order| order.id.0).collect::<Vec<_>>()
    };
    let logged = requests.logged.iter().map(|logged| match logged {
        Logged::Request(number, response) => format!("answered {number} {:?}", ids(response)),
        Logged::Postponed { seq, .. } => format!("postponed {seq}"),
        Logged::Completed(seq, response) => format!("completed {seq} {:?}", ids(response)),
        Logged::Mark(mark) => mark.clone(),
        Logged::Notice(..) => "notice".into(),
    });
    assert_eq!(logged.collect::<Vec<_>>(), expected);
    requests
}

#[test]
fn a_mass_cancel_gets_its_slices_and_early_cancels_and_nothing_else() {
    check(
        &[
            "tick: new 1, new 2, new 3, new 4, new 5, new 6, new 100",
            "mass: hit 1, postponed 2",
            "mass: postponed 3",
            "order: new 7, hit 2, expired 5, hit 100",
            "tick: resumed 2, hit 3, postponed 2, expired 6",
            "tick: resumed 2, hit 4, completed 2, resumed 3, hit 7, completed 3",
        ],
        &[
            "postponed 2",
            "postponed 3",
            "answered 4 [7]",
            "completed 2 [1, 2, 3, 4]",
            "completed 3 [7]",
        ],
    );
}

#[test]
fn the_span_of_an_unknown_command_belongs_to_no_request() {
    check(&["order: resumed 99, new 1, postponed 99, new 2"], &["answered 1 [2]"]);
}

#[test]
fn a_postponed_order_list_is_recognised() {
    let requests = check(
        &["list: postponed 1", "order: resumed 1, new 1, new 2, completed 1, new 3"],
        &["postponed 1", "completed 1 [1, 2]", "answered 2 [3]"],
    );
    assert_eq!(requests.lists[0].1.orders, [OrderId(1), OrderId(2)]);
}

#[test]
fn orders_resumed_under_one_tick_are_separate_aggregate_trades() {
    let trades = [(1, 7), (2, 7), (3, 8)].map(|(id, taker)| {
        let taker = Some(OrderId(taker));
        Trade { id, seq: 5, time: 0, price: 1, qty: 1, is_buyer_maker: false, taker }
    });
    let sums = Trades::aggregated(trades.iter());
    assert_eq!(sums.iter().map(|sum| sum.qty).collect::<Vec<_>>(), [2, 1]);
}

/// The next value of a FIX field, such as `11=`.
fn read_field(from: &mut BufReader<TcpStream>, prefix: &str) -> String {
    let mut fields = from.split(1).map(|field| String::from_utf8(field.unwrap()).unwrap());
    fields.find_map(|field| field.strip_prefix(prefix).map(str::to_owned)).unwrap()
}

/// Plays the venue up to the mark.
fn accept(listener: &TcpListener, entry: &Entry) -> BufReader<TcpStream> {
    let (mut socket, _) = listener.accept().unwrap();
    socket.set_read_timeout(Some(WAIT_TIMEOUT)).unwrap();
    socket.write_all(&fix::Route::new("V", "WEB").message("A", 1, fix::now_ns(), "")).unwrap();
    let mut connection = BufReader::new(socket);
    entry.on_logged(vec![Logged::Mark(read_field(&mut connection, "112="))]);
    connection
}

/// Runs an `Entry` whose only host is this listener, and returns its first connection.
pub(crate) fn connected_entry(
    runtime: &Runtime,
    listener: &TcpListener,
) -> (Arc<Entry>, BufReader<TcpStream>) {
    let hosts = vec![listener.local_addr().unwrap().to_string()];
    let [comp_id, session, password] = ["V", "WEB", "web"].map(String::from);
    let venue = Venue { hosts, comp_id, session, password, data: None };
    let (entry, queue) = Entry::new();
    let entry = Arc::new(entry);
    let running = Arc::clone(&entry);
    let password = || Ok("web".to_owned());
    runtime.spawn(async move { running.run(&venue, queue, password, || "a test").await });
    let connection = accept(listener, &entry);
    (entry, connection)
}

pub(crate) fn send_order(
    runtime: &Runtime,
    entry: &Arc<Entry>,
    name: &str,
) -> JoinHandle<Result<VenueResponse, NoResponse>> {
    let entry = Arc::clone(entry);
    let until = tokio::time::Instant::now() + WAIT_TIMEOUT;
    let fields = vec![(11, name.to_owned())];
    let request = Request { kind: b"D", session: "CLIENT1".into(), fields, until };
    runtime.spawn(async move { entry.request(request).await })
}

#[test]
fn a_postponed_request_is_not_resent_and_is_answered_after_a_reconnect() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let runtime = Runtime::new().unwrap();
    let (entry, mut connection) = connected_entry(&runtime, &listener);
    let query = |name: &str| send_order(&runtime, &entry, name);
    let postponed = query("postponed");
    read_field(&mut connection, "35=D");
    let msg_seq_num = read_field(&mut connection, "34=").parse().unwrap();
    entry.on_logged(vec![Logged::Postponed { msg_seq_num, seq: 50 }]);
    let _lost = query("lost");
    read_field(&mut connection, "11=lost");
    drop(connection);
    let mut connection = accept(&listener, &entry);
    assert_eq!(read_field(&mut connection, "11="), "lost");
    entry.on_logged(vec![Logged::Completed(50, VenueResponse::default())]);
    assert!(runtime.block_on(postponed).unwrap().is_ok());
}
