//! The venue's messages and their fields in FIX 4.4. Fields that it only ignores are left out.
//!
//! Notation: `11!` is a required tag, and `453 [ 448! 447 ]` a group with the tags of an entry.

use Port::{Both, MarketData, Orders};
use Sender::{Client, Either, Venue};

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Port {
    Orders,
    MarketData,
    Both,
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Sender {
    Client,
    Venue,
    Either,
}

pub(crate) struct Message {
    pub(crate) msg_type: &'static str,
    pub(crate) sender: Sender,
    pub(super) port: Port,
    tags: &'static [&'static str],
}

/// A field of a message, or a group if it has an `entry`.
#[derive(Clone)]
pub(crate) struct Member {
    pub(crate) tag: u16,
    pub(super) required: bool,
    pub(super) entry: Vec<Self>,
}

const PARTIES: &str = "453 [ 448! 447 452 ]";
/// The parties and the other regulatory fields of an order.
const REGULATORY: &str = "453 [ 448! 447 452 2376 ] 2593 [ 2594! 2595 ] 1724 1815 1816 2404 \
                          204 582 1028 1031 8015";
const INSTRUMENT: &str = "55 48 22";
/// Optional attributes of an order in D, E and G.
const ATTRIBUTES: &str = "48 22 44 99 211 836 59 126 432 111 110 18 1 528 77 15 526 583 \
                          386 [ 336! ] 47 1094 1107 5018 5019";
const QUOTE: &str = "55 48 22 132 133 134 135 40 15";
const BOOK_ENTRY: &str = "270 271 272 273 277 286 37 346";

pub(crate) const MESSAGES: &[Message] = &[
    message("0", Either, Both, &["112"]),
    message("1", Either, Both, &["112!"]),
    message("2", Either, Both, &["7! 16!"]),
    message("3", Either, Both, &["45! 371 372 373 58"]),
    message("4", Either, Both, &["36! 123"]),
    message("5", Either, Both, &["58"]),
    message("A", Either, Both, &["98! 108! 141 789 553 554 95 96 5023 5026 8013"]),
    message("j", Either, Both, &["372! 380! 45 379 58"]),
    // Orders and lists.
    message("D", Client, Orders, &["11! 55! 54! 60! 40! 38 152", ATTRIBUTES, "66", REGULATORY]),
    message("F", Client, Orders, &["11! 41! 55! 54! 60! 37 48 22 38"]),
    message("G", Client, Orders, &["11! 41! 55! 54! 60! 38! 40! 37", ATTRIBUTES, "66", REGULATORY]),
    message("H", Client, Orders, &["11! 55! 54! 37 48 22 790"]),
    message("AF", Client, Orders, &["584! 585!", INSTRUMENT, "54 1", PARTIES]),
    message("q", Client, Orders, &["11! 60! 530!", INSTRUMENT, "54 5020 5021"]),
    message(
        "E",
        Client,
        Orders,
        &[
            "66! 394! 68! 1385 433 893",
            "73! [ 11! 67! 55 54! 60 40 38 152",
            ATTRIBUTES,
            REGULATORY,
            "]",
        ],
    ),
    message("K", Client, Orders, &["66! 60!"]),
    message("M", Client, Orders, &["66!"]),
    message(
        "8",
        Venue,
        Orders,
        &[
            "37! 17! 150! 39! 55! 54! 151! 14! 6! 60! 11 41 1 38 152 40 44 59 99 211 836 111 110",
            "126 18 77 528 66 526 583 48 22 636 32 31 19 527 851 12 13 479 378 58 103 584 790 912",
            REGULATORY,
            "1107 5018 5022",
        ],
    ),
    message("9", Venue, Orders, &["37! 11! 41! 39! 60! 434! 102! 58 5022"]),
    message("r", Venue, Orders, &["11! 37! 530! 531! 533! 60! 532 55 54 58 5020 5021 5022"]),
    message(
        "N",
        Venue,
        Orders,
        &["66! 429! 82! 431! 83! 68! 444 60 893", "73! [ 11! 14! 39! 151! 84! 6! ]"],
    ),
    // Quotes.
    message(
        "i",
        Client,
        Orders,
        &[
            "117! 301 293 294 18 5018 5019 1",
            REGULATORY,
            "296! [ 302! 304! 893 295! [ 299!",
            QUOTE,
            "] ]",
        ],
    ),
    message("S", Client, Orders, &["117! 1166 301", QUOTE, "18 5018 5019 1", REGULATORY]),
    message("Z", Client, Orders, &["117! 1166 298! 301 295 [ 55! 48 22 ]"]),
    message(
        "b",
        Venue,
        Orders,
        &["297! 117 1166 300 58", "296 [ 302! 304 893 295 [ 299! 55 134 135 ] ] 5022"],
    ),
    message("AI", Venue, Orders, &["117! 1166 297 58 55 134 135 5022"]),
    // Accounts.
    message("AN", Client, Orders, &["710! 724! 1! 581! 715! 60! 263", INSTRUMENT]),
    message("AO", Venue, Orders, &["721! 728! 729! 1! 581! 710 727 58 5022"]),
    message(
        "AP",
        Venue,
        Orders,
        &[
            "721! 728! 715! 1! 581! 730! 731! 734! 710 724 727 325 55",
            "702 [ 703! 704 705 ] 753 [ 707! 708 ] 5022 5027 5028",
        ],
    ),
    message(
        "AD",
        Client,
        Orders,
        &["568! 569! 263", INSTRUMENT, "54 11 37 17 580 [ 75! 60 ] 1", PARTIES],
    ),
    message(
        "AE",
        Venue,
        Orders,
        &[
            "571! 570! 32! 31! 75! 60! 568 912 325 487 150 17 527 55",
            "552! [ 54! 37! 11 1 12 13 479 ] 5022",
        ],
    ),
    message("AQ", Venue, Orders, &["568! 569! 749! 750! 55! 58 5022"]),
    message("BB", Client, Orders, &["909 1 263"]),
    message("BA", Venue, Orders, &["908! 910! 909 912 1 15 899 922 58 5022 5029 5030"]),
    message("BG", Venue, Orders, &["909! 945! 1 58 5022"]),
    // Instruments.
    message("x", Client, Both, &["320! 559!", INSTRUMENT, "263 5031"]),
    message("y", Venue, Both, &["320! 322! 560! 393 893 146 [ 55! 15 561 562 58 ] 5022"]),
    message("c", Client, Orders, &["320! 321!", INSTRUMENT, "5031"]),
    message("d", Venue, Orders, &["320! 322! 323! 55 15 561 562 58 5022"]),
    message("e", Client, Both, &["324! 263!", INSTRUMENT]),
    message("f", Venue, Both, &["324 55 625 325 326 58 5022"]),
    message("g", Client, Both, &["335! 263! 336"]),
    message("h", Venue, Both, &["336! 340! 335 625 325 567 58 5022"]),
    // Market data.
    message("V", Client, MarketData, &["262! 263! 264! 267! [ 269! ] 146! [ 55! 48 ] 265 266 547"]),
    message("W", Venue, MarketData, &["262 55 268! [ 269!", BOOK_ENTRY, "] 5022 5025 5024"]),
    message("X", Venue, MarketData, &["262 268! [ 279! 269 278 55", BOOK_ENTRY, "] 5022 5025"]),
    message("Y", Venue, MarketData, &["262! 281 58"]),
    message("B", Venue, MarketData, &["148! 33! [ 58! ] 42 61"]),
];

