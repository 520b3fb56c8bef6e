//! Writes small files in the vendors' formats. The process tests of the sandbox use this file, too.
#![allow(dead_code, reason = "each user needs a part")]

/// 2024-01-02T00:00:00Z
pub(crate) const DAY_START_NS: u64 = 1_704_153_600_000_000_000;

/// A DBN file in which instrument 1 is ESH4 and 2 is `ES H4-M4`.
///
/// A line is a matching event, one millisecond after the one before. Its records are separated by
/// commas: `[#INSTRUMENT] ACTION [SIDE ID QTY PRICE]`.
pub(crate) fn dbn(version: u8, schema: u16, script: &str) -> Vec<u8> {
    let mut file = dbn_header(version, schema);
    for (at, line) in script.lines().map(str::trim).filter(|line| !line.is_empty()).enumerate() {
        let (time_ns, records) = (DAY_START_NS + at as u64 * 1_000_000, line.split(',').count());
        for (at, record) in line.split(',').enumerate() {
            let mut words = record.split_whitespace().peekable();
            let instrument = words.next_if(|word| word.starts_with('#')).map_or("1", |it| &it[1..]);
            let [action, side, id, qty, price] =
                ["", "N", "0", "0", "0"].map(|default| words.next().unwrap_or(default));
            file.extend([14, 160, 1, 0]);
            file.extend(instrument.parse::<u32>().expect("a number").to_le_bytes());
            file.extend(time_ns.to_le_bytes());
            file.extend(id.parse::<u64>().expect("an id").to_le_bytes());
            let price = price.parse::<f64>().expect("a price") * 1e9;
            file.extend((price.round() as i64).to_le_bytes());
            file.extend(qty.parse::<u32>().expect("a quantity").to_le_bytes());
            let flags = if at + 1 == records { 128 } else { 0 };
            file.extend([flags, 0, action.as_bytes()[0], side.as_bytes()[0]]);
            file.extend(time_ns.to_le_bytes());
            file.extend([0; 8]);
        }
    }
    file
}

fn dbn_header(version: u8, schema: u16) -> Vec<u8> {
    let symbol_bytes = if version == 1 { 22 } else { 71 };
    let mut body = padded("GLBX.MDP3", 16, 0);
    body.extend(schema.to_le_bytes());
    body.extend([DAY_START_NS, u64::MAX, 0].into_iter().flat_map(u64::to_le_bytes));
    match version {
        1 => body.extend([&[0xFF; 8][..], &[1, 0, 0], &[0; 47]].concat()),
        _ => body.extend([&[1, 0, 0, 71, 0][..], &[0; 53]].concat()),
    }
    // No schema definition and no lists of symbols, but two mappings.
    body.extend([0, 0, 0, 0, 2].into_iter().flat_map(u32::to_le_bytes));
    for (symbol, id) in [("ESH4", "1"), ("ES H4-M4", "2")] {
        body.extend(padded(symbol, symbol_bytes, 0));
        body.extend([1, 20_240_102, 20_240_103].into_iter().flat_map(u32::to_le_bytes));
        body.extend(padded(id, symbol_bytes, 0));
    }
    if version == 3 {
        body.resize(body.len().next_multiple_of(8), 0);
    }
    [b"DBN", &[version][..], &(body.len() as u32).to_le_bytes(), &body].concat()
}

/// An ITCH 5.0 message, with its length.
pub(crate) fn itch(kind: u8, locate: u16, time_ns: u64, fields: &[&[u8]]) -> Vec<u8> {
    let head = [&[kind][..], &locate.to_be_bytes(), &[0, 0], &time_ns.to_be_bytes()[2..]].concat();
    let message = [head, fields.concat()].concat();
    [&(message.len() as u16).to_be_bytes()[..], &message].concat()
}

/// An ITCH day with two stocks. AAA has a sweep, a replace, a halt and its cross.
pub(crate) fn itch_day() -> Vec<u8> {
    let (id, int) = (u64::to_be_bytes, u32::to_be_bytes);
    let stock = |locate: u16| padded(["", "AAA", "BBB"][usize::from(locate)], 8, b' ');
    let add = |locate, time, order, side: &[u8], qty, price| {
        itch(b'A', locate, time, &[&id(order), side, &int(qty), &stock(locate), &int(price)])
    };
    let state = |time, state: &[u8]| itch(b'H', 1, time, &[&stock(1), state, b"     "]);
    let cross = |order| itch(b'C', 1, 11, &[&id(order), &int(30), &id(9), b"N", &int(99_900)]);
    [
        itch(b'S', 0, 0, &[b"O"]),
        itch(b'R', 1, 0, &[&stock(1), &[b'N'; 20]]),
        itch(b'R', 2, 0, &[&stock(2), &[b'N'; 20]]),
        add(1, 1, 1, b"S", 100, 100_100),
        add(1, 2, 2, b"S", 100, 100_200),
        add(2, 3, 3, b"B", 7, 1234),
        itch(b'E', 1, 4, &[&id(1), &int(100), &id(1)]),
        itch(b'E', 1, 4, &[&id(2), &int(40), &id(2)]),
        itch(b'P', 1, 4, &[&id(0), b"B", &int(5), &stock(1), &int(100_150), &id(3)]),
        itch(b'X', 1, 5, &[&id(2), &int(10)]),
        itch(b'U', 1, 6, &[&id(2), &id(4), &int(80), &int(99_900)]),
        state(7, b"H"),
        add(1, 8, 5, b"B", 30, 100_000),
        state(10, b"T"),
        cross(4),
        cross(5),
        itch(b'D', 2, 12, &[&id(3)]),
    ]
    .concat()
}

/// A pre-open with an auction, icebergs, self-trade prevention, a stop, a spread with negative
/// prices, and a clear.
pub(crate) const CME_DAY: &str = "
    A B 1 5 101
    A A 2 3 100
    A A 3 4 102
    T N 0 5 101, F N 1 5 101, F N 2 3 101, F N 9 2 101, C B 1 5 101, C A 2 3 100
    A A 4 2 102
    T B 10 9 102, F A 4 2 102, F A 3 7 102, C A 4 2 102, M A 3 1 102
    #2 A B 20 1 -1.5
    #2 A B 21 2 0
    #2 T A 22 3 0, #2 F B 21 2 0, #2 F B 20 1 -1.5, #2 C B 21 2 0, #2 C B 20 1 -1.5
    #2 A A 23 1 0.05
    #2 R
    #2 A A 23 4 0.05
    A A 5 6 102
    A B 6 1 99.25
    T B 6 2 102, F B 6 2 102, F A 5 2 102, T B 11 1 102, F A 5 1 102, \
        C A 3 1 102, M A 5 3 102, C B 6 1 99.25
    A A 7 1 102
    M A 5 4 102
";

fn padded(text: &str, length: usize, with: u8) -> Vec<u8> {
    text.bytes().chain(std::iter::repeat(with)).take(length).collect()
}
