//! How long threads have run, and how long they have waited for a core. Source: the kernel's
//! `Documentation/scheduler/sched-stats.rst`.

use anyhow::Context;
use std::collections::BTreeMap;
use std::path::Path;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct ThreadTime {
    pub(crate) cpu_ns: u64,
    /// It was ready to run.
    pub(crate) waited_ns: u64,
}

impl ThreadTime {
    /// Of the calling thread. Zero if the kernel keeps no statistics.
    pub(crate) fn own() -> Self {
        Self::of_task(Path::new("/proc/thread-self")).unwrap_or_default()
    }

    /// Of a process, by the names of its threads.
    ///
    /// # Errors
    /// The process does not exist on this machine.
    pub(crate) fn by_name(pid: u32) -> anyhow::Result<BTreeMap<String, Self>> {
        let tasks = std::fs::read_dir(format!("/proc/{pid}/task"))
            .with_context(|| format!("no process {pid}"))?;
        let mut threads: BTreeMap<String, Self> = BTreeMap::new();
        for task in tasks.flatten().map(|task| task.path()) {
            let name = std::fs::read_to_string(task.join("comm")).ok();
            if let Some((name, time)) = name.zip(Self::of_task(&task)) {
                threads.entry(name.trim().to_owned()).or_default().add(time);
            }
        }
        Ok(threads)
    }

    fn of_task(task: &Path) -> Option<Self> {
        let text = std::fs::read_to_string(task.join("schedstat")).ok()?;
        let mut numbers = text.split_whitespace().map_while(|word| word.parse().ok());
        Some(Self { cpu_ns: numbers.next()?, waited_ns: numbers.next()? })
    }

    pub(crate) fn add(&mut self, other: Self) {
        self.cpu_ns += other.cpu_ns;
        self.waited_ns += other.waited_ns;
    }

    pub(crate) fn since(self, earlier: Self) -> Self {
        Self {
            cpu_ns: self.cpu_ns.saturating_sub(earlier.cpu_ns),
            waited_ns: self.waited_ns.saturating_sub(earlier.waited_ns),
        }
    }

    pub(crate) fn per(self, requests: u64) -> Self {
        let requests = requests.max(1);
        Self { cpu_ns: self.cpu_ns / requests, waited_ns: self.waited_ns / requests }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_process_has_at_least_the_time_of_its_thread() {
        while ThreadTime::own().cpu_ns == 0 {}
        let own = ThreadTime::own();
        let all = ThreadTime::by_name(std::process::id()).unwrap();
        assert!(all.values().any(|time| time.cpu_ns >= own.cpu_ns));
        assert!(ThreadTime::by_name(u32::MAX).is_err());
    }
}
