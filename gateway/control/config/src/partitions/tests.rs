//! Files with partitions: what each one gets, and what is rejected.

use super::*;

fn check(text: String) -> Result<Vec<Config>, Vec<String>> {
    let file = PartitionedFile::of(text, "venue.toml".into()).expect("it has partitions");
    let all = file.check().map_err(|errors| {
        Vec::from_iter(errors.iter().map(|it| format!("{}: {}", it.key, it.problem)))
    })?;
    Ok(all.into_iter().map(|file| file.config).collect())
}

#[test]
fn the_demo_is_valid_with_any_number_of_partitions() {
    assert!(PartitionedFile::of(demo_with_partitions(1), String::new()).is_none());
    let all = check(demo_with_partitions(PARTITIONS_MAX)).unwrap();
    let symbols =
        |at: usize| Vec::from_iter(all[at].instrument.iter().map(|it| it.symbol.as_str()));
    assert_eq!([0, 1, 15].map(symbols), [&["BTC-USD", "ETH-USD"][..], &["ACME"], &["ACME16"]]);
    assert_eq!(all[1].host.data, Path::new("./portcullis-data/partition-2"));
    assert_eq!(all[0].fix_market_data.as_ref().unwrap().elsewhere["ACME"], "127.0.0.1:9201");
    let deposits =
        |config: &Config| config.account.iter().map(|it| it.deposit.len()).sum::<usize>();
    assert_eq!(Vec::from_iter(all.iter().map(deposits))[..3], [24, 0, 0]);
}

#[test]
fn references_to_an_instrument_apply_in_its_partition() {
    let more = r#"
        [[instrument]]
        symbol = "GOLD-EUR"
        partition = 2
        tick = "1"
        lot = "1"
        quantity_max = "9"
        base = "GOLD"
        quote = "EUR"
        groups = ["metals"]
        fee_group = "metals"
        [[fee_tier]]
        fee_group = "metals"
        maker_ppm = 1
        taker_ppm = 2
        [[firm]]
        number = 70
        instruments = ["ACME"]
        instrument_groups = ["metals"]
        position_limits = { ACME = "5", BTC-USD = "6" }
        [[account]]
        name = "MAIN"
        firm = 70
        deposit = { EUR = "5" }
        [[schedule]]
        time = "07:00"
        phase = "closed"
        group = "metals"
    "#;
    let all = check(demo_with_partitions(2) + more).unwrap();
    let seen = |config: &Config| {
        let firm = config.firm.last().unwrap();
        let permitted =
            [&firm.instruments, &firm.instrument_groups].map(|list| list.as_ref().unwrap().len());
        (
            permitted,
            Vec::from_iter(firm.position_limits.values().cloned()).concat(),
            config.schedule.len(),
            config.fee_tier.len(),
        )
    };
    assert_eq!(seen(&all[0]), ([0, 0], "6".into(), 0, 1), "an empty list permits nothing");
    assert_eq!(seen(&all[1]), ([1, 1], "5".into(), 1, 2));
    let wrong = check(demo_with_partitions(2) + &more.replace("[\"ACME\"]", "[\"NONE\"]"));
    assert!(wrong.unwrap_err()[0].contains("NONE"));
}

#[test]
fn everything_that_is_shared_is_named() {
    let text = crate::DEMO.replacen("\n[host]\n", "\n[host]\ngateway_core = 0\n", 1)
        + "[[partition]]\nnumber = 2\nhost.data = 'portcullis-data'\nsbe.listen = '0.0.0.0:9001'\n"
        + "fix.listen = '127.0.0.1:9201'\nfeed.a = '239.1.1.1:1'";
    assert_eq!(
        check(text).unwrap_err().iter().map(|it| it.split(':').next().unwrap()).collect::<Vec<_>>(),
        [
            "sbe.listen",
            "fix_market_data.listen",
            "feed.b",
            "feed.snapshot",
            "host.data",
            "host.gateway_core"
        ]
        .map(|key| format!("partition[0].{key}"))
    );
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
        ("\npartition = 2", "\npartition = 3", "instrument[2].partition: there is no partition 3"),
        (
            "\nsymbol = \"ACME\"",
            "\nsymbol = \"BTC-USD\"",
            "instrument[2].symbol: \"BTC-USD\" is defined twice",
        ),
        ("\npartition = 1", "\npartition = 2", "venue.partition: the top-level"),
        (
            "number = 2\nfix",
            "number = 2\nfix.port = 9\nfix",
            "in partition 2: unknown field `port`",
        ),
    ] {
        let errors = check(demo_with_partitions(2).replacen(old, new, 1)).unwrap_err();
        assert!(errors[0].contains(expected), "{errors:?}");
    }
}
