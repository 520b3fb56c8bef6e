//! The route table. It drives both routing and the OpenAPI document.

use super::activity::{self, AccountTrade, Movement};
use super::input::Input;
use super::orders::{self, FoundOrders, RejectedOrders, Timeline};
use super::reply::Reply;
use super::trades::{self, RecentTrade};
use crate::App;
use crate::admission::Lane;
use admin::audit::AuditEntry;
use admin::client::REQUEST_BYTES_MAX;
use admin::command::Command;
use admin::current_problems::StatusWithProblems;
use admin::inspect::{Messages, Subject};
use admin::request::{ExportPage, Operation};
use admin::response::Booking;
use admin::response::{Drift, Page, Table};
use admin::state_table::{StateTable, TableName};
use admin::{Key, Kind, Query};
use axum::http::Method;
use futures_util::future::BoxFuture;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::de::DeserializeOwned;
use std::sync::LazyLock;

/// Longest body of a command other than `apply`.
const BODY_BYTES_MAX: usize = 1 << 20;
const PAGED: &[Parameter] = &[Parameter::After, Parameter::Limit];
const SEARCHED: &[Parameter] = &[Parameter::After, Parameter::Limit, Parameter::Search];
const FILTERED: &[Parameter] =
    &[Parameter::After, Parameter::Limit, Parameter::Filter, Parameter::Search];

/// Ends a path, and matches all the rest of it: ids can contain `/`.
pub(super) const ID: &str = "{id}";

pub(super) static ROUTES: LazyLock<Vec<Route>> = LazyLock::new(|| {
    let entities = Kind::ALL.iter().flat_map(|kind| entity_routes(*kind));
    entities.chain(commands()).chain(queries()).chain(state_tables()).collect()
});

pub(super) struct Route {
    pub(super) method: Method,
    /// Without the prefix.
    pub(super) path: String,
    /// Also yields the `operationId`, so a change renames a method of generated clients.
    pub(super) summary: String,
    pub(super) parameters: &'static [Parameter],
    /// The body of a command, or the `data` of a query's response.
    pub(super) shape: Shape,
    pub(super) needs_idempotency_key: bool,
    pub(super) body_bytes_max: usize,
    pub(super) lane: Lane,
    pub(super) handler: Handler,
}

/// Where the response comes from.
pub(super) enum Handler {
    /// The venue executes this operation.
    Venue(Box<Build>),
    /// This instance reads its own state, or the records.
    Local(Read),
}

pub(super) type Read = for<'a> fn(&'a App, &'a Input) -> BoxFuture<'a, Result<Reply, Reply>>;

pub(super) type Build = dyn Fn(&Input) -> Result<Operation, Reply> + Send + Sync;

/// A query parameter.
#[derive(Clone, Copy)]
pub(super) enum Parameter {
    After,
    Limit,
    Filter,
    Search,
    DryRun,
}

/// The type of a JSON value.
#[derive(Clone, Copy)]
pub(super) enum Shape {
    Typed(fn(&mut SchemaGenerator) -> Schema),
    Entity(Kind),
    /// Any of an entity's fields.
    Patch(Kind),
    Page(Kind),
    /// Entities of all kinds, laid out as in a TOML file.
    Tables,
}

/// The route of a decoded path, and its `{id}`.
pub(super) fn find<'a>(method: &Method, path: &'a str) -> Result<(&'static Route, &'a str), Reply> {
    let mut allowed = Vec::new();
    for route in ROUTES.iter() {
        match route.id_in(path) {
            Some(id) if route.method == method => return Ok((route, id)),
            Some(_) => allowed.push(route.method.as_str()),
            None => {}
        }
    }
    Err(if allowed.is_empty() {
        Reply::no_route("there is no such route; /admin/v1/openapi.json lists them")
    } else {
        Reply::wrong_method(&allowed.join(", "))
    })
}

fn entity_routes(kind: Kind) -> Vec<Route> {
    let name = kind.name();
    let plural = format!("{}s", name.trim_end_matches('s'));
    let one = if kind.is_singleton() { name.into() } else { format!("{plural}/{ID}") };
    let get = Route::query(&one, &format!("Get {name}"), Shape::Entity(kind), move |input| {
        Query::Get(Key::new(kind, &input.id))
    });
    let set = Route::command(&one, &format!("Update {name}"), Shape::Patch(kind), move |input| {
        Ok(Command::Set(Key::new(kind, &input.id), input.json()?))
    });
    let mut routes = vec![get, Route { method: Method::PATCH, ..set.urgent() }];
    if !kind.is_singleton() {
        let list = move |input: &Input| match input.search {
            Some(_) => input.search_in(Subject::Entities(kind)),
            None => Query::List(kind, input.paging.clone()),
        };
        let create = move |input: &Input| Ok(Command::Create(kind, input.json()?));
        routes.extend([
            Route::query(&plural, &format!("List {plural}"), Shape::Page(kind), list)
                .with(SEARCHED),
            Route::command(&plural, &format!("Create {name}"), Shape::Entity(kind), create),
        ]);
    }
    routes
}

