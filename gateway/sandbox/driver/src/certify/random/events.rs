//! The events of the random case, and their order for a seed.

use crate::certify::capability::Capability;
use crate::certify::random::RandomCase;
use crate::controls::Direction;
use crate::market::Random;
use crate::proxy::rejects::Damage;
use crate::wire::OrderKind;
use std::collections::BTreeSet;
use std::fmt;

#[derive(Clone, Copy, Debug)]
pub(super) enum Event {
    Fills,
    FractionalFills,
    /// A marketable order of this kind, or a plain one, for less or more than the book offers.
    Take {
        kind: Option<OrderKind>,
        exceeds_book: bool,
    },
    Rest(OrderKind),
    Trigger(OrderKind),
    Auction(Option<OrderKind>),
    Replaces,
    MarketableReplace,
    Cancel,
    VenueCancel,
    Busts,
    SelfTrade,
    Races,
    Rejects,
    DamagedRequest(Damage),
    Halt,
    /// One of the controls `gap`, `duplicate` and `garble`.
    MessageFault(&'static str),
    Segments,
    LostOrders,
    Disconnect,
    /// With the direction in which messages are lost.
    InterruptedRequests(Direction),
    InterruptedResend,
    PossResend,
    VenueLogout,
    LongGap,
    EndOfDay,
}

/// The events that every client gets, in any order.
const SHUFFLED: [Event; 25] = [
    Event::Fills,
    Event::Take { kind: None, exceeds_book: false },
    Event::Take { kind: None, exceeds_book: true },
    Event::Auction(None),
    Event::Replaces,
    Event::MarketableReplace,
    Event::Cancel,
    Event::VenueCancel,
    Event::Busts,
    Event::SelfTrade,
    Event::Races,
    Event::Rejects,
    Event::DamagedRequest(Damage::SessionLevel),
    Event::DamagedRequest(Damage::BusinessLevel),
    Event::Halt,
    Event::MessageFault("gap"),
    Event::MessageFault("duplicate"),
    Event::MessageFault("garble"),
    Event::Segments,
    Event::LostOrders,
    Event::Disconnect,
    Event::InterruptedRequests(Direction::ToVenue),
    Event::InterruptedRequests(Direction::ToClient),
    Event::InterruptedResend,
    Event::PossResend,
];
/// These end all orders or make the transcript long.
const LAST: [Event; 3] = [Event::VenueLogout, Event::LongGap, Event::EndOfDay];

pub(super) fn sequence(random: &mut Random, capabilities: &BTreeSet<Capability>) -> Vec<Event> {
    let mut events = SHUFFLED.to_vec();
    for capability in capabilities {
        if let Capability::Order(kind) = capability {
            events.extend(events_of(*kind));
        }
    }
    if capabilities.contains(&Capability::Fractions) {
        events.push(Event::FractionalFills);
    }
    for last in (1..events.len()).rev() {
        events.swap(last, random.within(0..=last as i64) as usize);
    }
    events.extend(LAST);
    events
}

fn events_of(kind: OrderKind) -> Vec<Event> {
    let take = |exceeds_book| Event::Take { kind: Some(kind), exceeds_book };
    match kind {
        OrderKind::Market | OrderKind::Ioc | OrderKind::Fok => vec![take(false), take(true)],
        OrderKind::MarketToLimit | OrderKind::MinQty | OrderKind::AllOrNone => vec![take(true)],
        OrderKind::Stop | OrderKind::IfTouched | OrderKind::Trailing => vec![Event::Trigger(kind)],
        OrderKind::Gtc | OrderKind::Gtd | OrderKind::Iceberg | OrderKind::Hidden => {
            vec![Event::Rest(kind)]
        }
        OrderKind::PostOnly => vec![take(false), Event::Rest(kind)],
        OrderKind::AtOpen => vec![Event::Auction(Some(kind))],
    }
}

impl RandomCase<'_, '_, '_> {
    pub(super) fn play(&mut self, event: Event) -> anyhow::Result<()> {
        match event {
            Event::Fills => self.fill_in_parts(),
            Event::FractionalFills => self.fill_fractions(),
            Event::Take { kind, exceeds_book } => self.take(kind, exceeds_book),
            Event::Rest(kind) => self.rest(kind),
            Event::Trigger(kind) => self.trigger(kind),
            Event::Auction(kind) => self.trade_in_auction(kind),
            Event::Replaces => self.replace_between_fills(),
            Event::MarketableReplace => self.replace_to_trade(),
            Event::Cancel => self.cancel_after_fill("cancel"),
            Event::VenueCancel => self.cancel_after_fill("venue-cancel --order"),
            Event::Busts => self.bust_trades(),
            Event::SelfTrade => self.cross_own_order(),
            Event::Races => self.race_requests(),
            Event::Rejects => self.reject_requests(),
            Event::DamagedRequest(damage) => self.damage_request(damage),
            Event::Halt => self.order_during_halt(),
            Event::MessageFault(control) => self.disturb_reports(control),
            Event::Segments => self.vary_segments(),
            Event::LostOrders => self.lose_orders(),
            Event::Disconnect => self.lose_connection(),
            Event::InterruptedRequests(lost) => self.interrupt_requests(lost),
            Event::InterruptedResend => self.interrupt_resend(),
            Event::PossResend => self.mark_poss_resend(),
            Event::VenueLogout => self.log_client_out(),
            Event::LongGap => self.lose_many_reports(),
            Event::EndOfDay => self.step("advance 00:00"),
        }
    }
}

/// Where a failure has happened.
impl fmt::Display for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let place = match self {
            Self::Take { kind: Some(kind), .. }
            | Self::Auction(Some(kind))
            | Self::Rest(kind)
            | Self::Trigger(kind) => return write!(f, "with an order of the kind `{kind}`"),
            Self::MessageFault(control) => return write!(f, "with the control `{control}`"),
            Self::Fills => "with partial fills",
            Self::FractionalFills => "with fractional quantities in another instrument",
            Self::Take { kind: None, .. } => "with an order that trades on arrival",
            Self::Auction(None) => "in an auction",
            Self::Replaces => "with fills after replaces",
            Self::MarketableReplace => "with a replace that trades",
            Self::Cancel => "with a cancel",
            Self::VenueCancel => "with a cancel by the venue",
            Self::Busts => "with busts",
            Self::SelfTrade => "with self-trade prevention",
            Self::Races => "with fills that overtake requests",
            Self::Rejects => "with rejected requests",
            Self::DamagedRequest(_) => "with requests that the sandbox has made invalid",
            Self::Halt => "in a halt",
            Self::Segments => "with split and merged TCP segments",
            Self::LostOrders => "with lost orders",
            Self::Disconnect => "with a disconnect",
            Self::InterruptedRequests(Direction::ToVenue) => {
                "with a disconnect that loses requests"
            }
            Self::InterruptedRequests(Direction::ToClient) => {
                "with a disconnect before the responses"
            }
            Self::InterruptedResend => "with a disconnect during a resend",
            Self::PossResend => "with a new report that has PossResend (97)",
            Self::VenueLogout => "with a logout by the venue",
            Self::LongGap => "with a long gap",
            Self::EndOfDay => "at the end of the day",
        };
        f.write_str(place)
    }
}
