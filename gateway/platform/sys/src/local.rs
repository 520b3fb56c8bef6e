//! Unix sockets for the operator of this host. File permissions decide who may connect.

use crate::interrupts::uninterrupted;
use crate::threads::poll;
use std::fs::{self, File, Permissions};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::fd::AsRawFd;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Longest line in either direction.
pub const LINE_BYTES_MAX: usize = 1024;

/// Accepts connections from processes that may write to the socket's file.
pub struct LocalListener(UnixListener);

impl LocalListener {
    /// Creates a socket at `path` for its owner only. Replaces one left by a killed process: the
    /// caller holds the lock of the directory.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn open(path: &Path) -> io::Result<Self> {
        match fs::remove_file(path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ => {}
        }
        let (_folder, short) = short(path)?;
        let listener = UnixListener::bind(short)?;
        fs::set_permissions(path, Permissions::from_mode(0o600))?;
        listener.set_nonblocking(true)?;
        Ok(Self(listener))
    }

    /// Waits until a connection arrives, at most for `timeout`. Returns whether one has.
    pub fn wait(&self, timeout: Duration) -> bool {
        poll::wait(&mut [poll::readable(&self.0)], Some(timeout)).is_ok_and(|ready| ready > 0)
    }

    /// The next connection, with `timeout` for each line. `None`: none has arrived, or it was closed.
    pub fn accept(&self, timeout: Duration) -> Option<LocalStream> {
        let (stream, _) = self.0.accept().ok()?;
        stream.set_nonblocking(false).ok()?;
        LocalStream::new(stream, timeout).ok()
    }
}

/// The same file by a path of at most 107 bytes, the kernel's limit for sockets. Valid while the
/// directory is open.
fn short(path: &Path) -> io::Result<(File, PathBuf)> {
    let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty());
    let folder = File::open(parent.unwrap_or(Path::new(".")))?;
    let name = path.file_name().ok_or(io::ErrorKind::InvalidInput)?;
    let short = PathBuf::from(format!("/proc/self/fd/{}", folder.as_raw_fd())).join(name);
    Ok((folder, short))
}

/// A connection that carries lines of text.
pub struct LocalStream(UnixStream);

impl LocalStream {
    fn new(stream: UnixStream, timeout: Duration) -> io::Result<Self> {
        stream.set_read_timeout(Some(timeout))?;
        stream.set_write_timeout(Some(timeout))?;
        Ok(Self(stream))
    }

    /// Connects to the socket at `path`. `timeout` applies to each line.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn connect(path: &Path, timeout: Duration) -> io::Result<Self> {
        let (_folder, short) = short(path)?;
        Self::new(UnixStream::connect(short)?, timeout)
    }

    /// Reads everything until the other side closes, at most `bytes_max`.
    ///
    /// # Errors
    /// An error of the kernel; `InvalidData`: it is longer, or not text.
    pub fn read_all(&mut self, bytes_max: u64) -> io::Result<String> {
        let mut text = String::new();
        let read = (&self.0).take(bytes_max + 1).read_to_string(&mut text)?;
        if read as u64 > bytes_max {
            return Err(io::Error::new(io::ErrorKind::InvalidData, "the response is too long"));
        }
        Ok(text)
    }

    /// Reads the next line, without its end.
    ///
    /// # Errors
    /// An error of the kernel; `InvalidData`: the line exceeds [`LINE_BYTES_MAX`] or is not text.
    pub fn read_line(&mut self) -> io::Result<String> {
        let mut line = Vec::new();
        let mut byte = [0];
        while uninterrupted(|| self.0.read(&mut byte))? == 1 && byte != *b"\n" {
            line.extend(byte);
            if line.len() > LINE_BYTES_MAX {
                return Err(io::Error::new(
                    io::ErrorKind::InvalidData,
                    "the line is too long or has no end",
                ));
            }
        }
        String::from_utf8(line)
            .map_err(|_| io::Error::new(io::ErrorKind::InvalidData, "the line is not UTF-8"))
    }

    /// Reads the only line that the peer sends, without its end.
    ///
    /// # Errors
    /// An error of the kernel; `InvalidData`: it exceeds `bytes_max` or is not text.
    pub fn read_request(&mut self, bytes_max: usize) -> io::Result<String> {
        let mut line = String::new();
        BufReader::new(&self.0).take(bytes_max as u64 + 1).read_line(&mut line)?;
        line.truncate(line.trim_end_matches('\n').len());
        if line.len() > bytes_max {
            return Err(io::Error::new(io::ErrorKind::InvalidData, "the line is too long"));
        }
        Ok(line)
    }

    /// Sends a line.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn write_line(&mut self, line: &str) -> io::Result<()> {
        self.0.write_all(format!("{line}\n").as_bytes())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_go_both_ways_however_long_the_path() {
        let folder = std::env::temp_dir().join(format!("portcullis-{}", std::process::id()));
        let folder = folder.join("x".repeat(200));
        fs::create_dir_all(&folder).unwrap();
        let path = folder.join("a.sock");
        for life in 0..2 {
            let listener = LocalListener::open(&path).unwrap();
            let mode = fs::metadata(&path).unwrap().permissions().mode();
            assert_eq!(mode & 0o777, 0o600);
            let second = Duration::from_secs(5);
            let mut client = LocalStream::connect(&path, second).unwrap();
            client.write_line(&format!("life {life}")).unwrap();
            let mut server = listener.accept(second).unwrap();
            assert_eq!(server.read_line().unwrap(), format!("life {life}"));
            server.write_line("fine").unwrap();
            assert_eq!(client.read_line().unwrap(), "fine");
            client.write_line(&"x".repeat(LINE_BYTES_MAX + 1)).unwrap();
            let error = server.read_line().unwrap_err();
            assert_eq!(error.kind(), io::ErrorKind::InvalidData);
            assert!(listener.accept(second).is_none(), "nobody else");
        }
        fs::remove_dir_all(folder.parent().unwrap()).unwrap();
    }
}