fn commands() -> Vec<Route> {
    let ledger = Route::typed("ledger", "Book ledger entry", Command::Ledger);
    let transfer = Route::typed("transfer", "Transfer to another partition", Command::Transfer);
    let apply = Route::command("apply", "Apply reference data", Shape::Tables, |input| {
        input.json().map(Command::Apply)
    });
    let import = Route::command("import", "Import reference data", Shape::Tables, |input| {
        input.json().map(Command::Import)
    });
    vec![
        // Its reference makes a retry safe.
        Route { needs_idempotency_key: false, ..ledger },
        Route { needs_idempotency_key: false, ..transfer },
        Route { body_bytes_max: REQUEST_BYTES_MAX, ..apply },
        Route { body_bytes_max: REQUEST_BYTES_MAX, ..import },
        Route::typed("reverse", "Reverse ledger entry", Command::Reverse),
        Route::typed("approve", "Approve pending command", Command::Approve),
        Route::typed("reject", "Reject pending command", Command::Reject),
        Route::typed("position", "Adjust or settle positions", Command::Position),
        Route::typed("phase", "Set trading phase", Command::Phase).urgent(),
        Route::typed("resume", "Resume trading", Command::Resume),
        Route::typed("reference-price", "Set reference price", Command::Reference),
        Route::typed("uncross", "Release an extended auction", Command::Uncross),
        Route::typed("reopen", "End a recovery", Command::Reopen),
        Route::typed("mass-action", "Run mass action", Command::MassAction).urgent(),
        Route::typed("cancel-order", "Cancel one order", Command::CancelOrder).urgent(),
        Route::typed("bust", "Bust trade", Command::Bust),
        Route::typed("disconnect", "Disconnect session", Command::Disconnect).urgent(),
        Route::typed("sequence", "Set sequence numbers", Command::Sequence),
    ]
}

fn queries() -> Vec<Route> {
    let ledger = |input: &Input| Query::Ledger(input.id.clone());
    let request = |input: &Input| Query::Request(input.id.clone());
    let audit = |input: &Input| Query::Audit(input.paging.clone());
    let recent = |input: &Input| input.search_in(Subject::Audit);
    let messages = |input: &Input| input.search_in(Subject::Messages(input.id.clone()));
    let export = |input: &Input| {
        let page = ExportPage { paging: input.paging.clone(), has_balances: true };
        let is_whole = page.paging == Default::default();
        Ok(if is_whole { Operation::Query(Query::Export) } else { Operation::Export(page) })
    };
    vec![
        Route::query("ledger/{id}", "Get ledger entry", Shape::of::<Booking>(), ledger),
        Route::query("requests/{id}", "Get request", Shape::of::<AuditEntry>(), request),
        Route::query("audit", "List requests", Shape::of::<Page<AuditEntry>>(), audit).with(PAGED),
        Route::get(
            "export",
            "Export reference data",
            Shape::Tables,
            Handler::Venue(Box::new(export)),
        )
        .with(PAGED),
        Route::query("drift", "Get drift", Shape::of::<Drift>(), |_| Query::Drift),
        Route::query("status", "Get status", Shape::of::<StatusWithProblems>(), |_| Query::Status),
        Route::query("audit/recent", "Search requests", Shape::of::<Page<AuditEntry>>(), recent)
            .with(SEARCHED),
        Route::query("messages/{id}", "Get messages", Shape::of::<Messages>(), messages)
            .with(&[Parameter::Limit, Parameter::Search]),
        Route::local("trades", "List trades", Shape::of::<Page<RecentTrade>>(), |app, input| {
            Box::pin(trades::newest(app, input))
        })
        .with(&[Parameter::After, Parameter::Limit, Parameter::Filter]),
        Route::local("trades/{id}", "Get trade", Shape::of::<RecentTrade>(), |app, input| {
            Box::pin(trades::one(app, input))
        }),
        Route::local("orders", "Search orders", Shape::of::<FoundOrders>(), |app, input| {
            Box::pin(orders::search(app, input))
        })
        .with(&[Parameter::Search, Parameter::Filter, Parameter::Limit]),
        Route::local(
            "rejected-orders",
            "Search rejected orders",
            Shape::of::<RejectedOrders>(),
            |app, input| Box::pin(orders::rejected(app, input)),
        )
        .with(&[Parameter::Search, Parameter::Filter, Parameter::Limit]),
        Route::local("orders/{id}", "Get order timeline", Shape::of::<Timeline>(), |app, input| {
            Box::pin(orders::timeline(app, input))
        })
        .with(PAGED),
        Route::local(
            "account-trades/{id}",
            "List account trades",
            Shape::of::<Page<AccountTrade>>(),
            |app, input| Box::pin(activity::trades(app, input)),
        )
        .with(PAGED),
        Route::local(
            "account-movements/{id}",
            "List account movements",
            Shape::of::<Page<Movement>>(),
            |app, input| Box::pin(activity::movements(app, input)),
        )
        .with(PAGED),
    ]
}

