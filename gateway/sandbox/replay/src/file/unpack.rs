//! Reads a file, or the market data in a zip or 7z archive, and decompresses it.
//!
//! The work runs on a thread of its own, a bounded number of chunks ahead of the reader. The thread
//! ends with the file, or when [`Unpacked`] is dropped.

use super::compression::decompress;
use anyhow::{Context, anyhow, bail};
use sevenz_rust2::{ArchiveReader, Password};
use std::io::{self, Cursor, Read, Seek, SeekFrom};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use sys::fs::reading::Reading;
use zip::ZipArchive;

const CHUNK_BYTES: u64 = 64 * 1024;
const CHUNKS_AHEAD_MAX: usize = 32;

/// Decompressed bytes, and the position in the file after them. No bytes: the end.
type Chunk = io::Result<(Vec<u8>, u64)>;

/// The decompressed bytes of a file.
pub(super) struct Unpacked {
    /// Name of the member, if the file is an archive.
    pub(super) member: Option<String>,
    /// Size of the file.
    pub(super) bytes: u64,
    /// Position in the file of the bytes that were returned last.
    pub(super) position: Arc<AtomicU64>,
    /// `None` after the last one.
    chunks: Option<Receiver<Chunk>>,
    chunk: Cursor<Vec<u8>>,
}

pub(super) fn open(path: &Path) -> anyhow::Result<Unpacked> {
    let file = Reading::open(path).context("cannot open the file")?;
    let mut head = [0; 6];
    file.read_at(&mut head, 0).context("cannot read the file")?;
    let (bytes, position) = (file.length()?, Arc::new(AtomicU64::new(0)));
    let source = Source::new(SeekableFile { file, bytes, position: position.clone() }, head)?;
    let member = source.member().map(str::to_owned);
    let (sender, chunks) = sync_channel(CHUNKS_AHEAD_MAX);
    sys::threads::thread::spawn("unpack", move || {
        let end = source.read_with(&mut |stream| send_chunks(stream, &position, &sender));
        let at = position.load(Ordering::Relaxed);
        let located = |error| io::Error::other(format!("near byte {at} on disk: {error}"));
        // Fails only if nobody reads any more.
        let _ = sender.send(end.map(|()| (Vec::new(), bytes)).map_err(located));
    });
    let (chunks, chunk) = (Some(chunks), Cursor::default());
    Ok(Unpacked { member, bytes, position: Arc::default(), chunks, chunk })
}

impl Read for Unpacked {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        let is_used_up = self.chunk.position() == self.chunk.get_ref().len() as u64;
        if is_used_up && let Some(chunks) = &self.chunks {
            let next = chunks.recv().map_err(|_| io::Error::other("decompression has stopped"));
            let (chunk, position) = next??;
            if chunk.is_empty() {
                self.chunks = None;
            }
            self.position.store(position, Ordering::Relaxed);
            self.chunk = Cursor::new(chunk);
        }
        self.chunk.read(bytes)
    }
}

fn send_chunks(
    stream: &mut dyn Read,
    position: &AtomicU64,
    chunks: &SyncSender<Chunk>,
) -> io::Result<()> {
    let mut stream = decompress(stream)?;
    loop {
        let mut chunk = Vec::with_capacity(CHUNK_BYTES as usize);
        let read = stream.by_ref().take(CHUNK_BYTES).read_to_end(&mut chunk);
        // The bytes before an error are sent too, so that its offset is exact.
        let is_over =
            chunk.is_empty() || chunks.send(Ok((chunk, position.load(Ordering::Relaxed)))).is_err();
        if is_over || read.is_err() {
            return read.map(drop);
        }
    }
}

enum Source {
    Plain(SeekableFile),
    Zip(ZipArchive<SeekableFile>, String),
    SevenZip(Box<ArchiveReader<SeekableFile>>, String),
}

