//! Valid configurations, and the errors of invalid ones.

use crate::*;
use testkit::rig::Config as Builder;

/// The demo with edits that fail if they name nothing.
fn edited(change: impl FnOnce(Builder) -> Builder) -> String {
    change(Builder::demo()).to_string()
}

#[test]
fn the_demo_venue_is_right() {
    let demo = Config::demo();
    assert_eq!(demo.instrument.len(), 3);
    assert_eq!(demo.session.len(), 14, "8 of FIX, 4 binary ones, 2 for the web");
    assert_eq!(demo.fix.listen.to_string(), "127.0.0.1:9001");
    demo.reference_data().expect("a wish");
}

#[test]
fn errors_name_file_key_and_fix() {
    let cases = [
        ("tick = \"0.01\"", "tick = \"-1\"", "instrument[0].tick"),
        ("day_end = \"00:00\"", "day_end = \"25:00\"", "venue.day_end"),
        ("symbol = \"ETH-USD\"", "symbol = \"BTC-USD\"", "instrument[1].symbol"),
        ("hmac_key = \"text:binary1\"", "hmac_key = \"binary1\"", "session[8].hmac_key"),
        ("hmac_key = \"text:binary1\"", "ed25519_key = \"12\"", "session[8].ed25519_key"),
        ("hmac_key = \"text:binary1\"", "password_hash = \"x\"", "session[8].protocol"),
        ("protocol = \"sbe\"", "", "session[8].protocol"),
        ("durability = \"disk\"", "durability = \"maybe\"", "line "),
        ("[host]", "[host]\ncolour = 1", "colour"),
        ("a = \"239.255.42.1:9101\"", "a = \"10.0.0.1:9101\"", "feed.a"),
        ("# transport = \"socket\"", "transport = \"xdp\"", "feed.transport"),
        ("# transport = \"socket\"", "transport = \"pigeon\"", "line "),
        ("price_max = \"500000\"", "price_max = \"0.001\"", "instrument[0].price_max"),
        ("quote = \"USD\"", "", "instrument[0].base"),
        ("quote = \"USD\"", "quote = \"MUCH-TOO-LONG-FOR-AN-ASSET\"", "instrument[0].quote"),
        ("quote = \"USD\"", "quote = \"USD\"\nreference_price = \"1.001\"", "reference_price"),
        ("quote = \"USD\"", "quote = \"USD\"\ntop_order_percent = 101", "top_order_percent"),
        ("quote = \"USD\"", "quote = \"USD\"\nallocation = \"lottery\"", "allocation"),
        ("number = 2", "number = 1", "firm[1].number"),
        ("number = 2", "number = 0", "firm[1].number"),
        ("firm = 1", "firm = 9", "account[0].firm"),
        ("name = \"CLIENT2\"", "name = \"CLIENT 2\"", "account[1].name"),
        ("BTC = \"1000\"", "XAU = \"1000\"", "account[0].deposit.XAU"),
        ("BTC = \"1000\"", "BTC = \"-1\"", "account[0].deposit.BTC"),
        (
            "[host]",
            "[[fee_tier]]\nvolume_min = \"5\"\nmaker_ppm = 0\ntaker_ppm = 0\n[host]",
            "fee_tier[0]",
        ),
        (
            "[host]",
            "[[fee_tier]]\nmaker_ppm = 0\ntaker_ppm = 100001\n[host]",
            "fee_tier[0].taker_ppm",
        ),
        ("[host]", "auctions_wait_for_operator = 1\n[host]", "auctions_wait_for_operator"),
        ("[host]", "hours = \"never\"\n[host]", "venue.hours"),
        ("account = \"CLIENT2\"", "account = \"CLIENT2\"\nhours = \"x\"", "session[1].hours"),
        ("dead_man_min_ms = 500", "dead_man_min_ms = 99", "venue.dead_man_min_ms"),
        ("account = \"CLIENT2\"", "account = \"CLIENT2\"\nkeep_on_logout = true", "keep_on_logout"),
        ("number = 2", "number = 2\ninstruments = [\"XAU\"]", "firm[1].instruments"),
        ("number = 2", "number = 2\ninstrument_groups = [\"x\"]", "firm[1].instrument_groups"),
        ("number = 2", "number = 2\norder_types = [\"lottery\"]", "line "),
        ("[host]", "[[schedule]]\ntime = \"9\"\nphase = \"closed\"\n[host]", "schedule[0].time"),
        (
            "[host]",
            "[[schedule]]\ntime = \"09:00\"\nphase = \"closed\"\ninstrument = \"X\"\n[host]",
            "schedule[0].instrument",
        ),
        (
            "connections_max = 64",
            "connections_max = 64\nconnections_per_address_max = 0",
            "fix.connections_per_address_max",
        ),
        ("logon_ms = 10000", "logon_ms = 0", "fix.logon_ms"),
        ("[host]", "[host]\ntrusted_proxies = [\"10.0.0.1/8\"]", "host.trusted_proxies"),
        ("[host]", "[host]\ngateways = 17", "host.gateways"),
        ("[host]", "[host]\ngateway_core = [0, 2]", "host.gateway_core"),
        ("[host]", "[host]\ngateways = 2\ngateway_core = [2, 2]", "host.gateway_core"),
        ("placement = \"auto\"", "placement = \"fused\"\ngateways = 2", "host.placement"),
        ("rate = 100 ", "rate = 0 ", "fix_market_data.rate"),
        (
            "subscriptions_max = 200",
            "elsewhere = { ACME = \"10.0.0.6:9001\" }\nsubscriptions_max = 200",
            "fix_market_data.elsewhere.ACME",
        ),
        (
            "subscriptions_max = 200",
            "elsewhere = { GOLD = \"there\" }\nsubscriptions_max = 200",
            "fix_market_data.elsewhere.GOLD",
        ),
        ("listen = \"127.0.0.1:9003\"", "listen = \"127.0.0.1:9001\"", "fix_market_data.listen"),
        (
            "account = \"CLIENT2\"\nfirm = 2\n",
            "account = \"CLIENT2\"\ndrop_copy = true\n",
            "session[1].firm",
        ),
        (
            "acts_for_others = true",
            "acts_for_others = true\nfirm = 1",
            "session[12].acts_for_others",
        ),
    ];
    for (right, wrong, named) in cases {
        assert!(DEMO.contains(right), "{right}");
        let error = Config::parse(&DEMO.replacen(right, wrong, 1), "x.toml").expect_err(wrong);
        let reported = error.to_string();
        assert!(reported.contains("x.toml") && reported.contains(named), "{reported}");
        assert!(reported.contains("fix:"), "{reported}");
    }
}

