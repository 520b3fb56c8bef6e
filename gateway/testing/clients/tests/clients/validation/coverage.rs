//! The samples contain every MsgType that the venue's source code writes, and every ExecType.

use super::{SAMPLES, Sample};
use crate::dictionaries::ROOT;
use std::collections::BTreeSet;
use std::fs::{read_dir, read_to_string};

/// Responses to requests that FIX 4.2 lacks. Only the published dictionary has them.
const NOT_IN_FIX_42: [&str; 8] = ["AE", "AO", "AP", "AQ", "BA", "BG", "r", "y"];
/// Sent on both ports.
const COMMON: [&str; 8] = ["0", "1", "2", "3", "4", "5", "A", "j"];

#[test]
fn the_samples_have_every_msg_type() {
    let outbound = read_dir(format!("{ROOT}/gateway/protocols/codecs/src/fix/outbound")).unwrap();
    // The folder `template` only repeats reports of these files.
    let files =
        outbound.map(|file| file.unwrap().path()).filter(|path| !path.ends_with("template"));
    let sources: [String; 2] = [
        files.map(|file| read_to_string(file).unwrap()).collect(),
        source("protocols/acceptors/src/fix_market_data/messages.rs"),
    ];
    let tables = source("protocols/codecs/src/fix/dictionary/tables.rs");
    for sample @ Sample { version, venue_tags, .. } in SAMPLES.iter().flatten() {
        let mut expected = msg_types(&sources[usize::from(sample.is_market_data)], &tables);
        expected.extend(COMMON);
        if *version == "FIX.4.2" {
            expected.remove("AI"); // Sent as 35=b.
            expected.retain(|kind| *venue_tags || !NOT_IN_FIX_42.contains(kind));
        }
        assert_eq!(values(sample, "35"), expected, "{version}, venue tags {venue_tags}");
    }
}

#[test]
fn the_samples_have_every_exec_type_and_market_data_entry() {
    for [orders, data] in SAMPLES.iter() {
        let listed = |sample, tag| String::from_iter(values(sample, tag));
        // ExecType (150) and ExecTransType (20).
        let expected = match orders.version {
            // Trade capture reports keep F and H.
            "FIX.4.2" if orders.venue_tags => ["012458CDFH", "013"],
            "FIX.4.2" => ["012458CD", "013"],
            "FIX.4.4" => ["0458CDFHI", ""],
            _ => ["0458CDFHIL", ""],
        };
        assert_eq!([listed(orders, "150"), listed(orders, "20")], expected);
        let is_stock_42 = data.version == "FIX.4.2" && !data.venue_tags;
        assert_eq!(listed(data, "269"), if is_stock_42 { "01245789" } else { "01245789AB" });
        assert_eq!(listed(data, "279"), "012");
    }
}

fn source(path: &str) -> String {
    read_to_string(format!("{ROOT}/gateway/{path}")).unwrap()
}

/// The value in `tables` of each `msg_type::NAME` in `source`.
fn msg_types<'t>(source: &str, tables: &'t str) -> BTreeSet<&'t str> {
    let value_of = |rest: &str| {
        let name = rest.split(|c: char| !c.is_ascii_uppercase() && c != '_').next()?;
        tables.split_once(&format!("const {name}: &[u8]"))?.1.split('"').nth(1)
    };
    source.split("msg_type::").skip(1).map(|rest| value_of(rest).unwrap()).collect()
}

fn values<'s>(sample: &'s Sample, tag: &str) -> BTreeSet<&'s str> {
    let fields = sample.messages.iter().flat_map(|message| message.fields());
    fields.filter(|(of, _)| *of == tag).map(|(_, value)| value).collect()
}
