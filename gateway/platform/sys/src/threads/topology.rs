//! Reads from sysfs how the CPUs of a host share physical cores, caches and memory.
//!
//! A CPU is what the kernel numbers: one hardware thread. Placement is decided elsewhere. Source:
//! Linux, Documentation/ABI/stable/sysfs-devices-system-cpu and sysfs-devices-node.

use super::cpu::parse_core_list;
use std::io;
use std::path::Path;

/// Cache levels and kinds that a CPU can have.
const CACHES_MAX: usize = 8;

/// One hardware thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cpu {
    /// The kernel's number.
    pub id: usize,
    /// The physical core, named by its first CPU.
    pub core: usize,
    /// The last-level cache, named by its first CPU. `None`: no other core is known to share it,
    /// as in virtual machines that present each CPU as a socket.
    pub cache: Option<usize>,
    /// The NUMA node.
    pub node: usize,
    /// The scheduler moves no thread to or from it (`isolcpus`, or an isolated cpuset partition).
    pub is_isolated: bool,
    /// It has no timer tick while it runs one thread (`nohz_full`).
    pub is_tickless: bool,
    /// It is an efficiency core: another CPU has at least a quarter more capacity.
    pub is_slow: bool,
}

/// All online CPUs of the host, also those that this process may not use. None without sysfs.
///
/// # Errors
/// See [`read_topology`].
pub fn read_online_topology(root: &Path) -> io::Result<Vec<Cpu>> {
    let online = read_list(&root.join("sys/devices/system/cpu/online"))?;
    read_topology(root, &online.unwrap_or_default())
}

/// The online CPUs among `ids`, from the sysfs below `root`. Where a file is absent, as in some
/// containers, a CPU is online, is a core of its own and belongs to node 0.
///
/// # Errors
/// A file exists, but is unreadable or invalid.
pub fn read_topology(root: &Path, ids: &[usize]) -> io::Result<Vec<Cpu>> {
    let system = root.join("sys/devices/system");
    let list = |path: &str| read_list(&system.join(path));
    let online = list("cpu/online")?;
    let mut isolated = list("cpu/isolated")?.unwrap_or_default();
    isolated
        .extend(read_list(&root.join("sys/fs/cgroup/cpuset.cpus.isolated"))?.unwrap_or_default());
    let tickless = list("cpu/nohz_full")?.unwrap_or_default();
    let capacity = |id: &usize| {
        let text = read_if_present(&system.join(format!("cpu/cpu{id}/cpu_capacity"))).ok()??;
        text.trim().parse::<u64>().ok()
    };
    let fastest = ids.iter().filter_map(capacity).max().unwrap_or(0);
    let mut nodes = Vec::new();
    for node in list("node/online")?.unwrap_or_default() {
        nodes.push((node, list(&format!("node/node{node}/cpulist"))?.unwrap_or_default()));
    }
    let read_cpu = |&id: &usize| {
        let siblings = list(&format!("cpu/cpu{id}/topology/thread_siblings_list"))?;
        let siblings = siblings.unwrap_or_default();
        // The last level is the one that the most CPUs share.
        let mut widest = Vec::new();
        for index in 0..CACHES_MAX {
            match list(&format!("cpu/cpu{id}/cache/index{index}/shared_cpu_list"))? {
                Some(sharing) if sharing.len() > widest.len() => widest = sharing,
                _ => {}
            }
        }
        Ok(Cpu {
            id,
            core: siblings.first().copied().unwrap_or(id),
            cache: widest.first().copied().filter(|_| widest.len() > siblings.len().max(1)),
            node: nodes.iter().find(|(_, cpus)| cpus.contains(&id)).map_or(0, |(node, _)| *node),
            is_isolated: isolated.contains(&id),
            is_tickless: tickless.contains(&id),
            is_slow: capacity(&id).is_some_and(|own| 5 * own <= 4 * fastest),
        })
    };
    let is_online = |id: &&usize| online.as_ref().is_none_or(|online| online.contains(id));
    ids.iter().filter(is_online).map(read_cpu).collect()
}

fn read_list(file: &Path) -> io::Result<Option<Vec<usize>>> {
    let parse = |text: String| parse_core_list(&text).ok_or_else(|| invalid(file, &text));
    // So some kernels write an empty `nohz_full`.
    read_if_present(file)?.filter(|text| text.trim() != "(null)").map(parse).transpose()
}

pub(crate) fn read_if_present(file: &Path) -> io::Result<Option<String>> {
    match std::fs::read(file) {
        // A mount table can have any bytes in its paths.
        Ok(bytes) => Ok(Some(String::from_utf8_lossy(&bytes).into_owned())),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(io::Error::new(error.kind(), format!("{}: {error}", file.display()))),
    }
}

pub(super) fn invalid(file: &Path, text: &str) -> io::Error {
    let problem = format!("{}: unexpected content {text:?}", file.display());
    io::Error::new(io::ErrorKind::InvalidData, problem)
}
