//! A simulated log whose disk can hang, and whose hosts can be of an earlier release.

use engine::log::simulated::FakeLog;
use engine::log::{AppendError, LogEvent};
use engine::{CommandBuffer, Log};

pub struct RigLog {
    pub(super) fake: FakeLog,
    /// The newest rules that its hosts know.
    pub rules: u16,
    /// No write ends.
    pub hangs: bool,
    has_hanging_write: bool,
}

impl RigLog {
    pub(super) fn new(fake: FakeLog, rules: u16) -> Self {
        Self { fake, rules, hangs: false, has_hanging_write: false }
    }

    /// The committed bytes.
    pub fn disk(&self) -> &[u8] {
        self.fake.disk()
    }
}

impl Log for RigLog {
    fn append(&mut self, commands: &CommandBuffer, time: u64) -> Result<(), AppendError> {
        self.has_hanging_write = self.hangs;
        self.fake.append(commands, time)
    }

    fn poll(&mut self) -> LogEvent<'_> {
        self.fake.poll()
    }

    fn release(&mut self) {
        self.fake.release();
    }

    fn snapshot_taken(&mut self, seq: u64) {
        self.fake.snapshot_taken(seq);
    }

    fn turn(&mut self, now: u64) -> usize {
        self.has_hanging_write &= self.hangs;
        if self.hangs { 0 } else { self.fake.turn(now) }
    }

    fn rules(&self) -> u16 {
        self.rules
    }

    fn is_writing(&self) -> bool {
        self.has_hanging_write
    }
}
