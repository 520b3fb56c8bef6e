//! The commands, on one host.

use super::*;
use testkit::wait_until;

#[test]
fn the_commands_of_the_manual_work_and_show_no_secret() {
    let venue = start();
    let manual = concat!(
        include_str!("../../../../docs/administration.md"),
        include_str!("../../../../docs/ledger.md"),
        include_str!("../../../../docs/approvals.md"),
        include_str!("../../../../docs/markets.md")
    );
    let script: String =
        manual.split("```sh\n").skip(1).filter_map(|rest| rest.split("```").next()).collect();
    let alias = r#"portcullis() { shift; "$PROGRAM" operate --data data "$@"; }"#;
    let mut shell = Command::new("sh");
    shell
        .args(["-exc", &format!("{alias}\n{script}")])
        .env("PROGRAM", program())
        .current_dir(venue.directory());
    let output = shell.output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));

    let shown = [
        output.stdout,
        run(&venue, "--json audit limit=1000").stdout,
        run(&venue, "export").stdout,
        venue.journal("dump", &[]).stdout,
    ];
    let shown = String::from_utf8(shown.concat()).unwrap() + &venue.stderr();
    let journal = std::fs::read(venue.data().join("journal/000000000000.log")).unwrap();
    let journal = String::from_utf8_lossy(&journal[..2 << 20]);
    assert!(shown.contains("wire-4711") && journal.contains("sealed:"));
    for file in ["desk.password", "desk.secret", "wallet.token"] {
        let secret = std::fs::read_to_string(venue.directory().join(file)).unwrap();
        assert!(!shown.contains(secret.trim()) && !journal.contains(secret.trim()), "{file}");
    }
    assert!(
        ["$argon2", "sealed:", "sha256:", "fingerprint:"]
            .iter()
            .all(|stored| !shown.contains(stored))
    );
}

#[test]
fn a_retry_gets_the_first_response_after_a_restart() {
    let mut venue = start();
    onboard(&venue);
    let commands = [
        "withdraw 1005 USD 70/MAIN",
        "deposit 7 USD 70/MAIN",
        "create session S firm=71",
        "create firm 71",
        "set session NEW password=text:two",
        "phase NONE halted",
    ];
    let send =
        |venue: &Venue, n: usize| response(venue, &format!("--request-id r{n} {}", commands[n]));
    let first: Vec<Value> = (0..commands.len()).map(|n| send(&venue, n)).collect();
    done(&venue, "set session NEW password=text:three");
    restart(&mut venue);
    let mut client = log_on(venue.address(), "NEW", "three").unwrap();
    for (n, mut first) in first.into_iter().enumerate() {
        first["repeated"] = true.into();
        if first["result"] == "InsufficientBalance" {
            // The log has the result, and not the balance of its time.
            let general =
                "the available balance, the hold or the collected fees do not cover the amount";
            first["error"] = general.into();
        }
        assert_eq!(send(&venue, n), first);
        assert_eq!(get(&venue, &format!("request r{n}"))["result"], first["result"]);
    }
    rejected(&venue, "--request-id r1 deposit 8 USD 70/MAIN", "RequestIdReused");
    assert_eq!(funds(&venue), ["1007", "0"]);
    assert!(bids(&mut client, "ACME", "1"));
}

#[test]
fn a_suspension_freezes_a_firm_and_closing_it_leaves_only_withdrawals() {
    let mut venue = start();
    onboard(&venue);
    let mut client = venue.log_on("NEW");
    done(&venue, "ledger hold 600 USD from=70/MAIN reference=hold");
    assert!(!bids(&mut client, "BTC-USD", "401") && bids(&mut client, "BTC-USD", "100"));
    done(&venue, "suspend firm 70");
    done(&venue, "unblock everyone");
    assert!(!bids(&mut client, "BTC-USD", "1"));
    rejected(&venue, "withdraw 1 USD 70/MAIN", "NotActive");
    rejected(&venue, "ledger hold 1 USD from=70/MAIN reference=frozen", "NotActive");
    done(
        &venue,
        &format!("--dry-run ledger withdrawal 1 USD from=70/MAIN hold=hold reference=0x{:064}", 1),
    );
    let preview = done(&venue, "--dry-run close firm 70");
    assert_eq!(
        preview["changes"][0]["effects"].to_string(),
        r#"["cancels 1 open orders","disconnects NEW","leaves a balance of 1000 USD"]"#
    );
    assert_eq!(funds(&venue), ["1000", "700"]);
    assert_eq!(done(&venue, "close firm 70")["affected"], 1);
    client.expect_skipping("35=5");
    restart(&mut venue);
    assert!(log_on(venue.address(), "NEW", "new").is_none());
    rejected(&venue, "ledger deposit 1 USD to=70/MAIN reference=late", "NotActive");
    rejected(&venue, "get ledger late", "NotFound");
    done(&venue, "ledger withdrawal 600 USD from=70/MAIN hold=hold reference=out");
    assert_eq!(funds(&venue), ["400", "0"]);
    done(&venue, "activate firm 70");
    assert!(bids(&mut log_on(venue.address(), "NEW", "new").unwrap(), "BTC-USD", "400"));
}

