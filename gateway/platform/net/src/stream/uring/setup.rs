//! Creates and enters rings, checks whether this host allows them, and cancels operations in flight.

use std::fmt;
use std::io;
use std::time::Duration;

use io_uring::squeue::Entry;
use io_uring::types::{SubmitArgs, Timespec};
use io_uring::{EnterFlags, IoUring, Probe, cqueue, opcode};

use crate::stream::uring::provided::{Counts, Provided};
use sys::threads::{clock, cpu};

/// Why io_uring cannot be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProbeError {
    /// The kernel is too old, or a container's filter or a sysctl forbids it. The caller can use
    /// sockets.
    Unsupported {
        /// The step that failed.
        step: &'static str,
        /// ENOSYS, EPERM, EACCES or EINVAL.
        errno: i32,
    },
    /// Any other error, such as a limit on locked memory.
    Failed {
        /// The step that failed.
        step: &'static str,
        /// The error; 0 if the kernel gave none.
        errno: i32,
    },
}

impl ProbeError {
    fn new(step: &'static str, error: &io::Error) -> Self {
        match error.raw_os_error().unwrap_or(0) {
            errno @ (libc::ENOSYS | libc::EPERM | libc::EACCES | libc::EINVAL) => {
                Self::Unsupported { step, errno }
            }
            errno => Self::Failed { step, errno },
        }
    }
}

impl fmt::Display for ProbeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Self::Unsupported { step, errno } | Self::Failed { step, errno }) = *self;
        let error = io::Error::from_raw_os_error(errno);
        let hint = match (self, errno) {
            (Self::Failed { .. }, _) => "",
            (_, libc::ENOSYS) => "; a seccomp filter (containers) or a kernel without io_uring",
            (_, libc::EPERM) => "; a seccomp filter or kernel.io_uring_disabled",
            (_, libc::EACCES) => "; a policy of SELinux or AppArmor",
            (_, _) => "; Linux 6.1 or newer is needed",
        };
        write!(f, "io_uring: {step}: {error}{hint}")
    }
}

impl std::error::Error for ProbeError {}

impl From<ProbeError> for io::Error {
    fn from(error: ProbeError) -> Self {
        Self::other(error)
    }
}

/// Tests the required operations on a small ring.
///
/// # Errors
/// What is missing; see [`ProbeError`].
pub fn probe() -> Result<(), ProbeError> {
    let failed = |step| move |error: io::Error| ProbeError::new(step, &error);
    let mut ring = build(8, 32).map_err(failed("setting up a ring"))?;
    // Multishot operations cannot be queried, but the flags of the ring require a kernel that has
    // them.
    let mut known = Probe::new();
    ring.submitter().register_probe(&mut known).map_err(failed("querying its operations"))?;
    let needed = [
        opcode::Accept::CODE,
        opcode::RecvMulti::CODE,
        opcode::Send::CODE,
        opcode::AsyncCancel::CODE,
        opcode::Read::CODE,
        opcode::Write::CODE,
    ];
    if !needed.iter().all(|&code| known.is_supported(code)) {
        return Err(ProbeError::Unsupported { step: "needed operations", errno: libc::EINVAL });
    }
    let provided = Provided::new(&ring, Counts { buffers: 8, offered: 8 })
        .map_err(failed("registering buffers"))?;
    ring.submitter().register_enable_rings().map_err(failed("enabling the ring"))?;
    // WHY: pushing is unsafe because entries can point to memory.
    // SAFETY: a no-op points to none.
    let pushed = unsafe { ring.submission().push(&opcode::Nop::new().build()) };
    assert!(pushed.is_ok(), "a new ring has no room");
    ring.submit_and_wait(1).map_err(failed("entering the ring"))?;
    drop(ring);
    drop(provided);
    Ok(())
}

/// The ring of a transport, disabled until its thread enables it.
///
/// The completion queue has room for the worst case of one enter: all offered buffers filled; per
/// connection a send, the ends of its receive and of two cancels, and an accept; and the write of a
/// file. From about 8000 connections on that exceeds the kernel's limit; it then keeps what
/// overflows for the next enter.
pub(super) fn ring(connections: u32, buffers: u32) -> io::Result<IoUring> {
    const COMPLETIONS_MAX: u32 = 65_536;
    let submissions = (connections * 2).next_power_of_two().clamp(64, 4096);
    let completions = (buffers + connections * 5 + 64).next_power_of_two();
    build(submissions, completions.clamp(submissions * 4, COMPLETIONS_MAX))
}

pub(super) fn build(submissions: u32, completions: u32) -> io::Result<IoUring> {
    let mut ring = IoUring::builder();
    ring.setup_r_disabled()
        .setup_single_issuer()
        .setup_defer_taskrun()
        .setup_taskrun_flag()
        .setup_submit_all()
        .setup_cqsize(completions);
    // One indirection less, since Linux 6.6. Older kernels reject what they do not know.
    let newer = ring.clone().setup_no_sqarray().build(submissions);
    match newer {
        Err(error) if error.raw_os_error() == Some(libc::EINVAL) => ring.build(submissions),
        built => built,
    }
}

