//! CRC-32C of short records. For those, the crate `crc32c` spends most of its time on alignment.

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
    use std::arch::x86_64::{_mm_crc32_u8, _mm_crc32_u32};
    let mut state = !crc;
    for part in parts {
        let (words, rest) = part.as_chunks();
        for word in words {
            state = _mm_crc32_u32(state, u32::from_le_bytes(*word));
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
