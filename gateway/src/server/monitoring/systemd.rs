//! The output of `portcullis serve`, which also tells systemd whether the venue is ready.

use sd_notify::NotifyState;
use std::io::{Result, Stdout, Write};

/// Standard output of a venue, which goes on if nobody reads it or the disk behind it is full.
///
/// Each line becomes the status that `systemctl status` shows. The service has started with `ready`,
/// and in a cluster when this host follows another one.
pub struct VenueOutput {
    out: Stdout,
    line: Vec<u8>,
}

impl VenueOutput {
    /// Writes to `out`.
    pub fn new(out: Stdout) -> Self {
        Self { out, line: Vec::new() }
    }
}

/// Begins the line of a first host that waits for the others, which may be started only after it.
pub(crate) const FOUNDING: &str =
    "ready to found the cluster with a majority of the following hosts: ";

/// Whether a venue that prints this line has started.
pub(crate) fn has_started(line: &str) -> bool {
    line == "ready" || line.starts_with("following ") || line.starts_with(FOUNDING)
}

/// What a line means for a service manager.
fn state_after(line: &str) -> Vec<NotifyState<'_>> {
    let mut state = vec![NotifyState::Status(line)];
    if has_started(line) {
        state.push(NotifyState::Ready);
    }
    state
}

impl Write for VenueOutput {
    fn write(&mut self, bytes: &[u8]) -> Result<usize> {
        let written = self.out.write(bytes).unwrap_or(bytes.len());
        for &byte in &bytes[..written] {
            if byte != b'\n' {
                self.line.push(byte);
                continue;
            }
            // Does nothing without systemd, and a venue goes on if systemd does not listen.
            let _ = sd_notify::notify(&state_after(String::from_utf8_lossy(&self.line).trim()));
            self.line.clear();
        }
        Ok(written)
    }

    fn flush(&mut self) -> Result<()> {
        let _ = self.out.flush();
        Ok(())
    }
}
