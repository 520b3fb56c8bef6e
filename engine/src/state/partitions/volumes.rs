//! The fee volumes that have passed the links. Since rules 17. Next: `rules/partitions/volumes.rs`.

use super::resources::AMOUNT_MAX;
use crate::snapshot::{Reader, SnapshotError, Writer};
use crate::state::engine::Engine;
use std::collections::BTreeMap;

/// An account, which may not be defined here yet, and a peer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct VolumeKey {
    /// The firm's number.
    pub(crate) firm: u32,
    pub(crate) account: [u8; 16],
    pub(crate) peer: u8,
}

/// In place of a sent volume that the peer may have lost.
pub(crate) const LOST: i128 = -1;

/// A volume of 0 has no entry.
#[derive(Default)]
pub(crate) struct SharedVolumes {
    pub(crate) sent: BTreeMap<VolumeKey, i128>,
    pub(crate) received: BTreeMap<VolumeKey, i128>,
    pub(crate) scan: Option<Scan>,
}

/// A pass over accounts, which sends the volumes that have changed.
#[derive(Clone, Copy)]
pub(crate) struct Scan {
    pub(crate) due: u64,
    pub(crate) first: u32,
    pub(crate) last: u32,
}

impl Engine {
    pub(super) fn save_shared_volumes(&self, w: &mut Writer<'_>) {
        let SharedVolumes { sent, received, scan } = &self.partitions.volumes;
        for volumes in [sent, received] {
            w.count(volumes.len());
            for (VolumeKey { firm, account, peer }, volume) in volumes {
                w.u32(*firm);
                w.bytes(account);
                w.u8(*peer);
                w.i128(*volume);
            }
        }
        w.flag(scan.is_some());
        if let Some(scan) = scan {
            w.u64(scan.due);
            w.u32(scan.first);
            w.u32(scan.last);
        }
        let foreign = (0..).zip(self.risk.foreign_volumes()).filter(|(_, volume)| **volume != 0);
        w.count(foreign.clone().count());
        for (account, volume) in foreign {
            w.u32(account);
            w.i128(*volume);
        }
    }

    pub(super) fn load_shared_volumes(&mut self, r: &mut Reader<'_>) -> Result<(), SnapshotError> {
        let SharedVolumes { sent, received, scan } = &mut self.partitions.volumes;
        for volumes in [sent, received] {
            for _ in 0..r.u32()? {
                let key = VolumeKey { firm: r.u32()?, account: r.text()?, peer: r.u8()? };
                volumes.insert(key, load_volume(r)?);
            }
        }
        if r.flag()? {
            *scan = Some(Scan { due: r.u64()?, first: r.u32()?, last: r.u32()? });
        }
        for _ in 0..r.u32()? {
            let account = r.index_below(self.risk.accounts().count().into())?;
            self.risk.set_foreign_volume(account, load_volume(r)?);
        }
        Ok(())
    }
}

fn load_volume(r: &mut Reader<'_>) -> Result<i128, SnapshotError> {
    let volume = r.i128()?;
    r.check((LOST..=AMOUNT_MAX).contains(&volume), "a volume out of range")?;
    Ok(volume)
}
