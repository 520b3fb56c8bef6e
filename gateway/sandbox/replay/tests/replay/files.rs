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
            let mut arguments = record.split_whitespace().peekable();
            let instrument =
                arguments.next_if(|word| word.starts_with('#')).map_or("1", |it| &it[1..]);
            let [action, side, id, qty, price] =
                ["", "N", "0", "0", "0"].map(|default| arguments.next().unwrap_or(default));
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

/// The same records as Databento's CSV, with pretty or raw prices and times.
pub(crate) fn dbn_csv(script: &str, is_pretty: bool) -> String {
    let (file, first) = (dbn(3, 0, script), dbn_header(3, 0).len());
    let mut text = "ts_recv,ts_event,rtype,publisher_id,instrument_id,action,side,price,size,\
                    channel_id,order_id,flags,ts_in_delta,sequence,symbol\n"
        .to_owned();
    for record in file[first..].chunks(56) {
        let long = |at: usize| i64::from_le_bytes(record[at..at + 8].try_into().expect("8 bytes"));
        let (instrument, size) = (record[4], long(32) as u32);
        let (time, price) = match is_pretty {
            true => (
                format!("2024-01-02T00:00:00.{:09}Z", long(8) as u64 - DAY_START_NS),
                format!("{:.9}", long(24) as f64 / 1e9),
            ),
            false => (long(8).to_string(), long(24).to_string()),
        };
        let (action, side) = (char::from(record[38]), char::from(record[39]));
        let (id, flags, symbol) =
            (long(16), record[36], ["ESH4", "ES H4-M4"][usize::from(instrument - 1)]);
        text += &format!(
            "{time},{time},160,1,{instrument},{action},{side},{price},{size},0,{id},{flags},0,0,{symbol}\n"
        );
    }
    text
}

/// A DBN file of schema mbp-1. A record is `ACTION SIDE QTY PRICE BID_QTY BID ASK_QTY ASK`.
pub(crate) fn mbp_1(script: &str) -> Vec<u8> {
    let mut file = dbn_header(3, 1);
    for (at, line) in script.lines().map(str::trim).filter(|line| !line.is_empty()).enumerate() {
        let (time_ns, records) = (DAY_START_NS + at as u64 * 1_000_000, line.split(',').count());
        for (at, record) in line.split(',').enumerate() {
            let arguments: Vec<&str> = record.split_whitespace().collect();
            let qty = |at: usize| arguments[at].parse::<u32>().expect("a quantity").to_le_bytes();
            let price = |at: usize| {
                (arguments[at].parse::<i64>().expect("a price") * 1_000_000_000).to_le_bytes()
            };
            let flags = if at + 1 == records { 128 } else { 0 };
            let letters = [arguments[0].as_bytes()[0], arguments[1].as_bytes()[0], flags, 0];
            let (head, time) = ([20, 1, 1, 0, 1, 0, 0, 0], time_ns.to_le_bytes());
            file.extend([&head[..], &time, &price(3), &qty(2), &letters, &time, &[0; 8]].concat());
            file.extend([&price(5)[..], &price(7), &qty(4), &qty(6), &[0; 8]].concat());
        }
    }
    file
}

/// A level that grows, shrinks and trades. The levels of a trade are those before it.
pub(crate) const MBP_DAY: &str = "
    A A 4 101 5 99 4 101
    A A 3 101 5 99 7 101
    C A 1 101 5 99 6 101
    T B 5 101 5 99 6 101, C A 4 101 5 99 2 101, C A 2 101 5 99 6 102
";

/// Price levels and trades with fractional quantities, and a second snapshot.
pub(crate) const LEVELS: &str = "\
timestamp,symbol,type,side,price,size
2024-01-02T00:00:00Z,SOL-USD,snapshot,bid,99.5,1.25
2024-01-02T00:00:00Z,SOL-USD,snapshot,ask,100.25,0.5
2024-01-02T00:00:01.5Z,SOL-USD,trade,buy,100.25,0.125
2024-01-02T00:00:02Z,SOL-USD,level,bid,99.5,0.75
2024-01-02T00:00:03Z,SOL-USD,snapshot,bid,98,2
";

/// LOBSTER's message file and order book file of a random market, at this number of levels.
///
/// The market has a whole book from before the first message, and the files show only its top.
pub(crate) fn lobster(seed: u64, levels: usize, events: usize) -> (String, String) {
    let mut state = seed;
    let mut random = |bound: u64| {
        state =
            state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (state >> 33) % bound
    };
    // Direction, price, id and quantity, oldest first.
    let mut orders: Vec<(i64, i64, usize, u64)> = Vec::new();
    let (mut messages, mut rows) = (String::new(), String::new());
    let best = |orders: &[(i64, i64, usize, u64)], side: i64| {
        let own = (0..orders.len()).filter(|at| orders[*at].0 == side);
        own.min_by_key(|at| -side * orders[*at].1)
    };
    let row = |orders: &[(i64, i64, usize, u64)]| {
        let mut sizes = std::collections::BTreeMap::new();
        for (side, price, _, qty) in orders {
            *sizes.entry((*side, -side * price)).or_insert(0) += qty;
        }
        let level =
            |at: usize, side: i64| match sizes.range((side, i64::MIN)..(side, i64::MAX)).nth(at) {
                Some(((_, rank), qty)) => format!("{},{qty}", -side * rank),
                None => format!("{},0", -side * 9_999_999_999),
            };
        (0..levels).flat_map(|at| [level(at, -1), level(at, 1)]).collect::<Vec<_>>().join(",")
    };
    for event in 0..events + 40 {
        let (side, before) = (1 - 2 * random(2) as i64, row(&orders));
        let kind = if orders.len() < 40 { 1 } else { [1, 1, 1, 2, 3, 3, 4, 4][random(8) as usize] };
        let (order, qty) = if kind == 1 {
            let other = best(&orders, -side).map_or(1_000_000, |at| orders[at].1);
            let order =
                (side, other - side * 100 * (1 + random(8) as i64), event + 1, 2 + random(99));
            orders.push(order);
            (order, order.3)
        } else {
            let any = random(orders.len() as u64) as usize;
            let at = if kind == 4 {
                best(&orders, side).or(best(&orders, -side)).unwrap_or(any)
            } else {
                any
            };
            let order = orders[at];
            let qty = if kind == 3 || kind == 4 && random(2) == 0 { order.3 } else { order.3 / 2 };
            orders[at].3 -= qty;
            orders.retain(|order| order.3 > 0);
            (order, qty)
        };
        if event >= 40 && row(&orders) != before {
            let (side, price, id, _) = order;
            messages += &format!("{}.5,{kind},{id},{qty},{price},{side}\n", 34_200 + event);
            rows += &(row(&orders) + "\n");
        }
    }
    (messages, rows)
}

/// A record of a live session that gives instrument 3 a symbol, without start or end.
pub(crate) fn dbn_mapping(version: u8, symbol: &str) -> Vec<u8> {
    let body = match version {
        1 => [padded("3", 22, 0), padded(symbol, 22, 0), vec![0; 4]].concat(),
        _ => [vec![0], padded("3", 71, 0), vec![1], padded(symbol, 71, 0)].concat(),
    };
    let header = [((32 + body.len()) / 4) as u8, 22, 1, 0, 3, 0, 0, 0];
    [&header[..], &DAY_START_NS.to_le_bytes(), &body, &[0xFF; 16]].concat()
}

pub(crate) fn dbn_header(version: u8, schema: u16) -> Vec<u8> {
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