impl Source {
    fn new(file: SeekableFile, head: [u8; 6]) -> anyhow::Result<Self> {
        let bytes = file.bytes;
        let unreadable = |kind: &str, error: &dyn std::fmt::Display| {
            anyhow!(
                "offset {bytes}: the {kind} archive is truncated, damaged or encrypted: {error}"
            )
        };
        Ok(match head {
            [b'P', b'K', 3, 4, ..] => {
                let archive = ZipArchive::new(file).map_err(|error| unreadable("zip", &error))?;
                let names = archive.file_names().collect::<Result<Vec<_>, _>>()?;
                let member = choose(names.iter().map(AsRef::as_ref))?;
                Self::Zip(archive, member)
            }
            [b'7', b'z', 0xBC, 0xAF, 0x27, 0x1C] => {
                let mut archive = ArchiveReader::new(file, Password::empty())
                    .map_err(|error| unreadable("7z", &error))?;
                archive.set_thread_count(1); // More threads would buffer whole blocks.
                let files = archive.archive().files.iter().filter(|file| !file.is_directory());
                let member = choose(files.map(|file| file.name()))?;
                Self::SevenZip(Box::new(archive), member)
            }
            _ => Self::Plain(file),
        })
    }

    fn member(&self) -> Option<&str> {
        match self {
            Self::Plain(_) => None,
            Self::Zip(_, member) | Self::SevenZip(_, member) => Some(member),
        }
    }

    fn read_with(self, read: &mut dyn FnMut(&mut dyn Read) -> io::Result<()>) -> io::Result<()> {
        match self {
            Self::Plain(mut file) => read(&mut file),
            Self::Zip(mut archive, member) => read(&mut archive.by_name(&member)?),
            Self::SevenZip(mut archive, member) => {
                let mut result = None;
                let walked = archive.for_each_entries(|entry, stream| {
                    if result.is_none() && entry.name() == member {
                        result = Some(read(stream));
                    } else if result.is_none() {
                        // The members of a solid archive share one stream.
                        io::copy(stream, &mut io::sink())?;
                    }
                    Ok(result.is_none())
                });
                walked.map_err(io::Error::other)?;
                result.unwrap_or_else(|| Err(io::ErrorKind::NotFound.into()))
            }
        }
    }
}

/// The member with the market data. Vendors add order book files, manifests and notes.
fn choose<'a>(names: impl Iterator<Item = &'a str>) -> anyhow::Result<String> {
    let files: Vec<&str> =
        names.filter(|name| !name.ends_with('/') && !name.starts_with("__MACOSX")).collect();
    let is_data = |name: &&str| {
        let name = name.rsplit('/').next().unwrap_or(name).to_ascii_lowercase();
        ["message", ".dbn", "itch", "-v50"].iter().any(|mark| name.contains(mark))
    };
    let data: Vec<&str> = files.iter().copied().filter(is_data).collect();
    match if data.is_empty() { &files[..] } else { &data[..] } {
        [] => bail!("the archive is empty"),
        [only] => Ok((*only).to_owned()),
        several => bail!(
            "the archive has {} files to choose from; extract one of them: {}",
            several.len(),
            several[..several.len().min(8)].join(", ")
        ),
    }
}

/// A file whose position another thread can see.
struct SeekableFile {
    file: Reading,
    bytes: u64,
    position: Arc<AtomicU64>,
}

impl Read for SeekableFile {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        let count = self.file.read_at(bytes, self.position.load(Ordering::Relaxed))?;
        self.position.fetch_add(count as u64, Ordering::Relaxed);
        Ok(count)
    }
}

impl Seek for SeekableFile {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        let position = match to {
            SeekFrom::Start(position) => Some(position),
            SeekFrom::End(by) => self.bytes.checked_add_signed(by),
            SeekFrom::Current(by) => self.position.load(Ordering::Relaxed).checked_add_signed(by),
        };
        let position = position.ok_or(io::ErrorKind::InvalidInput)?;
        self.position.store(position, Ordering::Relaxed);
        Ok(position)
    }
}
