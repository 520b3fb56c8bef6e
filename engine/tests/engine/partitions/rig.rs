//! A simulated venue for tests that send single requests and compare the reports.

use super::venue::{Venue, routed_venue, session};
use crate::common::commands::{name, order, slot_of};
use engine::log::simulated::Faults;
use engine::partition::carrier::LINK_TIMEOUT_NS;
use engine_rig::reports::Output;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{CommandHead, Side};

/// Steps after which both sides have noticed a cut.
pub(super) const TIMEOUT: u32 = (LINK_TIMEOUT_NS / 1_000_000) as u32 + 50;
pub(super) const DIRECT: u32 = 6;

/// Three partitions, and the reports that the test has not seen yet.
pub(super) struct Rig {
    pub(super) venue: Venue,
    pub(super) seen: usize,
}

impl Rig {
    pub(super) fn new() -> Self {
        Self::of(routed_venue(3, 7, Faults::default()))
    }

    pub(super) fn of(mut venue: Venue) -> Self {
        let direct = j::SessionDefine { firm: 7.into(), ..session(DIRECT) };
        venue.hosts.iter_mut().for_each(|host| host.admin.definitions.push(slot_of(&direct)));
        venue.settle();
        Self { venue, seen: 0 }
    }

    pub(super) fn send<M: Message>(
        &mut self,
        session: u32,
        command: impl FnOnce(CommandHead) -> M,
    ) {
        self.send_slot(session, |head| slot_of(&command(head)));
    }

    pub(super) fn send_slot(&mut self, session: u32, command: impl FnOnce(CommandHead) -> Vec<u8>) {
        let head = self.venue.next(0, session).unwrap();
        self.venue.hosts[0].inputs.0.push_back(command(head));
        self.venue.run(40);
    }

    pub(super) fn buy(&mut self, session: u32, id: &str, instrument: u32) {
        self.send(session, |head| buy(head, id, instrument));
    }

    /// A direct session sells in the second partition.
    pub(super) fn sell_there(&mut self, id: &str) {
        let head = self.venue.next(1, DIRECT).unwrap();
        self.venue.send(
            1,
            &j::NewOrder { instrument: 2.into(), ..order(head, id, Side::Sell, "1", "10") },
        );
        self.venue.run(40);
    }

    pub(super) fn cut_second(&mut self) {
        self.venue.is_cut[1] = true;
        self.venue.run(TIMEOUT);
    }

    /// Each text has the kind of a new report, and words that it must contain.
    #[track_caller]
    pub(super) fn expect(&mut self, session: u32, expected: &[&str]) {
        let all = Output::all(&self.venue.events(0));
        let is_wanted = |it: &&Output| it.session == session && it.kind() != "LogonAccepted";
        let new = Vec::from_iter(all[self.seen..].iter().filter(is_wanted).map(|it| &it.text));
        let has = |(text, words): (&&String, &&str)| {
            words.split(' ').all(|word| text.split(' ').any(|it| it == word))
        };
        assert!(new.len() == expected.len() && new.iter().zip(expected).all(has), "{new:#?}");
        self.seen = all.len();
    }
}

pub(super) fn buy(head: CommandHead, id: &str, instrument: u32) -> j::NewOrder {
    j::NewOrder { instrument: instrument.into(), ..order(head, id, Side::Buy, "5", "10") }
}

pub(super) fn mass_status(head: CommandHead) -> j::OrderMassStatusRequest {
    j::OrderMassStatusRequest { head, mass_status_req_id: name("s"), ..Message::ZERO }
}
