//! The real process beside a real venue: what it answers, what becomes of orders while processes are
//! killed, the page in a browser, and what clients from the registries make of it.
#![allow(clippy::unwrap_used, missing_docs, reason = "a test")]

mod browser;
mod cluster;
mod market;
mod past;
mod proxies;
mod registries;
mod symbols;
mod trading;
mod web;
