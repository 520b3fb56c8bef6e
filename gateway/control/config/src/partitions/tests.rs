//! Files with partitions: what each one gets, and what is rejected.

use super::*;

fn check(text: String) -> Result<Vec<Config>, Vec<String>> {
    let file = PartitionedFile::of(text, "venue.toml".into()).expect("it has partitions");
    let all = file.check().map_err(|errors| {
        Vec::from_iter(errors.iter().map(|it| format!("{}: {}", it.key, it.problem)))
    })?;
    Ok(all)
}

#[test]
fn the_demo_is_valid_with_any_number_of_partitions() {
    assert!(PartitionedFile::of(demo_with_partitions(1), String::new()).is_none());
    let all = check(demo_with_partitions(PARTITIONS_MAX)).unwrap();
    let homes = |at: usize| Vec::from_iter(all[at].instrument.iter().map(|it| it.partition));
    assert!(homes(0)[..4] == [None, None, Some(2), Some(3)] && homes(15) == homes(0));
    let link = all[15].log_stream.as_ref().unwrap();
    assert_eq!(link.first_partition, ["127.0.0.1:9005"]);
    assert_eq!(link.key, "file:./portcullis-data/log-stream.key");
    assert_eq!(all[1].host.data, Path::new("./portcullis-data/partition-2"));
    assert_eq!(all[0].fix_market_data.as_ref().unwrap().elsewhere["ACME"], "127.0.0.1:9201");
}

#[test]
fn every_spelling_of_the_tables_is_found() {
    let demo = demo_with_partitions(2);
    let tables: toml::Table = demo.parse().unwrap();
    let inline = String::from_iter(tables.iter().map(|(key, value)| format!("{key} = {value}\n")));
    let quoted = demo.replace("\n[[partition]]", "\n[[\"partition\"]]");
    for text in [inline, quoted] {
        assert!(!text.contains("\n[[partition]]"));
        assert_eq!(check(text).unwrap().len(), 2);
    }
    let in_a_string = "[venue]\nname = '''\n[[partition]]\n'''";
    assert!(PartitionedFile::of(in_a_string.into(), String::new()).is_none());
}

#[test]
fn everything_that_is_shared_is_named() {
    let text = crate::DEMO.replacen("\n[host]\n", "\n[host]\ngateway_core = 0\n", 1)
        + "[log_stream]\nlisten = '0.0.0.0:9005'\n"
        + "[[partition]]\nnumber = 2\nhost.data = 'portcullis-data'\nsbe.listen = '0.0.0.0:9001'\n"
        + "fix.listen = '127.0.0.1:9201'\nfeed.a = '239.1.1.1:1'";
    assert_eq!(
        check(text).unwrap_err().iter().map(|it| it.split(':').next().unwrap()).collect::<Vec<_>>(),
        [
            "sbe.listen",
            "fix_market_data.listen",
            "log_stream.listen",
            "feed.b",
            "feed.snapshot",
            "host.data",
            "host.gateway_core"
        ]
        .map(|key| format!("partition[0].{key}"))
    );
}

#[test]
fn partitions_cannot_share_an_interface_for_af_xdp() {
    let with = |second: &str| {
        let text = demo_with_partitions(2).replace("transport = \"auto\"", "transport = \"xdp\"");
        let text = text.replacen("127.0.0.1:9001", "10.0.0.5:9001", 1);
        let errors = check(text.replacen("127.0.0.1:9201", second, 1)).err().unwrap_or_default();
        errors.iter().any(|error| error.contains("the AF_XDP interface with 10.0.0.5"))
    };
    assert!(with("10.0.0.5:9201"));
    assert!(!with("10.0.1.5:9201"));
}

#[test]
fn a_mistake_in_the_partitions_has_its_key() {
    for (old, new, expected) in [
        ("number = 2\nfix", "number = 3\nfix", "partition[0].number: expected 2"),
        (
            "number = 2\nfix",
            "number = 2\nlimits.orders_max = 9\nfix",
            "partition[0].limits: unknown here",
        ),
        ("\npartition = 2", "\npartition = 3", "there is no partition 3"),
        ("\n[log_stream]\nlisten = \"127.0.0.1:9005\"", "", "log_stream: missing"),
        (
            "\npartition = 1",
            "\npartition = 1\npartitions = 3",
            "venue.partitions: the [[partition]]",
        ),
        ("\nsymbol = \"ACME\"", "\nsymbol = \"BTC-USD\"", "BTC-USD is defined twice"),
        ("\npartition = 1", "\npartition = 2", "venue.partition: the top-level"),
        (
            "number = 2\nfix",
            "number = 2\nfix.port = 9\nfix",
            "in partition 2: unknown field `port`",
        ),
    ] {
        let errors = check(demo_with_partitions(2).replacen(old, new, 1)).unwrap_err();
        assert!(errors.iter().any(|error| error.contains(expected)), "{errors:?}");
    }
}

#[test]
fn a_partition_has_only_its_own_cluster_members() {
    let text = "[log_stream]\nlisten = '0.0.0.0:9005'\n\
        [cluster]\nelection_ms = 300\nhosts = { a = '10.0.0.1:9005' }\n\
        [[partition]]\nnumber = 2\ncluster.hosts = { b = '10.0.0.2:9005' }";
    let second: toml::Table = overlay::texts(text, None).unwrap()[1].parse().unwrap();
    let expected = toml::toml! { election_ms = 300 hosts = { b = "10.0.0.2:9005" } };
    assert_eq!(second["cluster"], expected.into());
}
