//! Administration of three hosts: failovers change nothing, and files apply when all agree.

use super::*;
use testkit::rig::{Cluster, MIO};
use testkit::wait_until;

#[test]
fn what_was_changed_through_any_host_survives_a_failover() {
    let mut cluster = Cluster::new(small(MIO));
    let leader = cluster.settle();
    let mut revoked = log_on(cluster.hosts[leader].address(), "CLIENT1", "client1").unwrap();
    let follower = &mut cluster.hosts[(leader + 1) % 3];
    onboard(follower);
    let (original, hash) = (follower.config(), acceptors::auth::hash("reloaded").unwrap());
    let widget = "[[instrument]]\nsymbol = 'WIDGET'\ntick = '1'\nlot = '1'\nquantity_max = '9'";
    follower.configure(|config| config.set("session[CLIENT1].password_hash", hash).merge(widget));
    done(follower, "reload-secrets");
    done(follower, "add-instruments");
    revoked.expect_skipping("35=5");
    // Even if all hosts come back with the file from before.
    cluster.hosts[leader].kill_9();
    cluster.hosts[(leader + 1) % 3].kill_9();
    cluster.hosts[(leader + 1) % 3].configure(|_| original);
    let leader = cluster.settle();
    let address = cluster.hosts[leader].address();
    assert!(
        log_on(address, "CLIENT1", "client1").is_none()
            && log_on(address, "CLIENT1", "reloaded").is_some()
    );
    assert!(bids(&mut log_on(address, "NEW", "new").unwrap(), "WIDGET", "1"));
}

#[test]
fn an_edited_file_is_drift_until_all_voters_have_it() {
    let mut cluster = Cluster::new(small(MIO));
    cluster.settle();
    let fee = |host: &Venue| response(host, "get fees")["data"]["tiers"][0]["taker_ppm"].clone();
    for (edited, host) in [1, 0, 2].into_iter().enumerate() {
        assert_eq!(fee(&cluster.hosts[host]), 0);
        let drift = &done(&cluster.hosts[host], "drift")["data"]["hosts"];
        assert_eq!(
            drift
                .as_array()
                .unwrap()
                .iter()
                .filter(|host| host["pending"][0]["kind"] == "fees")
                .count(),
            edited
        );
        cluster.hosts[host].kill_9();
        cluster.hosts[host].configure(|config| config.set("fee_tier[#0].taker_ppm", 900));
        cluster.settle();
    }
    wait_until("the file is applied", || fee(&cluster.hosts[0]) == 900);

    cluster.hosts[2].kill_9();
    cluster.hosts[2]
        .configure(|config| config.set("session[BINARY1].hmac_key", "file:/nonexistent"));
    assert!(cluster.hosts[2].start_another().contains("hmac_key"));
}

#[test]
fn a_command_in_doubt_has_its_own_exit_code_and_a_safe_retry() {
    let mut cluster = Cluster::new(small(MIO));
    let leader = cluster.settle();
    onboard(&cluster.hosts[leader]);
    let followers = [1, 2].map(|n| &cluster.hosts[(leader + n) % 3]);
    followers.iter().for_each(|host| host.pause());
    let output = run(&cluster.hosts[leader], "deposit 5 USD 70/MAIN");
    followers.iter().for_each(|host| host.signal("CONT"));
    let advice = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(3), "{advice}");
    let retry =
        format!("{} deposit 5 USD 70/MAIN", advice[advice.find("--request-id").unwrap()..].trim());
    cluster.settle();
    cluster.hosts.iter().for_each(|host| _ = done(host, &retry));
    assert_eq!(funds(&cluster.hosts[0]), ["1005", "0"]);
}

#[test]
fn a_new_leader_knows_a_rename_and_an_expiry() {
    let mut cluster = Cluster::new(small(MIO));
    let leader = cluster.settle();
    let (host, file) = (&cluster.hosts[leader], cluster.hosts[leader].directory().join("old.toml"));
    let expired = "[[instrument]]\nsymbol = 'OLD'\ntick = '1'\nlot = '1'\nquantity_max = '9'\n\
                   expires_at = '2001-01-01T00:00:00Z'";
    std::fs::write(&file, expired).unwrap();
    rejected(host, &format!("apply {}", file.display()), "expires_at has passed");
    std::fs::write(&file, format!("{expired}\nstatus = 'closed'")).unwrap();
    done(host, &format!("apply {}", file.display()));
    done(host, "set instrument ACME symbol=APEX");
    cluster.hosts[leader].kill_9();
    let leader = cluster.settle();
    done(&cluster.hosts[leader], "phase * continuous");
    let mut client = log_on(cluster.hosts[leader].address(), "CLIENT1", "client1").unwrap();
    assert_eq!(["APEX", "ACME", "OLD"].map(|it| bids(&mut client, it, "1")), [true, false, false]);
}
