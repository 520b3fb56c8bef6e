//! Former names and closed types. Existing programs keep compiling; our own code does not use them.
#![allow(deprecated, reason = "each item points to its replacement")]

pub(crate) mod in_auth {
    use crate::auth::{AuthClient, CheckResult, Credentials, RejectedLogon};
    use net::ConnId;
    use std::net::IpAddr;

    #[deprecated(note = "use `RejectedLogon`")]
    pub type RefusedLogon = RejectedLogon;

    #[deprecated(note = "use `CheckResult`")]
    pub type Answer = CheckResult;

    impl AuthClient {
        #[deprecated(note = "use `request`")]
        pub fn ask(&mut self, conn: ConnId, address: IpAddr, credentials: Credentials) -> bool {
            self.request(conn, address, credentials)
        }

        #[deprecated(note = "use `log_rejected`")]
        pub fn log_refused(&self, address: IpAddr, rejected: RejectedLogon) {
            self.log_rejected(address, rejected)
        }

        #[deprecated(note = "use `next_result`")]
        pub fn answer(&mut self) -> Option<CheckResult> {
            self.next_result()
        }
    }
}

pub(crate) mod in_books {
    #[deprecated(note = "use `ChangeKind`")]
    pub use crate::fix_market_data::books::ChangeKind as What;
}

/// `Listed` has no access to its book, so its former methods need a copy of the levels. The server
/// keeps none.
pub(crate) mod level_copy {
    use crate::fix_market_data::books::{Level, Listed};
    use crate::fix_market_data::streams::{Due, Progress, Stream, Wants};
    use sbe_schemas::types::{Decimal8, Side};
    use std::collections::BTreeMap;
    use std::ops::Bound::{Excluded, Unbounded};

    #[derive(Debug, Default)]
    pub(crate) struct LevelCopy {
        pub(crate) is_kept: bool,
        /// The bids and the asks, best first.
        sides: [BTreeMap<i64, (Decimal8, Level)>; 2],
    }

    fn rank(side: Side, price: Decimal8) -> i64 {
        if side == Side::Buy { !price.get() } else { price.get() }
    }

    impl LevelCopy {
        pub(crate) fn clear(&mut self) {
            self.sides = Default::default();
        }

        pub(crate) fn fill(&mut self, book: &marketdata::Book) {
            for side in [Side::Buy, Side::Sell] {
                book.levels(side).for_each(|level| self.set(side, level.price, Level::of(level)));
            }
        }

        pub(crate) fn set(&mut self, side: Side, price: Decimal8, level: Level) {
            if !self.is_kept {
                return;
            }
            let levels = &mut self.sides[usize::from(side == Side::Sell)];
            if level.orders == 0 {
                levels.remove(&rank(side, price));
            } else {
                levels.insert(rank(side, price), (price, level));
            }
        }
    }

    impl Listed {
        #[deprecated(note = "use `Book::levels` of `Books::orders`")]
        pub fn levels(&self, side: Side) -> impl Iterator<Item = (Decimal8, Level)> {
            self.level_copy.sides[usize::from(side == Side::Sell)].values().copied()
        }

        #[deprecated(note = "use `Book::levels_after` of `Books::orders`")]
        pub fn levels_after(
            &self,
            side: Side,
            price: Decimal8,
        ) -> impl Iterator<Item = (Decimal8, Level)> {
            let levels = &self.level_copy.sides[usize::from(side == Side::Sell)];
            levels.range((Excluded(rank(side, price)), Unbounded)).map(|(_, level)| *level)
        }
    }

    impl Stream {
        #[deprecated(note = "`FixFeed` drives its streams itself")]
        pub fn on_sent(
            &mut self,
            now: u64,
            due: Due,
            progress: Progress,
            listed: &Listed,
            wants: &Wants,
        ) {
            self.record_sent(now, due, progress, listed, |side| listed.levels(side), wants);
        }
    }
}

pub(crate) mod in_requests {
    use crate::fix_market_data::requests::Subscriptions;

    #[deprecated(note = "use `UpdateKind`")]
    pub use crate::fix_market_data::requests::UpdateKind as Answers;

    #[deprecated(note = "use `Subscriptions`")]
    pub type Desk = Subscriptions;
}

mod in_session {
    use crate::auth::RejectedLogon;
    use crate::fix_market_data::session::Session;

    impl Session {
        #[deprecated(note = "use `take_rejected`")]
        pub fn take_refused(&mut self) -> Option<RejectedLogon> {
            self.take_rejected()
        }
    }
}

pub(crate) mod in_root {
    pub use crate::operator_responses as operator_answers;
}

pub(crate) mod in_operator_responses {
    use crate::operator_responses::{OperatorResponse, RESPONSES_MAX};

    #[deprecated(note = "use `RESPONSES_MAX`")]
    pub const ANSWERS_MAX: usize = RESPONSES_MAX;

    #[deprecated(note = "use `OperatorResponse`")]
    pub type Answer = OperatorResponse;
}

pub(crate) mod in_connection {
    use crate::auth::RejectedLogon;
    use crate::order_entry::connection::{Connection, Rejection};

    #[deprecated(note = "use `Rejection`")]
    pub use crate::order_entry::connection::Rejection as Refusal;

    impl Connection {
        #[deprecated(note = "use `take_rejected`")]
        pub fn take_refused(&mut self) -> Option<RejectedLogon> {
            self.take_rejected()
        }

        #[deprecated(note = "use `rejection`")]
        pub fn refusal(&self) -> Option<Rejection> {
            self.rejection()
        }

        #[deprecated(note = "use `waits_for_response`")]
        pub fn waits_for_answer(&self) -> bool {
            self.waits_for_response()
        }
    }
}

mod in_order_entry {
    use crate::operator_responses::OperatorResponse;
    use crate::order_entry::Gateway;

    impl Gateway {
        #[deprecated(note = "use `set_operator_responses`")]
        pub fn answers(&mut self, operator: rtrb::Producer<OperatorResponse>) {
            self.set_operator_responses(operator)
        }
    }
}

mod in_resend_cursor {
    use crate::order_entry::resend_cursor::ResendCursor;

    impl ResendCursor {
        #[deprecated(note = "use `request_resend`")]
        pub fn ask_again(&mut self, from: u64, to: u64) -> bool {
            self.request_resend(from, to)
        }
    }
}
