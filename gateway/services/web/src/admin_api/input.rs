//! Turns an HTTP request into an admin request. Whatever its route does not take is an error.

use super::reply::Reply;
use super::routes::{Build, Parameter, Route};
use crate::App;
use admin::inspect::{Search, Subject};
use admin::request::{Operation, Request};
use admin::request::{PAGE_MAX, Paging};
use admin::{Caller, Query};
use axum::body::{Body, Bytes, HttpBody, to_bytes};
use axum::http::request::Parts;
use axum::http::{HeaderMap, StatusCode};
use serde::de::DeserializeOwned;
use std::time::Duration;
use tokio::time::timeout;

pub(super) const REQUEST_ID_BYTES_MAX: usize = 64;
/// A parameter of every route.
pub(super) const PARTITION: &str = "partition";
const ALL: &str = "all";
const BODY_TIMEOUT: Duration = Duration::from_secs(30);

/// The partitions that a request covers.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Scope {
    /// The named one, or the only one.
    Partition,
    /// It names none of several. A read of which each has a part covers all.
    Default,
    /// It has `partition=all`.
    Venue,
}

impl Scope {
    fn of(app: &App, head: &Parts) -> Self {
        match parameters(head).find(|(name, _)| name == PARTITION) {
            Some((_, value)) if value == ALL => Self::Venue,
            None if app.number == 1 && partition_count(app) > 1 => Self::Default,
            _ => Self::Partition,
        }
    }
}

/// The checked parts of a request. It has no `Debug`, because a body can contain secrets.
pub(super) struct Input {
    route: &'static Route,
    /// The `{id}` of the path, decoded.
    pub(super) id: String,
    pub(super) paging: Paging,
    pub(super) filter: Option<String>,
    pub(super) search: Option<String>,
    pub(super) scope: Scope,
    dry_run: bool,
    request_id: Option<String>,
    body: Bytes,
}

impl Input {
    /// Checks everything but the body.
    pub(super) fn parse(
        app: &App,
        route: &'static Route,
        id: &str,
        head: &Parts,
    ) -> Result<Self, Reply> {
        let mut input = Self {
            route,
            id: id.into(),
            paging: Paging::default(),
            filter: None,
            search: None,
            scope: Scope::of(app, head),
            dry_run: false,
            request_id: idempotency_key(&head.headers)?,
            body: Bytes::new(),
        };
        let mut unused = route.parameters.to_vec();
        for (name, value) in parameters(head).filter(|(name, _)| name != PARTITION) {
            let Some(at) = unused.iter().position(|known| known.name() == name) else {
                let known: Vec<_> = route.parameters.iter().map(|known| known.name()).collect();
                return Err(Reply::malformed(format!(
                    "the parameter {name} is unknown or repeated; this route takes [{}]",
                    known.join(", ")
                )));
            };
            input.set(unused.swap_remove(at), &value).map_err(Reply::malformed)?;
        }
        if route.needs_idempotency_key && input.request_id.is_none() && !input.dry_run {
            return Err(Reply::malformed(
                "add an Idempotency-Key header: a unique id that you repeat in retries",
            ));
        }
        Ok(input)
    }

    fn set(&mut self, parameter: Parameter, value: &str) -> Result<(), String> {
        match parameter {
            _ if value.trim().is_empty() => return Err(format!("{} is empty", parameter.name())),
            Parameter::After => self.paging.after = Some(value.into()),
            Parameter::Filter => self.filter = Some(value.into()),
            Parameter::Search => self.search = Some(value.into()),
            Parameter::Limit => {
                let limit = value.parse().ok().filter(|limit| (1..=PAGE_MAX).contains(limit));
                self.paging.limit = Some(limit.ok_or(format!("limit must be 1 to {PAGE_MAX}"))?);
            }
            Parameter::DryRun => {
                self.dry_run = value.parse().map_err(|_| "dry_run must be true or false")?;
            }
        }
        Ok(())
    }

