//! The checksum of an order book, which the engine and subscribers both compute.

use crate::internal::{K0, K1};

/// Contribution of a resting order to the checksum of its book (docs/wire/feed.md). The checksum is
/// the wrapping sum over all orders, so every change of an order costs the same.
///
/// `side` is 1 or 2, `price` and `qty` are mantissas of 10^-8, and `priority` is the `rptSeq` of
/// the message that gave the order its place.
#[inline(always)]
pub const fn order_sum(order_id: u64, side: u8, price: i64, qty: i64, priority: u64) -> u64 {
    let hash = mix(mix(K1, order_id), side as u64);
    mix(mix(mix(hash, price as u64), qty as u64), priority)
}

/// Mixes one word into a hash: multiplies to 128 bits and folds.
#[inline]
pub const fn mix(hash: u64, word: u64) -> u64 {
    let product = ((hash ^ word) as u128).wrapping_mul((K0 | 1) as u128);
    ((product >> 64) as u64) ^ (product as u64).rotate_left(23) ^ K1
}
