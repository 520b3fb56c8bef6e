//! A client's own move of funds between partitions. Orders need none.

use super::PrivateRequest;
use super::execution::Step;
use crate::App;
use crate::json::{responses, unpadded};
use crate::market::Exchange;
use crate::rest::error::ApiError;
use crate::rest::fields::{Quantity, requests};
use codecs::fix::inbound::notices::MOVE_TAGS;
use codecs::fix::tables::msg_type;
use engine::state::partitions::funds::sharing_peers;
use engine::state::partitions::{LinkStatus, links};
use std::time::Duration;
use sys::timeouts::with_slack;
use tokio::time::{Instant, sleep};

const CREDIT_TIMEOUT: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(2);

requests! {
    struct TransferRequest {
        asset: String = "asset",
        amount: Quantity = "amount",
        /// One of the two must be 1
        from: u64 = "fromPartition",
        to: u64 = "toPartition",
    }
}

responses! {
    struct Transfer {
        /// The same for all copies of a request
        reference: String,
        /// CREDITED, IN_TRANSIT or RETURNED
        status: &'static str,
    }
}

/// It runs in `fromPartition`.
pub(crate) async fn transfer(
    requested: &PrivateRequest<'_>,
    request: TransferRequest,
) -> Result<Transfer, ApiError> {
    let TransferRequest { asset, amount: Quantity(amount), from, to } = request;
    let source = requested.app;
    if from != u64::from(source.number) {
        return Err(ApiError::invalid("fromPartition"));
    }
    let target = to.try_into().ok().and_then(|number| source.partition(number));
    let target = target.ok_or_else(|| ApiError::invalid("toPartition"))?;
    if from == to || from.min(to) != 1 {
        return Err(ApiError::transfer_failed("one partition must be 1, and the other not"));
    }
    let fields = |exchange: &Exchange| {
        let (engine, account) =
            exchange.account(requested.client).ok_or_else(ApiError::no_session)?;
        engine
            .risk()
            .money()
            .find_named(asset.as_bytes())
            .ok_or_else(|| ApiError::invalid("asset"))?;
        if sharing_peers(engine).all(|peer| peer != target.number) {
            return Err(ApiError::partition_down(target.number));
        }
        let accounts = engine.risk().accounts();
        let values = [
            accounts.firm_of(account).number.to_string(),
            unpadded(&accounts.get(account).name),
            asset.clone(),
            amount.to_string(),
            to.to_string(),
        ];
        Ok(MOVE_TAGS.into_iter().zip(values).collect())
    };
    requested.execute(Step::only(msg_type::HEARTBEAT), fields).await?;
    let knows_asset =
        |engine: &engine::Engine| engine.risk().money().find_named(asset.as_bytes()).is_some();
    let status = if !has_arrived(source, target).await {
        "IN_TRANSIT"
    } else if target.exchange().engine().is_some_and(knows_asset) {
        "CREDITED"
    } else {
        "RETURNED"
    };
    Ok(Transfer { reference: requested.name(None, 0), status })
}

/// Waits until one partition has applied what the other has queued for it so far.
async fn has_arrived(source: &App, target: &App) -> bool {
    let Some(sent) = link_between(source, target) else { return false };
    let deadline = Instant::now() + with_slack(CREDIT_TIMEOUT);
    while link_between(target, source).is_none_or(|link| link.received < sent.queued) {
        if !sent.is_up || Instant::now() >= deadline {
            return false;
        }
        sleep(POLL_INTERVAL).await;
    }
    true
}

fn link_between(own: &App, peer: &App) -> Option<LinkStatus> {
    links(own.exchange().engine()?).find(|link| link.peer == peer.number)
}
