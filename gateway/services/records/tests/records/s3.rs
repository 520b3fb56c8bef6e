//! An archive in a bucket of MinIO: with a careful operator's settings, and with the errors of S3.

use crate::archive::{is_restored, stop_at_the_end};
use crate::faulty_http::{Fault, FaultyHttp};
use crate::recorder::{Members, Recorder, fork, venue};
use crate::servers::{Minio, minio};
use serde_json::json;
use std::process::Command;
use testkit::rig::URING;
use testkit::{Venue, python, wait_until};

const PLACE: &str = "s3://records/venue";

/// The bucket has Object Lock, and the user only the rights that the manual lists.
fn prepare(server: &Minio) {
    let policy = json!({"Version": "2012-10-17", "Statement": [
        {"Effect": "Allow", "Action": ["s3:ListBucket"], "Resource": ["arn:aws:s3:::records"]},
        {"Effect": "Allow", "Action": ["s3:GetObject", "s3:PutObject"], "Resource": ["arn:aws:s3:::records/*"]},
    ]});
    std::fs::write(server.server.directory.join("policy.json"), policy.to_string()).unwrap();
    server.client("mb --with-lock own/records");
    server.client("retention set --default compliance 30d own/records");
    server.client("admin user add own recorder a-long-secret");
    server.client("admin policy create own archive policy.json");
    server.client("admin policy attach own archive --user recorder");
}

fn recorder(venue: &Venue, server: &Minio, endpoint: &str, place: &str) -> Recorder {
    let store = format!("archive = \"{place}\"\nevery_s = 0\nbase_commands = 1");
    let mut recorder = Recorder::new(venue, &store);
    recorder.environment = vec![
        ("AWS_ENDPOINT", endpoint.into()),
        ("AWS_ALLOW_HTTP", endpoint.starts_with("http:").to_string()),
        ("AWS_ACCESS_KEY_ID", "recorder".into()),
        ("AWS_SECRET_ACCESS_KEY", "a-long-secret".into()),
    ];
    if endpoint.starts_with("https:") {
        let authority = server.server.directory.join("certificate.pem");
        recorder.environment.push(("SSL_CERT_FILE", authority.display().to_string()));
    }
    recorder
}

#[test]
#[ignore = "full tier: an S3 server"]
fn a_write_once_bucket_and_its_replica_bring_back_the_exchange_after_a_rewind() {
    let Some((python, server)) = python(&["duckdb", "pyarrow"]).zip(minio("https")) else { return };
    prepare(&server);
    let mut venue = venue(URING);
    let mut recorder = recorder(&venue, &server, &server.endpoint, PLACE);
    recorder.start();
    let mut members = Members::of(&venue);
    members.bid("open", "1000");
    for n in 0..6 {
        members.trade(&format!("n{n}-"));
        if n % 2 == 1 {
            recorder.await_current(&venue);
            recorder.kill();
            recorder.start();
        }
    }
    recorder.kill();
    for round in 0..2 {
        fork(&mut venue, |venue| {
            recorder.start();
            let mut members = Members::with_reset(venue);
            for n in 0..3 {
                members.trade_at(&format!("lost{n}-"), "77777");
                recorder.await_current(venue);
            }
            recorder.lose_host();
        });
        Members::with_reset(&venue).trade(&format!("new{round}-"));
        let output = recorder.run("rewind records.toml").unwrap();
        assert!(
            output.contains("lost trades: 3\n") && output.contains("let queries skip"),
            "{output}"
        );
    }
    recorder.start();
    recorder.await_current(&venue);
    venue.stop();
    stop_at_the_end(&venue, &mut recorder);

    let versions = server.client("ls --recursive --versions own/records/venue/log");
    assert!(!versions.contains(" v2 ") && versions.contains(".t2."), "{versions}");
    server.client("mirror own/records/venue replica");
    let replica = server.server.directory.join("replica");
    recorder.run(&format!("verify {}", replica.display())).unwrap();
    // The manual's query for such a bucket.
    let manual = include_str!("../../../../../docs/archive.md");
    let query = manual.split("```sql").nth(2).unwrap().split("```").next().unwrap();
    let script = "import sys, duckdb, pyarrow.dataset as d; print(duckdb.sql(sys.argv[1]).fetchall()); \
                  t = d.dataset('fills', partitioning='hive').to_table(); \
                  print(t.num_rows > 16, t['time'].type, t['time'][0].value == t['time_ns'][0].as_py() // 1000)";
    let read = Command::new(python).current_dir(replica).args(["-c", script, query]).output();
    let (read, expected) = (read.unwrap(), "[(16,)]\nTrue timestamp[us, tz=UTC] True\n");
    assert_eq!(String::from_utf8_lossy(&read.stdout), expected, "{read:?}");
    is_restored(&mut venue, &recorder, PLACE);

    // Of two recorders, one stops.
    let place = "s3://records/other";
    let mut both = [(); 2].map(|()| self::recorder(&venue, &server, &server.endpoint, place));
    both.iter_mut().for_each(Recorder::start);
    let mut member = venue.log_on("CLIENT3");
    wait_until("one has stopped", || {
        member.send("1", "112=a|");
        member.expect("35=0 112=a");
        both.iter().any(|it| it.get("status").is_some_and(|it| it.contains("another recorder")))
    });
    recorder.run(&format!("verify {place}")).unwrap();
}

