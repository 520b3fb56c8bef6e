//! CRC-32C of short records. For those, the crate `crc32c` spends most of its time on alignment.

/// From this length on, the crate computes three streams at once.
const LONG_BYTES_MIN: usize = 768;

/// The same result as `crc32c::crc32c`. Short input does not go through the crate.
#[inline]
pub fn crc32c_of(bytes: &[u8]) -> u32 {
    if bytes.len() < LONG_BYTES_MIN { short_crc32c(0, [bytes]) } else { crc32c::crc32c(bytes) }
}

/// Continues `crc` over all parts, like `crc32c::crc32c_append`.
#[inline]
pub fn short_crc32c<const N: usize>(crc: u32, parts: [&[u8]; N]) -> u32 {
    #[cfg(target_arch = "x86_64")]
    if is_x86_feature_detected!("sse4.2") {
        // WHY: the instruction is not in the baseline of the target.
        // SAFETY: the CPU has just been found to have it.
        return unsafe { in_one_pass(crc, parts) };
    }
    parts.into_iter().fold(crc, crc32c::crc32c_append)
}

#[cfg(target_arch = "x86_64")]
#[target_feature(enable = "sse4.2")]
fn in_one_pass<const N: usize>(crc: u32, parts: [&[u8]; N]) -> u32 {
    use std::arch::x86_64::{_mm_crc32_u8, _mm_crc32_u32, _mm_crc32_u64};
    let mut state = !crc;
    for part in parts {
        let (words, mut rest) = part.as_chunks();
        let mut wide_state = u64::from(state);
        for word in words {
            wide_state = _mm_crc32_u64(wide_state, u64::from_le_bytes(*word));
        }
        state = wide_state as u32;
        if let Some((half_word, after)) = rest.split_first_chunk() {
            state = _mm_crc32_u32(state, u32::from_le_bytes(*half_word));
            rest = after;
        }
        for byte in rest {
            state = _mm_crc32_u8(state, *byte);
        }
    }
    !state
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_and_long_records_have_the_checksum_of_the_crate() {
        let bytes = Vec::from_iter((0..2 * LONG_BYTES_MIN).map(|n| (n * 37) as u8));
        for length in 0..bytes.len() {
            assert_eq!(crc32c_of(&bytes[..length]), crc32c::crc32c(&bytes[..length]));
        }
    }

    #[test]
    fn it_equals_the_crate_for_every_length_and_split() {
        let bytes = Vec::from_iter((0..70_u8).map(|n| n.wrapping_mul(37)));
        for length in 0..bytes.len() {
            for split in 0..=length {
                let parts = [&bytes[..split], &bytes[split..length]];
                assert_eq!(short_crc32c(7, parts), crc32c::crc32c_append(7, &bytes[..length]));
            }
        }
    }
}
