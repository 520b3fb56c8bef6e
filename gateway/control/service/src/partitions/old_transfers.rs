//! Finds the transfers of release 0.2.0 that a restore has left booked on one side only.
//!
//! Such a transfer has changed the booked balances of both partitions, unlike a move. The engine
//! has only their sums by asset, so the operator must correct the accounts.

use super::reads::Read;
use crate::{Core, Handled};
use config::planning::store::name_of;
use engine::Engine;
use engine::state::partitions::reconciliation::has_reconciled;
use engine::state::partitions::transfers::net_received;
use engine::state::recovery::{Causes, causes_of};
use sbe_schemas::Amount;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// What a partition has received of an asset, less what it has sent.
#[derive(Deserialize, Serialize)]
pub(super) struct NetReceived {
    asset: String,
    /// JSON has no numbers of this size.
    mantissa: [u8; 16],
}

pub(super) fn net_received_by_asset(engine: &Engine) -> Vec<NetReceived> {
    let money = engine.risk().money();
    let all = (0..money.assets_len()).map(|asset| (asset, net_received(engine, asset)));
    let transferred = all.filter(|(_, amount)| *amount != 0);
    Vec::from_iter(transferred.map(|(asset, amount)| NetReceived {
        asset: name_of(&money.full_name(asset)),
        mantissa: amount.to_le_bytes(),
    }))
}

impl Core {
    /// In partition 1, between the reconciliation of a new epoch and its `reopen`.
    pub(super) async fn describe_unmatched_transfers(&self) -> Handled<Vec<String>> {
        let is_due = self.on_engine(|_, engine| {
            let causes = causes_of(engine);
            has_reconciled(engine) && causes.has(Causes::OPERATOR) && !causes.has(Causes::RESTORE)
        });
        if !is_due.await? {
            return Ok(Vec::new());
        }
        let mut sums = BTreeMap::<String, i128>::new();
        for partition in self.all_partitions() {
            let read = self.read_in::<Vec<NetReceived>>(partition, Read::NetReceived).await;
            let Ok(received) = read else {
                let warning = format!("the transfers of partition {partition} are not checked");
                return Ok(vec![warning]);
            };
            for NetReceived { asset, mantissa } in received {
                *sums.entry(asset).or_default() += i128::from_le_bytes(mantissa);
            }
        }
        sums.retain(|_, sum| *sum != 0);
        Ok(sums.into_iter().map(|(asset, sum)| describe(&asset, sum)).collect())
    }
}

fn describe(asset: &str, sum: i128) -> String {
    let amount = Amount::from_mantissa(sum.abs());
    let (effect, fix) =
        if sum > 0 { ("too much", "withdrawal") } else { ("too little", "deposit") };
    format!(
        "the accounts have {amount} {asset} {effect}: restores have left transfers of release 0.2.0 \
         booked on one side only. Unless that is corrected already, book a {fix} for each payee"
    )
}
