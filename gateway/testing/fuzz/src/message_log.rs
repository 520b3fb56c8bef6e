//! What the message log makes of received bytes.

use acceptors::message_log::lines::{Printer, split};

/// No byte is lost, a line is printable, and a password is masked wherever the bytes are cut.
pub fn lines(data: &[u8]) {
    assert_eq!(split(data).flat_map(|(piece, _)| piece).copied().collect::<Vec<u8>>(), data);
    let printed = |password: &[u8], piece: usize| {
        let (before, after) = data.split_at(data.len() / 2);
        let (mut printer, mut line) = (Printer::default(), String::new());
        [before, b"554=", password, b"\x01", after]
            .concat()
            .chunks(piece)
            .for_each(|bytes| printer.print(bytes, &mut line));
        line
    };
    let line = printed(b"password", usize::MAX);
    assert!(line.bytes().all(|byte| matches!(byte, b' '..=b'~')), "{line}");
    assert_eq!(line, printed(b"an|other", 1 + data.len() % 7));
}
