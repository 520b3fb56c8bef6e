//! The checksum of IP, UDP and TCP (RFC 1071).

/// The sum of big-endian 16-bit words, with its carries folded in. An odd last byte is the upper
/// half of its word.
#[inline]
pub(crate) fn sum(bytes: &[u8]) -> u64 {
    // Modulo 2^16 - 1, 2^16 equals 1, and swapping the bytes of all words swaps those of their sum.
    let (words, rest) = bytes.as_chunks::<8>();
    let last = rest.iter().rev().fold(0, |word, byte| word << 8 | u128::from(*byte));
    let wide = words.iter().fold(last, |sum, word| sum + u128::from(u64::from_le_bytes(*word)));
    let (narrow, carry) = (wide as u64).overflowing_add((wide >> 64) as u64);
    fold(narrow + u64::from(carry)).swap_bytes().into()
}

/// The checksum of bytes whose parts have this total [`sum`]; 0 if they include a correct one.
#[inline]
pub(crate) fn checksum(sum: u64) -> u16 {
    !fold(sum)
}

#[inline]
fn fold(sum: u64) -> u16 {
    // Adding its rotation leaves the sum of both halves, with the carry, in the upper half.
    let half = (sum.wrapping_add(sum.rotate_left(32)) >> 32) as u32;
    (half.wrapping_add(half.rotate_left(16)) >> 16) as u16
}

#[cfg(test)]
mod tests {
    use super::*;
    use smoltcp::wire::checksum::data;

    #[test]
    fn the_sum_is_that_of_smoltcp_at_every_length_and_with_every_carry() {
        let mixed: Vec<u8> = (0..1600_u32).map(|at| (at * at / 3 + at * 167) as u8).collect();
        for bytes in [&mixed[..], &[0; 1600], &[0xFF; 1600], &[0x80; 1600]] {
            for length in 0..bytes.len() {
                assert_eq!(sum(&bytes[..length]), u64::from(data(&bytes[..length])), "{length}");
            }
        }
    }
}
