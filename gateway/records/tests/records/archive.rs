//! The disaster drill: everything is lost but the archive. Its Parquet files are read by pyarrow.

use crate::recorder::{Members, Recorder, from_fixture, hashes, venue, venue_with};
use crate::servers::s3;
use serde_json::Value;
use std::path::Path;
use std::process::Command;
use std::time::Duration;
use storage::identity::Identity;
use testkit::{Venue, python, wait_until};

/// Restores the archive, and compares it with the venue's own log.
fn is_restored(venue: &mut Venue, recorder: &Recorder, place: &str) {
    let position = last_command(&venue.data());
    let data = recorder.directory.join("restored");
    let mut restore = recorder.command();
    let done = restore.args(["restore", place, "--data"]).arg(&data).output().unwrap();
    let told = String::from_utf8_lossy(&done.stdout);
    let errors = String::from_utf8_lossy(&done.stderr);
    assert!(told.contains(&format!("up to command {position}")), "{position}: {told}{errors}");
    assert_eq!(hashes(&data), hashes(&venue.data()));
    let log = |data: &Path| Identity::read(&sys::RealDisk, data).unwrap().unwrap();
    assert_eq!(log(&data), log(&venue.data()).next_timeline());

    // The venue goes on with it, as if nothing had happened.
    std::fs::remove_dir_all(venue.data()).unwrap();
    std::fs::rename(&data, venue.data()).unwrap();
    venue.launch();
    let mut client = venue.connect("CLIENT1");
    client.log_on_with("141=Y|");
    client.send("H", "11=open|55=BTC-USD|54=1|");
    client.expect_skipping("35=8 150=I 11=open 39=0");
}

fn last_command(data: &Path) -> u64 {
    let mut command = Command::new(testkit::program());
    let output = command.args(["journal", "verify", "--json"]).arg(data).output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    let told: Value = serde_json::from_str(text.lines().next().unwrap()).unwrap();
    told["lastSeq"].as_u64().unwrap_or_else(|| panic!("{text}"))
}

#[test]
#[ignore = "full tier: an S3 server"]
fn a_bucket_brings_back_the_exchange() {
    let Some(python) = python(&["moto[server]", "pyarrow"]) else { return };
    let server = s3(&python);
    let address = format!("http://127.0.0.1:{}", server.port);
    let script = "import sys, boto3; boto3.client('s3', endpoint_url=sys.argv[1], region_name='us-east-1', \
                  aws_access_key_id='a', aws_secret_access_key='b').create_bucket(Bucket='records')";
    assert!(Command::new(&python).args(["-c", script, &address]).status().unwrap().success());

    let mut venue = venue();
    let mut members = Members::of(&venue);
    let mut recorder = Recorder::new(&venue, "archive = \"s3://records/venue\"\nevery_s = 1");
    recorder.environment = vec![
        ("AWS_ENDPOINT", address.clone()),
        ("AWS_ALLOW_HTTP", "true".into()),
        ("AWS_REGION", "us-east-1".into()),
        ("AWS_ACCESS_KEY_ID", "a".into()),
        ("AWS_SECRET_ACCESS_KEY", "b".into()),
    ];
    recorder.start();
    members.bid("open", "1000");
    for n in 0..10 {
        members.trade(&format!("n{n}-"));
        if n % 4 == 3 {
            std::thread::sleep(Duration::from_millis(1200));
            recorder.kill();
            recorder.start();
        }
    }
    venue.signal("TERM");
    assert_eq!(venue.wait_for_exit(), Some(0));
    std::thread::sleep(Duration::from_secs(1));
    recorder.stop();

    let script = "import sys, pyarrow.dataset as d, pyarrow.fs as f; \
                  s = f.S3FileSystem(endpoint_override=sys.argv[1], region='us-east-1', access_key='a', secret_key='b'); \
                  t = d.dataset('records/venue/fills', filesystem=s, partitioning='hive').to_table(); \
                  print(t.num_rows, len(set(zip(t['trade_id'].to_pylist(), t['side'].to_pylist()))), t['price_e8'][0])";
    let read = Command::new(&python).args(["-c", script, &address]).output().unwrap();
    let errors = String::from_utf8_lossy(&read.stderr);
    assert_eq!(String::from_utf8_lossy(&read.stdout), "20 20 6000033000000\n", "{errors}");
    is_restored(&mut venue, &recorder, "s3://records/venue");
}