/// From the error list and the pages of PutObject, GetObject and ListObjectsV2 in S3's API
/// reference.
const ERRORS: [(u16, &str); 17] = [
    (301, "PermanentRedirect"),
    (307, "TemporaryRedirect"),
    (400, "BadDigest"),
    (400, "ExpiredToken"),
    (400, "IncompleteBody"),
    (400, "InvalidRequest"),
    (400, "KMS.DisabledException"),
    (400, "RequestTimeout"),
    (403, "AccessDenied"),
    (403, "InvalidObjectState"),
    (403, "RequestTimeTooSkewed"),
    (404, "NoSuchBucket"),
    (409, "ConditionalRequestConflict"),
    (409, "OperationAborted"),
    (500, "InternalError"),
    (501, "NotImplemented"),
    (503, "SlowDown"),
];

#[test]
#[ignore = "full tier: an S3 server"]
fn no_error_of_s3_loses_a_file_or_stops_the_store() {
    let Some(server) = minio("http") else { return };
    prepare(&server);
    let (proxy, mut venue) = (FaultyHttp::before(server.server.port), venue(URING));
    let mut recorder =
        recorder(&venue, &server, &format!("http://127.0.0.1:{}", proxy.port), PLACE);
    let mut members = Members::of(&venue);
    members.bid("open", "1000");
    let files = ["progress.json", "/log/", "/fills/", "/checksums/", "/bases/"];
    let put = |text, (status, code), is_executed| Fault {
        method: "PUT",
        text,
        status,
        code,
        is_executed,
    };
    let ambiguous = files.into_iter().flat_map(|text| {
        [
            put(text, (409, "ConditionalRequestConflict"), false),
            put(text, (500, "InternalError"), true),
        ]
    });
    let all = files.into_iter().cycle().zip(ERRORS).map(|(text, error)| put(text, error, false));
    recorder.start();
    for (n, fault) in ambiguous.chain(all).enumerate() {
        println!("{fault:?}");
        proxy.set(Some(fault));
        members.trade(&format!("n{n}-"));
        wait_until("the error was sent", || proxy.hits() > 0);
        proxy.set(None);
        recorder.await_current(&venue);
    }
    venue.stop();
    stop_at_the_end(&venue, &mut recorder);

    // A read that fails is never taken for a missing file.
    let reads = ["progress.json", "list-type", "/log/"].into_iter().cycle();
    for (text, (status, code)) in reads.zip(ERRORS) {
        proxy.set(Some(Fault { method: "GET", text, status, code, is_executed: false }));
        let error = recorder.run(&format!("restore {PLACE} --data restored")).unwrap_err();
        assert!(error.contains(code) || error.contains("redirect"), "{code}: {error}");
    }
    proxy.set(None);
    recorder.run(&format!("verify {PLACE}")).unwrap();
    is_restored(&mut venue, &recorder, PLACE);
}
