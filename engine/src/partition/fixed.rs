//! A partition without the admin service, for tests, simulators and benchmarks. It defines the
//! reference data of `fixed_data.rs` whenever it begins to lead.

use super::turn::{Inputs, Partition, run_of};
use super::{ReferenceData, ReferenceDataError};
use crate::limits::Limits;
use crate::log::command::Commands;
use crate::log::event::Sink;
use crate::log::{Log, Rules};
use std::ops::{Deref, DerefMut};

/// See the top of this file.
pub struct FixedPartition<L> {
    partition: Partition<L>,
    /// `None`: the caller begins the terms.
    data: Option<ReferenceData>,
    /// Those under which it was last defined in this term.
    rules: Option<Rules>,
    rejection: Option<ReferenceDataError>,
}

impl<L: Log> FixedPartition<L> {
    /// The log must not have been polled yet.
    pub fn new(limits: Limits, log: L, data: ReferenceData) -> Self {
        let mut partition = Partition::new(limits, log);
        partition.set_calendar(data.calendar.clone(), &data.schedule);
        Self { data: Some(data), ..partition.into() }
    }

    /// Reference data that does not fit the state. The partition then does not begin its term.
    pub fn rejection(&self) -> Option<&ReferenceDataError> {
        self.rejection.as_ref()
    }

    /// [`Partition::turn`], after the definitions that are due.
    pub fn turn(&mut self, now: u64, inputs: &mut impl Inputs, sink: &mut dyn Sink) -> usize {
        let done = self.partition.turn(now, inputs, sink);
        if let (Some(rules), Some(_)) = (self.partition.elected(), &self.data) {
            self.begin_term(now, rules);
            return done + self.partition.take_and_append(now, inputs) + self.log_mut().turn(now);
        }
        if self.is_live() && self.rules.is_some_and(|rules| rules < self.engine().active_rules()) {
            self.define_under_newer_rules();
        }
        done
    }

    /// See [`Partition::into_log`].
    pub fn into_log(self) -> L {
        self.partition.into_log()
    }

    fn begin_term(&mut self, now: u64, rules: Rules) {
        let (Some(data), None) = (&self.data, &self.rejection) else { return };
        match data.difference_under(rules, self.partition.engine()) {
            Ok(slots) => {
                self.partition.begin_term(now, Commands::new(&slots).map(<[u8]>::to_vec).collect());
                self.rules = Some(rules);
            }
            Err(error) => self.rejection = Some(error),
        }
    }

    /// Repeats the definitions whose settings the older rules have ignored.
    fn define_under_newer_rules(&mut self) {
        let Some(data) = &self.data else { return };
        let instruments = data.instruments.iter();
        let ignored =
            instruments.filter(|it| it.notional_min.get() != 0 || it.iceberg_counts_fills.0 != 0);
        self.partition
            .submit([run_of(&data.venue)].into_iter().chain(ignored.map(run_of)).collect());
        self.rules = Some(self.partition.engine().active_rules());
    }
}

/// For a simulator that runs either kind.
impl<L> From<Partition<L>> for FixedPartition<L> {
    fn from(partition: Partition<L>) -> Self {
        Self { partition, data: None, rules: None, rejection: None }
    }
}

impl<L> Deref for FixedPartition<L> {
    type Target = Partition<L>;

    fn deref(&self) -> &Partition<L> {
        &self.partition
    }
}

impl<L> DerefMut for FixedPartition<L> {
    fn deref_mut(&mut self) -> &mut Partition<L> {
        &mut self.partition
    }
}
