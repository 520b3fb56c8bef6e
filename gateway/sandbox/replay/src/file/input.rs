//! Buffers a stream for the readers, which look at a whole record before they consume it.

use anyhow::{Context, ensure};
use encoding_rs_io::DecodeReaderBytesBuilder;
use std::io::{ErrorKind, Read};

/// The buffer grows beyond this only for the metadata of DBN.
const BUFFER_BYTES: usize = 64 * 1024;

/// Decompressed bytes of a file.
pub(super) struct Input {
    stream: Box<dyn Read + Send>,
    buffer: Vec<u8>,
    /// The bytes from `start` to `end` are read and not consumed.
    start: usize,
    end: usize,
    offset: u64,
}

impl Input {
    /// Text with a byte order mark of UTF-16 becomes UTF-8. Any other bytes stay as they are.
    pub(super) fn new(stream: impl Read + Send + 'static) -> Self {
        Self {
            stream: Box::new(DecodeReaderBytesBuilder::new().utf8_passthru(true).build(stream)),
            buffer: vec![0; BUFFER_BYTES],
            start: 0,
            end: 0,
            offset: 0,
        }
    }

    /// Offset of the first byte that is not consumed.
    pub(super) fn offset(&self) -> u64 {
        self.offset
    }

    /// The next `count` bytes, or fewer at the end of the stream.
    pub(super) fn peek(&mut self, count: usize) -> anyhow::Result<&[u8]> {
        while self.end - self.start < count && self.fill()? {}
        Ok(&self.buffer[self.start..self.end.min(self.start + count)])
    }

    /// Exactly the next `count` bytes, which belong to `subject`.
    pub(super) fn need(&mut self, count: usize, subject: &str) -> anyhow::Result<&[u8]> {
        let bytes = self.peek(count)?;
        let have = bytes.len();
        ensure!(have == count, "the file is truncated: {subject} has {have} of {count} bytes");
        Ok(bytes)
    }

    /// Skips bytes that have been looked at.
    pub(super) fn consume(&mut self, count: usize) {
        self.start += count;
        self.offset += count as u64;
    }

    /// `false`: the stream has ended.
    fn fill(&mut self) -> anyhow::Result<bool> {
        self.buffer.copy_within(self.start..self.end, 0);
        self.end -= self.start;
        self.start = 0;
        if self.end == self.buffer.len() {
            self.buffer.resize(2 * self.end, 0);
        }
        let count = match self.stream.read(&mut self.buffer[self.end..]) {
            Err(error) if error.kind() == ErrorKind::Unsupported => return Err(error.into()),
            read => read.context("the file is truncated or damaged")?,
        };
        self.end += count;
        Ok(count > 0)
    }
}
