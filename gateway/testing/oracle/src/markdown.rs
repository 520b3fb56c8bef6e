//! The tag tables of `docs/fix/messages.md` and `docs/fix/market-data.md`.
//!
//! The text and the examples of these pages are written by hand. Each table stands between the
//! lines `<!-- tags of D -->` and `<!-- end -->` and is replaced in place by `cargo run -p
//! fix-oracle -- pages`. Which tags a message has, and which are required, comes from
//! `quickfix.rs`; names and types come from the model; what a value means at this venue is in
//! [`NOTES`]. `tests/oracle/current.rs` runs `check-pages`.

use crate::model::Model;
use crate::quickfix::{self, Book};
use anyhow::{Context as _, ensure};
use std::fmt::Write as _;
use std::path::Path;

const BEGIN: &str = "<!-- tags of ";
const END: &str = "<!-- end -->\n";

/// Writes both pages anew, or checks that nothing would change.
pub(crate) fn pages(model: &Model, write: bool) -> anyhow::Result<()> {
    let docs = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../docs/fix");
    for (page, book) in
        [("messages.md", quickfix::ORDER_ENTRY), ("market-data.md", quickfix::MARKET_DATA)]
    {
        let path = docs.join(page);
        let before = std::fs::read_to_string(&path).with_context(|| format!("{path:?}"))?;
        let after = refresh(model, &book, &before).with_context(|| format!("docs/fix/{page}"))?;
        if write {
            std::fs::write(&path, after)?;
        } else {
            ensure!(before == after, "docs/fix/{page}: cargo run -p fix-oracle -- pages");
        }
    }
    Ok(())
}

/// The page with new tables. Every message of the book has exactly one; the page of market data
/// leaves out the session messages, which are those of order entry.
fn refresh(model: &Model, book: &Book, page: &str) -> anyhow::Result<String> {
    let (mut out, mut rest, mut listed) = (String::new(), page, Vec::new());
    while let Some((before, part)) = rest.split_once(BEGIN) {
        let (msg_type, part) = part.split_once(" -->\n").context("an open marker")?;
        let (_, after) = part.split_once(END).with_context(|| format!("{msg_type}: no end"))?;
        write!(out, "{before}{BEGIN}{msg_type} -->\n{}{END}", table(model, book, msg_type)?)?;
        listed.push(msg_type);
        rest = after;
    }
    out += rest;
    for &(msg_type, ..) in book.messages {
        let of_session = quickfix::SESSION.contains(&msg_type) || msg_type == "j";
        let expected = usize::from(book.file == "orders" || !of_session);
        let found = listed.iter().filter(|listed| **listed == msg_type).count();
        ensure!(found == expected, "{found} tables of 35={msg_type}");
    }
    Ok(out)
}

fn table(model: &Model, book: &Book, msg_type: &str) -> anyhow::Result<String> {
    let message = book.messages.iter().find(|message| message.0 == msg_type);
    let &(_, required, optional) = message.with_context(|| format!("no 35={msg_type}"))?;
    let mut out = String::from(
        "| tag | name | type | required | values and meaning |\n| --- | --- | --- | --- | --- |\n",
    );
    for &tag in required.iter().chain(optional) {
        row(&mut out, model, msg_type, tag, required.contains(&tag), "")?;
        let group = book.groups.iter().find(|group| group.0 == msg_type && group.1 == tag);
        let Some(&(_, _, delimiter, others)) = group else { continue };
        row(&mut out, model, msg_type, delimiter, true, "→ ")?;
        for &tag in others {
            row(&mut out, model, msg_type, tag, false, "→ ")?;
        }
    }
    Ok(out)
}

