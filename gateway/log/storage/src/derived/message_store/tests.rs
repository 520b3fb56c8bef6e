//! Message stores in both forms: whole, continued by another process, and damaged.

use super::*;
use engine::EVENT_BYTES;
use sbe_schemas::journal::SequenceSkipped;
use sbe_schemas::types::EventHead;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use sys::fs::sim_disk::SimDisk;

const ID: MessageStoreId = MessageStoreId { session: 1, generation: 1 };
const OTHER: MessageStoreId = MessageStoreId { session: 2, ..ID };

/// A repeatable sequence of numbers.
struct Dice(u64);

impl Dice {
    fn below(&mut self, end: u64) -> u64 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963);
        (self.0 >> 33) % end
    }
}

/// Message `number`. Some differ from the one before in a few bytes, some in all.
fn message(id: MessageStoreId, number: u64) -> Event {
    let mut event = Event::new_zeroed();
    event.head = EventHead {
        session: id.session.into(),
        generation: id.generation.into(),
        number: number.into(),
        seq: (number * 3).into(),
        ..EventHead::ZERO
    };
    let mut dice = Dice(number);
    match number % 7 {
        0 => event.message.iter_mut().for_each(|byte| *byte = dice.below(256) as u8),
        1 => {}
        _ => (0..5).for_each(|_| event.message[dice.below(200) as usize] = dice.below(256) as u8),
    }
    event
}

fn on(disk: &SimDisk) -> MessageStores<SimDisk> {
    MessageStores::on(disk.clone(), Path::new("data"))
}

fn put(
    message_stores: &mut MessageStores<SimDisk>,
    id: MessageStoreId,
    numbers: std::ops::RangeInclusive<u64>,
) {
    numbers.for_each(|number| message_stores.put(&message(id, number)));
}

fn assert_has(message_stores: &mut MessageStores<SimDisk>, id: MessageStoreId, from: u64, to: u64) {
    let mut read = vec![Event::new_zeroed(); (to - from + 1) as usize];
    let count = message_stores.read(id, from, &mut read).unwrap();
    assert_eq!(count as u64, to + 1 - from, "messages {from} to {to}");
    for (number, event) in (from..).zip(&read[..count]) {
        assert_eq!(event.as_bytes(), message(id, number).as_bytes(), "message {number}");
    }
}

#[test]
fn a_session_is_written_when_its_block_is_full_or_it_is_read() {
    let mut stores = on(&SimDisk::new(1));
    put(&mut stores, OTHER, 1..=1000);
    put(&mut stores, ID, 1..=10_000);
    let written = |stores: &MessageStores<SimDisk>| {
        [(OTHER, 767), (OTHER, 768), (ID, 10_000)]
            .map(|(id, number)| stores.has(id, number).unwrap())
    };
    assert_eq!(written(&stores), [true, false, false]);
    assert_has(&mut stores, ID, 1, 10_000);
    assert_eq!(written(&stores), [true, false, true]);

    stores.keep_last(OTHER, 1001, 300).unwrap();
    stores.flush().unwrap();
    assert!(stores.runs.iter().flatten().all(|run| run.bytes.capacity() == 0));
    assert_has(&mut stores, OTHER, 701, 1000);
}

#[test]
fn a_read_after_a_failed_write_reports_that_failure() {
    let disk = SimDisk::new(1);
    let mut message_stores = on(&disk);
    put(&mut message_stores, ID, 1..=3);
    message_stores.flush().unwrap();
    put(&mut message_stores, ID, 4..=200);
    disk.set_space(0);
    let error = message_stores.read(ID, 4, &mut [Event::new_zeroed(); 4]).unwrap_err();
    assert_eq!(error.kind(), io::ErrorKind::StorageFull, "{error}");
}

#[test]
fn messages_come_back_as_they_were_whenever_they_are_written_and_read() {
    for seed in 0..40 {
        let disk = SimDisk::new(seed);
        let mut dice = Dice(seed);
        let mut message_stores = on(&disk);
        let mut last = [0, 0];
        for _ in 0..30 {
            let (at, id) = if dice.below(2) == 0 { (0, ID) } else { (1, OTHER) };
            let more = last[at] + 1 + dice.below(200);
            put(&mut message_stores, id, last[at] + 1..=more);
            last[at] = more;
            match dice.below(4) {
                0 => message_stores.flush().unwrap(),
                1 => {
                    // A new process begins a little earlier, and writes the same again.
                    message_stores.flush().unwrap();
                    message_stores = on(&disk);
                    for (last, id) in last.iter_mut().zip([ID, OTHER]) {
                        *last -= dice.below(300).min(*last);
                        assert!(*last == 0 || message_stores.has(id, *last).unwrap());
                    }
                }
                _ => {
                    let from = 1 + dice.below(more);
                    assert_has(&mut message_stores, id, from, more);
                }
            }
        }
    }
}