#[test]
fn what_a_start_would_reject_is_found_before() {
    for (right, wrong, named) in [
        ("instruments_max = 64", "instruments_max = 2", "limits.instruments_max"),
        ("quantity_max = \"1000\"", "quantity_max = \"90000000000\"", "instrument BTC-USD"),
        ("quote = \"USD\"", "quote = \"USD\"\nprice_min = \"-1\"", "instrument BTC-USD"),
        (
            "account = \"CLIENT2\"",
            "account = \"CLEINT2\"",
            "session CLIENT2: its firm has no account",
        ),
    ] {
        assert!(DEMO.contains(right), "{right}");
        let config = Config::parse(&DEMO.replacen(right, wrong, 1), "x.toml").expect("valid alone");
        let reported = config.fits_an_empty_log().expect_err(wrong).to_string();
        assert!(reported.contains(named) && reported.contains("fix:"), "{reported}");
    }
    Config::demo().fits_an_empty_log().expect("the demo venue starts");
}

#[test]
fn all_mistakes_are_told_with_their_lines() {
    let text = DEMO
        .replacen("day_end = \"00:00\"", "day_end = \"24:00\"", 1)
        .replacen("quantity_max = \"10000\"", "quantity_max = \"-1\"", 1)
        .replacen("comp_id = \"CLIENT3\"", "comp_id = \"CLIENT2\"", 1);
    let mistakes = Config::parse_for(&text, "x.toml", None).expect_err("three mistakes");
    let keys: Vec<&str> = mistakes.iter().map(|mistake| mistake.key.as_str()).collect();
    assert_eq!(keys, ["venue.day_end", "instrument[1].quantity_max", "session[2].comp_id"]);
    for (mistake, wrong) in mistakes.iter().zip(["24:00", "\"-1\"", "CLIENT2"]) {
        let line = text.lines().nth(mistake.line.expect("a line") - 1).expect("of the file");
        assert!(line.contains(wrong), "{mistake}");
        assert!(mistake.to_string().starts_with(&format!("x.toml:{}: ", mistake.line.unwrap())));
    }
}

