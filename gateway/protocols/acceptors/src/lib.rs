//! TCP gateways of the venue, and what they share: admission control, authentication,
//! back-pressure.
#![doc(hidden)]
#![forbid(unsafe_code)]

pub mod admission;
pub mod auth;
pub mod back_pressure;
pub mod command_ring;
pub mod fix_market_data;
pub mod intake;
pub mod limits;
pub mod links;
pub mod message_log;
pub mod operator_responses;
pub mod order_entry;
pub mod reference;
