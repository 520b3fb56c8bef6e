//! Pseudorandom numbers that are the same on every machine, for simulations and benchmarks.
//!
//! The engine, which cannot depend on this crate, has the same sequence as `Dice`. Source: Steele,
//! Lea and Flood, "Fast splittable pseudorandom number generators".

/// What each draw adds to the state.
pub const SPLIT_MIX_STEP: u64 = 0x9E37_79B9_7F4A_7C15;

/// Advances `state`, which begins as any seed, and returns the next number of SplitMix64.
#[inline]
pub const fn split_mix(state: &mut u64) -> u64 {
    *state = state.wrapping_add(SPLIT_MIX_STEP);
    let mixed = (*state ^ (*state >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
    mixed ^ (mixed >> 31)
}