#[test]
fn a_hash_that_no_password_matches_is_rejected() {
    let (_, hash) = DEMO.split_once("password_hash = \"").expect("a session with a password");
    let hash = hash.split('"').next().expect("its end");
    let (without_digest, _) = hash.rsplit_once('$').expect("parts");
    for wrong in
        [without_digest, "$scrypt$ln=16,r=8,p=1$aM15713r3Xsvxbi31lqr1Q$nFNh2CVHVjNldFVKDHDlm4"]
    {
        let reported = Config::parse(&DEMO.replacen(hash, wrong, 1), "x.toml").expect_err(wrong);
        assert_eq!(reported.key, "session[0].password_hash");
    }
}

#[test]
fn a_firm_has_one_drop_copy_session() {
    let copies = |config: Builder, session: &str| {
        let key = |key| format!("session[{session}].{key}");
        config.remove(&key("account")).set(&key("firm"), 1).set(&key("drop_copy"), true)
    };
    let one = edited(|demo| copies(demo, "CLIENT2"));
    let reference_data =
        Config::parse(&one, "x.toml").and_then(|c| c.reference_data()).expect("one is right");
    assert_eq!(
        reference_data.sessions[1].drop_copy.known(),
        Some(sbe_schemas::types::Boolean::True)
    );
    let two = copies(Builder::parse(&one), "CLIENT3").to_string();
    let reported = Config::parse(&two, "x.toml").expect_err("two are not").to_string();
    assert!(reported.contains("session[2].drop_copy") && reported.contains("fix:"), "{reported}");
}

#[test]
fn fees_and_timetable_follow_the_file_to_the_last_line() {
    let more = "
        [[fee_tier]]
        volume_min = \"1000000\"
        maker_ppm = -10
        taker_ppm = 150
        [[schedule]]
        time = \"07:30\"
        phase = \"pre-open\"
        [[schedule]]
        time = \"17:00\"
        phase = \"closing-auction\"
        instrument = \"ACME\"
    ";
    let reference_data = Config::parse(
        &edited(|demo| demo.set("fee_tier[#0].taker_ppm", 200).merge(more)),
        "x.toml",
    );
    let reference_data = reference_data.expect("right").reference_data().expect("a wish");
    let tiers: Vec<_> = reference_data
        .fees
        .iter()
        .map(|t| (t.tier.get(), t.volume_min.get(), t.taker_ppm.get()))
        .collect();
    assert_eq!(
        tiers[..3],
        [(0, 0, 200), (1, 100_000_000_000_000, 150), (2, 100_000_000_000_000, 150)]
    );
    assert_eq!(tiers.len(), 8, "what an earlier file had is no tier any more");
    let lines: Vec<_> =
        reference_data.schedule.iter().map(|l| (l.instrument.get(), l.phase.known())).collect();
    use sbe_schemas::types::{Boolean, Phase::*};
    assert_eq!(lines[..2], [(0, Some(PreOpen)), (3, Some(ClosingAuction))]);
    assert_eq!(reference_data.schedule[0].time_ns.get(), (7 * 60 + 30) * 60 * 1_000_000_000);
    let active = |l: &&j::ScheduleDefine| l.active.known() == Some(Boolean::True);
    assert_eq!(
        (reference_data.schedule.iter().filter(active).count(), reference_data.schedule.len()),
        (2, 16)
    );
    let numbers = reference_data.schedule.iter().map(|l| l.line.get());
    assert!(numbers.eq(0..16));
}

