//! The network between the hosts.

use engine::log::simulated::Dice;
use raft::eraftpb::Message;
use std::collections::BTreeMap;

/// Faults of the network; chances are out of 1000.
#[derive(Clone, Copy, Debug, Default)]
pub struct Faults {
    pub lose: u64,
    pub repeat: u64,
    /// Longest way of a message, milliseconds; later ones may overtake it.
    pub delay_max: u64,
}

/// The link to one host, on which messages queue.
pub struct NarrowLink {
    to: u64,
    /// Steps for each entry of the log.
    entry_steps: u64,
    /// When the last message in the queue has passed.
    free_at: u64,
}

impl NarrowLink {
    pub const fn new(to: u64, entry_steps: u64) -> Self {
        Self { to, entry_steps, free_at: 0 }
    }

    /// Returns when the message has passed.
    fn pass(&mut self, now: u64, message: &Message) -> u64 {
        self.free_at =
            self.free_at.max(now) + self.entry_steps * message.get_entries().len() as u64;
        self.free_at
    }
}

#[derive(Default)]
pub struct Network {
    pub faults: Faults,
    /// From whom to whom nothing passes.
    pub cuts: Vec<(u64, u64)>,
    pub narrow_link: Option<NarrowLink>,
    /// By time of arrival, in the order of sending.
    under_way: BTreeMap<(u64, u64), Message>,
    sent: u64,
}

impl Network {
    pub fn new(faults: Faults) -> Self {
        Self { faults, ..Self::default() }
    }

    pub fn send(&mut self, now: u64, message: Message, dice: &mut Dice) {
        if self.cuts.contains(&(message.from, message.to)) || dice.hits(self.faults.lose) {
            return;
        }
        let copies = 1 + u64::from(dice.hits(self.faults.repeat));
        let narrow_link = self.narrow_link.as_mut().filter(|link| link.to == message.to);
        let leaves = narrow_link.map_or(now, |link| link.pass(now, &message));
        for _ in 0..copies {
            let arrives = leaves + 1 + dice.below(self.faults.delay_max + 1);
            self.sent += 1;
            self.under_way.insert((arrives, self.sent), message.clone());
        }
    }

    /// Nothing follows the end of a connection.
    pub fn lose_messages_of(&mut self, host: u64) {
        self.under_way.retain(|_, message| message.from != host);
    }

    /// The next message that has arrived.
    pub fn receive(&mut self, now: u64) -> Option<Message> {
        let first = self.under_way.first_entry()?;
        (first.key().0 <= now).then(|| first.remove())
    }
}
