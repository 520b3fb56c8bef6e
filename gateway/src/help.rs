//! Groups the commands in `portcullis --help`, and leads to the help of the operator's commands.

use clap::builder::StyledStr;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{ArgMatches, Command};
use gateway::cli::operate;

const GROUPS: [(&str, &[&str]); 5] = [
    ("Try it, and test a client", &["demo", "sandbox", "certify", "simulate"]),
    ("Run a venue", &["serve", "check", "doctor", "hash-password"]),
    ("Operate it", &["operate", "top", "cluster"]),
    ("Read its feed and its log", &["listen", "relay", "follow"]),
    ("Inspect its files", &["journal", "snapshot", "messages"]),
];

/// A command that no group names is listed at the end.
pub(crate) fn grouped(program: Command) -> Command {
    let is_grouped = |name: &&str| GROUPS.iter().any(|(_, names)| names.contains(name));
    let visible = program.get_subcommands().filter(|command| !command.is_hide_set());
    let others = Vec::from_iter(visible.map(Command::get_name).filter(|name| !is_grouped(name)));
    let mut template = String::from("{about-with-newline}\n{usage-heading} {usage}\n");
    for (heading, names) in GROUPS.into_iter().chain([("Other", &others[..])]) {
        if !names.is_empty() {
            template += &format!("\n{heading}:\n");
        }
        for name in names {
            let about = program.find_subcommand(name).and_then(Command::get_about);
            template += &format!("  {name:15}{}\n", about.expect("each command is described"));
        }
    }
    program.help_template(template + "\nOptions:\n{options}")
}

/// A command line.
pub(crate) enum Parsed {
    Run(ArgMatches),
    /// `operate COMMAND -h`, without that option.
    HelpOfOperate(ArgMatches),
}

/// Prints any other help or a mistake, and exits.
pub(crate) fn parse(mut program: Command) -> Parsed {
    let mut error = match program.try_get_matches_from_mut(std::env::args_os()) {
        Ok(matches) => return Parsed::Run(matches),
        Err(error) => error,
    };
    if error.kind() == ErrorKind::DisplayHelp {
        let others = std::env::args_os().filter(|word| word != "-h" && word != "--help");
        if let Ok(matches) = program.try_get_matches_from_mut(others)
            && matches.subcommand_name() == Some("operate")
        {
            return Parsed::HelpOfOperate(matches);
        }
    }
    if let Some(ContextValue::String(word)) = error.get(ContextKind::InvalidSubcommand)
        && operate::is_command(word)
    {
        let tip = StyledStr::from(format!("the operator's command is `portcullis operate {word}`"));
        error.remove(ContextKind::SuggestedSubcommand);
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![tip]));
    }
    error.exit()
}
