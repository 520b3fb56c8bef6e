//! Warns at startup of accounts whose balance check is not what the configuration suggests.
//!
//! The venue starts anyway: only a running venue can cancel the orders that block a change, and in
//! a cluster every node that takes over would stop.

use crate::server::config::Config;
use engine::Engine;
use sbe_schemas::header::fill_text;

/// Compares the file with `engine`, which has applied its definitions.
pub(super) fn warn_of_differences(config: &Config, engine: &Engine) {
    let risk = engine.risk();
    for account in &config.account {
        let (firm, name) = (account.firm, &account.name);
        let known = fill_text(name.as_bytes()).and_then(|name| risk.find_account(firm, &name));
        let funded = known.map(|at| risk.accounts().get(at).funded);
        match (account.funded, funded) {
            (Some(wanted), Some(funded)) if wanted != funded => tracing::warn!(
                "account {firm}/{name} keeps funded = {funded} and its previous limits, because it \
                 has open orders. Run `portcullis operate cancel account {firm}/{name}` and restart"
            ),
            (None, Some(false)) if !account.deposit.is_empty() => tracing::warn!(
                "account {firm}/{name} has a deposit, but its balance is not checked. Set `funded` \
                 to true or false"
            ),
            _ => {}
        }
    }
}
