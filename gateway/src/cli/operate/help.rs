//! The help of one operator command, and suggestions for a mistyped one. Both come from `help.txt`.

use super::OperateArgs;
use clap::Args;
use std::process::ExitCode;

pub(super) const TEXT: &str = include_str!("help.txt");

/// The section whose lines are whole command lines.
const EXAMPLES: &str = "EXAMPLES:";

/// Edits between a mistyped command and the one that is suggested.
const DISTANCE_MAX: usize = 2;

/// Letters from which a word is searched for in the descriptions.
const SEARCH_LETTERS_MIN: usize = 4;

/// A line of a section, with the lines that continue it.
struct Entry {
    section: &'static str,
    text: String,
}

impl Entry {
    /// `suspend|close|activate KIND ID` has three.
    fn commands(&self) -> impl Iterator<Item = &str> {
        let first = self.text.split_whitespace().next().unwrap_or_default();
        let is_command = self.section != EXAMPLES && first.starts_with(char::is_lowercase);
        first.split('|').filter(move |_| is_command)
    }

    /// The placeholder that it explains, such as `SCOPE`.
    fn placeholder(&self) -> Option<&str> {
        let first = self.text.split_whitespace().next()?.trim_end_matches(':');
        first.bytes().all(|byte| byte.is_ascii_uppercase()).then_some(first)
    }

    fn is_example_of(&self, command: &str) -> bool {
        let mut words = self.text.split_whitespace().skip(2);
        self.section == EXAMPLES && words.find(|word| is_command(word)) == Some(command)
    }
}

fn entries() -> Vec<Entry> {
    let mut section = "";
    let mut entries = Vec::<Entry>::new();
    for line in TEXT.lines().filter(|line| !line.is_empty()) {
        match (line.len() - line.trim_start().len(), entries.last_mut()) {
            (0, _) => section = line,
            (3.., Some(entry)) => entry.text += &format!("{line}\n"),
            _ => entries.push(Entry { section, text: format!("{line}\n") }),
        }
    }
    entries
}

/// Whether a command line of `portcullis operate` can begin with this word.
pub fn is_command(word: &str) -> bool {
    entries().iter().any(|entry| entry.commands().any(|command| command == word))
}

/// The forms of a command, their placeholders and its examples. It is empty for any other word.
fn of_command(command: &str) -> String {
    let all = entries();
    let forms = Vec::from_iter(all.iter().filter(|entry| entry.commands().any(|it| it == command)));
    let is_used = |note: &&Entry| {
        let uses = |form: &&Entry, name| form.section == note.section && form.text.contains(name);
        note.placeholder().is_some_and(|name| forms.iter().any(|form| uses(form, name)))
    };
    let notes = Vec::from_iter(all.iter().filter(is_used));
    let examples = Vec::from_iter(all.iter().filter(|entry| entry.is_example_of(command)));
    let paragraphs = [&forms, &notes, &examples].into_iter().filter(|entries| !entries.is_empty());
    let text = |entries: &Vec<&Entry>| String::from_iter(entries.iter().map(|it| &*it.text));
    Vec::from_iter(paragraphs.map(text)).join("\n")
}

/// The commands with a similar name, or else those whose description has the word.
fn similar_commands(word: &str) -> Vec<String> {
    let word = word.to_lowercase();
    let all = entries();
    let mut commands = Vec::from_iter(all.iter().flat_map(Entry::commands));
    let distance = |command: &&str| strsim::damerau_levenshtein(command, &word);
    let least = commands.iter().map(distance).min().unwrap_or(usize::MAX);
    if least <= DISTANCE_MAX.min(word.len() / 3) {
        commands.retain(|command| distance(command) == least);
    } else {
        let has_word = |entry: &&Entry| {
            let mut words = entry.text.split([' ', ',', '\n']);
            word.len() >= SEARCH_LETTERS_MIN && words.any(|it| it.starts_with(&word))
        };
        commands = all.iter().filter(has_word).flat_map(Entry::commands).collect();
    }
    let mut unique = Vec::new();
    for command in commands {
        if !unique.iter().any(|known| known == command) {
            unique.push(command.to_owned());
        }
    }
    unique
}

/// What may help after a command line has failed: its own forms, or the commands that may be meant.
pub(super) fn advice(first_word: &str) -> Option<String> {
    if is_command(first_word) {
        return Some(format!("Its forms are:\n{}", of_command(first_word)));
    }
    let similar = similar_commands(first_word);
    let first = similar.first()?;
    let names = Vec::from_iter(similar.iter().map(|command| format!("`{command}`")));
    Some(format!("Did you mean {}? See `portcullis operate help {first}`\n", names.join(" or ")))
}

/// `operate help [COMMAND]`
pub(super) fn run(command: Option<&str>) -> anyhow::Result<ExitCode> {
    let Some(command) = command else {
        let program = clap::Command::new("operate").bin_name("portcullis operate");
        OperateArgs::augment_args(program).print_help()?;
        return Ok(ExitCode::SUCCESS);
    };
    if !is_command(command) {
        eprintln!(
            "portcullis: \"{command}\" is not a command; `portcullis operate help` lists them"
        );
        eprint!("{}", advice(command).unwrap_or_default());
        return Ok(ExitCode::FAILURE);
    }
    println!("Usage: portcullis operate [OPTIONS] {command} ...\n\n{}", of_command(command));
    println!("`portcullis operate help` has the options, such as --dry-run, and all commands.");
    Ok(ExitCode::SUCCESS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_help_of_a_command_has_its_forms_placeholders_and_examples_only() {
        let cancel = of_command("cancel");
        for part in ["cancel order ORDERID", "SCOPE: session", "FILTER: of", "of BTC-USD buy"] {
            assert!(cancel.contains(part), "{cancel}");
        }
        assert!(!cancel.contains("block") && !cancel.contains("KIND"), "{cancel}");
        assert!(of_command("close").contains("without an ID: venue"));
        assert!(!of_command("ledger").contains("KIND: instrument"));
        assert!(of_command("ledger").contains("to_partition=N"));
        assert!(of_command("show").contains("--partition all show balances"));
    }

    #[test]
    fn a_mistyped_command_is_found_by_its_spelling_or_its_description() {
        assert_eq!(similar_commands("staus"), ["status"]);
        assert_eq!(similar_commands("Status"), ["status"]);
        assert_eq!(similar_commands("halt"), ["phase", "resume"]);
        assert_eq!(similar_commands("balances"), ["export", "position", "show"]);
        assert_eq!(similar_commands("xyzzy"), [""; 0]);
    }
}