#[test]
fn usual_messages_take_a_fifth_of_their_length() {
    let disk = SimDisk::new(1);
    let mut message_stores = on(&disk);
    let usual = |number| Event { message: [7; 200], ..message(ID, number) };
    (1..=255).for_each(|number| message_stores.put(&usual(number)));
    message_stores.flush().unwrap();
    let bytes = disk
        .open(&message_stores.path_of(Segment::first(ID)), Access::Read)
        .unwrap()
        .bytes()
        .unwrap();
    assert!(bytes < 255 * 50, "{bytes} bytes");
    let mut read = vec![Event::new_zeroed(); 300];
    assert_eq!(message_stores.read(ID, 1, &mut read).unwrap(), 255, "no more were written");
}

#[test]
fn a_block_has_room_for_messages_that_differ_in_everything() {
    let disk = SimDisk::new(1);
    let mut dice = Dice(1);
    let mut message_stores = on(&disk);
    let mut all = Vec::new();
    for number in 1..=600_u64 {
        let mut event = Event::new_zeroed();
        event.as_mut_bytes().iter_mut().for_each(|byte| *byte = dice.below(256) as u8);
        event.head = EventHead {
            session: ID.session.into(),
            generation: ID.generation.into(),
            number: number.into(),
            crc: 0.into(),
            ..event.head
        };
        event.head.flags.0 &= !(engine::log::event::DETAILS.0 | engine::log::event::UNSTORED.0);
        message_stores.put(&event);
        all.push(event);
    }
    let mut read = vec![Event::new_zeroed(); 600];
    assert_eq!(message_stores.read(ID, 1, &mut read).unwrap(), 600);
    assert!(read.iter().zip(&all).all(|(read, event)| read.as_bytes() == event.as_bytes()));
}

/// A message store as versions before the packed form have left it, with `last` messages.
fn older(disk: &SimDisk, last: u64) -> PathBuf {
    let path = on(disk).path_of(Segment::first(ID));
    disk.make_dir(path.parent().unwrap()).unwrap();
    let file = disk.open(&path, Access::WriteOrCreate).unwrap();
    for number in 1..=last {
        let slot = stored(&message(ID, number));
        file.write_at(slot.as_bytes(), number * EVENT_BYTES as u64).unwrap();
    }
    path
}

#[test]
fn an_message_store_of_the_older_form_goes_on_and_is_read_whole() {
    for last in [1, 100, 255, 256, 300, 511, 512] {
        let disk = SimDisk::new(last);
        older(&disk, last);
        let mut message_stores = on(&disk);
        assert!(
            message_stores.has(ID, last).unwrap() && !message_stores.has(ID, last + 1).unwrap()
        );
        put(&mut message_stores, ID, last + 1..=last + 150);
        assert_has(&mut message_stores, ID, 1, last + 150);
        // The next process begins a little earlier.
        let mut message_stores = on(&disk);
        put(&mut message_stores, ID, last + 100..=last + 700);
        assert_has(&mut message_stores, ID, 1, last + 700);
        // All is written again from the log.
        let mut message_stores = on(&disk);
        put(&mut message_stores, ID, 1..=last + 700);
        assert_has(&mut message_stores, ID, 1, last + 700);
    }
}

