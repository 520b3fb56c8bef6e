//! What every message of the venue must have, whatever the script expects.

use crate::fix_rules::message::ReceivedFields;

/// Tags that matter: a script that receives one must expect it.
pub fn is_remarkable(received: &ReceivedFields, tag: &str) -> bool {
    const ALWAYS: [&str; 20] = [
        "43", "97", "103", "102", "378", "41", "32", "31", "371", "141", "789", "112", "12", "115",
        "116", "144", "128", "129", "145", "453",
    ];
    // The text of a Reject only repeats its reason.
    // Any Logout after garbled bytes names them.
    let names_garbled = received.get("58").is_some_and(|text| text.ends_with("were skipped"));
    let text = tag == "58" && matches!(received.kind(), "8" | "5") && !names_garbled;
    let trade = received.get("150") == Some("F") && (tag == "31" || tag == "32");
    let rejected = received.kind() == "9" && (tag == "41" || tag == "102");
    // Later reports repeat these: see `attributes`.
    let term = ["99", "111", "110", "126", "18"].contains(&tag) && received.get("150") == Some("0");
    term || text || (ALWAYS.contains(&tag) && !trade && !rejected)
}

/// What every report of an order repeats from its acceptance or its last replace.
pub fn attributes(received: &ReceivedFields) -> Vec<(String, String)> {
    const TAGS: [&str; 16] = [
        "1", "18", "22", "48", "54", "59", "66", "77", "110", "111", "126", "152", "211", "526",
        "583", "836",
    ];
    TAGS.iter().filter_map(|tag| Some((tag.to_string(), received.get(tag)?.into()))).collect()
}

/// Checks required fields of FIX 4.4 and the quantities of a report.
pub fn check_required(received: &ReceivedFields) -> Result<(), String> {
    let required: &[&str] = match received.kind() {
        "8" => &["37", "17", "150", "39", "55", "54", "151", "14", "6", "60"],
        "9" => &["37", "11", "41", "39", "434", "102", "60"],
        "3" => &["45", "373", "58"],
        "j" => &["45", "372", "380", "58"],
        "r" => &["37", "530", "531"],
        "AO" => &["721", "728", "729", "1", "581", "58"],
        "AP" => &["721", "728", "715", "1", "581", "730", "731", "734", "55", "702", "703"],
        "BA" => &["908", "910", "912", "1", "15", "899", "922"],
        "BG" => &["909", "945", "1", "58"],
        "AE" => &["571", "570", "55", "32", "31", "75", "60", "552", "54", "37"],
        "AQ" => &["568", "569", "749", "750", "55", "58"],
        "N" => &["66", "429", "82", "431", "83", "68", "73"],
        "b" => &["297"],
        "AI" => &["117", "297", "55"],
        "y" => &["320", "322", "560"],
        "d" => &["320", "322", "323"],
        "f" => &["324", "55", "326"],
        "h" => &["336", "340"],
        "2" => &["7", "16"],
        "4" => &["36"],
        "A" => &["98", "108"],
        "1" => &["112"],
        "0" | "5" => &[],
        _ => return Err(format!("never sent: {received}")),
    };
    if let Some(tag) = required.iter().find(|tag| received.get(tag).is_none()) {
        return Err(format!("{tag} is missing: {received}"));
    }
    let whole = |tag| received.get(tag).and_then(|value| value.parse::<u64>().ok());
    if received.kind() == "8"
        && let (Some(qty), Some(left), Some(filled)) = (whole("38"), whole("151"), whole("14"))
    {
        let is_open = matches!(received.get("39"), Some("0" | "1" | "2" | "5"));
        if left != if is_open { qty - filled } else { 0 } {
            return Err(format!("38, 14 and 151 do not fit: {received}"));
        }
    }
    Ok(())
}
