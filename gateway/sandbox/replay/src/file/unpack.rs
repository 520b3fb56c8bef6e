//! Finds the market data in files and in zip or 7z archives, and decompresses it.
//!
//! The work runs on a thread of its own, a bounded number of chunks ahead of the reader. The thread
//! ends with the file, or when [`Unpacked`] is dropped.

use super::compression::{DECODER_KIB_MAX, decompress, dictionary_too_large};
use super::table_kind::StatedKind;
use anyhow::{Context, anyhow, bail, ensure};
use sevenz_rust2::{ArchiveReader, Password};
use std::fmt;
use std::io::{self, Cursor, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};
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
    /// Size of the file.
    pub(super) bytes: u64,
    /// Position in the file of the bytes that were returned last.
    pub(super) position: Arc<AtomicU64>,
    /// `None` after the last one.
    chunks: Option<Receiver<Chunk>>,
    chunk: Cursor<Vec<u8>>,
}

/// A file, or a member of an archive.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Location {
    path: PathBuf,
    member: Option<String>,
    /// The order book file that belongs to it, if it is one of LOBSTER's message files.
    pub(super) book: Option<Box<Location>>,
    pub(super) kind: Option<StatedKind>,
}

impl Location {
    /// Whether a user means it with this path, file name, or name in an archive.
    pub(super) fn is_named(&self, name: &Path) -> bool {
        let member = self.member.as_ref().map(Path::new);
        self.path.ends_with(name) || member.is_some_and(|member| member.ends_with(name))
    }
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.path.display())?;
        self.member.iter().try_for_each(|member| write!(f, ": {member}"))
    }
}

/// The recordings in these files. There is at least one.
pub(super) fn locate(paths: &[PathBuf]) -> anyhow::Result<Vec<Location>> {
    let mut all = Vec::new();
    for path in paths {
        all.extend(locate_in(path).with_context(|| path.display().to_string())?);
    }
    // A pattern such as `*.csv` also matches the order book files.
    let books: Vec<Location> = all.iter().filter_map(|it| it.book.as_deref().cloned()).collect();
    all.retain(|location| !books.contains(location));
    ensure!(!all.is_empty(), "there is no file to replay");
    Ok(all)
}

fn locate_in(path: &Path) -> anyhow::Result<Vec<Location>> {
    let at = |path: &Path, member: Option<&str>, book: Option<Location>| Location {
        kind: None,
        path: path.into(),
        member: member.map(str::to_owned),
        book: book.map(Box::new),
    };
    let Some(names) = Source::open(path)?.0.members()? else {
        let name = path.file_name().and_then(|name| book_name(name.to_str()?));
        let book = name.map(|name| path.with_file_name(name)).filter(|book| book.exists());
        return Ok(vec![at(path, None, book.map(|book| at(&book, None, None)))]);
    };
    let location = |member: &str| {
        let book = book_name(member).filter(|book| names.contains(book));
        at(path, Some(member), book.map(|book| at(path, Some(&book), None)))
    };
    Ok(choose(&names)?.into_iter().map(location).collect())
}

/// The name of the order book file, if this is that of a message file.
fn book_name(name: &str) -> Option<String> {
    let (before, after) = name.rsplit_once("message").filter(|(_, after)| !after.contains('/'))?;
    Some(format!("{before}orderbook{after}"))
}

pub(super) fn open(location: &Location) -> anyhow::Result<Unpacked> {
    let (source, bytes, position) = Source::open(&location.path)?;
    let member = location.member.clone().unwrap_or_default();
    let (sender, chunks) = sync_channel(CHUNKS_AHEAD_MAX);
    sys::threads::thread::spawn("unpack", move || {
        let end = source.read_with(&member, &mut |stream| send_chunks(stream, &position, &sender));
        let at = position.load(Ordering::Relaxed);
        let located = |error: io::Error| {
            io::Error::new(error.kind(), format!("near byte {at} on disk: {error}"))
        };
        // Fails only if nobody reads any more.
        let _ = sender.send(end.map(|()| (Vec::new(), bytes)).map_err(located));
    });
    let chunks = Some(chunks);
    let chunk = Cursor::default();
    Ok(Unpacked { bytes, position: Arc::default(), chunks, chunk })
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
    Zip(ZipArchive<SeekableFile>),
    SevenZip(Box<ArchiveReader<SeekableFile>>),
}

