//! Serves an export whole, or in pages that all have the state of its first.

use crate::{Core, Handled};
use admin::Response;
use admin::request::ExportPage;
use config::planning::export::Export;
use sbe_schemas::types::AdminResult;
use std::sync::Arc;
use std::time::Duration;

/// Tables of an export that is one response, which the leader builds in memory.
const WHOLE_MAX: usize = 250_000;
/// Tables of a page. It fits a message of the log stream.
const PAGE_MAX: usize = 10_000;
/// The first page has all tables that exist once.
const FIRST_PAGE_MIN: usize = 4;
/// Exports that are being read.
const OPEN_MAX: usize = 4;
/// An export whose next page nobody requests is dropped.
const IDLE_TIMEOUT: Duration = Duration::from_secs(120);

pub(crate) struct OpenExport {
    id: String,
    export: Arc<Export>,
    expires: u64,
}

impl Core {
    pub(crate) async fn whole_export(
        &self,
        begin: impl Future<Output = Handled<Export>>,
    ) -> Handled<Response> {
        let export = begin.await?;
        if export.count() > WHOLE_MAX {
            let error = format!(
                "the export has more than {WHOLE_MAX} tables; read it in pages, with `limit`"
            );
            return Ok(Response::rejected(AdminResult::Invalid, error));
        }
        let warnings = Vec::from_iter(export.warning());
        let response =
            self.io.work(move || Response::json(export.tables(0..export.count()).into()));
        Ok(Response { warnings, ..response.await })
    }

    /// `begin` runs only for a first page.
    pub(crate) async fn export_page(
        &self,
        page: &ExportPage,
        begin: impl Future<Output = Handled<Export>>,
    ) -> Handled<Response> {
        let limit = crate::queries::limit_of(&page.paging, PAGE_MAX, PAGE_MAX)?;
        let (id, export, first) = match &page.paging.after {
            Some(after) => self.continue_export(after)?,
            None => (self.fixed.host.random_id(), Arc::new(begin.await?), 0),
        };
        let end = (first + limit).max(FIRST_PAGE_MIN).min(export.count());
        let next = (end < export.count()).then(|| format!("{id}.{end}"));
        if first > 0 || next.is_some() {
            // It stays after its last page too, whose response may be lost.
            let open = &mut self.state.borrow_mut().exports;
            let expires = self.io.after(IDLE_TIMEOUT);
            open.retain(|it| it.id != id);
            open.drain(..open.len().saturating_sub(OPEN_MAX - 1));
            open.push(OpenExport { id, export: Arc::clone(&export), expires });
        }
        let mut warnings = Vec::new();
        if page.has_balances && first == 0 {
            warnings.extend(export.warning());
        }
        let tables = move || {
            let mut tables = export.tables(first..end);
            tables.extend(next.map(|next| ("next".into(), next.into())));
            Response::json(tables.into())
        };
        Ok(Response { warnings, ..self.io.work(tables).await })
    }

    pub(crate) async fn drop_idle_exports(&self) {
        let is_idle = |it: &mut OpenExport| it.expires <= self.io.now();
        let idle = Vec::from_iter(self.state.borrow_mut().exports.extract_if(.., is_idle));
        // A large one would take a turn too long to free.
        self.io.work_if(!idle.is_empty(), move || drop(idle)).await;
    }

    pub(crate) async fn begin_export(&self, has_balances: bool) -> Handled<Export> {
        self.read(|_| ()).await?;
        self.on_engine(move |it, engine| Export::of(&it.store, engine, has_balances)).await
    }

    fn continue_export(&self, after: &str) -> Handled<(String, Arc<Export>, usize)> {
        let open = &self.state.borrow().exports;
        let found = after.rsplit_once('.').and_then(|(id, first)| {
            let it = open.iter().find(|it| it.id == id)?;
            let first = first.parse().ok().filter(|first| *first <= it.export.count())?;
            Some((it.id.clone(), Arc::clone(&it.export), first))
        });
        let error = "after is not the `next` of an open export. A failover or a pause of two minutes ends one; start again";
        Ok(found.ok_or_else(|| Response::rejected(AdminResult::Invalid, error))?)
    }
}
