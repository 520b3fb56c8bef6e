//! Every public name that `sbe-client` ever had must stay usable.
//!
//! Names are never removed from this list. If one disappears from the crate, this file stops
//! compiling.

#![allow(clippy::type_complexity, reason = "the types are the test")]
#![allow(deprecated, reason = "former names are the test")]

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use sbe_client::{Driver, ENCODING, Heard, Key, MassQuote, Memory, Report, Request, Session};
use sbe_client::{Wants, Width};
use sbe_schemas::order_entry::{self as oe, Cancel, ExecutionReportNew, MassQuoteQuotes};

#[test]
fn the_names_and_their_functions_are_there() {
    let _: u16 = ENCODING;
    let _: [Width; 2] = [Width::Narrow, Width::Wide];
    let _: fn(Vec<u8>) -> Key = Key::Hmac;
    let _ = |key: Key| matches!(key, Key::Ed25519(_));
    let _ = |m: Memory| (m.version_id, m.next_request, m.next_report);
    let _ = |w: Wants| {
        (w.keepalive_ms, w.cancel_on_disconnect, w.cancel_window_ms, w.dead_man_ms) //
    };
    let _ =
        |quotes: &[MassQuoteQuotes]| MassQuote { block: oe::MassQuote::ZERO, quotes }.quotes.len();

    let _: fn(&str, Key, Width, Wants, Memory) -> Session = Session::new;
    let _: fn(&Session) -> Memory = Session::memory;
    let _: fn(&Session) -> bool = Session::is_established;
    let _: [fn(&mut Session, u64, &mut Vec<u8>); 5] =
        [Session::open, Session::negotiate, Session::finish, Session::terminate, Session::on_time];
    let _: fn(&mut Session, u64, Cancel, &mut Vec<u8>) -> u64 = Session::send;
    let _: fn(&mut Session, u64, u64, Cancel, &mut Vec<u8>) = Session::repeat;

    let _: fn(SocketAddr, Session) -> io::Result<Driver> = Driver::connect;
    let _: fn(&Driver) -> &Session = Driver::session;
    let _: fn(Driver) -> Session = Driver::into_session;
    let _: fn(&mut Driver, Cancel) -> io::Result<u64> = Driver::send;
    let _: fn(&mut Driver, u64, Cancel) -> io::Result<()> = Driver::repeat;
    let _: fn(&mut Driver, Duration) -> io::Result<Option<Heard>> = Driver::hear;
    let _ = |driver: &mut Driver| driver.say(|session, now, out| session.finish(now, out));

    let _: fn(&Report) -> u16 = Report::template_id;
    let _: fn(&Report) -> &'static str = Report::name;
    let _: fn(&Report) -> Option<&ExecutionReportNew> = Report::get;
    let _ = |received: Heard| match received {
        Heard::Established { .. } | Heard::FinishedReceiving => None,
        Heard::Report(report) => Some(report.head),
        Heard::NegotiateRejected(..) | Heard::EstablishRejected(_) => None,
        Heard::RetransmitRejected(_) | Heard::Terminated(_) => None,
    };
    fn takes<R: Request>() {}
    takes::<MassQuote<'_>>();
}
