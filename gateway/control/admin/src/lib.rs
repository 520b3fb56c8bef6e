//! The vocabulary of administration, shared by the venue, the CLI, the web gateway and the recorder.
//!
//! | module | contents |
//! | --- | --- |
//! | [`reference`](mod@reference) | reference data and credentials, as in files and the API |
//! | [`entity`] | their kinds and ids, and their keys in the engine's catalog |
//! | [`request`], [`command`] | a request, its command or query, and their arguments |
//! | [`response`] | their results |
//! | [`inspect`] | searches, the venue's status and message logs |
//! | [`words`] | the syntax of `portcullis operate` |
//! | [`import`] | CSV and `exchangeInfo` files |
//! | [`audit`] | the audit trail |
//! | [`secrets`] | hashing and encryption of credentials |
//! | [`client`] | sends a request to a venue |
//!
//! `properties.rs` has what a key can mean. `required_keys.rs` finds the keys that a table needs.
//!
//! Next: `gateway/control/service` executes requests. The manual is
//! docs/administration.md.
#![doc(hidden)]
#![forbid(unsafe_code)]

pub mod audit;
pub mod balance;
pub mod client;
pub mod command;
pub mod current_problems;
pub mod entity;
pub mod import;
pub mod inspect;
pub mod key_restrictions;
pub mod market_state;
pub mod order_numbers;
pub mod partitions;
pub mod properties;
pub mod reference;
pub mod request;
pub mod request_size;
pub mod required_keys;
pub mod response;
pub mod result_code;
pub mod secrets;
pub mod state_table;
pub mod stored_names;
pub mod web_names;
pub mod words;

pub use entity::{Fields, Key, Kind};
pub use request::{Caller, Query};
pub use response::{Outcome, Problem, Response};
