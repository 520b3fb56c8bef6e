//! Resends while the shadow engine stands still.

use super::channel::message_store_channel;
use super::*;
use engine::Limits;
use engine::log::event::DETAILS;
use sbe_schemas::header::Message;
use sbe_schemas::order_entry::ExecutionReportNew;
use std::path::Path;
use sys::fs::sim_disk::SimDisk;
use zerocopy::IntoBytes;

const ID: MessageStoreId = MessageStoreId { session: 1, generation: 1 };

/// Every third report has details.
fn report(number: u64) -> (Event, Option<Event>) {
    let mut report = Event::of(&ExecutionReportNew { exec_id: number.into(), ..Message::ZERO });
    report.head.kind = EventKind::Report.into();
    report.head.session.set(ID.session);
    report.head.generation.set(ID.generation);
    report.head.number.set(number);
    report.head.seq.set(number);
    if !number.is_multiple_of(3) {
        return (report, None);
    }
    report.head.flags = DETAILS;
    let mut details = report;
    details.head.kind = EventKind::Control.into();
    (report, Some(details))
}

/// The first piece of the reports 5 to 100, if the store ends at `stored`.
fn piece(stored: u64, missed_from: u64) -> Option<Vec<u8>> {
    let mut stores = MessageStores::on(SimDisk::new(1), Path::new("data"));
    for (report, details) in (1..=stored).map(report) {
        details.iter().chain([&report]).for_each(|event| stores.put(event));
    }
    let (mut gateway, server) = message_store_channel(1);
    let engine = Engine::new(Limits { orders_max: 16, ..Limits::default() });
    let resender = SharedResender::new(&engine, stores, vec![server]);
    for (report, details) in (missed_from..=100).map(report) {
        gateway.offer_missed(&report, details.as_ref());
    }
    assert!(gateway.request(PieceRequest { ticket: 1, id: ID, from: 5, to: 100 }));
    resender.serve().unwrap();
    let piece = gateway.pieces.pop().ok()?;
    Some(piece.messages[..piece.count].as_bytes().to_vec())
}

#[test]
fn missed_reports_give_the_same_piece_as_stored_ones() {
    let expected = piece(100, 101);
    assert!(expected.is_some());
    for stored in [0, 4, 5, 6, 30, 51, 52, 53, 67, 68] {
        assert!(piece(stored, stored + 1) == expected, "{stored}");
        assert!(piece(stored, 1) == expected, "{stored}");
    }
}

#[test]
fn a_request_waits_for_a_report_that_is_neither_stored_nor_missed() {
    assert!(piece(30, 32).is_none());
}

#[test]
fn a_missing_file_gives_one_notice_and_then_a_skip() {
    let disk = SimDisk::new(1);
    let mut stores = MessageStores::on(disk.clone(), Path::new("data"));
    for (report, details) in (1..=1000).map(report) {
        details.iter().chain([&report]).for_each(|event| stores.put(event));
    }
    stores.flush().unwrap();
    disk.remove(Path::new("data/sessions/1/1.out")).unwrap();
    let (mut gateway, server) = message_store_channel(1);
    let engine = Engine::new(Limits { orders_max: 16, ..Limits::default() });
    let resender = SharedResender::new(&engine, stores, vec![server]);
    let [notice, skip] = [5, 6].map(|from| {
        assert!(gateway.request(PieceRequest { ticket: 1, id: ID, from, to: 900 }));
        resender.serve().unwrap();
        let piece = gateway.pieces.pop().unwrap();
        assert_eq!(piece.count, 1);
        piece.messages[0]
    });
    assert_eq!(notice.get::<sbe_schemas::order_entry::BusinessReject>().unwrap().reason, 109);
    assert_eq!(skip.get::<SequenceSkipped>().unwrap().begin_seq_no, 6);
    assert_eq!([notice.head.number, skip.head.number], [5, 900]);
    assert!(problems::current().iter().any(|problem| problem.text.contains("5 to 1000")));
}
