//! Executes a [`Control`] on the leader. `config::planning::controls` decides what it does.

use super::commands::{Header, UPGRADE_FIRST, rejection};
use super::{Handled, Service};
use admin::internal::Control;
use admin::secrets::random_id;
use admin::tables::Role;
use admin::{Problem, Request, Response};
use config::planning::controls::{Planned, plan};
use sbe_schemas::types::AdminResult;
use std::sync::Arc;

impl Service {
    pub(super) fn control(
        self: &Arc<Self>,
        request: &Request,
        author: &str,
        role: Role,
        control: Control,
    ) -> Handled<Response> {
        if !self.rules().derives_trading_state() {
            return Err(Response::unavailable(UPGRADE_FIRST).into());
        }
        // A forbidden request must not use up the id of another caller.
        let id = if control.is_permitted(role) { request.id.clone() } else { random_id() };
        let header = Header::new(&id, author, control.description(), &control)?;
        let name = control.description().0;
        let planned = self.on_engine(move |service, engine| {
            plan(&control, role, &service.store(), engine, &service.host)
        })?;
        match planned {
            Ok(Planned { warnings, .. }) if request.dry_run => {
                Ok(Response { warnings, ..Response::of(AdminResult::Done) })
            }
            Ok(Planned { step, warnings }) => {
                Ok(Response { warnings, ..self.log(header, vec![step])? })
            }
            Err((result, error)) if request.dry_run => Ok(Response::rejected(result, error)),
            Err((result, error)) => {
                let step = rejection(result, vec![Problem::new(name, error, "")]);
                self.with_details(self.log(header, vec![step])?)
            }
        }
    }
}
