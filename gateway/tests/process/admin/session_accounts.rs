//! Only a configuration file gives a session an implicit account, which has no balance checks.

use super::*;
use testkit::rig::{MIO, Setup};

const MISSING: &str = "run `create account 20/MAIN` first";
const UNNAMED: &str = "it has no account to trade for";

fn setup() -> Setup {
    Setup::on(MIO).set("limits.orders_max", 1000).set("host.durability", "process")
}

fn accounts(venue: &Venue) -> Value {
    done(venue, "show accounts")["rows"].take()
}

#[test]
fn no_command_creates_an_implicit_account() {
    let venue = setup().start();
    done(&venue, "create firm 20");
    done(&venue, "create session COPY firm=20 drop_copy=true");
    let before = accounts(&venue);
    let toml = venue.directory().join("session.toml");
    std::fs::write(&toml, "[[session]]\ncomp_id = 'S'\nfirm = 20\naccount = 'MAIN'").unwrap();
    for (command, reason) in [
        ("create session S firm=20 account=MAIN", MISSING),
        ("create session S firm=20 account=MAIN status=suspended", MISSING),
        ("--dry-run create session S firm=20 account=MAIN", MISSING),
        (&format!("apply {}", toml.display()), MISSING),
        ("create session S firm=20", UNNAMED),
        ("create session S firm=1", UNNAMED),
        ("create session S account=MAIN", UNNAMED),
        ("create session S", UNNAMED),
        ("create session S account=MAIN acts_for_others=true", UNNAMED),
        ("set session CLIENT1 firm=20 account=MAIN", MISSING),
        ("set session CLIENT1 firm=20", "no account CLIENT1"),
        ("set session CLIENT1 account=", UNNAMED),
        ("set session CLIENT1 firm=", UNNAMED),
        ("set session COPY account=MAIN", MISSING),
        ("set session COPY drop_copy=false", UNNAMED),
        ("set session WEB1 acts_for_others=false", UNNAMED),
        ("create api-key K account=20/MAIN", "its account does not exist"),
        ("set account 20/MAIN open_orders_max=1", "NotFound"),
        ("deposit 1 USD 20/MAIN", "UnknownAccount"),
        ("ledger transfer 1 USD from=1/CLIENT1 to=20/MAIN reference=r", "UnknownAccount"),
        ("position adjust ACME 20/MAIN 1", "no account 20/MAIN"),
        ("block account 20/MAIN", "UnknownAccount"),
    ] {
        rejected(&venue, command, reason);
    }
    let csv = venue.directory().join("sessions.csv");
    std::fs::write(&csv, "comp_id,firm,account\nS,20,MAIN\n").unwrap();
    let import = run(&venue, &format!("import sessions {}", csv.display()));
    let printed = String::from_utf8([import.stdout, import.stderr].concat()).unwrap();
    assert!(!import.status.success() && printed.contains(MISSING), "{printed}");
    assert_eq!(accounts(&venue), before);

    // An empty field is the default of commands, which is funded.
    done(&venue, "create account 20/MAIN funded=");
    done(&venue, "create session S firm=20 account=MAIN password=text:s");
    assert!(!bids(&mut venue.log_on("S"), "BTC-USD", "100"));
    done(&venue, "create account 20/CREDIT funded=false");
    done(&venue, "create session T firm=20 account=CREDIT password=text:t");
    assert!(bids(&mut venue.log_on("T"), "BTC-USD", "100"));
}

#[test]
fn a_file_without_assets_keeps_its_implicit_accounts_and_commands_cannot_share_them() {
    let mut venue = setup()
        .edit(testkit::rig::Config::without_assets)
        .remove("session[CLIENT7].firm")
        .remove("session[CLIENT7].account")
        .start();
    venue.configure(|config| {
        config
            .merge("[[firm]]\nnumber = 20")
            .set("session[CLIENT8].firm", 20)
            .set("session[CLIENT8].account", "MAIN")
    });
    restart(&mut venue);
    for comp_id in ["CLIENT7", "CLIENT8"] {
        assert!(bids(&mut venue.log_on(comp_id), "BTC-USD", "100"));
        done(&venue, &format!("set session {comp_id} user=5"));
    }
    rejected(&venue, "create session S firm=20 account=MAIN", MISSING);

    // The venue's own file can still be applied.
    done(&venue, "set session CLIENT8 firm=8 account=CLIENT8");
    done(&venue, &format!("apply {}", venue.config_file().display()));
    assert_eq!(get(&venue, "session CLIENT8")["account"], "MAIN");
}

#[test]
fn a_file_and_a_command_together_create_no_implicit_account() {
    let mut venue = setup().start();
    done(&venue, "create firm 20");
    done(&venue, "create account 20/CLIENT1");
    done(&venue, "set session CLIENT1 firm=20");
    venue.kill_9();
    venue.configure(|config| {
        config.merge("[[account]]\nfirm = 1\nname = 'MAIN'").set("session[CLIENT1].account", "MAIN")
    });
    assert!(venue.start_another().contains(MISSING));
}