/// Keeps the kernel's workers for the calling thread (`iou-wrk`) on the cores of unpinned threads.
/// Depending on the kernel, they would get the core of a pinned caller, or all cores. Call it
/// before the first submission: a worker keeps the mask that it started with.
pub(super) fn confine_workers(ring: &IoUring) -> io::Result<()> {
    let mask = cpu::helper_mask()?;
    // Workers belong to the thread, not to the ring. The kernel knows a thread only once it has
    // submitted something or created a ring.
    let register = |ring: &IoUring| ring.submitter().register_iowq_aff(&mask);
    register(ring).or_else(|_| register(&IoUring::new(1)?))
}

/// Submits what is queued, and waits for a completion. Before Linux 6.15, the wait counts as iowait.
pub(super) fn submit_and_wait(ring: &mut IoUring, timeout: Duration) -> io::Result<usize> {
    let mut flags = EnterFlags::GETEVENTS | EnterFlags::EXT_ARG;
    flags.set(EnterFlags::NO_IOWAIT, ring.params().is_feature_no_iowait());
    let queued = ring.submission().len() as u32;
    let timeout = Timespec::from(timeout);
    let arguments = SubmitArgs::new().timespec(&timeout);
    // WHY: the crate's safe calls take no flags.
    // SAFETY: `arguments` has the layout that EXT_ARG announces. It and `timeout` outlive the call.
    unsafe { ring.submitter().enter(queued, 1, flags.bits(), Some(&arguments)) }
}

/// Submits `cancel`, which must cancel everything, and processes completions until nothing is in
/// flight. False: something still is (timeout, or called on another thread than the ring's).
pub(super) fn cancel_all(
    ring: &mut IoUring,
    cancel: Entry,
    mut in_flight: usize,
    deadline_ns: u64,
) -> bool {
    let mut pushed = false;
    loop {
        if !pushed {
            // WHY: pushing is unsafe because entries can point to memory.
            // SAFETY: a cancel points to none.
            pushed = unsafe { ring.submission().push(&cancel) }.is_ok();
            in_flight += usize::from(pushed);
        }
        let entered = submit_and_wait(ring, Duration::from_millis(10));
        for completion in ring.completion() {
            in_flight -= usize::from(!cqueue::more(completion.flags()));
        }
        if pushed && in_flight == 0 {
            return true;
        }
        match entered.map_err(|error| error.raw_os_error()) {
            Ok(_) | Err(Some(libc::ETIME | libc::EINTR | libc::EBUSY | libc::EAGAIN)) => {}
            Err(_) => return false,
        }
        if clock::monotonic_ns() > deadline_ns {
            return false;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ring_serves_the_largest_number_of_connections() {
        if probe().is_err() {
            return testkit::tier::skip_for_kernel("io_uring is not available here");
        }
        ring(u16::MAX.into(), Counts::for_connections(u16::MAX).offered.into()).unwrap();
    }

    /// As that of a second gateway.
    #[test]
    fn a_thread_that_did_not_create_its_ring_confines_its_workers_too() {
        if probe().is_err() {
            return testkit::tier::skip_for_kernel("io_uring is not available here");
        }
        let mut ring = build(8, 32).unwrap();
        let cores = cpu::allowed_cores().unwrap();
        let work = move || {
            ring.submitter().register_enable_rings().unwrap();
            let mut mask = rustix::thread::CpuSet::new();
            mask.set(cores[0]);
            rustix::thread::sched_setaffinity(None, &mask).unwrap();
            cpu::pin(cores[cores.len() - 1]).unwrap();
            confine_workers(&ring).unwrap();
            let entry = opcode::Nop::new().build().flags(io_uring::squeue::Flags::ASYNC);
            // SAFETY: a no-op points to no memory.
            unsafe { ring.submission().push(&entry) }.unwrap();
            ring.submit_and_wait(1).unwrap();
            let name = format!("iou-wrk-{}\n", rustix::thread::gettid().as_raw_nonzero());
            let tasks = std::fs::read_dir("/proc/self/task").unwrap().flatten();
            let mut statuses =
                tasks.filter_map(|task| std::fs::read_to_string(task.path().join("status")).ok());
            let worker = statuses.find(|status| status.contains(&name)).unwrap();
            assert!(worker.contains(&format!("Cpus_allowed_list:\t{}\n", cores[0])), "{worker}");
        };
        std::thread::spawn(work).join().unwrap();
    }

    #[test]
    fn only_forbidden_or_unknown_means_unsupported() {
        for errno in [libc::ENOSYS, libc::EPERM, libc::EINVAL] {
            let error = ProbeError::new("a step", &io::Error::from_raw_os_error(errno));
            assert_eq!(error, ProbeError::Unsupported { step: "a step", errno });
        }
        for errno in [libc::ENOMEM, libc::EMFILE, libc::ENFILE] {
            let error = ProbeError::new("a step", &io::Error::from_raw_os_error(errno));
            assert_eq!(error, ProbeError::Failed { step: "a step", errno });
            assert!(!error.to_string().contains("seccomp"));
        }
    }
}
