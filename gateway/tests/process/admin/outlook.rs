//! `status` and `check --calendar` say what the schedule does next.

use super::schedule::hours_from_now;
use super::*;
use serde_json::json;

/// The symbols, the phase and the next phase of each state.
fn markets(venue: &Venue) -> Value {
    let markets = done(venue, "status")["markets"].take();
    let short = |it: &Value| json!([it["symbols"], it["phase"], it["next_phase"]]);
    markets.as_array().unwrap().iter().map(short).collect()
}

#[test]
fn status_names_the_next_phase_that_will_really_begin() {
    let venue = start();
    let all = ["BTC-USD", "ETH-USD", "ACME"];
    assert_eq!(markets(&venue), json!([[all, "continuous", null]]));
    let [first, second, third, fourth] = [1, 2, 3, 4].map(hours_from_now);
    let lines = [
        format!("{{time='{first}',phase='closed'}}"),
        format!("{{time='{second}',phase='pre-open',instrument='ACME'}}"),
        format!("{{time='{third}',phase='opening-auction',time_zone='UTC'}}"),
        format!("{{time='{fourth}',phase='continuous'}}"),
    ];
    done(&venue, &format!("set schedule lines=[{}]", lines.join(",")));
    assert_eq!(markets(&venue), json!([[all, "continuous", "closed"]]));

    done(&venue, "phase * closed");
    let closed = json!([[all[..2], "closed", "opening-auction"], [["ACME"], "closed", "pre-open"]]);
    testkit::wait_until("the log has the next time of each line", || markets(&venue) == closed);
    let text = String::from_utf8(run(&venue, "status").stderr).unwrap();
    assert!(text.contains("\nClosed. Opening auction "), "{text}");
    assert!(text.contains(&format!(" at {third} UTC (BTC-USD, ETH-USD)\n")), "{text}");

    // Neither a halted nor a suspended instrument will open.
    done(&venue, "phase ACME halted");
    done(&venue, "suspend instrument ETH-USD");
    let states = markets(&venue);
    let next_of = |symbol: &str| {
        let mut states = states.as_array().unwrap().iter();
        states.find(|state| state[0] == json!([symbol])).unwrap()[2].clone()
    };
    assert_eq!(all.map(next_of), [json!("opening-auction"), Value::Null, json!("closed")]);
}

#[test]
fn a_call_with_an_end_of_its_own_comes_before_the_schedule() {
    let mut venue = start();
    let close = hours_from_now(3);
    done(
        &venue,
        &format!("set schedule lines=[{{time='{close}',phase='closed',instrument='ACME'}}]"),
    );
    done(&venue, "set venue reopen_ms=600000");
    done(&venue, "phase ACME opening-auction");
    venue.kill_9();
    venue.launch_with("--halted");
    done(&venue, "phase ACME continuous");
    done(&venue, "reopen");
    let call = json!([["ACME"], "opening-auction", "continuous"]);
    testkit::wait_until("the reopening call runs", || markets(&venue)[1] == call);
}

#[test]
fn the_calendar_of_a_file_without_a_schedule_is_that_of_the_commands() {
    let mut venue = start();
    let calendar = |venue: &Venue| {
        let output = venue.run("check venue.toml --calendar --data data");
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    };
    assert!(calendar(&venue).contains("no [[schedule]] acts"));
    done(&venue, "set schedule lines=[{time='09:00',phase='continuous'}]");
    let running = calendar(&venue);
    assert_eq!(running.matches("T09:00:00Z  continuous").count(), 14, "{running}");
    venue.stop();
    let stopped = calendar(&venue);
    assert!(stopped.contains("is unknown") && !stopped.contains("acts"), "{stopped}");
    venue.configure(|config| config.merge("[[schedule]]\ntime = '10:00'\nphase = 'continuous'"));
    venue.launch();
    assert!(calendar(&venue).contains("the running venue has another"));
}