fn state_tables() -> impl Iterator<Item = Route> {
    use TableName::*;
    let whole = [Instruments, Sessions, Firms, Fees].map(|name| (name, SEARCHED));
    let filtered = [Accounts, Balances, Positions, Orders, Approvals].map(|name| (name, FILTERED));
    let unsearched = &[Parameter::After, Parameter::Limit, Parameter::Filter][..];
    let others = [(Holds, unsearched), (Links, PAGED), (Transfers, PAGED)];
    let all = whole.into_iter().chain(filtered).chain(others);
    all.map(|(name, parameters)| {
        let show = move |input: &Input| {
            let filter = input.filter.as_deref().map(str::trim).filter(|it| !it.is_empty());
            let table = StateTable { name, filter: filter.map(Into::into) };
            Ok(match input.search {
                Some(_) => Operation::Query(input.search_in(Subject::State(table.command_line()))),
                None => Operation::Show(table, input.paging.clone()),
            })
        };
        let word = name.word();
        let handler = Handler::Venue(Box::new(show));
        Route::get(&format!("state/{word}"), &format!("Show {word}"), Shape::of::<Table>(), handler)
            .with(parameters)
    })
}

impl Route {
    pub(super) fn is_command(&self) -> bool {
        self.method != Method::GET
    }

    fn query(
        path: &str,
        summary: &str,
        shape: Shape,
        query: impl Fn(&Input) -> Query + Send + Sync + 'static,
    ) -> Self {
        let build = move |input: &Input| Ok(Operation::Query(query(input)));
        Self::get(path, summary, shape, Handler::Venue(Box::new(build)))
    }

    fn local(path: &str, summary: &str, shape: Shape, read: Read) -> Self {
        Self::get(path, summary, shape, Handler::Local(read))
    }

    fn get(path: &str, summary: &str, shape: Shape, handler: Handler) -> Self {
        Self {
            method: Method::GET,
            path: path.into(),
            summary: summary.into(),
            parameters: &[],
            shape,
            needs_idempotency_key: false,
            body_bytes_max: 0,
            lane: Lane::AdminQuery,
            handler,
        }
    }

    fn command(
        path: &str,
        summary: &str,
        shape: Shape,
        command: impl Fn(&Input) -> Result<Command, Reply> + Send + Sync + 'static,
    ) -> Self {
        Self::post(
            path,
            summary,
            shape,
            Box::new(move |input| command(input).map(Operation::Command)),
        )
    }

    fn post(path: &str, summary: &str, shape: Shape, build: Box<Build>) -> Self {
        Self {
            method: Method::POST,
            path: path.into(),
            summary: summary.into(),
            parameters: &[Parameter::DryRun],
            shape,
            needs_idempotency_key: true,
            body_bytes_max: BODY_BYTES_MAX,
            lane: Lane::AdminCommand,
            handler: Handler::Venue(build),
        }
    }

    /// A command whose body is parsed as, and described by, the same type.
    fn typed<T>(path: &str, summary: &str, command: fn(T) -> Command) -> Self
    where
        T: DeserializeOwned + JsonSchema + 'static,
    {
        Self::command(path, summary, Shape::of::<T>(), move |input| input.json().map(command))
    }

    /// It can halt, cancel or revoke.
    fn urgent(self) -> Self {
        Self { lane: Lane::AdminUrgent, ..self }
    }

    fn with(self, parameters: &'static [Parameter]) -> Self {
        Self { parameters, ..self }
    }

    /// `None`: the path does not match. Empty: the route has no id.
    fn id_in<'a>(&self, path: &'a str) -> Option<&'a str> {
        match self.path.strip_suffix(ID) {
            Some(prefix) => path.strip_prefix(prefix).filter(|id| !id.is_empty()),
            None => (self.path == path).then_some(""),
        }
    }
}

impl Parameter {
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::After => "after",
            Self::Limit => "limit",
            Self::Filter => "filter",
            Self::Search => "search",
            Self::DryRun => "dry_run",
        }
    }
}

impl Shape {
    fn of<T: JsonSchema>() -> Self {
        Self::Typed(SchemaGenerator::subschema_for::<T>)
    }
}