#[test]
fn an_instrument_without_a_phase_trades_at_once() {
    let reference_data = Config::demo().reference_data().expect("a wish");
    let phase = sbe_schemas::types::Phase::Continuous;
    assert!(reference_data.instruments.iter().all(|i| i.phase.known() == Some(phase)));
    assert_eq!(reference_data.accounts.len(), 8);
    assert!(reference_data.deposits.len() >= 8, "everybody has something to play with");
}

#[test]
fn what_a_session_and_an_instrument_say_reaches_the_log() {
    use sbe_schemas::types::{Allocation, BandAction, SelfTrade, SelfTradeScope};
    let text = edited(|demo| {
        demo.set("session[CLIENT1].firm", 3)
            .set("session[CLIENT1].self_trade", "cancel-both")
            .set("session[CLIENT1].self_trade_scope", "firm")
            .set("instrument[BTC-USD].allocation", "pro-rata")
            .set("instrument[BTC-USD].top_order_percent", 20)
            .set("instrument[BTC-USD].minimum_lots", 2)
            .set("instrument[BTC-USD].band_action", "auction")
            .set("instrument[BTC-USD].volatility_auction_ms", 9)
            .set("instrument[BTC-USD].static_band_bps", 7)
            .set("instrument[BTC-USD].reference_price", "60000.5")
            .set("instrument[BTC-USD].replace_loses_place", true)
            .set("instrument[BTC-USD].phase", "pre-open")
    });
    let reference_data =
        Config::parse(&text, "x.toml").expect("right").reference_data().expect("a wish");
    let session = &reference_data.sessions[0];
    assert_eq!((session.firm.get(), session.self_trade.known()), (3, Some(SelfTrade::CancelBoth)));
    assert_eq!(session.self_trade_scope.known(), Some(SelfTradeScope::Firm));
    assert_eq!(sbe_schemas::header::text(&session.account), b"CLIENT1");
    let i = &reference_data.instruments[0];
    assert_eq!(i.allocation.known(), Some(Allocation::ProRata));
    assert_eq!(i.band_action.known(), Some(BandAction::Auction));
    assert_eq!(i.phase.known(), Some(sbe_schemas::types::Phase::PreOpen));
    assert_eq!((i.top_order_percent.get(), i.minimum_lots.get()), (20, 2));
    assert_eq!((i.static_band_bps.get(), i.volatility_auction_ms.get()), (7, 9));
    assert_eq!((i.reference_price.get(), i.protection_bps.get()), (6_000_050_000_000, 500));
    assert_eq!((&i.base[..3], &i.quote[..3]), (&b"BTC"[..], &b"USD"[..]));
    assert_eq!(i.price_max.get(), 50_000_000_000_000);
}

#[test]
fn a_missing_table_or_key_is_to_be_added() {
    for (text, place) in [
        (String::new(), "venue.comp_id"),
        (DEMO[..DEMO.find("\n[fix]").expect("a table")].to_owned(), "fix.listen"),
        (edited(|demo| demo.remove("feed.ttl")), "feed.ttl"),
    ] {
        let error = Config::parse(&text, "x.toml").expect_err(place);
        assert!(error.key.ends_with(place) && error.fix.starts_with("add it"), "{error}");
    }
}

#[test]
fn every_key_that_the_demo_only_mentions_is_a_key() {
    let is_mentioned = |line: &str| {
        let rest = line.strip_prefix("# ").unwrap_or("");
        let key = rest.split(" = ").next().unwrap_or("");
        let is_key =
            key.bytes().all(|b| b.is_ascii_lowercase() || b == b'_') && rest.contains(" = ");
        is_key || rest.starts_with('[')
    };
    assert!(DEMO.lines().filter(|line| is_mentioned(line)).count() > 20);
    let printed = |line: &str| match is_mentioned(line) {
        true => line[2..].to_string(),
        false => line.to_string(),
    };
    let all: Vec<String> = DEMO.lines().map(printed).collect();
    Config::parse(&all.join("\n"), "x.toml")
        .expect("right as well")
        .reference_data()
        .expect("a wish");
}

