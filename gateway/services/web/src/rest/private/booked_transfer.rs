//! `partitionTransfer` while a partition still runs release 0.2.0, which books it as an admin command.
//! The web gateway is upgraded first, and those partitions do not fetch funds for orders.

use super::PrivateRequest;
use crate::App;
use crate::json::unpadded;
use crate::rest::error::ApiError;
use admin::command::Command;
use admin::partitions::{PartitionOutcome, PartitionTransfer};
use admin::{Outcome, Response};
use serde::Deserialize;

#[derive(Deserialize)]
struct Booked {
    #[serde(flatten)]
    response: Response,
    partitions: Option<Vec<PartitionOutcome>>,
}

pub(super) fn is_needed_by(partition: &App) -> bool {
    partition.exchange().engine().is_some_and(|engine| !engine.active_rules().shares_funds())
}

/// Returns the status. The reference follows from the signed bytes, so a repeat is booked once.
pub(super) async fn book(
    requested: &PrivateRequest<'_>,
    token: String,
    asset: String,
    amount: String,
    to_partition: u8,
) -> Result<&'static str, ApiError> {
    let from = account_with(requested, &asset)?;
    let reference = requested.name(None, 0);
    let transfer = PartitionTransfer {
        reference,
        asset,
        amount,
        from,
        to: None,
        from_partition: None,
        to_partition,
    };
    let body = requested.app.admin.command(token, Command::Transfer(transfer)).await;
    let Booked { response, partitions } =
        serde_json::from_str(&body).map_err(|_| ApiError::unknown_result())?;
    requested.effects().is_repeated = response.repeated;
    let is_credited = partitions.is_some_and(|all| all.iter().all(|partition| partition.applied));
    match (response.outcome, &*response.result) {
        (Outcome::Done, _) if is_credited => Ok("CREDITED"),
        (Outcome::Done, _) if response.warnings.iter().any(|text| text.contains("returned")) => {
            Ok("RETURNED")
        }
        (Outcome::Done, _) => Ok("IN_TRANSIT"),
        (Outcome::Rejected, "ApprovalPending") => Ok("APPROVAL_PENDING"),
        (Outcome::Rejected, "InsufficientBalance") => Err(ApiError::transfer_uncovered()),
        (Outcome::Rejected, result) => {
            Err(ApiError::transfer_failed(response.error.as_deref().unwrap_or(result)))
        }
        (Outcome::Unavailable, _) => Err(ApiError::partition_down(requested.app.number)),
        _ => Err(ApiError::unknown_result()),
    }
}

/// The client's account as `FIRM/NAME`, if the asset exists.
fn account_with(requested: &PrivateRequest<'_>, asset: &str) -> Result<String, ApiError> {
    let exchange = requested.app.exchange();
    let (engine, account) = exchange.account(requested.client).ok_or_else(ApiError::no_session)?;
    engine.risk().money().find_named(asset.as_bytes()).ok_or_else(|| ApiError::invalid("asset"))?;
    let accounts = engine.risk().accounts();
    Ok(format!("{}/{}", accounts.firm_of(account).number, unpadded(&accounts.get(account).name)))
}
