//! How much of an engine's tables is populated before trading begins
//! (`engine/src/partition/residency.rs`).

use config::Config;
use engine::partition::residency::Residency;
use engine::{Engine, Log, Partition};

const BYTES_MAX: u64 = 128 << 20;
/// All engines of a host together take at most one of so many parts of its available memory.
const MEMORY_PARTS: u64 = 8;
const ENGINES_PER_PARTITION: u64 = 2;

/// Has the first parts of both engines populated. All partitions may be on this host.
pub(super) fn request_first_memory(
    config: &Config,
    hot: &mut Partition<impl Log>,
    shadow: &Engine,
) {
    let partitions = config.venue.partitions.map_or(1, u64::from);
    let bytes = budget(sys::memory::available_bytes(), partitions) as usize;
    hot.want_first_memory(bytes);
    Residency::request_first_parts(shadow, bytes, |range| {
        // If the queue is full, the shadow engine takes these page faults itself.
        sys::populate::request(range);
    });
}

fn budget(available_bytes: u64, partitions: u64) -> u64 {
    BYTES_MAX.min(available_bytes / MEMORY_PARTS / ENGINES_PER_PARTITION / partitions.max(1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_small_host_gives_its_engines_an_eighth_of_its_memory() {
        let mib = |available_mib: u64, partitions| budget(available_mib << 20, partitions) >> 20;
        assert_eq!([mib(800, 1), mib(800, 5), mib(16_000, 1)], [50, 10, 128]);
    }
}
