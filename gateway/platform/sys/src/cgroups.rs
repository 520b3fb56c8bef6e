//! Finds the control groups of this process, version 1 or 2.
//!
//! Source: Linux, Documentation/admin-guide/cgroup-v2.rst and cgroup-v1/cgroups.rst.

use crate::fs::mounts::Mount;
use crate::threads::topology::read_if_present;
use std::io;
use std::path::{Path, PathBuf};

/// The directories below `root` of the visible groups that contain this process, if they can have
/// this controller.
pub(crate) fn own_groups(root: &Path, controller: &str) -> io::Result<Vec<PathBuf>> {
    let groups = read_if_present(&root.join("proc/self/cgroup"))?.unwrap_or_default();
    let mounts = read_if_present(&root.join("proc/self/mountinfo"))?.unwrap_or_default();
    let mut directories = Vec::new();
    for mount in Mount::all_in(&mounts) {
        // Version 2 lists no controllers.
        let controller = match mount.kind {
            "cgroup2" => "",
            "cgroup" if mount.has_option(controller) => controller,
            _ => continue,
        };
        let own = groups.lines().find_map(|line| {
            let (controllers, group) = line.split_once(':')?.1.split_once(':')?;
            controllers.split(',').any(|name| name == controller).then_some(Path::new(group))
        });
        let Some(own) = own.and_then(|own| own.strip_prefix(&mount.root).ok()) else { continue };
        let point = root.join(mount.point.strip_prefix("/").unwrap_or(&mount.point));
        directories.extend(own.ancestors().map(|group| point.join(group)));
    }
    Ok(directories)
}