/// The venue has used the files of its first commands again before anybody kept them.
#[test]
fn a_log_without_its_beginning_comes_back_as_well() {
    let mut venue = venue_with(|demo| {
        demo.replace("snapshot_commands = 1000000", "snapshot_commands = 500\nsegment_kib = 256")
            .replace("durability = \"disk\"", "durability = \"process\"")
    });
    let mut members = Members::of(&venue);
    members.bid("open", "1000");
    let first = venue.data().join("journal/000000000000.log");
    let mut n = 0;
    while first.exists() {
        members.ask();
        n += 1;
        assert!(n < 100_000, "the log does not use its first file again");
    }
    let mut recorder = Recorder::new(&venue, "archive = \"HERE/archive\"\nevery_s = 0");
    recorder.start();
    let progress = recorder.directory.join("archive/progress.json");
    wait_until("the archive has begun", || progress.exists());
    members.trade("last");
    venue.signal("TERM");
    assert_eq!(venue.wait_for_exit(), Some(0));
    std::thread::sleep(Duration::from_secs(1));
    recorder.stop();
    let place = recorder.directory.join("archive").display().to_string();
    is_restored(&mut venue, &recorder, &place);
}

#[test]
fn an_archive_of_e73eab6_is_restored_and_continued() {
    let store = "archive = \"HERE/archive\"\nevery_s = 0";
    let (mut venue, mut recorder) = from_fixture("records-e73eab6", "archive", store);
    let place = recorder.directory.join("archive").display().to_string();

    let data = recorder.directory.join("as recorded");
    let done = recorder.command().args(["restore", &place, "--data"]).arg(&data).output().unwrap();
    assert!(done.status.success(), "{done:?}");
    let expected = std::fs::read(venue.directory().join("expected.json")).unwrap();
    let expected: Value = serde_json::from_slice(&expected).unwrap();
    assert_eq!(hashes(&data), ["stateHash", "eventHash"].map(|key| expected[key].clone()));

    recorder.start();
    let mut members = Members::with_reset(&venue);
    members.bid("open", "1000");
    members.trade("after");
    let progress = recorder.directory.join("archive/progress.json");
    wait_until("the archive has the whole log", || {
        let progress: Value = serde_json::from_slice(&std::fs::read(&progress).unwrap()).unwrap();
        progress["position"] == last_command(&venue.data())
    });
    venue.kill_9();
    recorder.stop();
    is_restored(&mut venue, &recorder, &place);
}

#[test]
#[ignore = "full tier: pyarrow"]
fn parquet_has_large_amounts_as_exact_decimals() {
    let Some(python) = python(&["moto[server]", "pyarrow"]) else { return };
    let venue = venue();
    let mut recorder = Recorder::new(&venue, "archive = \"HERE/archive\"\nevery_s = 1");
    recorder.start();
    crate::recorder::trade_large_amounts(&venue);
    let script = "import sys, pyarrow.dataset as d; \
                  rows = lambda name: d.dataset(f'{sys.argv[1]}/{name}', partitioning='hive').to_table().drop(['time_ns']).to_pylist(); \
                  print(*[(str(row['amount']), row['amount_e8']) for row in rows('ledger') if abs(row['amount']) > 10**19], \
                        sum(row['value'] for row in rows('fills')))";
    let expected = "('100000000000000000000.00000000', None) ('-100000000000000000000.00000000', None) 3000000.00000000\n";
    wait_until("the files have them", || {
        let read = Command::new(&python)
            .args(["-c", script])
            .arg(recorder.directory.join("archive"))
            .output()
            .unwrap();
        let found = String::from_utf8_lossy(&read.stdout);
        found.len() == expected.len() && expected.split(' ').all(|part| found.contains(part))
    });
}