#[test]
fn what_is_not_the_message_is_never_read() {
    let write = |disk: &SimDisk, path: &Path, at: u64, bytes: &[u8]| {
        disk.open(path, Access::WriteOrCreate).unwrap().write_at(bytes, at).unwrap();
    };
    let read_whole = |disk: &SimDisk, path: &Path| {
        let file = disk.open(path, Access::Read).unwrap();
        let mut bytes = vec![0; file.bytes().unwrap() as usize];
        file.read_at(&mut bytes, 0).unwrap();
        bytes
    };
    // Every byte of the packed form, and the file of another session.
    let whole = || {
        let disk = SimDisk::new(1);
        let mut message_stores = on(&disk);
        [ID, OTHER].into_iter().for_each(|id| put(&mut message_stores, id, 1..=9));
        message_stores.sync().unwrap();
        (disk, message_stores)
    };
    let (disk, message_stores) = whole();
    let bytes = read_whole(&disk, &message_stores.path_of(Segment::first(ID)));
    let others = read_whole(&disk, &message_stores.path_of(Segment::first(OTHER)));
    let each = (0..bytes.len() - END.len()).map(|at| (at as u64, vec![bytes[at] ^ 0x10]));
    for (at, harm) in each.chain([(0, others), (0, vec![0; bytes.len()])]) {
        let (disk, mut message_stores) = whole();
        write(&disk, &message_stores.path_of(Segment::first(ID)), at, &harm);
        let mut read = [Event::new_zeroed(); 9];
        let error = message_stores.read(ID, 1, &mut read).unwrap_err().to_string();
        assert!(error.contains("sessions/1/1.out: message "), "byte {at}: {error}");
        assert!(!message_stores.has(ID, 9).unwrap(), "byte {at}");
    }
    // The older form.
    let slot = |message| stored(&message).as_bytes().to_vec();
    let other = slot(message(OTHER, 2));
    for harm in [vec![0xFF], slot(message(ID, 3)), other, vec![0; EVENT_BYTES]] {
        let disk = SimDisk::new(1);
        let path = older(&disk, 3);
        write(&disk, &path, 2 * EVENT_BYTES as u64, &harm);
        let mut message_stores = on(&disk);
        let mut read = [Event::new_zeroed(); 3];
        let error = message_stores.read(ID, 1, &mut read).unwrap_err().to_string();
        assert!(error.contains("sessions/1/1.out: message 2 is damaged"), "{error}");
        assert!(!message_stores.has(ID, 2).unwrap());
        assert_eq!(message_stores.read(ID, 1, &mut read[..1]).unwrap(), 1, "the first is whole");
    }
}

fn skip(message_stores: &mut MessageStores<SimDisk>, from: u64, to: u64) {
    let mut report = message(ID, to);
    report.set_message(&SequenceSkipped { begin_seq_no: from.into() });
    message_stores.put(&report);
}

#[test]
fn skipped_numbers_read_as_one_report_and_a_new_process_continues_after_them() {
    for (from, to) in [(1, 1), (1, 900), (5, 5), (5, 255), (256, 256), (300, 511), (9, 1 << 39)] {
        let disk = SimDisk::new(1);
        let mut message_stores = on(&disk);
        put(&mut message_stores, ID, 1..=from - 1);
        skip(&mut message_stores, from, to);
        message_stores.sync().unwrap();
        let mut message_stores = on(&disk);
        assert!(message_stores.has(ID, to).unwrap() && !message_stores.has(ID, to + 1).unwrap());
        put(&mut message_stores, ID, to + 1..=to + 600);
        assert_has(&mut message_stores, ID, to + 1, to + 600);
        let mut read = vec![Event::new_zeroed(); 400];
        assert_eq!(message_stores.read(ID, 1, &mut read).unwrap() as u64, (from - 1).max(1));
        for number in [from, from.midpoint(to), to] {
            assert_eq!(message_stores.read(ID, number, &mut read).unwrap(), 1);
            assert_eq!(read[0].head.number.get(), to);
        }
    }
}

#[test]
fn a_skip_that_the_log_has_lost_hides_no_messages() {
    let disk = SimDisk::new(1);
    let mut message_stores = on(&disk);
    put(&mut message_stores, ID, 1..=9);
    skip(&mut message_stores, 10, 99);
    message_stores.sync().unwrap();
    let mut message_stores = on(&disk);
    put(&mut message_stores, ID, 10..=200);
    assert_has(&mut message_stores, ID, 1, 200);
}

#[test]
fn all_segments_of_all_old_generations_are_deleted() {
    let mut message_stores = on(&SimDisk::new(1));
    let ids = [1, 2, 3, 4].map(|generation| MessageStoreId { generation, ..ID });
    skip(&mut message_stores, 1, 9);
    ids[1..].iter().for_each(|id| put(&mut message_stores, *id, 1..=9));
    message_stores.sync().unwrap();
    message_stores.forget_old(ids[3]).unwrap();
    assert_eq!(ids.map(|id| message_stores.has(id, 9).unwrap()), [false, false, true, true]);
}

