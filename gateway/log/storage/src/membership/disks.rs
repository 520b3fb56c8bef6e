//! The disk space that each host reports in its [`Status`], and the choice of a successor.
//!
//! Hosts hold the same log, so their disks tend to fill together. A hand-over disconnects every
//! client, and is worth that only if the next leader can accept orders for a while.

use super::members::Part;
use super::status::{Shared, Status, lock};
use serde::{Deserialize, Serialize};

/// The file system of a host's data directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct DiskSpace {
    /// By all files.
    pub used_bytes: u64,
    /// Available to the venue.
    pub free_bytes: u64,
    /// `host.disk_reserve_mib`
    pub reserve_bytes: u64,
    /// As leader, the host rejects new orders.
    pub is_low: bool,
}

impl DiskSpace {
    /// Whether it is clear of the reserve, by the margin at which a low disk recovers.
    fn has_room(self) -> bool {
        !self.is_low && self.free_bytes >= self.reserve_bytes.saturating_add(self.reserve_bytes / 8)
    }
}

/// Sets what this host reports; `None`: it cannot measure its disk.
pub fn set_own_disk(shared: &Shared, disk: Option<DiskSpace>) {
    *lock(&shared.disk) = disk;
}

/// The disk of a member of `status`; `None`: it is unreachable, or reports none.
pub fn disk_of(shared: &Shared, status: &Status, id: u64) -> Option<DiskSpace> {
    if id == status.id {
        return status.disk;
    }
    shared.peer(id)?.disk
}

/// As leader: the host with disk space that can take over soonest, if there is one.
pub fn successor_with_room(shared: &Shared) -> Option<String> {
    successor(shared).filter(|(_, has_room)| *has_room).map(|(name, _)| name)
}

/// Batches that a successor may lack.
const BEHIND_MAX: u64 = 1000;

/// The best successor, and whether it is known to have disk space.
pub(super) fn successor(shared: &Shared) -> Option<(String, bool)> {
    let status = shared.status();
    let hosts = status.members.iter().zip(&status.behind);
    let voters = hosts.filter(|(m, _)| m.id != status.id && m.part == Part::Voter);
    let fit = voters.filter(|(m, _)| shared.peer(m.id).is_none_or(|peer| peer.unfit.is_none()));
    let current = fit.filter_map(|(member, behind)| {
        let has_room = disk_of(shared, &status, member.id).is_some_and(DiskSpace::has_room);
        Some((member, has_room, behind.filter(|behind| *behind < BEHIND_MAX)?))
    });
    let (member, has_room, _) = current.min_by_key(|(_, has_room, behind)| (!has_room, *behind))?;
    Some((member.name.clone(), has_room))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::membership::Member;

    fn disk(free_bytes: u64) -> DiskSpace {
        DiskSpace { used_bytes: 1, free_bytes, reserve_bytes: 800, is_low: free_bytes < 800 }
    }

    /// The leader `a`, whose followers `b` and `c` have this free space. `c` lags more.
    fn leader(free: [Option<u64>; 2]) -> Shared {
        let shared = Shared::default();
        let mut status = Status { id: 1, ..Status::default() };
        for (id, name) in (1..).zip(["a", "b", "c"]) {
            let name = name.into();
            let address = String::new();
            status.members.push(Member { id, name, address, part: Part::Voter });
            status.behind.push(Some(id));
        }
        shared.set_status(status);
        for ((id, address), free) in (2..).zip(["b", "c"]).zip(free) {
            shared
                .set_peer(address, Some(Status { id, disk: free.map(disk), ..Status::default() }));
        }
        shared
    }

    #[test]
    fn a_low_disk_hands_over_only_to_a_host_that_reports_room() {
        for (free, for_disk, for_stop) in [
            ([Some(900), Some(5000)], Some("b"), "b"),
            ([Some(799), Some(900)], Some("c"), "c"),
            ([Some(799), Some(799)], None, "b"),
            ([Some(899), Some(801)], None, "b"),
            ([None, Some(799)], None, "b"),
            ([None, Some(900)], Some("c"), "c"),
        ] {
            let shared = leader(free);
            assert_eq!(successor_with_room(&shared).as_deref(), for_disk, "{free:?}");
            assert_eq!(shared.successor().as_deref(), Some(for_stop), "{free:?}");
        }
        let shared = leader([Some(900), None]);
        shared.set_peer("b", None);
        assert_eq!(successor_with_room(&shared), None, "its report is outdated");
    }
}
