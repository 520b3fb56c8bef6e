//! The JSON of a response, of which a large part may be shared with other responses.
//!
//! A shared part is compressed once, by the first client that accepts gzip. Nothing else is
//! compressed: that would cost each request more than building its response does.

use super::long::{BYTES_PER_WEIGHT, ROWS_MAX, in_background};
use crate::json::TimeUnit;
use axum::body::Bytes;
use axum::http::HeaderMap;
use axum::http::header::ACCEPT_ENCODING;
use flate2::write::DeflateEncoder;
use flate2::{Compression, Crc};
use hyper::body::{Frame, SizeHint};
use serde::Serialize;
use std::convert::Infallible;
use std::io::Write;
use std::pin::Pin;
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll};

/// A shorter response fits the first flight of a connection.
const COMPRESSED_BYTES_MIN: usize = 14 << 10;
/// RFC 1952, 2.3: deflate, without a name, a time or an operating system.
const GZIP_HEADER: [u8; 10] = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 255];

/// See the top of this file.
#[derive(Default)]
pub(crate) struct Body {
    own: String,
    /// It follows `own`.
    shared: Option<Arc<Shared>>,
}

/// The end of many responses.
#[derive(Default)]
pub(super) struct Shared {
    pub(super) text: String,
    compressed: OnceLock<Compressed>,
}

struct Compressed {
    /// They refer to nothing before them, and the last one is final.
    blocks: Vec<u8>,
    crc: Crc,
}

/// The body of an HTTP response, so that a shared part need not be copied.
#[derive(Default)]
pub(crate) struct Pieces {
    first: Bytes,
    pub(crate) last: Bytes,
}

impl From<Bytes> for Pieces {
    fn from(last: Bytes) -> Self {
        Self { first: Bytes::new(), last }
    }
}

impl Pieces {
    pub(crate) const fn len(&self) -> usize {
        self.first.len() + self.last.len()
    }
}

impl hyper::body::Body for Pieces {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        self: Pin<&mut Self>,
        _: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        let Self { first, last } = self.get_mut();
        let next = [first, last].into_iter().find(|piece| !piece.is_empty());
        Poll::Ready(next.map(|piece| Ok(Frame::data(std::mem::take(piece)))))
    }

    fn is_end_stream(&self) -> bool {
        self.len() == 0
    }

    fn size_hint(&self) -> SizeHint {
        SizeHint::with_exact(self.len() as u64)
    }
}

/// A response with the schema of `T`.
pub(crate) enum MaybeKept<T> {
    Built(T),
    /// It is encoded already.
    Kept(Body),
    /// It is built and encoded in the background.
    Long(Box<dyn FnOnce() -> T + Send>),
}

impl<T> MaybeKept<T> {
    /// `build` must take no lock.
    pub(super) fn of_rows(count: usize, build: impl FnOnce() -> T + Send + 'static) -> Self {
        if count > ROWS_MAX { Self::Long(Box::new(build)) } else { Self::Built(build()) }
    }
}

impl<T> From<T> for MaybeKept<T> {
    fn from(response: T) -> Self {
        Self::Built(response)
    }
}

impl<T: Serialize> MaybeKept<T> {
    pub(super) fn into_body(self, unit: TimeUnit) -> Body {
        match self {
            Self::Built(response) => unit.encode(&response).into(),
            Self::Kept(body) => body,
            Self::Long(build) => in_background(|| unit.encode(&build())).into(),
        }
    }
}

impl From<String> for Body {
    fn from(own: String) -> Self {
        Self { own, shared: None }
    }
}

impl Body {
    pub(super) fn ending_with(own: String, shared: Arc<Shared>) -> Self {
        Self { own, shared: Some(shared) }
    }

    pub(super) fn len(&self) -> usize {
        self.own.len() + self.shared.as_ref().map_or(0, |shared| shared.text.len())
    }

    /// Whether a worker must not copy or compress it.
    pub(crate) fn is_long(&self) -> bool {
        self.len() > 2 * BYTES_PER_WEIGHT
    }

    pub(crate) fn into_text(self) -> String {
        match self.shared {
            Some(shared) => self.own + &shared.text,
            None => self.own,
        }
    }

    pub(super) fn into_pieces(self) -> Pieces {
        match self.shared {
            Some(shared) => {
                Pieces { first: self.own.into(), last: Bytes::from_owner(SharedBytes(shared)) }
            }
            None => Bytes::from(self.own).into(),
        }
    }