#[test]
fn permissions_say_what_is_forbidden_and_which_instruments_are_not() {
    let file = edited(|demo| {
        demo.set("firm[2].order_types", ["limit"])
            .set("firm[2].conditions", [""; 0])
            .set("instrument[ETH-USD].groups", ["spot"])
            .set("session[CLIENT2].instrument_groups", ["spot"])
    });
    let reference_data =
        Config::parse(&file, "(test)").expect("right").reference_data().expect("a wish");
    let of = |comp_id: &[u8], firm: u32| {
        let comp_id = fill_text::<24>(comp_id).expect("short");
        let mut all = reference_data.permissions.iter();
        *all.find(|d| (d.comp_id, d.firm.get()) == (comp_id, firm)).expect("defined")
    };
    let firm = of(b"", 2);
    assert_eq!(firm.forbidden.0.get(), 0b11_1111_0000_0000_0111_1101);
    assert_eq!(firm.all_instruments.known(), Some(sbe_schemas::types::Boolean::True));
    let session = of(b"CLIENT2", 0);
    assert_eq!(session.forbidden.0.get(), 0);
    assert_eq!(session.all_instruments.known(), Some(sbe_schemas::types::Boolean::False));
    assert_eq!(session.instruments.word0.get(), 0b010);
    assert_eq!(
        of(b"CLIENT1", 0),
        j::PermissionsDefine {
            comp_id: of(b"CLIENT1", 0).comp_id,
            all_instruments: sbe_schemas::types::Boolean::True.into(),
            ..j::PermissionsDefine::ZERO
        }
    );
}

#[test]
fn hours_are_checked_word_by_word() {
    const RIGHT: &str = "[[hours]]\nname = \"day\"\ndays = [\"monday\", \"friday\"]\nstart = \"08:00\"\n\
        end = \"17:00:30\"\ntime_zone = \"Europe/London\"\nreset = \"weekly\"\n";
    let file = |hours: &str| format!("{DEMO}\n{hours}");
    let config = Config::parse(&file(RIGHT), "(test)").expect("right");
    assert_eq!(config.reference_data().expect("a wish").calendar.expect("hours").rows(), 1);
    for (right, wrong, key) in [
        ("\"day\"", "\"always\"", "hours[0].name"),
        ("\"friday\"", "\"monday\"", "hours[0].days"),
        ("[\"monday\", \"friday\"]", "[]", "hours[0].days"),
        ("\"friday\"", "\"freitag\"", "line "),
        ("08:00", "24:00", "hours[0].start"),
        ("17:00:30", "17", "hours[0].end"),
        ("Europe/London", "Europe/Nowhere", "hours[0].time_zone"),
        ("weekly", "hourly", "line "),
    ] {
        assert!(RIGHT.contains(right), "{right}");
        let error = Config::parse(&file(&RIGHT.replacen(right, wrong, 1)), "f").expect_err(wrong);
        assert!(error.key.contains(key), "{error}");
    }
    let many: String = (0..17).map(|n| RIGHT.replace("\"day\"", &format!("\"d{n}\""))).collect();
    let error = Config::parse(&file(&many), "f").expect_err("too many");
    assert_eq!(error.key, "hours", "{error}");
}

#[test]
fn a_number_that_must_be_a_string_is_shown_in_quotes() {
    let error = Config::parse(&DEMO.replace(r#"lot = "1""#, "lot = 1"), "x.toml").unwrap_err();
    assert_eq!(error.fix, r#"write it in quotes: lot = "1""#);
}

#[test]
fn the_gateway_knows_every_secret_of_the_demo() {
    use argon2::{Argon2, PasswordVerifier, password_hash::phc::PasswordHash};
    let mut secrets = Vec::new();
    for session in Config::demo().session {
        let secret = session.comp_id.to_lowercase();
        if let Some(hash) = &session.password_hash {
            let hash = PasswordHash::new(hash).unwrap();
            Argon2::default().verify_password(secret.as_bytes(), &hash).unwrap();
        } else {
            assert_eq!(session.hmac_key, Some(format!("text:{secret}")));
        }
        secrets.push(secret);
    }
    secrets.sort();
    let mut known = acceptors::auth::demo::DEMO_SECRETS;
    known.sort_unstable();
    assert_eq!(secrets, known);
}
