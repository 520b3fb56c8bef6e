//! Spells the names in responses as commands and the configuration do.
//!
//! Responses have the schema's names, such as `PreOpen`, and camelCase keys. `--json` prints those.

/// Columns of `show` whose values are names of the schema.
const ENUM_COLUMNS: [&str; 4] = ["phase", "side", "type", "timeInForce"];

pub(super) fn heading(column: &str) -> String {
    separate_words(column, '_')
}

pub(super) fn cell(column: &str, text: &str) -> String {
    if ENUM_COLUMNS.contains(&column) { separate_words(text, '-') } else { text.to_owned() }
}

/// The line for a command that the engine has rejected.
pub(super) fn rejection(result: &str) -> String {
    format!("rejected: {}", separate_words(result, ' '))
}

/// `PreOpen` becomes `pre-open`, and `openOrders` becomes `open_orders`.
fn separate_words(name: &str, separator: char) -> String {
    let mut words = String::new();
    for letter in name.chars() {
        if letter.is_ascii_uppercase() && !words.is_empty() {
            words.push(separator);
        }
        words.push(letter.to_ascii_lowercase());
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;
    use admin::reference::Phase;

    #[test]
    fn the_output_has_what_commands_accept() {
        for phase in [Phase::PreOpen, Phase::Continuous, Phase::VolatilityAuction] {
            let shown = cell("phase", phase.known().schema_name());
            assert_eq!(serde_json::json!(phase), shown);
        }
        assert_eq!(cell("clOrdId", "MyOrder"), "MyOrder");
        assert_eq!(heading("clOrdId"), "cl_ord_id");
        assert_eq!(rejection("NotFound"), "rejected: not found");
    }
}
