//! Decompresses zstd, gzip and xz streams, which it recognises by their first bytes.

use lzma_rust2::XzReader;
use ruzstd::decoding::errors::{FrameDecoderError, ReadFrameHeaderError};
use ruzstd::decoding::{BlockDecodingStrategy, FrameDecoder};
use std::io::{self, BufRead, BufReader, Cursor, Read};

/// For the dictionary of xz or 7z, and 1 MiB for its decoder. The highest preset of 7-Zip has 256 MiB.
pub(super) const DECODER_KIB_MAX: u32 = 257 << 10;

/// The decompressed bytes of `stream`, or its own bytes if it is not compressed.
pub(super) fn decompress<'a>(mut stream: impl Read + 'a) -> io::Result<Box<dyn Read + 'a>> {
    let mut head = Vec::new();
    stream.by_ref().take(6).read_to_end(&mut head)?;
    let whole = BufReader::with_capacity(64 * 1024, Cursor::new(head.clone()).chain(stream));
    Ok(match head[..] {
        [0x28, 0xB5, 0x2F, 0xFD, ..] | [0x50..=0x5F, 0x2A, 0x4D, 0x18, ..] => {
            Box::new(Zstd { stream: whole, frame: FrameDecoder::new(), is_in_frame: false })
        }
        [0x1F, 0x8B, ..] => Box::new(flate2::bufread::MultiGzDecoder::new(whole)),
        [0xFD, b'7', b'z', b'X', b'Z', 0] => {
            Box::new(Xz(XzReader::new_mem_limit(whole, true, DECODER_KIB_MAX)))
        }
        _ => Box::new(whole),
    })
}

pub(super) fn dictionary_too_large() -> io::Error {
    io::Error::new(
        io::ErrorKind::Unsupported,
        "its dictionary exceeds 256 MiB; decompress the file first",
    )
}

/// Says what the library's memory limit means.
struct Xz<R: Read>(XzReader<R>);

impl<R: Read> Read for Xz<R> {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        self.0.read(bytes).map_err(|error| match error.kind() {
            io::ErrorKind::OutOfMemory => dictionary_too_large(),
            _ => error,
        })
    }
}

/// All frames of a zstd stream. The library's own reader stops after one, and checks no checksum.
struct Zstd<R> {
    stream: R,
    frame: FrameDecoder,
    is_in_frame: bool,
}

impl<R: BufRead> Zstd<R> {
    fn begin_frame(&mut self) -> io::Result<()> {
        match self.frame.reset(&mut self.stream) {
            Ok(()) => self.is_in_frame = true,
            Err(FrameDecoderError::ReadFrameHeaderError(ReadFrameHeaderError::SkipFrame {
                length,
                ..
            })) => {
                let mut skipped = self.stream.by_ref().take(length.into());
                if io::copy(&mut skipped, &mut io::sink())? < length.into() {
                    return Err(io::ErrorKind::UnexpectedEof.into());
                }
            }
            Err(error) => return Err(damaged(error)),
        }
        Ok(())
    }
}

impl<R: BufRead> Read for Zstd<R> {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        loop {
            if !self.is_in_frame {
                if self.stream.fill_buf()?.is_empty() {
                    return Ok(0);
                }
                self.begin_frame()?;
            } else if self.frame.can_collect() > 0 {
                return self.frame.read(bytes);
            } else if self.frame.is_finished() {
                let stored = self.frame.get_checksum_from_data();
                if stored.is_some() && stored != self.frame.get_calculated_checksum() {
                    return Err(damaged("wrong checksum"));
                }
                self.is_in_frame = false;
            } else {
                let one = BlockDecodingStrategy::UptoBlocks(1);
                self.frame.decode_blocks(&mut self.stream, one).map_err(damaged)?;
            }
        }
    }
}

fn damaged(cause: impl std::fmt::Display) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("zstd: {cause}"))
}