/// A file whose bytes appear after its first read.
#[derive(Clone)]
struct Late<F> {
    file: F,
    is_written: Arc<AtomicBool>,
}

impl<F: DiskFile> DiskFile for Late<F> {
    fn bytes(&self) -> io::Result<u64> {
        self.file.bytes()
    }

    fn read_at(&self, bytes: &mut [u8], offset: u64) -> io::Result<usize> {
        if self.is_written.swap(true, Ordering::Relaxed) {
            self.file.read_at(bytes, offset)
        } else {
            Ok(0)
        }
    }

    fn write_at(&self, _: &[u8], _: u64) -> io::Result<()> {
        unreachable!("it is only read")
    }

    fn write_durable_at(&self, _: &[u8], _: u64) -> io::Result<()> {
        unreachable!("it is only read")
    }

    fn sync(&self) -> io::Result<()> {
        Ok(())
    }

    fn is_direct(&self) -> bool {
        false
    }
}

#[test]
fn a_block_that_is_written_between_two_reads_is_not_damaged() {
    let mut message_stores = on(&SimDisk::new(1));
    put(&mut message_stores, ID, 1..=2 * BLOCK_MESSAGES + 20);
    message_stores.flush().unwrap();
    let number = 2 * BLOCK_MESSAGES;
    let file = message_stores.messages(ID, number).unwrap().unwrap().file;
    let mut messages = Messages::new(Late { file, is_written: Arc::default() }, ID, number);
    let mut event = Event::new_zeroed();
    assert_eq!(
        [(); 2].map(|()| messages.read(&mut event).unwrap()),
        [Found::Nothing, Found::Message]
    );
    assert_eq!(event.as_bytes(), message(ID, number).as_bytes());
}

#[test]
fn damage_ends_with_its_block_and_a_new_process_leaves_the_file_as_it_is() {
    let disk = SimDisk::new(1);
    let mut stores = on(&disk);
    put(&mut stores, ID, 1..=1000);
    stores.flush().unwrap();
    let file = disk.open(&stores.path_of(Segment::first(ID)), Access::Write).unwrap();
    for block in [1, 3] {
        file.write_at(&[0xFF; 8], Segment::first(ID).offset_of(block) + 16).unwrap();
    }
    let length = file.bytes().unwrap();
    for _ in 0..2 {
        let mut stores = on(&disk);
        put(&mut stores, ID, 1001..=1500);
        assert_eq!(stores.damaged_ranges(ID, 1500).unwrap(), [256..=511, 768..=1000]);
        assert_has(&mut stores, ID, 1002, 1500);
        assert_eq!(file.bytes().unwrap(), length);
    }
}

#[test]
fn a_damaged_mark_of_expiry_hides_no_message() {
    let disk = SimDisk::new(1);
    let mut stores = on(&disk);
    put(&mut stores, ID, 1..=2000);
    stores.keep_last(ID, 2001, 1700).unwrap();
    assert_eq!(stores.damaged_ranges(ID, 2000).unwrap(), []);
    let file = disk.open(&stores.path_of(Segment::first(ID)), Access::Write).unwrap();
    file.write_at(&[5], 9).unwrap();
    assert_eq!(stores.expired_until(ID, 256).unwrap(), None);
}

#[test]
fn resets_leave_the_generation_of_the_snapshot_and_the_last_two() {
    let disk = SimDisk::new(1);
    let mut stores = on(&disk);
    stores.snapshot_generations = Some(vec![1]);
    (1..=2000).for_each(|generation| put(&mut stores, MessageStoreId { generation, ..ID }, 1..=2));
    stores.flush().unwrap();
    let directory = stores.directory_of(1);
    let expected = ["1.out", "1999.out", "2000.out"].map(|name| directory.join(name));
    assert_eq!(disk.list(&directory, ".out").unwrap(), expected);
}

#[test]
fn new_messages_with_expired_numbers_are_served() {
    let disk = SimDisk::new(1);
    let mut stores = on(&disk);
    put(&mut stores, ID, 1..=3000);
    stores.keep_last(ID, 3001, 300).unwrap();
    let mut stores = on(&disk);
    assert!(stores.has(ID, 600).unwrap());
    put(&mut stores, ID, 601..=700);
    assert_has(&mut stores, ID, 602, 700);
    assert_eq!([1, 601].map(|number| stores.expired_until(ID, number).unwrap()), [Some(601), None]);
}
