//! Executes a [`Control`] on the leader. `config::planning::controls` decides what it does.

use crate::commands::{Header, UPGRADE_FIRST};
use crate::request::Parsed;
use crate::{Core, Handled};
use admin::internal::Control;
use admin::tables::Role;
use admin::{Problem, Response};
use config::planning::controls::{Planned, plan};
use sbe_schemas::types::AdminResult;
use std::sync::Arc;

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
        let planned = self.on_engine(move |catalog, engine| {
            plan(&control, role, &catalog.store, engine, &catalog.fixed.config)
        });
        match planned.await? {
            Ok(Planned { warnings, .. }) if request.dry_run => {
                Ok(Response { warnings, ..Response::of(AdminResult::Done) })
            }
            Ok(Planned { step, warnings }) => {
                Ok(Response { warnings, ..self.log(header, vec![step]).await? })
            }
            Err((result, error)) if request.dry_run => Ok(Response::rejected(result, error)),
            Err((result, error)) => {
                self.reject(header, result, vec![Problem::new(name, error, "")]).await
            }
        }
    }
}
