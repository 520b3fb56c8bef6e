//! Moves the wall clock of a venue with `libfaketime`.

use crate::Venue;
use std::path::PathBuf;

/// The venue reads its offset again every second.
pub struct ShiftedClock(PathBuf);

impl ShiftedClock {
    /// For a venue that has not started. `None`: the library is missing, and the test has reported
    /// that.
    pub fn install(venue: &mut Venue) -> Option<Self> {
        let folders = std::fs::read_dir("/usr/lib").unwrap().flatten();
        let mut libraries = folders.map(|folder| folder.path().join("faketime/libfaketimeMT.so.1"));
        let Some(library) = libraries.find(|path| path.exists()) else {
            crate::tier::skip("no libfaketime (Debian package faketime)");
            return None;
        };
        let clock = Self(venue.directory().join("clock"));
        venue.environment = vec![
            ("LD_PRELOAD", library.display().to_string()),
            ("FAKETIME_TIMESTAMP_FILE", clock.0.display().to_string()),
            ("FAKETIME_CACHE_DURATION", "1".into()),
            ("FAKETIME_DONT_FAKE_MONOTONIC", "1".into()),
        ];
        clock.set_offset(0);
        Some(clock)
    }

    pub fn set_offset(&self, seconds: i64) {
        let draft = self.0.with_extension("new");
        std::fs::write(&draft, format!("{seconds:+}")).unwrap();
        std::fs::rename(draft, &self.0).unwrap();
    }
}
