//! Random requests of routed sessions.

use super::{Administration, Venue};
use crate::commands::{cancel, list_entry, mass_quote, name, order, order_list, replace, slot_of};
use engine::log::command::seal_slot;
use engine::log::simulated::Dice;
use sbe_schemas::header::{Message, fill_text, text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{
    AccountPart, Acknowledge, Boolean, CommandHead, Decimal8, Decimal8Null, ListType,
    MassActionScope, MassActionType, OrdType, Side,
};

/// The sessions that trade. The last one is binary.
pub const TRADERS: u32 = 3;
pub const INSTRUMENTS: u8 = 3;

const ONE: i64 = 100_000_000;

pub struct Script {
    pub dice: Dice,
    /// Requests so far. It gives each its name.
    count: u64,
    /// Session, name, instrument and side.
    orders: Vec<(u32, String, u32, Side)>,
    /// The instruments that get orders.
    pub instruments: Vec<u32>,
}

impl Script {
    pub fn new(seed: u64) -> Self {
        let instruments = (1..=INSTRUMENTS.into()).collect();
        Self { dice: Dice(seed), count: 0, orders: Vec::new(), instruments }
    }

    fn begin(
        &mut self,
        venue: &mut Venue<impl Administration>,
        session: u32,
    ) -> Option<(CommandHead, String)> {
        self.count += 1;
        Some((venue.next(0, session)?, format!("r{}", self.count)))
    }

    fn trader(&mut self) -> u32 {
        1 + self.dice.below(TRADERS.into()) as u32
    }

    /// Sends a request for one instrument.
    pub fn trade(&mut self, venue: &mut Venue<impl Administration>) -> Option<()> {
        let back = self.dice.below(12) as usize;
        let earlier = self.orders.iter().nth_back(back).cloned().filter(|_| self.dice.hits(400));
        let session = earlier.as_ref().map_or_else(|| self.trader(), |it| it.0);
        let (head, id) = self.begin(venue, session)?;
        let price = (8 + self.dice.below(5)).to_string();
        let command = if let Some((_, orig, instrument, side)) = earlier {
            let instrument = instrument.into();
            match self.dice.below(3) {
                0 => slot_of(&j::CancelOrder { instrument, ..cancel(head, &id, &orig, side) }),
                1 => slot_of(&j::ReplaceOrder {
                    instrument,
                    ..replace(head, &id, &orig, side, "4", &price)
                }),
                _ => slot_of(&j::OrderStatusRequest {
                    head,
                    instrument,
                    cl_ord_id: name(&orig),
                    ord_status_req_id: name(&id),
                    ..Message::ZERO
                }),
            }
        } else {
            let instrument =
                self.instruments[self.dice.below(self.instruments.len() as u64) as usize];
            let side = Side::ALL[self.dice.below(2) as usize];
            let new = j::NewOrder {
                instrument: instrument.into(),
                ..order(head, &id, side, "3", &price)
            };
            self.orders.push((session, id, instrument, side));
            match self.dice.below(8) {
                0 => quote(head, self.count, &[instrument]),
                // Its FIX reports have details.
                1 => slot_of(&j::NewOrder { display_qty: Decimal8Null::new(Some(ONE)), ..new }),
                2 => extended(&new, &j::OrderDetails { list_id: name("L"), ..Message::ZERO }),
                _ => slot_of(&new),
            }
        };
        venue.hosts[0].inputs.0.push_back(command);
        Some(())
    }

    /// Sends a market order, or a list whose exit needs more than its entry.
    pub fn trade_at_market(&mut self, venue: &mut Venue<impl Administration>) -> Option<()> {
        let session = self.trader();
        let (head, id) = self.begin(venue, session)?;
        let instrument = (1 + self.dice.below(INSTRUMENTS.into()) as u32).into();
        let side = Side::ALL[self.dice.below(2) as usize];
        let command = if self.dice.hits(500) {
            slot_of(&j::NewOrder {
                instrument,
                ord_type: OrdType::Market.into(),
                price: Decimal8Null::NULL,
                ..order(head, &id, side, "2", "10")
            })
        } else {
            let orders = [
                order(head, &id, Side::Sell, "1", "8"),
                order(head, &format!("{id}x"), Side::Buy, "1", "12"),
            ];
            let block = j::NewOrderList {
                head,
                instrument,
                list_id: name(&id),
                list_type: ListType::OneTriggersOther.into(),
                ..j::NewOrderList::ZERO
            };
            order_list(&block, &orders.each_ref().map(list_entry))
        };
        venue.hosts[0].inputs.0.push_back(command);
        Some(())
    }

    /// Sends a request for all instruments.
    pub fn ask_venue(&mut self, venue: &mut Venue<impl Administration>) -> Option<()> {
        let session = self.trader();
        let is_binary = session == TRADERS;
        let (head, id) = self.begin(venue, session)?;
        let (request_id, number) = (name(&id), self.count.into());
        let details = j::RequestDetails { request_id, ..Message::ZERO };
        let account = |part: AccountPart| {
            slot_of(&j::AccountRequest { head, request_id, part: part.into(), ..Message::ZERO })
        };
        let command = match self.dice.below(13) {
            0 => slot_of(&mass_action(head, &id, MassActionType::Cancel, MassActionScope::Session)),
            1 => slot_of(&mass_action(head, &id, MassActionType::Kill, MassActionScope::Firm)),
            2..5 => {
                slot_of(&mass_action(head, &id, MassActionType::Unblock, MassActionScope::Firm))
            }
            5 if is_binary => slot_of(&j::QuoteCancel { head, quote_id: number, ..Message::ZERO }),
            5 => extended(
                &j::QuoteCancel { head, quote_id: number, ..Message::ZERO },
                &j::RequestDetails { acknowledge: Acknowledge::All.into(), ..details },
            ),
            6 => account(AccountPart::Positions),
            7 => account(AccountPart::Trades),
            8 => extended(
                &j::InstrumentListRequest { head, request_id: number, ..Message::ZERO },
                &details,
            ),
            9 if !is_binary => {
                let cancels =
                    if self.dice.hits(300) { Boolean::True } else { Boolean::False }.into();
                slot_of(&j::ListRequest { head, list_id: name("L"), cancels })
            }
            10 if !is_binary => {
                slot_of(&j::TestRequest { head, test_req_id: fill_text(id.as_bytes()).unwrap() })
            }
            11 => slot_of(&j::OrderStatusRequest {
                head,
                cl_ord_id: name(
                    self.orders.iter().rfind(|it| it.0 == session).map_or("none", |it| &it.1),
                ),
                ord_status_req_id: request_id,
                ..Message::ZERO
            }),
            _ => slot_of(&j::OrderMassStatusRequest {
                head,
                mass_status_req_id: request_id,
                ..Message::ZERO
            }),
        };
        venue.hosts[0].inputs.0.push_back(command);
        Some(())
    }
}

pub fn extended(command: &impl Message, extension: &impl Message) -> Vec<u8> {
    let mut slot = vec![0; 1024];
    let offset = command.encode(&mut slot).unwrap();
    let written = offset + extension.encode(&mut slot[offset..]).unwrap();
    slot.truncate(written.next_multiple_of(64));
    seal_slot(&mut slot, written);
    slot[14..16].copy_from_slice(&(offset as u16).to_le_bytes()); // The extension offset.
    slot
}

pub fn mass_action(
    head: CommandHead,
    id: &str,
    action: MassActionType,
    scope: MassActionScope,
) -> j::MassAction {
    j::MassAction {
        head,
        cl_ord_id: name(id),
        action: action.into(),
        scope: scope.into(),
        ..Message::ZERO
    }
}

/// A bid at 7 and an offer at 13 in each instrument.
pub fn quote(head: CommandHead, id: u64, instruments: &[u32]) -> Vec<u8> {
    let entry = |instrument: &u32| j::MassQuoteQuotes {
        instrument: (*instrument).into(),
        bid_price: Decimal8Null::new(Some(7 * ONE)),
        bid_qty: Decimal8::new(ONE),
        offer_price: Decimal8Null::new(Some(13 * ONE)),
        offer_qty: Decimal8::new(ONE),
    };
    let block = j::MassQuote { head, quote_id: id.into(), ..j::MassQuote::ZERO };
    mass_quote(&block, &Vec::from_iter(instruments.iter().map(entry)))
}

/// The name of a request of a [`Script`]. Lists have none.
pub fn name_of(command: &[u8]) -> Option<String> {
    let named = |name: &[u8]| String::from_utf8_lossy(text(name)).into_owned();
    let numbered = |number: zerocopy::little_endian::U64| format!("r{number}");
    None.or(j::NewOrder::read(command).ok().map(|it| named(&it.cl_ord_id)))
        .or(j::CancelOrder::read(command).ok().map(|it| named(&it.cl_ord_id)))
        .or(j::ReplaceOrder::read(command).ok().map(|it| named(&it.cl_ord_id)))
        .or(j::MassAction::read(command).ok().map(|it| named(&it.cl_ord_id)))
        .or(j::OrderStatusRequest::read(command).ok().map(|it| named(&it.ord_status_req_id)))
        .or(j::OrderMassStatusRequest::read(command).ok().map(|it| named(&it.mass_status_req_id)))
        .or(j::AccountRequest::read(command).ok().map(|it| named(&it.request_id)))
        .or(j::TestRequest::read(command).ok().map(|it| named(&it.test_req_id)))
        .or(j::InstrumentListRequest::read(command).ok().map(|it| numbered(it.request_id)))
        .or(j::QuoteCancel::read(command).ok().map(|it| numbered(it.quote_id)))
        .or(j::MassQuote::view(command).ok().map(|it| numbered(it.block.quote_id)))
}
