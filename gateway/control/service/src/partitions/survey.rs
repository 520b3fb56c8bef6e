//! Asks the partitions what they have of some accounts, and of a ledger reference.

use super::FIRST;
use super::messages::SurveyRequest;
use super::reads::Read;
use super::source::PARTITION_TIMEOUT;
use crate::actions::{ledger_post, padded};
use crate::effects::Funds;
use crate::request::Message as PeerMessage;
use crate::{Core, Handled};
use admin::Response;
use admin::request::LedgerEntry;
use config::planning::store::{Names, name_of};
use engine::Engine;
use engine::log::admin_request::Change;
use engine::state::partitions::debits::{awaits_funds, debits_wait};
use engine::state::partitions::funds::{
    BalanceKey, awaits_approval, booked_balances, claimant, sharing_peers,
};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::AdminResult;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// An account has another index in each partition.
#[derive(Clone, Copy, Deserialize, Serialize)]
pub(super) struct AccountName {
    pub(super) firm: u32,
    pub(super) name: [u8; 16],
}

impl AccountName {
    pub(super) fn of(engine: &Engine, account: u32) -> Self {
        let accounts = engine.risk().accounts();
        Self { firm: accounts.firm_of(account).number, name: accounts.get(account).name }
    }

    pub(super) fn find(&self, engine: &Engine) -> Option<u32> {
        engine.risk().find_account(self.firm, &self.name)
    }
}

#[derive(Clone, Default, Deserialize, Serialize)]
pub(super) struct Inquiry {
    pub(super) accounts: Vec<AccountName>,
    pub(super) entry: Option<LedgerEntry>,
    /// The name of an asset, to count the first account's orders that reserve it.
    pub(super) counted_asset: Option<String>,
}

/// One partition's response to an [`Inquiry`].
#[derive(Deserialize, Serialize)]
pub(super) struct Findings {
    pub(super) partition: u8,
    /// For each account, by asset.
    holdings: Vec<BTreeMap<String, Holding>>,
    pub(super) reference: Option<ReferenceUse>,
    /// It has the hold that the entry names.
    pub(super) has_hold: bool,
    /// Its engine lets a debit wait for the funds of other partitions.
    pub(super) debits_wait: bool,
    /// The orders that a debt in the counted asset would cancel.
    pub(super) reserving_orders: u32,
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize, Serialize)]
pub(super) enum ReferenceUse {
    Booked,
    BookedOtherwise,
    /// An entry waits in this partition, or partition 1 has left the reference to it.
    ReservedFor(u8),
}

/// JSON has the amounts as text, because they exceed its numbers.
#[derive(Clone, Copy, Default, Deserialize, Serialize)]
#[serde(into = "[String; 3]", try_from = "[String; 3]")]
pub(super) struct Holding {
    pub(super) booked: i128,
    pub(super) reserved: i128,
    /// What is available without waiting for a move.
    pub(super) at_hand: i128,
}

impl From<Holding> for [String; 3] {
    fn from(Holding { booked, reserved, at_hand }: Holding) -> Self {
        [booked, reserved, at_hand].map(|amount| amount.to_string())
    }
}

impl TryFrom<[String; 3]> for Holding {
    type Error = std::num::ParseIntError;

    fn try_from([booked, reserved, at_hand]: [String; 3]) -> Result<Self, Self::Error> {
        Ok(Self { booked: booked.parse()?, reserved: reserved.parse()?, at_hand: at_hand.parse()? })
    }
}

/// The sums by asset for the account at this position of the inquiry.
pub(super) fn sum_holdings(parts: &[Findings], position: usize) -> BTreeMap<&str, Holding> {
    let mut sums = BTreeMap::<&str, Holding>::new();
    for (asset, holding) in parts.iter().filter_map(|part| part.holdings.get(position)).flatten() {
        let sum = sums.entry(asset).or_default();
        sum.booked += holding.booked;
        sum.reserved += holding.reserved;
        sum.at_hand += holding.at_hand;
    }
    sums
}

/// The findings of all partitions that share funds.
#[derive(Default, Deserialize, Serialize)]
pub(super) struct Survey {
    pub(super) parts: Vec<Findings>,
    /// Why a partition is missing.
    pub(super) absence: Option<String>,
}

impl Survey {
    pub(super) fn require_all(&self, reason: &str) -> Handled<()> {
        let Some(absence) = &self.absence else { return Ok(()) };
        Err(Response::unavailable(format!("{absence}, and {reason}")).into())
    }
}

pub(super) fn use_of_reference(
    engine: &Engine,
    names: &Names,
    entry: &LedgerEntry,
    own: u8,
) -> Option<ReferenceUse> {
    let reference = entry.reference.as_bytes();
    // Transfers between partitions have references of their own in each.
    let booking = crate::ledger::record(engine, &entry.reference);
    if booking.is_none_or(|booking| booking.to_partition.is_some()) {
        let waiting =
            (awaits_approval(engine, reference) || awaits_funds(engine, reference)).then_some(own);
        return waiting.or_else(|| claimant(engine, reference)).map(ReferenceUse::ReservedFor);
    }
    let result =
        ledger_post(entry, names).ok().and_then(|post| engine.check_ledger_post(&post).err());
    Some(if result == Some(AdminResult::AlreadyBooked) {
        ReferenceUse::Booked
    } else {
        ReferenceUse::BookedOtherwise
    })
}

