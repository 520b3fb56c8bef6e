//! Reports with and without details, resent from the message store after restarts from snapshots.

use crate::log_stream::copy::{self, Copy};
use testkit::fix::{Message, VERSIONS};

fn content(message: &Message) -> Vec<(&str, &str)> {
    message.fields().filter(|(tag, _)| !["9", "10", "43", "52", "122"].contains(tag)).collect()
}

#[test]
fn a_copy_of_the_data_resends_them_exactly_in_every_version() {
    let mut venue = copy::venue("process", 170);
    let mut sessions = [1, 2, 3].map(|n| (format!("CLIENT{n}"), VERSIONS[n - 1], 1, Vec::new()));
    for life in 0..3 {
        venue.launch_and_reopen();
        for (comp_id, version, next_out, reports) in &mut sessions {
            let mut client = venue.connect(comp_id).in_version(version);
            client.next_out = *next_out;
            client.log_on_after_gap();
            for n in 0..400 {
                // Dense, absent for whole blocks, then sparse.
                let more = if n < 70 || n > 300 && n % 7 == 0 {
                    format!("54=5|77=C|66=list{n}|")
                } else {
                    "54=2|".into()
                };
                client.send(
                    "D",
                    &format!("11={life}-{n}|55=ACME|60=NOW|38=1|40=2|44=10|59=1|{more}"),
                );
            }
            reports.extend((0..400).map(|_| client.expect("35=8 150=0")));
            for first in [0, 69, reports.len() - 130] {
                client.send("2", &format!("7={}|16=0|", reports[first].seq()));
                for report in &reports[first..] {
                    assert_eq!(content(&client.expect_skipping("35=8 43=Y")), content(report));
                }
            }
            *next_out = client.next_out;
        }
        let standby = venue.directory().join("standby");
        if life == 1 {
            Copy::start(&venue, &standby, &["--once"]).wait();
        }
        venue.kill_9();
        if life == 1 {
            std::fs::remove_dir_all(venue.data()).unwrap();
            std::fs::rename(standby, venue.data()).unwrap();
        }
    }
}
