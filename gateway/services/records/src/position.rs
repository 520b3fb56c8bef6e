//! Which history a store holds, and how much of it. Every store keeps this beside its content.
//!
//! The chain checksum proves that the store is a prefix of the log. The list of terms finds the
//! fork if it is not: every restore, truncation or recovery begins a new term.

use crate::failure::Failure;
use engine::log::{BatchRef, Tail};
use serde::{Deserialize, Serialize};
use storage::identity::Identity;

/// A term takes one to three. A fork before them needs `rewind --to`.
const TERM_STARTS_MAX: usize = 32;

/// The end of a store's content. An earlier version has stored only `seq`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Position {
    /// The last command; 0: the store is empty.
    #[serde(rename = "position")]
    pub seq: u64,
    /// Time of its batch, nanoseconds since 1970.
    pub time_ns: u64,
    /// Partition of the log.
    pub partition: Option<u32>,
    /// Id and timeline of the log.
    pub log: Option<Identity>,
    /// Checksum of the last batch.
    pub chain: Option<u32>,
    /// The first batches that the store has of each recent term, up to one with a new time. Those
    /// of an election have the time of the batch before, so two histories may have the same.
    pub terms: Vec<TermStart>,
    /// The current term has had no such batch yet.
    pub is_term_young: bool,
    /// In place of `chain`: sequence and time of a late row.
    #[serde(skip)]
    pub witness: Option<(u64, u64)>,
}

/// One of the first batches of a term. It is stored as an array, since every write has all of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "(u64, u64, u32)", into = "(u64, u64, u32)")]
pub struct TermStart {
    seq: u64,
    term: u64,
    chain: u32,
}

impl From<(u64, u64, u32)> for TermStart {
    fn from((seq, term, chain): (u64, u64, u32)) -> Self {
        Self { seq, term, chain }
    }
}

impl From<TermStart> for (u64, u64, u32) {
    fn from(start: TermStart) -> Self {
        (start.seq, start.term, start.chain)
    }
}

impl Position {
    /// The position of a reader at `tail` that has seen no batch.
    pub(crate) fn at(tail: Tail) -> Self {
        let partition = Some(tail.partition);
        let chain = Some(tail.chain);
        Self { seq: tail.next_seq - 1, time_ns: tail.time, partition, chain, ..Self::default() }
    }

    /// Moves past the next batch.
    pub(crate) fn advance(&mut self, batch: &BatchRef<'_>) {
        let header = batch.header;
        let term = header.term.get();
        let chain = header.crc.get();
        if self.is_term_young || self.terms.last().is_none_or(|last| last.term != term) {
            self.is_term_young = header.time.get() == self.time_ns;
            self.terms.drain(..(self.terms.len() + 1).saturating_sub(TERM_STARTS_MAX));
            self.terms.push(TermStart { seq: header.first_seq.get(), term, chain });
        }
        self.seq = batch.end_seq() - 1;
        self.time_ns = header.time.get();
        self.chain = Some(chain);
    }

    /// Whether the store has this batch, if it has all before; `None`: it is before the known
    /// terms.
    pub(crate) fn has(&self, batch: &BatchRef<'_>) -> Option<bool> {
        let header = batch.header;
        let seq = batch.header.first_seq.get();
        let start = self.term_at(seq)?;
        Some(
            start.term == header.term.get()
                && (start.seq != seq || start.chain == header.crc.get()),
        )
    }

    /// Whether the store may have the command before `tail`.
    pub(crate) fn may_have(&self, tail: Tail) -> bool {
        tail.next_seq == 1 || self.term_at(tail.next_seq - 1).is_none_or(|it| it.term == tail.term)
    }

    /// Its first known command.
    pub(crate) fn known_from(&self) -> Option<u64> {
        self.terms.first().map(|start| start.seq)
    }

    fn term_at(&self, seq: u64) -> Option<&TermStart> {
        self.terms.iter().rev().find(|start| start.seq <= seq)
    }

    /// The terms up to command `seq`.
    pub(crate) fn terms_until(&self, seq: u64) -> Vec<TermStart> {
        self.terms.iter().copied().filter(|start| start.seq <= seq).collect()
    }

    /// Checks that the store is empty, or of this partition and this log.
    ///
    /// # Errors
    /// [`Failure::Mismatch`].
    pub(crate) fn check_log(&self, partition: u32, log: Option<Identity>) -> Result<(), Failure> {
        let problem = match (self.partition, self.log.zip(log)) {
            _ if self.seq == 0 => return Ok(()),
            (Some(own), _) if own != partition => format!(
                "it holds partition {own}, and the venue runs partition {partition}\n  fix: give \
                 this store another `namespace`, file or archive prefix"
            ),
            (_, Some((own, log))) if own.id != log.id => format!(
                "it holds {own}, and the venue has {log}\n  fix: check venue.hosts, or use an empty \
                 store for this venue"
            ),
            _ => return Ok(()),
        };
        Err(Failure::Mismatch(problem))
    }

    /// The failure for a store of this log that is no prefix of it.
    pub(crate) fn forked(&self) -> Failure {
        let other = match self.chain {
            Some(_) => "",
            None => ". If it is the store of another venue or partition, use an empty one",
        };
        Failure::Mismatch(format!(
            "its history up to command {} is not the venue's: a restore or truncation has dropped \
             commands that it has\n  fix: stop the recorder and run `portcullis-records rewind`{other}",
            self.seq
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use engine::CommandBuffer;
    use sbe_schemas::header::Message;
    use sbe_schemas::journal::Tick;

    /// A log of batches with these terms and times.
    fn log(batches: &[(u64, u64)]) -> Vec<Vec<u8>> {
        let mut tail = Tail::genesis(1);
        let mut commands = CommandBuffer::new();
        assert!(commands.push(&Tick::ZERO));
        let encode =
            |(term, time): &(u64, u64)| tail.encode_unpadded(1, &commands, *term, *time, 0);
        batches.iter().map(encode).collect()
    }

    #[test]
    fn the_first_batch_of_another_history_is_recognised() {
        let own = [(1, 10), (1, 20), (2, 20), (2, 30), (2, 40)];
        let mut position = Position::default();
        log(&own).iter().for_each(|bytes| position.advance(&BatchRef::parse(bytes).unwrap()));
        for (other, fork) in [
            (&own[..], None),
            (&[(1, 10), (2, 10), (2, 99)], Some(1)),
            (&[(1, 10), (1, 20), (2, 99)], Some(2)),
            // Both have held the same election.
            (&[(1, 10), (1, 20), (2, 20), (2, 99)], Some(3)),
            (&[(1, 10), (1, 20), (2, 20), (2, 30), (3, 30)], Some(4)),
        ] {
            let lacks =
                |bytes: &Vec<u8>| position.has(&BatchRef::parse(bytes).unwrap()) == Some(false);
            assert_eq!(log(other).iter().position(lacks), fork, "{other:?}");
        }
    }
}
