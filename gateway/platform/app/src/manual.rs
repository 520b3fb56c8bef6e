//! Manual pages and shell completions, generated from the definition of the command line. Shared by
//! `portcullis`, `portcullis-web` and `portcullis-perf`; `scripts/package` installs what they write.

use anyhow::Context;
use clap_complete::Shell;
use std::path::{Path, PathBuf};

/// Generate man pages and shell completions.
#[derive(Clone, Debug, clap::Args)]
pub struct ManualArgs {
    /// Output directory; must exist.
    pub directory: PathBuf,
}

/// Writes a page for the program and for each of its subcommands, and the completions of Bash, Zsh
/// and fish.
///
/// # Errors
/// A file cannot be written.
pub fn write(mut program: clap::Command, directory: &Path) -> anyhow::Result<()> {
    let name = program.get_name().to_owned();
    let written = || format!("{}: cannot write the pages of {name}", directory.display());
    // First the pages: completions add the subcommand `help`, which would get pages, too.
    clap_mangen::generate_to(program.clone(), directory).with_context(written)?;
    for shell in [Shell::Bash, Shell::Zsh, Shell::Fish] {
        clap_complete::generate_to(shell, &mut program, &name, directory).with_context(written)?;
    }
    Ok(())
}
