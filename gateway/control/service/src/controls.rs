//! Executes a [`Control`] on the leader. [`plan`] decides what it does, from the state alone.

use crate::commands::{Header, UPGRADE_FIRST};
use crate::request::Parsed;
use crate::{Core, Handled, approvals, ledger};
use admin::internal::Control;
use admin::tables::Role;
use admin::{Problem, Response};
use config::Config;
use config::planning::controls::{Planned, Rejection, plan_cancel, plan_resume};
use config::planning::store::Store;
use engine::Engine;
use sbe_schemas::types::AdminResult;
use std::sync::Arc;

/// # Errors
/// It is not permitted or not valid.
pub fn plan(
    control: &Control,
    author: &str,
    role: Role,
    store: &Store,
    engine: &Engine,
    host: &Config,
) -> Result<Planned, Rejection> {
    if !control.is_permitted(role) {
        return Err((AdminResult::Forbidden, "the role of this key does not permit it".into()));
    }
    match control {
        Control::CancelOrder(cancel) => Ok(plan_cancel(cancel.order_id, engine)),
        Control::Resume(resume) => plan_resume(&resume.instrument, store, engine, host),
        Control::Reverse(entry) => ledger::plan_reversal(entry, &store.names, engine),
        Control::Approve(it) => approvals::plan(it.approval, Some(author), role, engine),
        Control::Reject(it) => approvals::plan(it.approval, None, role, engine),
    }
}

impl Core {
    pub(crate) async fn control(
        &self,
        parsed: &Arc<Parsed>,
        author: String,
        role: Role,
        control: Control,
    ) -> Handled<Response> {
        if !self.rules().derives_trading_state() {
            return Err(Response::unavailable(UPGRADE_FIRST).into());
        }
        if !control.is_permitted(role) {
            let error = "the role of this key does not permit it".into();
            return self.forbid(parsed, author, error, move |_| control.description()).await;
        }
        let (request, name) = (&parsed.request, control.description().0);
        let header = Header::new(&request.id, &author, control.description(), &control)?;
        let requested = control.clone();
        let planned = self.on_engine(move |catalog, engine| {
            plan(&requested, &author, role, &catalog.store, engine, &catalog.fixed.config)
        });
        match planned.await? {
            Ok(Planned { warnings, preview, .. }) if request.dry_run => {
                let preview = preview.unwrap_or_else(|| Response::of(AdminResult::Done));
                Ok(Response { warnings, ..control.explain(preview) })
            }
            Ok(Planned { step, warnings, .. }) => {
                let response = control.explain(self.log(header, vec![step]).await?);
                match response.result.as_str() {
                    "Forbidden" => self.with_details(response).await,
                    _ if response.repeated => Ok(response),
                    _ => Ok(Response { warnings, ..response }),
                }
            }
            Err((result, error)) if request.dry_run => Ok(Response::rejected(result, error)),
            Err((result, error)) => {
                self.reject(header, result, vec![Problem::new(name, error, "")]).await
            }
        }
    }
}
