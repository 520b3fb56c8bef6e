//! Random administration through file, command, `apply` and import, against a model.
//!
//! The planner and the engine are the server's; `venue.rs` joins them without threads. After any
//! sequence, money and trading state are those of `model.rs`, every entity can be suspended, and the
//! export rebuilds the same venue. `SEED=N` replays one sequence and prints its steps.
#![allow(clippy::unwrap_used, reason = "a test")]

mod added_tables;
mod checks;
mod earlier_accounts;
mod listing;
mod model;
mod steps;
mod venue;

use listing::Listing;
use model::Model;
use steps::{Generator, Step};
use venue::{Fault, Venue};

const STEPS: usize = 120;

#[test]
fn any_sequence_keeps_the_rules_of_administration() {
    if let Ok(seed) = std::env::var("SEED") {
        return run(seed.parse().unwrap(), None, |step| println!("{step}")).unwrap();
    }
    let mut seen = String::new();
    for seed in 1..=testkit::tier::cases(200).max(12) {
        println!("SEED={seed}");
        run(seed, None, |step| seen += step).unwrap_or_else(|error| panic!("SEED={seed}: {error}"));
    }
    for outcome in [
        "Done",
        "NotActive",
        "InsufficientBalance",
        "AlreadyBooked",
        "Invalid",
        "Forbidden",
        "InDebt",
    ] {
        assert!(seen.contains(&format!("-> {outcome}")), "no step ended with {outcome}");
    }
    for step in [r#"approve second")"#, "Archive)", "Rename)", "RenameAsset"] {
        assert!(seen.contains(&format!("{step} -> Done")), "never done: {step}");
    }
}

#[test]
fn planted_faults_are_found() {
    for (fault, symptom, likely_seed) in [
        (Fault::IgnoredRestriction, "is blocked", 2),
        (Fault::IgnoredRestriction, "has the phase", 5),
        (Fault::RepeatedDeposit, "has a balance", 1),
        (Fault::RevalidatedFields, "cannot be suspended", 6),
        (Fault::ExportedDefaults, "in the rebuilt venue", 1),
    ] {
        let finds =
            |seed| run(seed, Some(fault), |_| ()).is_err_and(|error| error.contains(symptom));
        assert!(
            testkit::tier::some_seed_finds(likely_seed, 200, finds),
            "{fault:?}: no seed {symptom}"
        );
    }
}

fn run(seed: u64, fault: Option<Fault>, mut trace: impl FnMut(&str)) -> Result<(), String> {
    let (mut generator, mut model) = (Generator::new(seed), Model::default());
    let (mut venue, mut listing) = (Venue::new(fault), Listing::default());
    for step in generator.first_steps() {
        let result = venue.execute(&step)?;
        model.follow(&step, result, &venue.engine)?;
    }
    for _ in 0..STEPS {
        let step = generator.step();
        let result = match step {
            Step::Listing(event) => listing.execute(event, model.hours, &mut venue),
            _ => venue.execute(&step),
        };
        let result = result.map_err(|error| format!("{step:?}: {error}"))?;
        trace(&format!("{step:?} -> {result:?}"));
        let followed = model.follow(&step, result, &venue.engine);
        followed
            .and_then(|()| model.check(&venue.engine))
            .and_then(|()| listing.check(model.hours, &venue))
            .map_err(|it| format!("{step:?}: {it}"))?;
    }
    checks::export_rebuilds(&venue)?;
    checks::all_can_be_suspended(&mut venue)?;
    checks::export_rebuilds(&venue)
}
