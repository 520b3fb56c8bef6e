//! Spells the names in responses as commands and the configuration do.
//!
//! Responses have the schema's names, such as `PreOpen`, and camelCase keys. Scripts match those,
//! so only a terminal gets the other spelling.

/// Columns of `show` whose values are names of the schema.
const ENUM_COLUMNS: [&str; 4] = ["phase", "side", "type", "timeInForce"];

/// Who reads standard output.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::cli) enum Reader {
    Person,
    Program,
}

impl Reader {
    pub(in crate::cli) fn of_standard_output() -> Self {
        use std::io::IsTerminal;
        if std::io::stdout().is_terminal() { Self::Person } else { Self::Program }
    }

    pub(super) fn heading(self, column: &str) -> String {
        match self {
            Self::Person => separate_words(column, '_'),
            Self::Program => column.to_owned(),
        }
    }

    pub(super) fn cell(self, column: &str, text: &str) -> String {
        match self {
            Self::Person if ENUM_COLUMNS.contains(&column) => separate_words(text, '-'),
            _ => text.to_owned(),
        }
    }

    /// The line for a command that the engine has rejected.
    pub(super) fn rejection(self, result: &str) -> String {
        match self {
            Self::Person => format!("rejected: {}", separate_words(result, ' ')),
            Self::Program => format!("refused: {result}"),
        }
    }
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
    fn a_person_reads_what_commands_accept() {
        for phase in [Phase::PreOpen, Phase::Continuous, Phase::VolatilityAuction] {
            let shown = Reader::Person.cell("phase", phase.known().schema_name());
            assert_eq!(serde_json::json!(phase), shown);
        }
        assert_eq!(Reader::Person.cell("clOrdId", "MyOrder"), "MyOrder");
        assert_eq!(Reader::Person.heading("clOrdId"), "cl_ord_id");
        assert_eq!(Reader::Person.rejection("NotFound"), "rejected: not found");
    }

    #[test]
    fn a_program_reads_what_earlier_releases_printed() {
        assert_eq!(Reader::Program.cell("phase", "PreOpen"), "PreOpen");
        assert_eq!(Reader::Program.heading("clOrdId"), "clOrdId");
        assert_eq!(Reader::Program.rejection("NotFound"), "refused: NotFound");
    }
}
