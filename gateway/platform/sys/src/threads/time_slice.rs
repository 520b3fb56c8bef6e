//! Asks the scheduler for a short time slice. A thread with one gets a busy core sooner when it
//! wakes, and its share of that core stays the same.
//!
//! Linux heeds the request from 6.12 on, and ignores it before. Source: the kernel's commit
//! 857b158dc5e8, "sched/eevdf: Use sched_attr::sched_runtime to set request/slice suggestion".

use super::cpu;

/// The shortest slice that Linux grants.
const SHORT_SLICE_NS: u64 = 100_000;

/// Applies to the calling thread, unless it is pinned or the operator has chosen another policy. It
/// keeps its `nice`. If the kernel refuses, the thread works as before.
pub fn request_short() {
    let Some(mut attributes) = read_attributes() else { return };
    let is_pinned = cpu::unpinned_mask().is_some();
    if is_pinned || attributes.sched_policy != libc::SCHED_OTHER as u32 {
        return;
    }
    attributes.sched_runtime = SHORT_SLICE_NS;
    // WHY: rustix has no sched_setattr.
    // SAFETY: the call only reads `attributes`, whose field `size` has its size.
    unsafe { libc::syscall(libc::SYS_sched_setattr, 0, &raw const attributes, 0) };
}

fn read_attributes() -> Option<libc::sched_attr> {
    // WHY: rustix has no sched_getattr.
    // SAFETY: all zeros are a valid `sched_attr`, and the call writes at most its size.
    unsafe {
        let mut attributes: libc::sched_attr = std::mem::zeroed();
        let size = size_of::<libc::sched_attr>();
        let result = libc::syscall(libc::SYS_sched_getattr, 0, &raw mut attributes, size, 0);
        (result == 0).then_some(attributes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_unpinned_thread_gets_it_and_keeps_its_nice() {
        for is_pinned in [false, true] {
            let request = move || {
                crate::threads::thread::give_way();
                if is_pinned {
                    cpu::pin(cpu::allowed_cores().unwrap()[0]).unwrap();
                }
                let before = read_attributes().unwrap();
                request_short();
                (before, read_attributes().unwrap())
            };
            let (before, after) = std::thread::spawn(request).join().unwrap();
            // A kernel that ignores the request reports no slice at all.
            let is_heeded = !is_pinned && before.sched_runtime != 0;
            let slice_ns = if is_heeded { SHORT_SLICE_NS } else { before.sched_runtime };
            assert_eq!((after.sched_runtime, after.sched_nice), (slice_ns, before.sched_nice));
        }
    }
}
