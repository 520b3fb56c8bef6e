//! Adds the values that a request changes to its audit entry, each with its subject.

use crate::state::admin::requests::Observed;
use crate::state::admin::subject::Subject;
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::risk::exposure::Busted;
use sbe_schemas::header::text;

/// What a value is counted in.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Unit {
    Asset(u32),
    Instrument(InstrumentIndex),
}

/// The balance or position of an account, or without one the collected fees.
pub(crate) struct Reading {
    account: Option<u32>,
    unit: Unit,
    value: i128,
}

impl Engine {
    /// Adds a changed value to the audit trail of the current request, if there is one.
    pub(crate) fn observe(
        &mut self,
        subject: Observed,
        before: impl Into<i128>,
        after: impl Into<i128>,
    ) {
        if let Some(request) = self.current_request() {
            request.observed.push((subject, [before.into(), after.into()]));
        }
    }

    /// Names the subject of the value that was observed last.
    pub(crate) fn name_subject(&mut self, account: Option<u32>, unit: Unit) {
        let is_named = self.rules.names_audit_subjects();
        let Some(request) = self.current_request().filter(|_| is_named) else { return };
        let mut subject =
            Subject { value: request.observed.len() as u32 - 1, ..Subject::default() };
        if let Some(at) = account {
            let accounts = self.risk.accounts();
            subject.firm = accounts.firm_of(at).number;
            subject.account = text(&accounts.get(at).name);
        }
        let asset;
        match unit {
            Unit::Asset(at) => {
                asset = self.risk.money().full_name(at);
                subject.asset = text(&asset);
            }
            Unit::Instrument(at) => subject.instrument = text(&self.instruments[at].symbol),
        }
        let note = subject.note().into();
        self.current_request().expect("it was found above").notes.push(note);
    }

    pub(crate) fn reading(&self, account: Option<u32>, unit: Unit) -> Reading {
        let value = match (account, unit) {
            (Some(account), Unit::Asset(at)) => self.risk.money().balance(account, at).total,
            (None, Unit::Asset(at)) => self.risk.money().fees(at),
            (Some(account), Unit::Instrument(at)) => {
                self.instruments[at].amount(self.risk.position(account, at.0)).mantissa()
            }
            (None, Unit::Instrument(_)) => 0,
        };
        Reading { account, unit, value }
    }

    /// Observes the values that have changed since they were read.
    pub(crate) fn observe_changes(&mut self, before: impl IntoIterator<Item = Reading>) {
        for Reading { account, unit, value } in before {
            let after = self.reading(account, unit).value;
            let subject = match (account, unit) {
                _ if after == value => continue,
                (_, Unit::Instrument(_)) => Observed::Position,
                (None, _) => Observed::Fees,
                _ if after < value => Observed::FromBalance,
                _ => Observed::ToBalance,
            };
            self.observe(subject, value, after);
            self.name_subject(account, unit);
        }
    }

    /// What a bust can change.
    pub(crate) fn readings_of_bust(&mut self, busted: &Busted) -> Vec<Reading> {
        if !self.rules.names_audit_subjects() || self.current_request().is_none() {
            return Vec::new();
        }
        let (base, quote) = self.risk.assets_of(busted.instrument);
        let assets = [base, quote].map(|code| self.risk.money().find_asset(&code).map(Unit::Asset));
        let position = Unit::Instrument(InstrumentIndex(busted.instrument));
        let owners = [Some(busted.buyer), Some(busted.seller), None];
        let distinct = &owners[usize::from(busted.buyer == busted.seller)..];
        let units = assets.into_iter().flatten().chain([position]);
        let pairs = distinct.iter().flat_map(|owner| units.clone().map(|unit| (*owner, unit)));
        pairs.map(|(owner, unit)| self.reading(owner, unit)).collect()
    }
}