    pub(super) async fn read_body(&mut self, body: Body) -> Result<(), Reply> {
        let bytes_max = self.route.body_bytes_max;
        let too_large = || {
            let error = format!("this route takes a complete body of at most {bytes_max} bytes");
            Reply::rejected(StatusCode::PAYLOAD_TOO_LARGE, "TooLarge", error)
        };
        if body.size_hint().lower() > bytes_max as u64 {
            return Err(too_large());
        }
        let read = timeout(BODY_TIMEOUT, to_bytes(body, bytes_max)).await.map_err(|_| {
            Reply::rejected(StatusCode::REQUEST_TIMEOUT, "Timeout", "the body did not arrive")
        })?;
        self.body = read.map_err(|_| too_large())?;
        Ok(())
    }

    pub(super) fn json<T: DeserializeOwned>(&self) -> Result<T, Reply> {
        // serde would also fill a struct from an array, by position.
        if !self.body.trim_ascii_start().starts_with(b"{") {
            return Err(Reply::malformed("the body must be a JSON object"));
        }
        admin::request_size::check_size(&self.body).map_err(Reply::malformed)?;
        serde_json::from_slice(&self.body).map_err(Reply::malformed)
    }

    pub(super) fn is_paged(&self) -> bool {
        self.route.parameters.iter().any(|parameter| matches!(parameter, Parameter::After))
    }

    /// A query for the items of `subject` that match `search`.
    pub(super) fn search_in(&self, subject: Subject) -> Query {
        let text = self.search.clone().unwrap_or_default();
        Query::Search(Search { subject, text, paging: self.paging.clone() })
    }

    pub(super) fn into_request(self, build: &Build, token: String) -> Result<Request, Reply> {
        let operation = build(&self)?;
        let covers_venue = match self.scope {
            Scope::Partition => false,
            Scope::Default => operation.covers_venue_by_default(),
            // The status of partition 1 has the problems of all.
            Scope::Venue => !matches!(operation, Operation::Query(Query::Status)),
        };
        let operation = if covers_venue { Operation::Venue(operation.into()) } else { operation };
        let request = Request::new(self.request_id, Caller::Token(token), operation);
        Ok(Request { dry_run: self.dry_run, ..request })
    }
}

fn parameters(head: &Parts) -> form_urlencoded::Parse<'_> {
    form_urlencoded::parse(head.uri.query().unwrap_or("").as_bytes())
}

/// Of the venue. This instance may follow fewer.
pub(super) fn partition_count(app: &App) -> u8 {
    let known = app.exchange().engine().and_then(engine::state::partitions::partition_of);
    known.map_or(app.partitions().len() as u8, |(_, count)| count)
}

/// The partition that a request names, or else the first.
pub(super) fn partition<'a>(app: &'a App, head: &Parts) -> Result<&'a App, Reply> {
    let mut named = parameters(head).filter(|(name, _)| name == PARTITION);
    let Some((_, number)) = named.next() else { return Ok(app) };
    let found = if number == ALL {
        Some(app)
    } else {
        number.parse().ok().and_then(|number| app.partition(number))
    };
    found.filter(|_| named.next().is_none()).ok_or_else(|| {
        let known = Vec::from_iter(app.partitions().iter().map(|it| it.number.to_string()));
        Reply::malformed(format!("partition must be one of {} or all, once", known.join(", ")))
    })
}

fn idempotency_key(headers: &HeaderMap) -> Result<Option<String>, Reply> {
    let mut values = headers.get_all("idempotency-key").iter();
    let Some(id) = values.next().map(|value| value.as_bytes()) else { return Ok(None) };
    let fits = (1..=REQUEST_ID_BYTES_MAX).contains(&id.len());
    if !fits || !id.iter().all(u8::is_ascii_graphic) || values.next().is_some() {
        return Err(Reply::malformed(format!(
            "send one Idempotency-Key of 1 to {REQUEST_ID_BYTES_MAX} printable ASCII characters, \
             without spaces"
        )));
    }
    Ok(Some(String::from_utf8_lossy(id).into()))
}