#[test]
fn an_instrument_joins_its_groups_and_stays_out_of_trading_while_it_is_not_active() {
    let venue = start();
    done(&venue, "set instrument ACME groups=shares");
    done(&venue, "set firm 1 instrument_groups=shares");
    let mut client = venue.log_on("CLIENT1");
    done(&venue, &format!("create {WIDGET} groups=shares"));
    assert!(!bids(&mut client, "BTC-USD", "1"));
    assert!(["1.01", "1.02", "1.05"].iter().all(|price| bids(&mut client, "WIDGET", price)));
    for option in ["--dry-run ", ""] {
        assert_eq!(
            done(&venue, &format!("{option}set instrument WIDGET tick=0.05"))["affected"],
            2
        );
    }
    for (verb, cancelled) in [("suspend", 0), ("close", 1)] {
        assert_eq!(done(&venue, &format!("{verb} instrument WIDGET"))["affected"], cancelled);
        done(&venue, "phase * continuous");
        rejected(&venue, "phase WIDGET continuous", "NotActive");
        assert!(!bids(&mut client, "WIDGET", "1"));
    }
    done(&venue, "activate instrument WIDGET");
    assert!(bids(&mut client, "WIDGET", "1"));
    done(&venue, "set instrument WIDGET groups=");
    assert!(!bids(&mut client, "WIDGET", "1"));
    rejected(&venue, "close asset USD", "uses it");
}

#[test]
fn a_new_calendar_takes_effect_while_trading() {
    let venue = start();
    let in_seconds = |seconds: i64| {
        (jiff::Timestamp::now() + jiff::SignedDuration::from_secs(seconds))
            .strftime("%H:%M:%S")
            .to_string()
    };
    let days = "days=monday,tuesday,wednesday,thursday,friday,saturday,sunday";
    done(
        &venue,
        &format!(
            "create hours day {days} time_zone=UTC start={} end={}",
            in_seconds(-600),
            in_seconds(600)
        ),
    );
    done(&venue, "set venue hours=day");
    let mut client = venue.log_on("CLIENT1");
    done(&venue, &format!("set hours day end={}", in_seconds(-60)));
    client.expect_skipping("35=5");
    done(&venue, "set session CLIENT1 hours=always");
    assert!(
        log_on(venue.address(), "CLIENT1", "client1").is_some()
            && log_on(venue.address(), "CLIENT2", "client2").is_none()
    );
    // A line that is set after its time acts on the next day.
    wait_until("the line is set before its time", || {
        let due = jiff::Timestamp::now() + jiff::SignedDuration::from_secs(3);
        let time = due.strftime("%H:%M:%S");
        let line = format!("{{time='{time}',time_zone='UTC',phase='halted',instrument='ACME'}}");
        done(&venue, &format!("set schedule lines=[{line}]"));
        jiff::Timestamp::now().as_second() < due.as_second()
    });
    wait_until("the line has acted", || {
        done(&venue, "show instruments")["rows"][2]["phase"] == "Halted"
    });
}

