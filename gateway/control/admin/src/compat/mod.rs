//! Former names and closed types. Existing programs keep compiling; our own code does not use them.
#![allow(deprecated, reason = "each item points to its replacement")]

pub(crate) mod audit;
pub(crate) mod freeze;
pub(crate) mod requests;
#[deprecated(note = "use `reference`, whose tables have all keys")]
pub mod tables;
#[cfg(test)]
mod tests;

pub(crate) mod in_client {
    use super::requests::Request;
    use crate::client::{send_local, send_remote};
    use crate::response::Response;
    use serde::de::DeserializeOwned;
    use serde_json::Value;
    use std::borrow::Borrow;
    use std::path::Path;
    use sys::tcp::encrypted::SharedKey;

    #[deprecated(note = "use `send_local`")]
    pub fn local(data: &Path, request: &Request) -> Value {
        send_local(data, &request.clone().into())
    }

    #[deprecated(note = "use `send_remote`")]
    pub fn remote(hosts: &[String], key: &SharedKey, request: &Request) -> Response {
        remote_as(hosts, key, request)
    }

    #[deprecated(note = "use `send_remote`")]
    pub fn remote_as<T>(hosts: &[String], key: &SharedKey, request: &Request) -> T
    where
        T: DeserializeOwned + From<Response> + Borrow<Response>,
    {
        send_remote(hosts, key, &request.clone().into())
    }
}

pub(crate) mod in_words {
    use super::requests::{Command, Operation};
    use crate::words::{parse_market_command, parse_operation};

    #[deprecated(note = "use `parse_operation`")]
    pub fn operation(arguments: &[&str]) -> anyhow::Result<Operation> {
        parse_operation(arguments)?.try_into()
    }

    #[deprecated(note = "use `parse_market_command`")]
    pub fn market_command(line: &str) -> anyhow::Result<Command> {
        parse_market_command(line)?.try_into()
    }
}

pub(crate) mod in_response {
    use crate::request::LedgerEntry;
    use schemars::JsonSchema;
    use serde::{Deserialize, Serialize};

    /// A booked ledger entry.
    #[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
    pub struct Booking {
        /// What was booked.
        pub entry: LedgerEntry,
        /// Of a hold: the amount that is still held.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub held: Option<String>,
        /// Its sequence in the log.
        pub sequence: u64,
        /// When it was booked, RFC 3339.
        pub time: String,
    }
}