fn holdings_of(engine: &Engine, account: u32) -> BTreeMap<String, Holding> {
    let mut holdings = BTreeMap::new();
    for (asset, balance) in booked_balances(engine, account) {
        let at_hand = BalanceKey { account, asset }.available(engine);
        let name = name_of(&engine.risk().money().full_name(asset));
        holdings
            .insert(name, Holding { booked: balance.total, reserved: balance.reserved, at_hand });
    }
    holdings
}

impl Core {
    pub(super) async fn inquire_here(
        &self,
        Inquiry { accounts, entry, counted_asset }: Inquiry,
    ) -> Handled<Findings> {
        let partition = self.partitions().map_or(FIRST, |(own, _)| own);
        self.read(|_| ()).await?;
        let findings = self.on_engine(move |catalog, engine| {
            let holdings =
                |name: &AccountName| name.find(engine).map(|account| holdings_of(engine, account));
            let hold = entry
                .as_ref()
                .and_then(|entry| crate::ledger::record(engine, entry.hold.as_ref()?));
            let counted = counted_asset.and_then(|name| {
                let asset = engine.risk().money().find_named(name.as_bytes())?;
                Some(BalanceKey { account: accounts.first()?.find(engine)?, asset })
            });
            Findings {
                partition,
                reserving_orders: counted.map_or(0, |key| engine.orders_cancelled_by_debt(key)),
                holdings: accounts.iter().map(|name| holdings(name).unwrap_or_default()).collect(),
                reference: entry.and_then(|entry| {
                    use_of_reference(engine, &catalog.store.names, &entry, partition)
                }),
                debits_wait: debits_wait(engine),
                has_hold: hold.is_some_and(|booking| booking.held.is_some()),
            }
        });
        findings.await
    }

    /// This partition's findings are the last. Without partition 1, they are the only ones.
    pub(super) async fn survey(
        &self,
        asker: u8,
        inquiry: Inquiry,
        claims_reference: bool,
    ) -> Handled<Survey> {
        let request = SurveyRequest { asker, inquiry: inquiry.clone(), claims_reference };
        if asker == FIRST {
            return self.survey_others(request).await;
        }
        let down = || Survey { parts: Vec::new(), absence: Some("partition 1 is down".into()) };
        let mut survey = self.ask_first_partition(request).await.unwrap_or_else(down);
        survey.parts.push(self.inquire_here(inquiry).await?);
        Ok(survey)
    }

    /// What the whole venue has of an asset in an account, or why a partition is missing.
    pub(crate) async fn funds_in_all_partitions(
        &self,
        account: u32,
        asset: &str,
    ) -> Handled<Result<Funds, String>> {
        let own = self.partitions().map_or(FIRST, |(own, _)| own);
        let name = self.on_engine(move |_, engine| AccountName::of(engine, account)).await?;
        let survey =
            self.survey(own, Inquiry { accounts: vec![name], ..Inquiry::default() }, false).await?;
        let sum = sum_holdings(&survey.parts, 0).get(asset).copied().unwrap_or_default();
        let funds = Funds { total: sum.booked, available: sum.booked - sum.reserved };
        Ok(survey.absence.map_or(Ok(funds), Err))
    }

    async fn ask_first_partition(&self, request: SurveyRequest) -> Option<Survey> {
        if !self.is_linked(FIRST).await {
            return None;
        }
        let host = self.state.borrow().copy.host.clone();
        let call = self.io.call_peer::<Response>(
            &host,
            PeerMessage::Survey(request.into()),
            PARTITION_TIMEOUT,
        );
        Survey::deserialize(call.await.ok()?.data?).ok()
    }

    pub(crate) async fn on_survey(&self, request: SurveyRequest) -> Handled<Response> {
        if !self.leads() || !self.further_partitions().contains(&request.asker) {
            return Err(Response::unavailable("this host does not lead partition 1").into());
        }
        self.survey_others(request).await.map(Response::data)
    }

    /// In partition 1. A further partition that asks may be busy with a job, so it is left out.
    async fn survey_others(
        &self,
        SurveyRequest { asker, inquiry, claims_reference }: SurveyRequest,
    ) -> Handled<Survey> {
        let peers = self.on_engine(|_, engine| Vec::from_iter(sharing_peers(engine))).await?;
        let mut survey = Survey::default();
        for partition in peers.iter().filter(|peer| **peer != asker) {
            match self.read_in(*partition, Read::Funds(inquiry.clone())).await {
                Ok(findings) => survey.parts.push(findings),
                Err(failure) => survey.absence = Some(failure.error.unwrap_or(failure.result)),
            }
        }
        if claims_reference
            && peers.contains(&asker)
            && survey.parts.iter().all(|part| part.reference.is_none())
            && let Some(entry) = &inquiry.entry
            && let Ok(reference) = padded(&entry.reference, "a reference")
        {
            self.submit_alone(&j::ReferenceClaim { reference, partition: asker, ..Message::ZERO })
                .await?;
        }
        survey.parts.push(self.inquire_here(inquiry).await?);
        Ok(survey)
    }

    /// Logs a command outside of a request. Later reads see its effect.
    pub(super) async fn submit_alone(&self, command: &impl Message) -> Handled<()> {
        let mut step = Change::default();
        step.push(command);
        let response = self.submit(None, vec![step]).await;
        self.confirm(response.map_err(|_| Response::unavailable("the log does not commit"))?.seq);
        Ok(())
    }
}
