//! Deprecated items. Existing programs keep compiling; our own code does not use them.
//!
//! Each is re-exported at its former path.
#![allow(deprecated)]

pub(crate) mod blocking_past;
pub mod depth;
pub(crate) mod untyped;

use crate::accounts::entry::{Entry, Queue};
use crate::accounts::keys::{Keys, Venue};
use crate::history::past::Past;
use crate::streams::hub::Hub;
use crate::{ClientSettings, Settings, serve};
use std::net::SocketAddr;
use std::sync::atomic::{AtomicUsize, Ordering};
use storage::log_stream::Source;

/// The database of `portcullis-records`.
pub mod past {
    #[doc(hidden)]
    pub use super::blocking_past::{ALWAYS, Span};
    pub use crate::history::past::Past;
}

/// [`serve`] with default settings.
///
/// # Errors
/// The address cannot be used.
#[deprecated(note = "use `serve`")]
pub fn run(
    source: Source,
    address: SocketAddr,
    keys: Option<Keys>,
    past: Option<Past>,
) -> anyhow::Result<()> {
    run_with(source, address, keys, past, Settings::default())
}

/// [`serve`] with default client settings.
///
/// # Errors
/// An address cannot be used, or the secrets key cannot be read.
#[deprecated(note = "use `serve`")]
pub fn run_with(
    source: Source,
    address: SocketAddr,
    keys: Option<Keys>,
    past: Option<Past>,
    settings: Settings,
) -> anyhow::Result<()> {
    serve(source, address, keys, past, (settings, ClientSettings::default()))
}

impl Entry {
    /// Keeps a connection to the venue and sends what is queued.
    #[deprecated(note = "use `serve`, which also reloads the password")]
    pub async fn run(&self, venue: &Venue, queue: Queue) {
        let password = || Ok(venue.password.clone());
        self.run_with_password(venue, queue, password, || "the venue's log says why").await;
    }
}

/// A place for a WebSocket connection.
#[deprecated(note = "`serve` counts all connections together")]
pub struct Place(());

impl Drop for Place {
    fn drop(&mut self) {
        PLACES.fetch_sub(1, Ordering::Relaxed);
    }
}

static PLACES: AtomicUsize = AtomicUsize::new(0);

impl Hub {
    /// One of 20 000 places; `None`: all are taken.
    #[deprecated(note = "`serve` counts all connections together")]
    pub fn place(&self) -> Option<Place> {
        let before = PLACES.fetch_add(1, Ordering::Relaxed);
        Some(Place(())).filter(|_| before < 20_000)
    }
}

/// The kinds of order list in the REST API.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[deprecated(note = "use `sbe_schemas::types::ListType`")]
pub enum Kind {
    /// `order/oco`: a target and a stop, with parameters of their own.
    TargetAndStop,
    /// `orderList/oco`: one order above the market and one below.
    Oco,
    /// `orderList/oto`: an order that waits for another one.
    Oto,
    /// `orderList/otoco`: two that wait, and cancel each other.
    Otoco,
}

pub(crate) mod in_entry {
    use crate::accounts::entry::{Entry, NoResponse, Request, VenueResponse};

    #[deprecated(note = "use `VenueResponse`")]
    pub type Answer = VenueResponse;

    #[deprecated(note = "use `NoResponse`")]
    pub use crate::accounts::entry::NoResponse as Unanswered;

    impl Entry {
        #[deprecated(note = "use `request`")]
        pub async fn ask(&self, request: Request) -> Result<VenueResponse, NoResponse> {
            self.request(request).await
        }
    }
}

mod in_page {
    use crate::page::File;
    use axum::http::HeaderMap;
    use axum::response::Response;

    impl File {
        #[deprecated(note = "use `respond`")]
        pub fn answer(&self, request: &HeaderMap) -> Response {
            self.respond(request)
        }
    }
}

mod in_error {
    use crate::rest::error::ApiError;

    impl ApiError {
        #[deprecated(note = "use `rejected_with_text`")]
        pub fn refused(why: &[u8]) -> Self {
            Self::rejected_with_text(why)
        }
    }
}

pub(crate) mod in_rest {
    #[deprecated(note = "use `respond_with_weight`")]
    pub use crate::rest::respond_with_weight as answer_weighed;
}

mod in_requests {
    use crate::streams::requests::Subscriptions;
    use serde_json::Value;

    impl Subscriptions {
        #[deprecated(note = "use `respond`")]
        pub fn answer(&mut self, request: &str) -> Value {
            self.respond(request)
        }
    }
}