const fn message(
    msg_type: &'static str,
    sender: Sender,
    port: Port,
    tags: &'static [&'static str],
) -> Message {
    Message { msg_type, sender, port, tags }
}

impl Message {
    pub(crate) fn members(&self) -> anyhow::Result<Vec<Member>> {
        let mut arguments = self.tags.iter().flat_map(|part| part.split_whitespace()).peekable();
        parse(&mut arguments)
    }

    pub(super) fn is_session_level(&self) -> bool {
        matches!(self.msg_type.as_bytes(), [b'0'..=b'5' | b'A'])
    }

    /// Whether it is among these MsgTypes, which are separated by spaces.
    pub(super) fn is_among(&self, msg_types: &str) -> bool {
        msg_types.split(' ').any(|msg_type| msg_type == self.msg_type)
    }
}

/// Reads one level, up to its `]`.
fn parse<'a>(
    arguments: &mut std::iter::Peekable<impl Iterator<Item = &'a str>>,
) -> anyhow::Result<Vec<Member>> {
    let mut members = Vec::new();
    while let Some(word) = arguments.next().filter(|word| *word != "]") {
        let entry =
            if arguments.next_if_eq(&"[").is_some() { parse(arguments)? } else { Vec::new() };
        let tag = word.trim_end_matches('!').parse()?;
        members.push(Member { tag, required: word.ends_with('!'), entry });
    }
    Ok(members)
}

/// These members and those of their groups, at any depth.
pub(crate) fn flatten(members: &[Member]) -> Vec<&Member> {
    members.iter().flat_map(|member| [vec![member], flatten(&member.entry)].concat()).collect()
}