#[test]
fn apply_reports_all_errors_and_changes_nothing_and_an_export_applies_to_another_venue() {
    let (venue, other) = (start(), start());
    let file = venue.directory().join("change.toml");
    let apply = format!("apply {}", file.display());
    let before = run(&venue, "export").stdout;
    let wrong = "[[firm]]\nnumber = 70\n[[firm]]\nnumber = 71\nposition = 1\n[[account]]\nfirm = 72\nname = 'A'\n[limits]\nassets_max = 2\n";
    std::fs::write(&file, wrong).unwrap();
    assert_eq!(rejected(&venue, &apply, "assets_max")["problems"].as_array().unwrap().len(), 3);
    rejected(&venue, "set limits orders_max=100000000 pages_max=10000000", "more memory");
    assert_eq!(run(&venue, "export").stdout, before);

    onboard(&venue);
    done(&venue, "close instrument ACME");
    let export = run(&venue, "export").stdout;
    std::fs::write(&file, &export).unwrap();
    assert_eq!(done(&venue, &apply)["changes"], Value::Null);
    assert_eq!(
        done(&other, &format!("--dry-run {apply}"))["changes"],
        done(&other, &apply)["changes"]
    );
    assert_eq!(run(&other, "export").stdout, export);

    let json = run(&other, "--json export").stdout;
    assert!(json.starts_with(br#"{"affected":0,"data":{"#));
    let mut onto_full_disk = Command::new(program());
    onto_full_disk.args(["operate", "--data"]).arg(other.data()).arg("export");
    let output =
        onto_full_disk.stdout(std::fs::File::create("/dev/full").unwrap()).output().unwrap();
    assert_eq!(output.status.code(), Some(1));
    assert!(String::from_utf8_lossy(&output.stderr).contains("the export is incomplete"));
}

#[test]
fn pages_list_each_item_once() {
    let venue = start();
    onboard(&venue);
    for query in ["list sessions", "audit"] {
        let (mut items, mut after) = (Vec::new(), Some(String::new()));
        while let Some(option) = after {
            let page = &done(&venue, &format!("{query} limit=2{option}"))["data"];
            items.extend(page["items"].as_array().unwrap().clone());
            after = page["next"].as_str().map(|next| format!(" after={next}"));
        }
        assert!(items.len() > 4);
        assert_eq!(done(&venue, query)["data"]["items"], Value::from(items));
    }
}

#[test]
#[ignore = "full tier: two thousand requests"]
fn no_value_of_any_field_stops_the_venue_or_spoils_its_log() {
    let mut venue = start();
    onboard(&venue);
    done(&venue, "create hours H days=monday start=01:00 end=02:00 time_zone=UTC");
    done(&venue, "create api-key K session=NEW");
    done(&venue, "create admin-key A role=viewer");
    assert!(bids(&mut venue.log_on("NEW"), "BTC-USD", "1"));
    let values = serde_json::json!([null, "", "é\u{0}", "x".repeat(300), "-92233720368", "92233720368", "0.00000001", 0, u32::MAX, -1, true, [""], [{}], {"": ""}]);
    for (kind, id) in ::admin::Kind::ALL
        .iter()
        .zip(["", "", "H", "BTC-USD", "BTC", "70", "70/MAIN", "NEW", "", "", "K", "A"])
    {
        let send = |command| {
            let request = ::admin::request::Request::new(
                None,
                ::admin::Caller::Local("test".into()),
                ::admin::request::Operation::Command(command),
            );
            let response = ::admin::client::send_local(&venue.data(), &request);
            assert!(
                response["sequence"].is_u64(),
                "{}: {response} {}",
                serde_json::json!(request),
                venue.stderr()
            );
        };
        let key = ::admin::Key::new(*kind, id);
        let original = get(&venue, &key.to_string()).as_object().unwrap().clone();
        for name in kind.properties().keys() {
            for value in values
                .as_array()
                .unwrap()
                .iter()
                .chain([original.get(name).unwrap_or(&Value::Null)])
            {
                let field = [(name.clone(), value.clone())];
                match kind.id_fields().contains(&name.as_str()) {
                    true => send(::admin::command::Command::Create(
                        *kind,
                        original.clone().into_iter().chain(field).collect(),
                    )),
                    false => send(::admin::command::Command::Set(
                        key.clone(),
                        field.into_iter().collect(),
                    )),
                }
            }
        }
    }
    let export = run(&venue, "export").stdout;
    restart(&mut venue);
    assert_eq!(run(&venue, "export").stdout, export);
}

#[test]
fn a_subscription_ends_with_the_right_to_its_account() {
    let venue = start();
    venue.operate_ok("create firm 30");
    for account in ["ANN", "BOB"] {
        venue.operate_ok(&format!("create account 30/{account} shared=true"));
    }
    let log_on = |name: &str, settings: &str| {
        let password = name.to_lowercase();
        venue.operate_ok(&format!(
            "create session {name} firm=30 {settings} password=text:{password}"
        ));
        venue.log_on(name)
    };
    let mut moved = log_on("MOVED", "account=ANN");
    let mut sharing = log_on("SHARING", "account=BOB");
    venue.operate_ok("create account 30/CAROL");
    let mut confined = log_on("CONFINED", "account=CAROL");
    let mut copy = log_on("COPY", "drop_copy=true");
    let effects = |command: &str| venue.operate_ok(command).to_string();

    assert!(effects("set session MOVED account=BOB").contains("disconnects MOVED"));
    moved.expect_skipping("35=5");
    assert!(!effects("set account 30/ANN display_name=Ann").contains("disconnects"));
    assert!(effects("set account 30/ANN shared=false").contains("disconnects SHARING"));
    sharing.expect_skipping("35=5");

    // No other account is shared any more, so the sessions of this one lose nothing.
    let mut last = log_on("LAST", "account=BOB");
    assert!(!effects("set account 30/BOB shared=false").contains("disconnects"));
    for client in [&mut copy, &mut confined, &mut last] {
        client.send("1", "112=alive|");
        client.expect_skipping("35=0 112=alive");
    }
}
