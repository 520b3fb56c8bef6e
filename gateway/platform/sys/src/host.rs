//! This process on its host: memory, file limits and permissions, restart in place.

use rustix::process::{Signal, set_parent_process_death_signal};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};

/// The name of this host.
#[doc(hidden)]
pub fn host_name() -> String {
    let name = std::fs::read_to_string("/proc/sys/kernel/hostname");
    name.map_or_else(|_| "localhost".into(), |name| name.trim().into())
}

/// Touches and locks all memory of this process. Of a mapped file that it shares, such as the log,
/// it reads nothing: that could delay a failover by seconds.
///
/// # Errors
/// An error of the kernel: there is too little memory, or no permission.
pub fn lock_memory() -> std::io::Result<()> {
    use rustix::mm::{MlockAllFlags, mlock, mlockall};
    let Ok(maps) = std::fs::read_to_string("/proc/self/maps") else {
        return Ok(mlockall(MlockAllFlags::CURRENT)?);
    };
    mlockall(MlockAllFlags::CURRENT | MlockAllFlags::ONFAULT)?;
    for range in maps.lines().filter_map(unless_shared_file) {
        // Like `mlockall`, this skips what cannot be touched, such as guard pages.
        // WHY: only a lock without ONFAULT touches the memory.
        // SAFETY: the call changes no contents, and fails for addresses that are not mapped.
        let _ = unsafe { mlock(std::ptr::without_provenance_mut(range.start), range.len()) };
    }
    Ok(())
}

/// The addresses in a line of `/proc/self/maps`.
fn unless_shared_file(line: &str) -> Option<std::ops::Range<usize>> {
    let mut fields = line.split_whitespace();
    let (start, end) = fields.next()?.split_once('-')?;
    let is_shared = fields.next()?.ends_with('s');
    // Shared memory without a file has this name.
    let is_file = fields.nth(3).is_some_and(|path| path.starts_with('/') && path != "/dev/zero");
    if is_shared && is_file {
        return None;
    }
    Some(usize::from_str_radix(start, 16).ok()?..usize::from_str_radix(end, 16).ok()?)
}

const PRIVATE_UMASK: rustix::fs::Mode = rustix::fs::Mode::from_raw_mode(0o027);

/// Files that this process creates from now on can be read by its group, and by nobody else.
pub fn keep_files_private() {
    rustix::process::umask(PRIVATE_UMASK);
}

/// The same, unless the process was started with a stricter umask.
#[doc(hidden)]
pub fn keep_files_at_least_private() {
    let inherited = rustix::process::umask(PRIVATE_UMASK);
    rustix::process::umask(PRIVATE_UMASK | inherited);
}

/// Whether files there are kept in memory only.
pub fn is_in_memory(path: &Path) -> bool {
    const TMPFS: i64 = 0x0102_1994;
    const RAMFS: i64 = 0x8584_58F6;
    rustix::fs::statfs(path).is_ok_and(|found| [TMPFS, RAMFS].contains(&found.f_type))
}

/// Raises the limit of open files as far as this process may.
///
/// # Errors
/// The limit, if it is still below `needed`.
pub fn raise_open_files(needed: u64) -> Result<(), u64> {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let raised = setrlimit(Resource::Nofile, Rlimit { current: maximum, maximum });
    let limit = if raised.is_ok() { maximum } else { current };
    limit.filter(|limit| *limit < needed).map_or(Ok(()), Err)
}

/// The numeric id of the user who runs this process.
pub fn user_id() -> u32 {
    rustix::process::getuid().as_raw()
}

/// Memory that this process occupies; 0: the kernel does not report it.
pub fn resident_bytes() -> u64 {
    let pages = std::fs::read_to_string("/proc/self/statm").ok();
    let pages = pages.and_then(|pages| pages.split(' ').nth(1)?.parse::<u64>().ok());
    pages.unwrap_or(0) * page_bytes() as u64
}

pub(crate) fn page_bytes() -> usize {
    // WHY: rustix's `page_size` inspects the vDSO, which crashes under valgrind.
    // SAFETY: the call takes no pointer.
    unsafe { libc::sysconf(libc::_SC_PAGESIZE) }.unsigned_abs() as usize
}

pub(crate) static IS_RESTARTING: AtomicBool = AtomicBool::new(false);

/// Replaces this process by a new one with the same arguments. Its connections end.
pub fn start_again() -> ! {
    IS_RESTARTING.store(true, Ordering::SeqCst);
    // All threads of the new process would inherit the core of this one.
    crate::threads::cpu::release_all();
    // WHY: io_uring and other libraries may have opened descriptors that a new program would keep,
    // and clients would wait on connections that nobody reads.
    // SAFETY: marks descriptors above the standard ones as closed by `exec`; touches no memory.
    unsafe {
        libc::syscall(libc::SYS_close_range, 3, libc::c_uint::MAX, libc::CLOSE_RANGE_CLOEXEC);
    }
    let error = match std::env::current_exe() {
        Ok(path) => {
            // A package upgrade has replaced the file. Only the operator decides when the new version runs.
            let program = if path.exists() { path } else { "/proc/self/exe".into() };
            let mut arguments = std::env::args_os();
            let mut command = Command::new(program);
            command.arg0(arguments.next().unwrap_or_default()).args(arguments);
            crate::heirloom::bequeath(&mut command);
            command.exec()
        }
        Err(error) => error,
    };
    panic!("cannot start again: {error}")
}

/// Names the time since this machine was started; empty if the kernel does not report it.
pub fn boot() -> String {
    let id = std::fs::read_to_string("/proc/sys/kernel/random/boot_id");
    id.unwrap_or_default().trim().to_owned()
}

/// Makes the command's process get SIGTERM when the thread that starts it ends in any way.
pub fn end_with_parent(command: &mut Command) {
    let follow_parent = || Ok(set_parent_process_death_signal(Some(Signal::TERM))?);
    // WHY: only a process itself can ask for that signal, and another program would not.
    // SAFETY: between fork and exec the closure makes one system call, and does not allocate.
    unsafe { command.pre_exec(follow_parent) };
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lock_touches_all_memory_but_shared_files() {
        let is_touched = |rest| unless_shared_file(&format!("1000-3000 {rest}")).is_some();
        assert!(!is_touched("rw-s 0 fe:00 7 /data/journal/000000000000.log"));
        for other in
            ["rw-p 0 00:00 0", "r-xp 0 fe:00 7 /bin/a", "rw-s 0 00:01 7 /dev/zero (deleted)"]
        {
            assert!(is_touched(other), "{other}");
        }
    }

    #[test]
    fn the_limit_of_open_files_goes_as_far_as_it_may() {
        use rustix::process::{Resource, getrlimit};
        assert_eq!(raise_open_files(1), Ok(()));
        let limit = getrlimit(Resource::Nofile);
        assert_eq!(limit.current, limit.maximum);
        if let Some(maximum) = limit.maximum {
            assert_eq!(raise_open_files(maximum + 1), Err(maximum));
        }
    }
}
