//! Hash functions: the running hash over events, the checksum of a book, and the keyed hash of the
//! ClOrdID table. None is cryptographic. Tests fix their values, because logs and clients depend on
//! them.

pub use sbe_schemas::checksum::{mix, order_sum};
use sbe_schemas::internal::{K0, K1};

/// Mixes a wide number into a state hash.
pub(crate) fn mix_i128(hash: u64, value: i128) -> u64 {
    mix(mix(hash, value as u64), (value >> 64) as u64)
}

/// Mixes bytes into a hash, eight at a time. A short tail is padded with zeros, and its length is
/// mixed in.
pub fn mix_bytes(mut hash: u64, bytes: &[u8]) -> u64 {
    let (words, tail) = bytes.as_chunks::<8>();
    for word in words {
        hash = mix(hash, u64::from_le_bytes(*word));
    }
    let mut last = [0; 8];
    last[..tail.len()].copy_from_slice(tail);
    mix(mix(hash, u64::from_le_bytes(last)), bytes.len() as u64)
}

/// Mixes an event into the running hash, 32 bytes at a time. Two multiplications run in parallel,
/// and only the last one depends on the event before.
#[inline]
pub(crate) fn mix_event(hash: u64, blocks: &[[u8; 32]]) -> u64 {
    let mut a = K0;
    let mut b = K1;
    for block in blocks {
        let (words, _) = block.as_chunks::<8>();
        let [w, x, y, z] = [0, 1, 2, 3].map(|at| u64::from_le_bytes(words[at]));
        a = fold(w ^ K1, x ^ a);
        b = fold(y ^ K0, z ^ b);
    }
    fold(hash ^ a, b ^ K1)
}

/// Hash of a session's name for the ClOrdID table: two multiplications in parallel, and one after
/// them.
#[inline]
pub(crate) fn name_hash(seed: u64, session: u32, name: &[u8; 36]) -> u64 {
    let (words, tail) = name.as_chunks::<8>();
    let [a, b, c, d] = [0, 1, 2, 3].map(|at| u64::from_le_bytes(words[at]));
    let tail = u64::from(u32::from_le_bytes([tail[0], tail[1], tail[2], tail[3]]));
    let seed = seed ^ K1; // With a seed of 0, short names would collide.
    let left = fold(a ^ K0, b ^ seed);
    let right = fold(c ^ K1, d ^ seed.rotate_left(32) ^ tail << 32);
    fold(left ^ tail ^ K1, right ^ u64::from(session) ^ K0)
}

#[inline]
const fn fold(a: u64, b: u64) -> u64 {
    let product = (a as u128).wrapping_mul(b as u128);
    (product >> 64) as u64 ^ product as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hashes_never_change_as_logs_and_feeds_carry_them() {
        assert_eq!(mix(1, 2), 0xFC37_09DD_EC51_9A3E);
        assert_eq!(order_sum(1, 1, 100, 5, 1), 0x13D7_B678_5B71_F4FB);
        assert_eq!(mix_bytes(0, b"ab"), 0xD202_1B23_8E69_425A);
        assert_ne!(order_sum(1, 1, 100, 5, 1), order_sum(1, 1, 100, 5, 2));
        assert_ne!(mix_bytes(0, b"ab"), mix_bytes(0, b"ab\0"));
    }
}
