//! The text of a file: its encoding, its line ends and the quotes of its cells.

use super::Fault;
use anyhow::{Context, ensure};
pub(super) use encoding_rs::Encoding;

/// The encoding with a label of the WHATWG Encoding Standard.
pub(super) fn encoding_named(name: &str) -> anyhow::Result<&'static Encoding> {
    Encoding::for_label_no_replacement(name.as_bytes()).with_context(|| {
        format!("encoding={name} is unknown; use a name such as utf-8, utf-16le or windows-1252")
    })
}

/// The text with line feeds alone. A byte order mark overrules `encoding`, whose default is UTF-8.
/// What cannot be decoded becomes U+FFFD, which is harmless in a column that is ignored, and rejected
/// in any other.
pub(super) fn decode(file: &[u8], encoding: Option<&'static Encoding>) -> anyhow::Result<String> {
    let (text, used, _) = encoding.unwrap_or(encoding_rs::UTF_8).decode(file);
    // UTF-8 is valid in most other encodings, so the mistake would garble names without an error.
    let is_other = used != encoding_rs::UTF_8 && used.is_ascii_compatible();
    let is_mislabelled = is_other && !file.is_ascii() && str::from_utf8(file).is_ok();
    ensure!(
        !is_mislabelled,
        "the file is UTF-8; leave out `encoding`. If it is not, save it as UTF-8"
    );
    ensure!(
        !text.contains('\0'),
        "the file is not text; save it as CSV, or add encoding=utf-16le if it is that"
    );
    Ok(text.replace("\r\n", "\n").replace('\r', "\n"))
}

/// The first and last line of each quoted cell that has several. The CSV reader accepts any quotes,
/// and would take the rows after a stray one for a cell.
///
/// # Errors
/// A quoted cell does not end, or text follows its end. That is allowed in a title above `header`.
pub(super) fn check_quotes(
    text: &str,
    separator: u8,
    header: usize,
) -> Result<Vec<(usize, usize)>, Fault> {
    let mut rest = text.as_bytes();
    let mut line = 1;
    let mut long_cells = Vec::new();
    while !rest.is_empty() {
        let first = line;
        let is_quoted = rest[0] == b'"';
        let fault = |cause: String| {
            Fault::at(
                first,
                format!("{cause}; quote the whole cell, and write a quote in it as \"\""),
            )
        };
        while let [b'"', inside @ ..] = rest {
            let end = inside.iter().position(|byte| *byte == b'"');
            let end = end.ok_or_else(|| fault("a quote is never closed".into()))?;
            line += inside[..end].iter().filter(|byte| **byte == b'\n').count();
            rest = &inside[end + 1..];
        }
        let end = rest.iter().position(|byte| [separator, b'\n'].contains(byte));
        let (tail, after) = rest.split_at(end.unwrap_or(rest.len()));
        if is_quoted && !tail.trim_ascii().is_empty() && line >= header {
            return Err(fault(format!("a quote is closed within a cell of line {line}")));
        }
        long_cells.extend((line > first).then_some((first, line)));
        line += usize::from(after.first() == Some(&b'\n'));
        rest = after.get(1..).unwrap_or_default();
    }
    Ok(long_cells)
}