fn row(
    out: &mut String,
    model: &Model,
    msg_type: &str,
    tag: u16,
    required: bool,
    arrow: &str,
) -> anyhow::Result<()> {
    let own = quickfix::OWN.iter().find(|own| own.0 == tag);
    let (name, datatype) = match own {
        Some(own) => (own.1, own.2),
        None => {
            let field = model.fields.get(&tag).with_context(|| format!("no field {tag}"))?;
            (field.name.as_str(), field.datatype.as_str())
        }
    };
    let is_about = |messages: &str| messages.split(' ').any(|one| one == msg_type);
    let note = NOTES.iter().find(|note| note.1 == tag && is_about(note.0));
    let note = note.or_else(|| NOTES.iter().find(|note| note.1 == tag && note.0.is_empty()));
    let note = note.with_context(|| format!("{msg_type}: say in NOTES what {tag} means"))?.2;
    let required = if required { "yes" } else { "" };
    writeln!(out, "| {arrow}{tag} | {name} | {datatype} | {required} | {note} |")?;
    Ok(())
}

/// What a field means here: the messages it is said of (none: all others), the tag, the words.
type Note = (&'static str, u16, &'static str);

const NOTES: &[Note] = &[
    ("", 1, "account of the session's firm; absent: the session's own account"),
    ("8", 1, "account of the order"),
    ("AO AP BA BG", 1, "account that was asked for"),
    ("", 6, "average price of all fills, rounded half to even at 8 decimals; `0` before the first"),
    ("", 7, "first message to send again"),
    ("", 11, "new name of this request, 1 to 36 characters, never used before by the session"),
    ("H", 11, "name of the order; may be absent with 37"),
    ("8", 11, "newest name of the order; after a cancel or replace that of the request"),
    ("9 r", 11, "name of the refused or answered request"),
    ("", 12, "fee in the quote asset, with 13=3; negative: a rebate"),
    ("", 13, "`3` absolute: 12 is an amount"),
    ("", 14, "quantity filled"),
    ("D G", 15, "currency of the instrument; an order in another one is refused"),
    ("BA", 15, "asset"),
    ("", 15, "asset in which the instrument is paid, if it has one"),
    ("", 16, "last message to send again; `0`: all"),
    ("", 17, "unique in the venue; `0` in an answer to a status request"),
    (
        "",
        18,
        "`6` post-only: refused if it would trade at once; `G` all-or-none; several with a space between",
    ),
    ("8", 18, "as the order has it: `6`, `G`"),
    ("", 19, "with 150=H: the ExecID (17) of the trade that was taken back"),
    ("", 31, "price of this trade"),
    ("", 32, "quantity of this trade"),
    ("", 33, "number of lines"),
    ("", 36, "number of the next message"),
    ("", 37, "OrderID; if it names an open order of the session it counts and 41 does not"),
    ("H", 37, "OrderID; if it names an open order of the session it counts and 11 does not"),
    ("8 9", 37, "OrderID of the venue, the same on the feed; `NONE`: there is no such order"),
    ("r", 37, "number that the venue gives to the request"),
    ("W X", 37, "OrderID, order by order (266=N)"),
    ("", 38, "quantity: a positive multiple of the lot, at most `quantity_max`"),
    ("F", 38, "ignored"),
    ("G", 38, "new total quantity, the filled part included"),
    ("8", 38, "total quantity"),
    ("", 39, "`0` new, `1` partially filled, `2` filled, `4` cancelled, `8` rejected, `C` expired"),
    (
        "",
        40,
        "`1` market, `2` limit, `3` stop, `4` stop limit, `K` market to limit, `J` if touched, which is \
         limit if touched with a Price (44)",
    ),
    ("G", 40, "as the order has it"),
    (
        "",
        41,
        "a name of the order: the newest, or one from before a replace; may be absent with 37",
    ),
    ("9", 41, "OrigClOrdID of the request; `NONE` if it had none"),
    ("8", 41, "after a requested cancel or replace: the name before it"),
    ("", 42, "when the message was written"),
    (
        "",
        44,
        "limit price: a multiple of the tick, from one tick (or `price_min`) to `price_max`; with 40=`2`, `4` and `J` only",
    ),
    ("8", 44, "limit price, if there is one"),
    ("", 45, "MsgSeqNum (34) of the refused message"),
    ("", 54, "`1` buy, `2` sell"),
    ("q r", 54, "only this side: `1` buy, `2` sell; absent: both"),
    ("", 55, "symbol of the instrument"),
    ("q AF", 55, "symbol, with 530=`1` or 585=`1`"),
    ("", 58, "reason in words: [reasons.md](reasons.md)"),
    (
        "y",
        58,
        "tick, lot and largest OrderQty, such as `tick=0.01 lot=1 max=1000`. For an instrument of another partition: `orders at` its address",
    ),
    ("f h", 58, "cause of the change or reason of the refusal"),
    ("B", 58, "text"),
    ("Y", 58, "reason in words: [below](#rejects)"),
    (
        "",
        59,
        "`0` day (also when absent), `1` good till cancel, `2` at the opening, `3` immediate or cancel, \
         `4` fill or kill, `6` good till date, `7` at the close",
    ),
    ("G", 59, "as the order has it, or absent"),
    ("", 60, "time of the request; must be well formed, is not compared with a clock"),
    ("8 9 r", 60, "time at which the log took the cause of this message"),
    ("", 61, "`0` normal, `1` flash, `2` background"),
    ("", 95, "length of 96"),
    ("", 96, "signature instead of a password: [connect.md](connect.md#log-on-with-a-key)"),
    ("", 98, "`0` none"),
    ("", 99, "stop price, with 40=`3`, `4` and `J` only"),
    (
        "",
        102,
        "`0` too late, `1` unknown order, `6` ClOrdID already used, `99` other: see [reasons.md](reasons.md)",
    ),
    (
        "",
        103,
        "with 150=`8`: why the order was rejected, see [reasons.md](reasons.md); `5` unknown order",
    ),
    (
        "",
        108,
        "heartbeat interval in seconds, `heartbeat_min_s` to `heartbeat_max_s`; the answer has the same",
    ),
    ("", 110, "trade at least this much at once, or nothing"),
    ("8", 110, "as the order has it"),
    ("", 111, "iceberg: quantity shown at a time; `0`: hidden"),
    ("G", 111, "new shown quantity; required for an iceberg, absent for others"),
    ("", 112, "text of the TestRequest, up to 64 characters; a Heartbeat that answers repeats it"),
    ("", 123, "`Y` gap fill, else reset"),
    ("", 126, "end of the order, UTC, with 59=`6`; 126 counts if 432 is there as well"),
    (
        "",
        141,
        "`Y`, only with 34=1: both sides begin at 1 again, see [sessions.md](sessions.md#reset)",
    ),
    ("", 146, "number of instruments"),
    ("", 148, "headline"),
    (
        "",
        150,
        "`0` new, `4` cancelled, `5` replaced, `8` rejected, `C` expired, `D` restated, `F` trade, \
         `H` trade cancelled, `I` status",
    ),
    ("", 151, "quantity still open"),
    ("", 262, "name of the subscription, up to 64 characters, in use until it ends"),
    ("", 263, "`0` one answer, `1` subscribe, `2` end the subscription"),
    (
        "x",
        263,
        "`0` or `1`, with the same effect: one list; request it again to see new and changed instruments",
    ),
    ("", 264, "`0` full depth, `1` best price, `2` to `100` levels"),
    (
        "",
        265,
        "required with 263=`1`: `0` a whole W on each change, at most ten a second; `1` one W, then X",
    ),
    ("", 266, "`Y` or absent: price levels; `N`: order by order, with 264=`0` only"),
    ("", 267, "number of entry types"),
    ("", 268, "number of entries; `0`: the book is empty"),
    ("", 269, "`0` bid, `1` offer, `2` trade, `4` opening price, `5` closing price, `A` imbalance"),
    ("", 270, "price"),
    ("", 271, "quantity"),
    ("", 272, "date of a trade"),
    ("", 273, "time of a trade"),
    ("", 277, "imbalance: `P` more to buy, `Q` more to sell"),
    ("", 278, "identifier of the entry: OrderID, or the number of the trade"),
    ("", 279, "`0` new, `1` changed, `2` deleted"),
    ("", 281, "why the request was refused: [below](#rejects)"),
    ("", 286, "auction price: `5` indicative, `1` final"),
    ("", 320, "name of the request"),
    ("", 322, "number of the answer"),
    ("", 324, "name of the request"),
    ("", 325, "`Y`: sent because the phase changed; `N`: answer to a request"),
    ("", 326, "phase as FIX code: [below](#phases); `20`: the request was refused"),
    ("", 335, "name of the request"),
    ("", 336, "symbol: each instrument is a trading session of its own; absent: all"),
    ("", 340, "phase as FIX code: [below](#phases); `6`: the request was refused"),
    ("", 346, "number of orders at this price"),
    ("", 371, "tag that is wrong"),
    ("", 372, "MsgType (35) of the refused message"),
    ("", 373, "why: [reasons.md](reasons.md#reject-353)"),
    (
        "",
        378,
        "with 150=`D`: `99` the stop was triggered, `5` self-trade prevention reduced the quantity",
    ),
    ("", 379, "ClOrdID (11) of the refused message, if it had one"),
    ("", 380, "why: [reasons.md](reasons.md#businessmessagereject-35j)"),
    ("", 393, "number of instruments in all messages of the answer"),
    ("", 432, "last trading day of the order, instead of 126: it ends with `day_end` of this date"),
    ("", 434, "`1` cancel, `2` replace"),
    ("", 447, "`D`: 448 is a code of the venue or the client"),
    ("", 448, "name or number of the party"),
    (
        "",
        452,
        "`24` customer account, `1` executing firm, `11`, `12`, `36` traders: [below](#parties-453)",
    ),
    ("", 453, "number of parties: [below](#parties-453)"),
    ("", 527, "number of the trade, the same for both sides and on the feed"),
    ("", 528, "kept with the order and given back"),
    ("", 530, "`1` orders of one instrument (55), `7` all orders"),
    ("", 531, "as 530; `0`: refused"),
    ("", 532, "why it was refused: [reasons.md](reasons.md#mass-cancel-refused)"),
    ("", 533, "number of orders cancelled"),
    (
        "",
        547,
        "absent or `N`: levels that leave the requested depth are deleted explicitly; `Y` is refused",
    ),
    ("", 553, "from the client: `username` of the session, else its CompID or absent"),
    ("", 554, "from the client, who must send it unless it signs (96): password, up to 64 bytes"),
    ("", 559, "`0` one instrument (55), `4` all"),
    (
        "",
        560,
        "`0` list follows, `1` invalid request (559, or 263=`2`), `2` none found, `4` more than eight lists \
         requested at once",
    ),
    ("", 561, "lot"),
    ("", 562, "smallest quantity: one lot"),
    ("", 567, "with 340=`6`: `1` unknown session, `99` other"),
    ("", 581, "any value; the answer has `1`"),
    ("", 584, "name of the request, up to 36 characters"),
    ("8", 584, "in an answer to AF: its 584"),
    ("", 585, "`1` orders of one instrument (55), `7` all orders"),
    ("", 625, "phase in words: [below](#phases)"),
    ("", 636, "`N`: a stop order that waits; `Y`: it was triggered"),
    ("", 702, "`1`"),
    ("", 703, "`TOT` total"),
    ("", 704, "position, if more was bought than sold"),
    ("", 705, "position, if more was sold than bought"),
    ("", 710, "name of the request, up to 36 characters"),
    ("", 715, "any date"),
    ("AP", 715, "date of the answer, UTC"),
    ("", 721, "name of the report"),
    ("", 724, "`0` positions"),
    ("", 728, "`0` found, `1` unknown account, `2` nothing to report, `99` too many subscriptions"),
    ("", 729, "`0` completed, `2` rejected"),
    (
        "",
        730,
        "price of the last trade, else the reference price; the venue has no settlement prices",
    ),
    ("", 731, "`2` theoretical"),
    ("", 734, "as 730"),
    ("", 789, "next number that the sender expects, see [sessions.md](sessions.md#log-on)"),
    ("", 790, "name of the request, up to 36 characters"),
    ("8", 790, "in an answer to H: its 790"),
    ("", 851, "`1` your order rested (maker), `2` it arrived (taker), absent in an auction"),
    ("", 893, "`Y` in the last message of the list"),
    ("", 899, "balance that is free for new orders and withdrawals"),
    ("", 908, "name of the report"),
    ("", 909, "name of the request, up to 36 characters"),
    ("BG", 909, "name of the request; `NONE` if it had none"),
    ("", 910, "`3` assigned"),
    ("", 912, "in an answer to AF: `Y` in the last report"),
    ("BA", 912, "`Y` in the last report"),
    ("", 922, "balance"),
    ("", 945, "`2` completed: there are no balances; `4` rejected"),
    (
        "D",
        152,
        "instead of 38, with 40=`1`: amount of the quote asset to spend, or to get for what is sold; the \
         order buys or sells what it pays in the book as it is",
    ),
    (
        "",
        211,
        "instead of 99, with 40=`3` and `4`: a trailing stop at this distance from the last trade",
    ),
    ("", 836, "what 211 is: `0` a difference of prices (also when absent), `1` basis points"),
    ("AE", 11, "name of the order in the report of the trade"),
    ("AE", 32, "quantity of the trade"),
    ("AE", 31, "price of the trade"),
    ("AE", 60, "time of the trade, UTC"),
    ("AE", 54, "`1` bought, `2` sold"),
    ("AE AQ", 55, "symbol of the instrument; `[N/A]` in AQ"),
    ("AE", 37, "OrderID"),
    ("AE", 1, "account of the order"),
    ("AE", 17, "ExecID of the report of the trade"),
    ("AE", 912, "`Y` in the last report"),
    ("", 75, "date of the trade, UTC"),
    ("", 552, "`1`: the side of the account"),
    ("", 568, "name of the request, up to 36 characters"),
    ("", 569, "`0` all trades"),
    ("", 570, "`Y`"),
    ("", 571, "name of the report"),
    ("", 749, "`0` successful, `3` unknown account"),
    ("", 750, "`1` completed: there are no trades, `2` rejected"),
    (
        "AD",
        453,
        "number of parties; one with 452=`24` names an account of the session's firm, otherwise it is the session's own",
    ),
    ("", 66, "name of the list; must be there, is not kept"),
    ("", 67, "must be there, is not read: the orders count as they come"),
    ("", 68, "must be there, is not read"),
    ("", 73, "number of orders: 2 or 3"),
    ("", 394, "must be there, is not read: `3` no bidding"),
    ("", 1385, "`1` one cancels the other, `2` the first one triggers the others"),
    (
        "",
        1107,
        "what triggers a stop (40=`3` and `4`): `2` the last trade (also when absent), `1` the best offer, for \
         a buyer, `3` the best bid, for a seller",
    ),
    (
        "AN BB",
        263,
        "`0` one answer (also when absent), `1` also each change while the client is connected, `2` no more \
         changes",
    ),
    ("AP", 325, "`Y`: sent because it changed; absent: answer to a request"),
    (
        "",
        5018,
        "`Y`: a post-only order that moves one tick behind the opposite price instead of being refused",
    ),
    (
        "",
        5019,
        "self-trade prevention of this order: `0` as the session, `1` allow, `2` cancel newest, \
         `3` cancel oldest, `4` cancel both, `5` decrement",
    ),
    (
        "",
        5020,
        "orders of `1` this session (also when absent), `2` its user, `3` an account of its firm (5021), \
         `4` its firm",
    ),
    ("", 5021, "account for 5020=`3`; absent: the session's own"),
    ("", 5022, "log sequence of the cause; the feed and the other side's report carry the same"),
    ("W X f", 5022, "log sequence of the last change that is included; absent: none yet"),
    (
        "",
        5023,
        "dead-man timer in ms, `dead_man_min_ms` to `dead_man_max_ms`; `0` or absent: none; given back",
    ),
    ("", 5024, "`2`: the book is not known at the moment"),
    ("", 5025, "RptSeq of the book, as on the feed"),
    (
        "",
        5026,
        "`Y`: messages to this client carry the venue's own tags (5018 to 5030), see \
         [connect.md](connect.md#the-venues-own-tags)",
    ),
    ("", 5027, "quantity of the account's open orders to buy"),
    ("", 5028, "quantity of its open orders to sell"),
    (
        "",
        5029,
        "what the account pays for a trade of a resting order: a share of price × quantity, such as \
         `0.001`; negative: it is paid",
    ),
    ("", 5030, "the same for an order that trades when it arrives"),
    (
        "",
        8013,
        "cancel on disconnect: `Y` yes, `L` not after a Logout of the client, `N` as configured",
    ),
];
