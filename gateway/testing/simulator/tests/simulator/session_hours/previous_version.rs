//! A client that reads only a part of its previous version still gets the rest.

use super::members::{KEY, Member, Style};
use super::{BUYERS, Run};
use sbe_client::{ENCODING, Key, Received, Session, Wants, Width};
use sbe_schemas::header::Message;
use sbe_schemas::order_entry as oe;
use sbe_schemas::units::NS_PER_DAY;

const BUYER: usize = 2;

/// Sends `input` on a new connection, and `then` after the venue's first response.
fn exchange(run: &mut Run, input: &[u8], then: &[u8]) -> Vec<u8> {
    let client = run.world.net().unwrap().connect(1).unwrap();
    let mut received = Vec::new();
    for bytes in [input, then] {
        run.world.net().unwrap().client_send(client, bytes);
        run.settle();
        received.extend(run.world.net().unwrap().client_recv(client));
    }
    run.world.net().unwrap().client_reset(client);
    run.settle();
    received
}

fn frame<M: Message>(message: &M) -> Vec<u8> {
    let mut bytes = vec![0; 12 + size_of::<M>()];
    let length = bytes.len() as u16;
    bytes[..2].copy_from_slice(&length.to_le_bytes());
    bytes[2..4].copy_from_slice(&ENCODING.to_le_bytes());
    message.encode(&mut bytes[4..]).unwrap();
    bytes
}

/// Three fills wait at a reset. The buyer requests so many of them from its previous version, and
/// sends Terminate. Returns the number of fills that the new version then has.
fn carried_fills(requested: u32) -> usize {
    assert!(BUYERS[BUYER] == Style::Binary);
    let mut run = Run::start(2, false);
    let memory = run.buyers[BUYER].memory();
    run.buyers[BUYER].hang_up(&run.world);
    run.settle();
    (0..3).for_each(|_| run.sell_to(BUYER));
    run.world.pass(NS_PER_DAY / 2);
    run.settle();

    let session = |memory| {
        let key = Key::Hmac(KEY.into());
        Session::new(&Member::comp_id(BUYER), key, Width::Narrow, Wants::default(), memory)
    };
    let mut negotiate = Vec::new();
    session(memory).negotiate(run.world.now(), &mut negotiate);
    let version_id = run.world.now();
    exchange(&mut run, &negotiate, &[]);

    let mut reader = session(memory);
    let mut establish = Vec::new();
    reader.open_previous(run.world.now(), &mut establish);
    let mut requests = Vec::new();
    if requested > 0 {
        requests = frame(&oe::RetransmitRequest {
            timestamp: run.world.now().into(),
            from_seq_no: memory.next_report.into(),
            count: requested.into(),
        });
    }
    reader.terminate(run.world.now(), &mut requests);
    let responses = exchange(&mut run, &establish, &requests);
    let (_, response) = reader.on_bytes(run.world.now(), &responses, &mut Vec::new()).unwrap();
    assert!(matches!(response, Some(Received::Established { .. })));

    let mut current = session(sbe_client::Memory { version_id, ..Default::default() });
    let mut establish = Vec::new();
    current.open(run.world.now(), &mut establish);
    let received = exchange(&mut run, &establish, &[]);
    let mut unread = received.as_slice();
    let mut fills = 0;
    while !unread.is_empty() {
        let (used, message) = current.on_bytes(run.world.now(), unread, &mut Vec::new()).unwrap();
        unread = &unread[used..];
        if let Some(Received::Report(report)) = message {
            fills += usize::from(report.get::<oe::ExecutionReportTrade>().is_some());
        }
    }
    fills
}

#[test]
fn reports_are_carried_unless_the_client_has_requested_the_last_one() {
    assert_eq!([0, 2, 3].map(carried_fills), [3, 3, 0]);
}
