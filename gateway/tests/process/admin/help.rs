//! The help of single commands, and the suggestions for mistyped ones.

use super::*;

fn said(output: Output) -> String {
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

#[test]
fn a_command_has_its_own_help_and_a_mistake_gets_a_suggestion() {
    let venue = start();
    for line in ["bust -h", "bust 15 --help", "-h bust", "help bust"] {
        let output = run(&venue, line);
        assert!(output.status.success(), "{line}");
        let help = said(output);
        assert!(help.contains("bust TRADE") && help.lines().count() < 10, "{help}");
    }
    assert_eq!(said(run(&venue, "help")).lines().last(), said(run(&venue, "-h")).lines().last());
    assert!(said(run(&venue, "help")).contains("--dry-run  "));
    for (line, advice) in [
        ("staus", "Did you mean `status`?"),
        ("staus -h", "Did you mean `status`?"),
        ("halt ACME", "Did you mean `phase` or `resume`?"),
        ("bust 15 mistake", "Its forms are:\n  bust TRADE"),
    ] {
        let output = run(&venue, line);
        assert_eq!(output.status.code(), Some(1), "{line}");
        let text = said(output);
        assert!(text.contains(advice), "{text}");
    }
    assert!(said(venue.run("status")).contains("`portcullis operate status`"));
}
