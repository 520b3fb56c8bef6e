//! What the routes that read the records have in common: the query, and names for numbers.

use super::reply::Reply;
use super::trades::engine_of;
use crate::App;
use crate::history::Unavailable;
use crate::history::past::{Cells, Reader};
use crate::json::unpadded;
use admin::Response;
use admin::order_numbers::OrderNumbers;
use axum::http::StatusCode;
use engine::Engine;
use engine::state::orders::table::OrderId;
use sbe_schemas::Amount;
use sbe_schemas::header::fill_text;
use sbe_schemas::types::AdminResult;

pub(super) const LIMIT_DEFAULT: usize = 100;

/// Runs a query once the records have everything that this instance has.
pub(super) async fn read<T: Send + 'static>(
    app: &App,
    query: impl FnOnce(&mut Reader) -> anyhow::Result<T> + Send + 'static,
) -> Result<T, Reply> {
    let none = || {
        Reply::rejected(StatusCode::NOT_FOUND, "NoRecords", "this needs portcullis-web --records")
    };
    let past = app.past.as_ref().ok_or_else(none)?;
    let seq = app.exchange().seq();
    past.read(seq, query).await.map_err(|why| match why {
        Unavailable::Lagging => {
            Response::unavailable("portcullis-records lags behind the venue").into()
        }
        _ => Response::unavailable("the records cannot be read; the gateway's log has the cause")
            .into(),
    })
}

/// Responds with what `describe` makes of rows.
pub(super) fn respond<T: serde::Serialize>(
    app: &App,
    describe: impl FnOnce(&Names<'_>) -> anyhow::Result<T>,
) -> Result<Reply, Reply> {
    let described = describe(&Names(engine_of(&app.exchange())));
    Ok(Response::data(
        described.map_err(|error| Response::unavailable(format!("the records: {error}")))?,
    )
    .into())
}

/// The number of the account `FIRM/NAME` in the records.
pub(super) fn account_number(app: &App, name: &str) -> Result<u64, Reply> {
    let found = name.split_once('/').and_then(|(firm, name)| {
        engine_of(&app.exchange())
            .risk()
            .find_account(firm.parse().ok()?, &fill_text(name.as_bytes())?)
    });
    let missing =
        || Response::rejected(AdminResult::NotFound, "there is no such account; write FIRM/NAME");
    Ok(u64::from(found.ok_or_else(missing)?) + 1)
}

/// A positive number of a request.
pub(super) fn number(subject: &str, text: &str) -> Result<i64, Reply> {
    let number = text.parse().ok().filter(|number| *number > 0);
    number.ok_or_else(|| Reply::malformed(format!("{subject} must be a positive number")))
}

/// The amount in a column, as a decimal.
pub(super) fn amount(row: &Cells, column: &str) -> Option<String> {
    row.optional(column).map(|mantissa| Amount::from_mantissa(mantissa).to_string())
}

/// A text that is not empty.
pub(super) fn word(row: &Cells, column: &str) -> Option<String> {
    Some(row.text(column).to_owned()).filter(|text| !text.is_empty())
}

/// Today's names for the numbers in a row. `None`: the records are ahead of this instance.
pub(super) struct Names<'a>(pub(super) &'a Engine);

impl Names<'_> {
    fn index(row: &Cells, column: &str) -> Option<usize> {
        row.optional::<usize>(column)?.checked_sub(1)
    }

    pub(super) fn symbol(&self, row: &Cells) -> Option<String> {
        Some(unpadded(&self.0.instruments().get(Self::index(row, "instrument")?)?.symbol))
    }

    pub(super) fn session(&self, row: &Cells) -> Option<String> {
        Some(unpadded(&self.0.sessions().get(Self::index(row, "session")?)?.comp_id))
    }

    pub(super) fn account(&self, row: &Cells) -> Option<String> {
        self.account_in(row, "account")
    }

    pub(super) fn account_in(&self, row: &Cells, column: &str) -> Option<String> {
        let at = Self::index(row, column)? as u32;
        (at < self.0.risk().accounts().count()).then(|| account_name(self.0, at))
    }

    /// OrderID and `orderId`.
    pub(super) fn order_ids(&self, row: &Cells) -> anyhow::Result<[String; 2]> {
        let id = row.get("order_id")?;
        Ok([id, OrderNumbers::of(Some(self.0)).number(OrderId(id))].map(|id| id.to_string()))
    }
}

/// `FIRM/NAME`
pub(super) fn account_name(engine: &Engine, at: u32) -> String {
    let accounts = engine.risk().accounts();
    format!("{}/{}", accounts.firm_of(at).number, unpadded(&accounts.get(at).name))
}
