//! In a further partition: cancels the orders of entities whose close it has missed.

use crate::{Catalog, Core, Handled, actions};
use config::planning::reopening::Reopening;
use config::planning::store::document;
use engine::Engine;
use engine::log::admin_request::Change;

impl Core {
    /// Runs before the entities of the same delivery are copied. An equal entry in this partition's
    /// catalog means that a reopening is done.
    pub(super) async fn copy_reopenings(&self, reopenings: Vec<Reopening>) -> Handled<()> {
        if reopenings.is_empty() {
            return Ok(());
        }
        self.barrier().await?;
        let plan = move |catalog: &mut Catalog, engine: &Engine| {
            Vec::from_iter(reopenings.iter().filter_map(|it| step_for(it, catalog, engine)))
        };
        let steps = self.on_engine(plan).await?;
        if steps.is_empty() {
            return Ok(());
        }
        let response = self.log(self.copy_header()?, steps).await?;
        if response.ok { Ok(()) } else { Err(response.into()) }
    }
}

fn step_for(
    reopening: &Reopening,
    Catalog { store, .. }: &Catalog,
    engine: &Engine,
) -> Option<Change> {
    let key = reopening.catalog_key();
    let value = document(reopening);
    if engine.admin().catalog.get(&key).is_some_and(|entry| *entry.value() == *value) {
        return None;
    }
    let cancel = reopening.missed_cancel(store, engine).map(|cancel| {
        actions::encode(&cancel, &store.names).expect("this partition has the entity")
    });
    let mut step = cancel.unwrap_or_default();
    step.put(&key, &value);
    Some(step)
}
