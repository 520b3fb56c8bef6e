//! Problems as responses show them, and those that an engine's state reveals.

use crate::inspect::VenueStatus;
use crate::market_state::MarketState;
use crate::words::shell_word;
use engine::Engine;
use engine::rules::market::extension::{extended_price, is_extended_by_range, waits_for_operator};
use engine::rules::skipped_ids::possible_loss;
use engine::state::inspection::{Capacity, capacities};
use engine::state::partitions::{LinkStatus, links};
use engine::state::recovery::PossibleLoss;
use engine::state::recovery::{Causes, causes_of};
use problems::{Problem, ProblemKind, Severity};
use sbe_schemas::Amount;
use sbe_schemas::header::text;
use sbe_schemas::units::{NS_PER_DAY, NS_PER_S};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::fmt;

/// A lasting condition that needs a person.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct CurrentProblem {
    /// The name of its alert. Later releases add kinds.
    pub kind: String,
    /// `page`, `warning` or `advice`. A venue with only advice is healthy.
    pub severity: String,
    /// What tells it from others of its kind, such as a symbol. It may be empty.
    pub subject: String,
    /// The particulars.
    pub text: String,
    /// What to do.
    pub remedy: String,
    /// Null without partitions, and for a problem of a service.
    pub partition: Option<u8>,
    /// The member of a cluster, or the service, that has it. Null: it concerns no single one.
    pub host: Option<String>,
}

/// The health of a venue, as its leader sees it, or another host if there is no leader.
#[derive(Deserialize, Serialize, JsonSchema)]
#[schemars(rename = "VenueStatus")]
#[non_exhaustive]
pub struct StatusWithProblems {
    /// Of one partition.
    #[serde(flatten)]
    pub status: VenueStatus,
    /// Of all hosts and consumers, most urgent first. Partition 1 adds those of the others.
    pub current_problems: Vec<CurrentProblem>,
    /// What `timings` depend on, as text: the durability, and whether the build is unoptimised.
    pub timing_conditions: Option<String>,
    /// The phases of this partition's instruments, the most common first; null: they are unknown.
    pub markets: Option<Vec<MarketState>>,
}

impl StatusWithProblems {
    /// Both in one response.
    pub fn new(status: VenueStatus, current_problems: Vec<CurrentProblem>) -> Self {
        Self { status, current_problems, timing_conditions: None, markets: None }
    }
}

impl From<Problem> for CurrentProblem {
    fn from(Problem { kind, subject, text }: Problem) -> Self {
        Self {
            kind: kind.name().into(),
            severity: kind.severity().name().into(),
            subject,
            text,
            remedy: kind.remedy().into(),
            partition: None,
            host: None,
        }
    }
}

impl CurrentProblem {
    /// Also directs the commands of the remedy to that partition, if each has its own.
    #[doc(hidden)]
    pub fn set_partition(&mut self, partition: Option<u8>) {
        self.partition = partition;
        let Some(number @ 2..) = partition else { return };
        for command in ["cluster", "consumers", "drift"] {
            let plain = format!("operate {command}");
            if self.remedy.contains(&plain) {
                let directed = format!("operate --partition {number} {command}");
                self.remedy = self.remedy.replace(&plain, &directed);
                self.remedy +=
                    " If that partition has its own hosts, run it there, without the option.";
            }
        }
    }

    /// One of a later release counts as a warning.
    pub fn known_severity(&self) -> Severity {
        let mut others = [Severity::Page, Severity::Advice].into_iter();
        others.find(|severity| severity.name() == self.severity).unwrap_or(Severity::Warning)
    }
}

/// Without the remedy.
impl fmt::Display for CurrentProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.severity, self.kind)?;
        if let Some(partition) = self.partition {
            write!(f, " in partition {partition}")?;
        }
        if let Some(host) = &self.host {
            write!(f, " on {host}")?;
        }
        write!(f, ": {}", self.text)
    }
}

/// An auction whose price is outside its range.
#[derive(Clone)]
pub struct ExtendedAuction {
    /// Of its instrument.
    pub symbol: String,
    /// At which it would trade. `None`: nothing would.
    pub price: Option<Amount>,
}

/// What an engine knows about the health of its partition.
#[derive(Clone, Default)]
pub struct TradingHealth {
    /// Why it takes only cancels.
    pub recovery: Causes,
    /// When the cause `outage` ends, by the log's time. Only the leader knows it.
    pub outage_ends: Option<u64>,
    /// The auctions that continue, because their price is outside their range.
    pub extended_auctions: Vec<ExtendedAuction>,
    /// Such auctions last until they are released.
    pub auctions_wait_for_operator: bool,
    /// When the oldest pending approval began to wait.
    pub approvals_since: Option<u64>,
    /// The last start that skipped ids.
    pub possible_loss: Option<PossibleLoss>,
    /// To the other partitions.
    pub links: Vec<LinkStatus>,
    /// Its bounded tables.
    pub capacities: Vec<Capacity>,
}

