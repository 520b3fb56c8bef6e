//! What everybody must agree on.

use crate::cluster::host::GATEWAY;
use engine::log::BatchRef;
use sbe_schemas::header::Message;
use sbe_schemas::journal::Transfer;
use std::collections::HashMap;

/// All committed batches that any host has ever read, and all responses.
#[derive(Default)]
pub struct Truth {
    /// By first sequence: sum, number of commands, and term.
    batches: HashMap<u64, (u32, u32, u64)>,
    /// Sequence of each client's command.
    commands: HashMap<u32, u64>,
    /// When each command was sent, in order.
    sent: Vec<u64>,
    /// When a command got its response, and its sequence.
    answers: Vec<(u64, u64)>,
    leaders: HashMap<u64, u64>,
    pub answered: u64,
}

impl Truth {
    /// A client sends the next command. Returns its ticket.
    pub fn send(&mut self, now: u64) -> u32 {
        self.sent.push(now);
        self.sent.len() as u32
    }

    /// A host has read a committed batch.
    pub fn read(&mut self, host: u64, batch: &BatchRef<'_>) -> Result<(), String> {
        let first_seq = batch.header.first_seq.get();
        let header = batch.header;
        let seen = (header.crc.get(), header.count.get(), header.term.get());
        if let Some(known) = self.batches.insert(first_seq, seen) {
            return match known == seen {
                true => Ok(()),
                false => Err(format!(
                    "host {host} has another batch at sequence {first_seq}: {seen:?}, not {known:?}"
                )),
            };
        }
        for (seq, command) in (first_seq..).zip(batch.commands()) {
            let Ok((transfer, ..)) = Transfer::decode(command) else { continue };
            let ticket = transfer.head.admin_ticket();
            if transfer.head.gateway.get() == GATEWAY && self.commands.insert(ticket, seq).is_some()
            {
                return Err(format!("command {ticket} was executed twice"));
            }
        }
        Ok(())
    }

    /// A host responds to a client.
    pub fn answer(&mut self, now: u64, host: u64, ticket: u32, seq: u64) -> Result<(), String> {
        self.answered += 1;
        self.answers.push((now, seq));
        // A host responds after it has committed, and its reader may be behind: see `missing`.
        match self.commands.get(&ticket) {
            Some(known) if *known != seq => {
                Err(format!("host {host} has answered {ticket} at {seq}, and it is at {known}"))
            }
            _ => Ok(()),
        }
    }

    /// Whether the command is in the log at this sequence.
    pub fn has(&self, ticket: u32, seq: u64) -> bool {
        self.commands.get(&ticket) == Some(&seq)
    }

    /// Whether the history is linearizable: each command has taken effect between its request and its
    /// answer. The log is one order of all commands, with or without a response, so it is enough
    /// that none comes before one that was answered before it was sent.
    pub fn check_order(&self) -> Result<(), String> {
        let (mut responses, mut latest) = (self.answers.iter().peekable(), 0);
        for (ticket, sent) in (1..).zip(&self.sent) {
            while let Some((_, seq)) = responses.next_if(|(responded, _)| responded < sent) {
                latest = latest.max(*seq);
            }
            match self.commands.get(&ticket) {
                Some(seq) if *seq < latest => {
                    return Err(format!(
                        "command {ticket} is at {seq}, and {latest} had been answered before"
                    ));
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// A host leads.
    pub fn leads(&mut self, host: u64, term: u64) -> Result<(), String> {
        match *self.leaders.entry(term).or_insert(host) {
            known if known == host => Ok(()),
            known => Err(format!("hosts {known} and {host} both lead in term {term}")),
        }
    }

    pub fn leaders(&self) -> u64 {
        self.leaders.len() as u64
    }
}

#[test]
fn an_order_that_clients_can_disprove_is_found() {
    let history = |later: u64| {
        let mut truth = Truth::default();
        assert_eq!([truth.send(1), truth.send(1), truth.send(5)], [1, 2, 3]);
        truth.answer(4, 1, 1, 20).unwrap();
        truth.answer(6, 1, 3, later).unwrap();
        truth.commands = [(1, 20), (2, 10), (3, later)].into();
        truth.check_order()
    };
    // The second command has no response: it may have taken effect at any time.
    assert_eq!(history(21), Ok(()));
    assert!(history(15).is_err(), "it was sent after the first had its answer");
}
