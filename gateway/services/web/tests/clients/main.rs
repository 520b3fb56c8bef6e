//! The real process beside a real venue: what it responds to, what becomes of orders while
//! processes are killed, the page in a browser, and what clients from the registries make of it.
#![allow(clippy::unwrap_used, missing_docs, reason = "a test")]

mod account_orders;
mod admin_api;
mod admin_queries;
mod admin_rig;
mod admission;
mod api_keys;
mod binance;
mod bots;
mod browser;
mod customers;
mod description;
mod failover;
mod floods;
mod growth;
mod kept;
mod live_changes;
#[path = "../../../records/tests/records/load.rs"]
mod load;
mod logon;
mod long_work;
mod market;
mod mistakes;
mod monitoring;
mod operation;
mod partitions;
mod past;
mod postponed;
mod privacy;
mod proxies;
mod quotes;
mod recorded;
mod registries;
mod repeats;
mod request;
mod sandbox;
#[path = "../../../records/tests/records/servers.rs"]
#[allow(dead_code, unreachable_pub, reason = "only PostgreSQL is needed here")]
mod servers;
mod shapes;
mod shared_rate;
mod socket;
mod socket_limits;
mod streams;
mod support;
mod symbols;
mod trading;
mod web;
mod workload;
