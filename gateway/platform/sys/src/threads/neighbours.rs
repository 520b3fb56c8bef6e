//! Finds the threads that other processes of this program have pinned, as far as `/proc` shows them.

use super::cpu::parse_core_list;
use std::fs;
use std::path::{Path, PathBuf};

/// A thread that may run on only one CPU.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PinnedThread {
    /// The id of its process.
    pub process: u32,
    /// The kernel's number of the CPU.
    pub cpu: usize,
}

/// Those of all other processes with the name of this one.
pub fn pinned_neighbours() -> Vec<PinnedThread> {
    let name_of = |process: &Path| fs::read(process.join("comm")).ok();
    let own_name = name_of(Path::new("/proc/self"));
    let mut pinned = Vec::new();
    for directory in entries(Path::new("/proc")) {
        let id = directory.file_name().and_then(|name| name.to_str()?.parse().ok());
        let Some(process) = id else { continue };
        if process != std::process::id() && name_of(&directory) == own_name {
            let cpus = entries(&directory.join("task")).filter_map(|task| only_cpu(&task));
            pinned.extend(cpus.map(|cpu| PinnedThread { process, cpu }));
        }
    }
    pinned
}

/// None if the process has ended.
fn entries(directory: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path())
}

fn only_cpu(task: &Path) -> Option<usize> {
    let status = fs::read_to_string(task.join("status")).ok()?;
    if status.contains("State:\tZ") {
        return None;
    }
    let list = status.lines().find_map(|line| line.strip_prefix("Cpus_allowed_list:"))?;
    let [cpu] = parse_core_list(list)?[..] else { return None };
    Some(cpu)
}
