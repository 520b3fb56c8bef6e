//! Client of a venue's operator socket: one command line in, one JSON response out.

use anyhow::Context;
use std::path::Path;
use std::time::Duration;
use sys::local::LocalStream;
use sys::timeouts::with_slack;

/// Name of the Unix socket in the data directory.
pub const SOCKET: &str = "operator.sock";
/// How long the venue waits for a command's result.
pub const COMMAND_TIMEOUT: Duration = Duration::from_secs(5);
/// Longest response: a list of 10 000 orders.
const RESPONSE_BYTES_MAX: u64 = 16 << 20;

/// Sends a command to the venue with this data directory and returns its response.
///
/// # Errors
/// The venue cannot be reached.
pub fn request(data: &Path, command: &str) -> anyhow::Result<serde_json::Value> {
    let path = data.join(SOCKET);
    let mut stream = LocalStream::connect(&path, with_slack(COMMAND_TIMEOUT)).with_context(|| {
        format!(
            "{}: no venue listens on this socket. Check that it runs, and that --data is its data \
             directory",
            path.display()
        )
    })?;
    stream.write_line(command)?;
    let line = stream.read_all(RESPONSE_BYTES_MAX).context("no response from the venue")?;
    serde_json::from_str(&line).context("the venue's response is not JSON")
}
