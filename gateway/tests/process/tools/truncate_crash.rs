//! Cuts the power at every disk operation of a truncation and of its undo.

use engine::log::Tail;
use std::path::Path;
use storage::truncation::{FileChange, Truncation, TruncationId};
use sys::fs::sim_disk::{Fault, SimDisk};
use sys::{Access, Disk, DiskFile};

const NAMES: [&str; 5] = ["segment", "store", "snapshot", "epoch", "new"];

fn contents(disk: &SimDisk) -> [Option<Vec<u8>>; 5] {
    NAMES.map(|name| {
        let file = disk.open(&Path::new("data").join(name), Access::Read).ok()?;
        let mut bytes = vec![0; file.bytes().unwrap() as usize];
        file.read_at(&mut bytes, 0).unwrap();
        Some(bytes)
    })
}

fn disk_with_files(seed: u64, data: &Path) -> SimDisk {
    let disk = SimDisk::new(seed);
    disk.make_dir(data).unwrap();
    for name in &NAMES[..4] {
        let file = disk.open(&data.join(name), Access::WriteOrCreate).unwrap();
        file.write_at(&[7; 8192], 0).unwrap();
        file.sync().unwrap();
    }
    disk.sync_dir(data).unwrap();
    disk
}

#[test]
fn an_interrupted_truncation_can_be_completed_or_undone() {
    let changes = [
        FileChange::ZeroFrom(4096),
        FileChange::Shorten { kept: 2, length: 3 },
        FileChange::Remove,
        FileChange::Replace("2".into()),
        FileChange::Create("1".into()),
    ];
    let changes = NAMES.into_iter().map(Into::into).zip(changes).collect();
    let (data, id) = (Path::new("data"), TruncationId { from: 5, checksum: 1 });
    let truncation = Truncation { id, end: Tail::genesis(1).into(), feed_epoch: 2, changes };
    let segment = [[7; 4096], [0; 4096]].concat();
    let after = [Some(segment), Some(vec![7, 7, 0]), None, Some(vec![b'2']), Some(vec![b'1'])];
    for seed in 0..10 {
        for operation in 0.. {
            let disk = disk_with_files(seed, data);
            let before = contents(&disk);
            disk.plan(Fault::Crash, disk.operations() + operation);
            let steps = [Truncation::back_up, Truncation::apply, Truncation::undo];
            let finished = steps.iter().all(|step| step(&truncation, &disk, data).is_ok());
            disk.forget_plans();
            disk.crash();
            match Truncation::unfinished(&disk, data).unwrap() {
                Some(found) if seed % 2 == 0 => found.apply(&disk, data).unwrap(),
                Some(found) => found.undo(&disk, data).unwrap(),
                None => {}
            }
            let is_done = Truncation::completed(&disk, data, id).unwrap().is_some();
            let expected = if is_done { &after } else { &before };
            assert!(contents(&disk) == *expected, "seed {seed}, operation {operation}");
            if finished {
                break;
            }
        }
    }
}