impl TradingHealth {
    /// Reads it.
    pub fn of(engine: &Engine) -> Self {
        let instruments = engine.instruments();
        let extended = (0..instruments.len()).filter(|index| is_extended_by_range(engine, *index));
        let auction = |index: usize| {
            let instrument = &instruments[index];
            let price = extended_price(engine, index).map(|ticks| instrument.price(ticks));
            ExtendedAuction {
                symbol: String::from_utf8_lossy(text(&instrument.symbol)).into_owned(),
                price: price.map(|price| Amount::from_mantissa(price.into())),
            }
        };
        Self {
            recovery: causes_of(engine),
            outage_ends: None,
            extended_auctions: extended.map(auction).collect(),
            auctions_wait_for_operator: waits_for_operator(engine),
            approvals_since: engine
                .admin()
                .pending_approvals()
                .values()
                .next()
                .map(|oldest| oldest.time),
            possible_loss: possible_loss(engine),
            links: links(engine).collect(),
            capacities: capacities(engine),
        }
    }

    /// `now` is the log's time.
    pub fn problems(&self, now: u64) -> Vec<Problem> {
        let mut found = Vec::new();
        // The time for cancels that follows an isolation is no second problem.
        let is_isolated = self.recovery.has(Causes::ISOLATED);
        let causes =
            if is_isolated { self.recovery.without(Causes::OUTAGE) } else { self.recovery };
        for cause in causes.names() {
            let mut text = format!("recovery ({cause}): only cancels are accepted");
            if let (Causes::OUTAGE, Some(ends)) = (self.recovery, self.outage_ends) {
                let seconds = ends.saturating_sub(now).div_ceil(NS_PER_S);
                text += &format!("; trading reopens by itself in {seconds} s");
            }
            found.push(ProblemKind::RecoveryLasts.of(cause, text));
        }
        if self.auctions_wait_for_operator {
            for ExtendedAuction { symbol, price } in &self.extended_auctions {
                let mut text = format!(
                    "the auction of {symbol} is outside its range, and waits for its release"
                );
                if let Some(price) = price {
                    text +=
                        &format!(": `portcullis operate uncross {} {price}`", shell_word(symbol));
                }
                found.push(ProblemKind::AuctionExtended.of(symbol, text));
            }
        }
        if self.approvals_since.is_some_and(|since| now > since + NS_PER_DAY) {
            found.push(
                ProblemKind::ApprovalOverdue
                    .of("", "a command has waited for a second key for more than a day"),
            );
        }
        if let Some(loss) = self.possible_loss.filter(|loss| now < loss.resumed_at + NS_PER_DAY) {
            let text = format!(
                "acknowledged commands may have been lost before sequence {}, where the log resumed",
                loss.seq
            );
            found.push(ProblemKind::CommandsMayBeLost.of("", text));
        }
        for Capacity { name, used, limit } in &self.capacities {
            if is_nearly_full(*used as u64, *limit as u64) {
                found.push(
                    ProblemKind::CapacityNearlyFull
                        .of(name, format!("{name}: {used} of {limit} are used")),
                );
            }
        }
        self.links.iter().for_each(|link| check_link(link, now, &mut found));
        found
    }
}

/// Whether more than 80 % of a limit is used.
pub fn is_nearly_full(used: u64, limit: u64) -> bool {
    u128::from(used) * 5 > u128::from(limit) * 4
}

fn check_link(link: &LinkStatus, now: u64, found: &mut Vec<Problem>) {
    let LinkStatus { peer, queue_bytes, queue_bytes_max, .. } = *link;
    let lag_ns = link.oldest_time.map_or(0, |oldest| now.saturating_sub(oldest));
    if !link.is_up {
        found.push(ProblemKind::LinkDown.of(peer, format!("the link to partition {peer} is down")));
    } else if lag_ns > NS_PER_S {
        let text = format!("partition {peer} lags behind the link by {} s", lag_ns / NS_PER_S);
        found.push(ProblemKind::LinkLags.of(peer, text));
    }
    if queue_bytes > queue_bytes_max / 4 {
        let text =
            format!("the queue to partition {peer} has {queue_bytes} of {queue_bytes_max} bytes");
        found.push(ProblemKind::LinkQueueFilling.of(peer, text));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_have_the_time_of_the_reopening_and_the_whole_command() {
        let price = Some(Amount::from_mantissa(1_250_000_000));
        let auctions = ["BTC-USD", "A&B"].map(|it| ExtendedAuction { symbol: it.into(), price });
        let health = TradingHealth {
            recovery: Causes::OUTAGE,
            outage_ends: Some(30 * NS_PER_S),
            extended_auctions: auctions.into(),
            auctions_wait_for_operator: true,
            ..TradingHealth::default()
        };
        let problems = health.problems(3 * NS_PER_S);
        assert!(problems[0].text.ends_with("trading reopens by itself in 27 s"));
        assert!(problems[1].text.ends_with("`portcullis operate uncross BTC-USD 12.5`"));
        assert!(problems[2].text.ends_with("uncross 'A&B' 12.5`"));
    }

    #[test]
    fn a_remedy_names_the_partition_of_its_command() {
        let mut problem = CurrentProblem::from(ProblemKind::StandbyIsDown.of("", ""));
        problem.set_partition(Some(2));
        assert!(problem.remedy.contains("operate --partition 2 consumers remove"));
    }
}
