//! The journal tools say who sent which admin request, and print no credential.

use super::*;

fn journal(venue: &Venue, tool: &str, from: u64, options: &[&str]) -> String {
    let mut command = Command::new(program());
    command.args(["journal", tool]).arg(venue.data()).args(["--from", &from.to_string()]);
    let output = command.args(options).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn a_dump_and_a_truncation_name_the_key_that_was_revoked() {
    let mut venue = start();
    let first = done(&venue, "create firm 70")["sequence"].as_u64().unwrap();
    onboard_key(&venue);
    let revoked = done(&venue, "--request-id revoke close api-key STOLEN")["sequence"].take();
    rejected(&venue, "close api-key MISSING", "NotFound");
    crate::tools::truncate::stop(&mut venue);

    for tool in ["dump", "truncate"] {
        let text = journal(&venue, tool, first, &[]);
        for part in [
            "@local creates api-key STOLEN account=\"70/MAIN\"",
            "@local sends set {\"fields\":{\"status\":\"closed\"},\"id\":\"STOLEN\"",
            "@local changes api-key STOLEN secret=null (was ",
            "@local is rejected: does not exist",
        ] {
            assert!(text.contains(part), "{tool} lacks {part}: {text}");
        }
        for secret in ["of-a-customer", "hunter2", "argon2", ::admin::secrets::SEALED] {
            assert!(!text.contains(secret), "{tool} has {secret}: {text}");
        }
    }

    // From within the request.
    let dump = journal(&venue, "dump", revoked.as_u64().unwrap() + 2, &["--json"]);
    let lines = dump.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let audit: Vec<_> =
        lines.map(|mut line| line["audit"].take()).filter(Value::is_object).collect();
    assert_eq!((&audit[0]["request_id"], &audit[0]["command"]), (&"revoke".into(), &"set".into()));
    assert_eq!(audit[1]["changes"][0]["after"]["status"], "closed");
}

fn onboard_key(venue: &Venue) {
    done(venue, "create account 70/MAIN");
    done(venue, "create session NEW firm=70 account=MAIN password=text:hunter2");
    done(venue, "create api-key STOLEN account=70/MAIN secret=text:a-secret-of-a-customer");
}