impl Source {
    /// Also returns the size of the file, and the position in it.
    fn open(path: &Path) -> anyhow::Result<(Self, u64, Arc<AtomicU64>)> {
        let file = Reading::open(path).context("cannot open the file")?;
        let mut head = [0; 6];
        file.read_at(&mut head, 0).context("cannot read the file")?;
        let bytes = file.length()?;
        let position = Arc::new(AtomicU64::new(0));
        let file = SeekableFile { file, bytes, position: position.clone() };
        let unreadable = |kind: &str, error: &dyn std::fmt::Display| {
            anyhow!(
                "offset {bytes}: the {kind} archive is truncated, damaged or encrypted: {error}"
            )
        };
        let source = match head {
            [b'P', b'K', 3, 4, ..] => {
                Self::Zip(ZipArchive::new(file).map_err(|error| unreadable("zip", &error))?)
            }
            [b'7', b'z', 0xBC, 0xAF, 0x27, 0x1C] => {
                let mut archive = ArchiveReader::new_with_memory_limit(
                    file,
                    Password::empty(),
                    DECODER_KIB_MAX as usize,
                )
                .map_err(|error| unreadable("7z", &error))?;
                archive.set_thread_count(1); // More threads would buffer whole blocks.
                Self::SevenZip(Box::new(archive))
            }
            _ => Self::Plain(file),
        };
        Ok((source, bytes, position))
    }

    /// The names of the files in it; `None`: it is not an archive.
    fn members(&self) -> anyhow::Result<Option<Vec<String>>> {
        let mut names: Vec<String> = match self {
            Self::Plain(_) => return Ok(None),
            Self::Zip(archive) => {
                archive.file_names().map(|name| name.map(Into::into)).collect::<Result<_, _>>()?
            }
            Self::SevenZip(archive) => {
                let files = archive.archive().files.iter().filter(|file| !file.is_directory());
                files.map(|file| file.name().to_owned()).collect()
            }
        };
        names.retain(|name| !name.ends_with('/') && !name.starts_with("__MACOSX"));
        Ok(Some(names))
    }

    fn read_with(
        self,
        member: &str,
        read: &mut dyn FnMut(&mut dyn Read) -> io::Result<()>,
    ) -> io::Result<()> {
        match self {
            Self::Plain(mut file) => read(&mut file),
            Self::Zip(mut archive) => read(&mut archive.by_name(member)?),
            Self::SevenZip(mut archive) => {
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
                walked.map_err(|error| match error {
                    sevenz_rust2::Error::MaxMemLimited { .. } => dictionary_too_large(),
                    other @ sevenz_rust2::Error::UnsupportedCompressionMethod(_) => {
                        io::Error::new(io::ErrorKind::Unsupported, other)
                    }
                    other => io::Error::other(other),
                })?;
                result.unwrap_or_else(|| Err(io::ErrorKind::NotFound.into()))
            }
        }
    }
}

/// The members with market data. Vendors add order book files, manifests, symbologies and notes.
fn choose(names: &[String]) -> anyhow::Result<Vec<&str>> {
    let marked = |marks: &[&str]| -> Vec<&str> {
        let has_mark = |name: &&str| {
            let name = name.rsplit('/').next().unwrap_or(name).to_ascii_lowercase();
            marks.iter().any(|mark| name.contains(mark))
        };
        names.iter().map(String::as_str).filter(has_mark).collect()
    };
    let vendors = ["message", ".dbn", "itch", "-v50", ".mbo.", ".mbp-", ".tbbo.", ".trades."];
    let found = [marked(&vendors), marked(&[".csv", ".tsv"])].into_iter().find(|it| !it.is_empty());
    match (found, names) {
        (Some(found), _) => Ok(found),
        (None, []) => bail!("the archive is empty"),
        (None, [only]) => Ok(vec![only]),
        (None, several) => bail!(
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
