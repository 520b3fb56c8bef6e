//! The commands in the remedies of problems.

use problems::ProblemKind;

/// The arguments of each command of this program, with examples for its placeholders.
pub fn commands_of(program: &str) -> Vec<String> {
    let example = |word| match word {
        "SYMBOL" => "ACME",
        "PRICE" => "10",
        "NAME" => "nobody",
        "FIELD=VALUE" => "accounts_max=5000",
        "CONFIG" => "records.toml",
        other => other,
    };
    let mut commands = Vec::new();
    for kind in ProblemKind::ALL {
        for code in kind.remedy().split('`').skip(1).step_by(2) {
            let Some((first, arguments)) = code.split_once(' ') else { continue };
            let is_whole = ["portcullis", "portcullis-records", "ss", "ALTER"].contains(&first);
            assert!(is_whole, "{}: `{code}` does not begin with its program", kind.name());
            if first == program {
                commands.push(Vec::from_iter(arguments.split(' ').map(example)).join(" "));
            }
        }
    }
    assert!(!commands.is_empty());
    commands
}
