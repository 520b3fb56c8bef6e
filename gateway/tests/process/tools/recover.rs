//! `cluster recover` on the data directory of one member.

use super::truncate::{assert_has, epoch, rest_orders};
use crate::log_stream::copy::{end_of_log, venue};
use crate::log_stream::identity::log_of;
use std::path::Path;
use std::process::Command;
use storage::membership::status::Fault;
use storage::membership::vote_file::HostState;
use storage::membership::{Member, Part, StoredVote};
use storage::truncation::retired_members;
use sys::RealDisk;
use testkit::program;

#[test]
fn a_recovered_member_is_served_alone_on_a_new_timeline() {
    let mut venue = venue("process", 20);
    let data = venue.data();
    venue.launch();
    let mut client = venue.log_on("CLIENT1");
    rest_orders(&mut client, "kept", 30);
    assert_has(&recover(&data, &["--confirm"]).unwrap_err(), "another portcullis process");

    for (n, arguments) in ["(this directory)", "quarantined", "is damaged"].into_iter().enumerate()
    {
        venue.kill_9();
        let member =
            |id| Member { id, name: format!("h{id}"), address: String::new(), part: Part::Voter };
        let (members, fault) = ([1, 2, 3].map(member).into(), (n == 1).then_some(Fault::Diverged));
        let state = HostState { id: 1, members, fault, ..HostState::default() };
        StoredVote::create(&RealDisk, &data, state).unwrap();
        if n == 2 {
            std::fs::write(data.join("cluster.vote"), "damaged").unwrap();
        }
        let (log, old_epoch) = (log_of(&data), epoch(&venue));
        let preview = recover(&data, &[]).unwrap();
        assert_has(&preview, arguments);
        assert_has(&preview, &format!("sequence {},", end_of_log(&data)));
        assert_has(&venue.start_another(), if n == 2 { "damaged" } else { "cluster recover" });

        // An obstacle interrupts it, each time at another file.
        let obstacle = data.join(["journal/feed.tmp", "cluster.tmp", "journal/log.tmp"][n]);
        std::fs::create_dir(&obstacle).unwrap();
        recover(&data, &["--confirm"]).unwrap_err();
        assert_has(&venue.start_another(), "a recovery was interrupted");
        std::fs::remove_dir(obstacle).unwrap();
        assert_has(&recover(&data, &["--confirm"]).unwrap(), "--first-host");
        assert_has(&recover(&data, &["--confirm"]).unwrap(), "Nothing was changed");
        assert_eq!(retired_members(&RealDisk, &data).unwrap(), [1, 2, 3]);

        venue.launch();
        assert_eq!(log_of(&data), log.next_timeline());
        assert!(epoch(&venue) > old_epoch);
        client = venue.reconnect(&client);
        client.send("F", &format!("41=kept{n}|11=c{n}|55=ACME|54=1|60=NOW|"));
        client.expect_skipping("35=8 150=4");
        venue.operate_ok("reopen");
        venue.await_healthy();
    }
}

/// Standard output, or standard error if it fails.
fn recover(data: &Path, options: &[&str]) -> Result<String, String> {
    let mut command = Command::new(program());
    let output = command.args(["cluster", "recover"]).arg(data).args(options).output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    if output.status.success() { Ok(text(output.stdout)) } else { Err(text(output.stderr)) }
}
