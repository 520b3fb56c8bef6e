//! Responses of the engine to operator commands. They pass through the order entry gateway.

use sbe_schemas::types::AdminResult;

/// Gateway number of operator commands. No gateway has it.
pub const OPERATOR: u16 = u16::MAX;

/// Responses that may wait.
pub const RESPONSES_MAX: usize = 64;

/// Result of a command.
#[derive(Clone, Copy, Debug)]
pub struct OperatorResponse {
    /// Ticket of the command.
    pub ticket: u32,
    /// Result from the engine.
    pub result: AdminResult,
    /// Number of orders that were cancelled.
    pub affected: u32,
    /// Sequence of the request, or else of the command.
    pub seq: u64,
    /// The request id was known.
    pub repeated: bool,
}