    /// Whether [`Self::into_gzip`] is worth its cost.
    pub(super) fn is_compressible(&self) -> bool {
        self.shared.as_ref().is_some_and(|shared| shared.text.len() >= COMPRESSED_BYTES_MIN)
    }

    /// One member of gzip, because some clients read no second one.
    pub(super) fn into_gzip(self) -> Bytes {
        let is_new = self.shared.as_ref().is_some_and(|shared| shared.compressed.get().is_none());
        if is_new && self.is_long() { in_background(|| self.compress()) } else { self.compress() }
    }

    fn compress(self) -> Bytes {
        let shared = self.shared.unwrap_or_default();
        let end = shared.compressed.get_or_init(|| Compressed::of(&shared.text));
        let mut gzip = GZIP_HEADER.to_vec();
        if !self.own.is_empty() {
            let mut encoder = encoder_after(&self.own);
            // A flush ends at a byte, with a block that is not final.
            encoder.flush().expect("it writes to memory");
            gzip.extend_from_slice(encoder.get_ref());
        }
        let mut crc = crc_of(&self.own);
        crc.combine(&end.crc);
        gzip.reserve_exact(end.blocks.len() + 2 * size_of::<u32>());
        gzip.extend_from_slice(&end.blocks);
        gzip.extend(crc.sum().to_le_bytes());
        gzip.extend(crc.amount().to_le_bytes());
        gzip.into()
    }
}

impl Shared {
    pub(super) const fn new(text: String) -> Self {
        Self { text, compressed: OnceLock::new() }
    }
}

struct SharedBytes(Arc<Shared>);

impl AsRef<[u8]> for SharedBytes {
    fn as_ref(&self) -> &[u8] {
        self.0.text.as_bytes()
    }
}

impl Compressed {
    fn of(text: &str) -> Self {
        Self {
            blocks: encoder_after(text).finish().expect("it writes to memory"),
            crc: crc_of(text),
        }
    }
}

fn encoder_after(text: &str) -> DeflateEncoder<Vec<u8>> {
    let mut encoder = DeflateEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(text.as_bytes()).expect("it writes to memory");
    encoder
}

fn crc_of(text: &str) -> Crc {
    let mut crc = Crc::new();
    crc.update(text.as_bytes());
    crc
}

/// Whether a request names gzip among its encodings, without the weight 0.
pub(super) fn accepts_gzip(headers: &HeaderMap) -> bool {
    let lines = headers.get_all(ACCEPT_ENCODING).iter().filter_map(|line| line.to_str().ok());
    lines.flat_map(|line| line.split(',')).any(|coding| {
        let (name, weight) = coding.split_once(';').unwrap_or((coding, ""));
        let is_refused = weight.split_once('=').is_some_and(|(_, q)| q.trim().parse() == Ok(0.0));
        name.trim().eq_ignore_ascii_case("gzip") && !is_refused
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Read;

    #[test]
    fn gzip_has_the_own_part_and_the_shared_one_in_one_member() {
        let text = String::from_iter((0..20_000).map(|number| format!("{{\"price\":{number}}},")));
        let shared = Arc::new(Shared::new(text.clone()));
        for own in ["", "1,2,3,", "{\"serverTime\":4,"] {
            let gzip = Body::ending_with(own.into(), Arc::clone(&shared)).into_gzip();
            assert!(gzip.len() < text.len() * 2 / 3);
            let mut read = String::new();
            flate2::read::GzDecoder::new(&gzip[..]).read_to_string(&mut read).unwrap();
            assert_eq!(read, format!("{own}{text}"));
        }
        assert!(!Body::from(text).is_compressible());
    }

    #[test]
    fn a_client_must_ask_for_gzip() {
        let accepts = |line: &str| {
            accepts_gzip(&HeaderMap::from_iter([(ACCEPT_ENCODING, line.parse().unwrap())]))
        };
        for line in ["gzip", "GZip", "br, gzip, deflate", "br;q=1.0, gzip;q=0.8"] {
            assert!(accepts(line), "{line}");
        }
        for line in ["", "identity", "br", "gzip;q=0", "br, gzip ; q=0.000", "x-gzipped"] {
            assert!(!accepts(line), "{line}");
        }
    }
}
