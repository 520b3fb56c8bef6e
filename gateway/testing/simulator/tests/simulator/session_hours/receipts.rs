//! A scheduled reset repeats nothing to a healthy FIX client.

use super::Run;
use sbe_schemas::units::{NS_PER_DAY, NS_PER_MS, NS_PER_S};

/// Plays an evening for both FIX buyers, with and without a gap between the windows. `expected`
/// has the fills of the next morning: CumQty, and a question mark for PossResend.
#[track_caller]
fn check(evening: impl Fn(&mut Run, usize), expected: &str) {
    for seed in [1, 2] {
        for buyer in [0, 1] {
            let mut run = Run::start(seed, false);
            run.buyers[buyer].is_curt = true;
            evening(&mut run, buyer);
            let known = run.buyers[buyer].fills.len();
            for morning in [NS_PER_DAY, 2 * NS_PER_DAY] {
                let close = run.first_close + morning - NS_PER_DAY;
                wait_until(&mut run, close);
                wait_until(&mut run, close + NS_PER_DAY - 50 * NS_PER_S);
                run.buyers[buyer].hang_up(&run.world);
                run.buyers[buyer].log_on(&mut run.world, morning);
                run.settle();
            }
            let fills = run.buyers[buyer].fills[known..].iter();
            let fills = fills.map(|fill| {
                format!("{}{}", fill.cum_qty, if fill.is_poss_resend { "?" } else { "" })
            });
            assert_eq!(Vec::from_iter(fills).join(" "), expected, "seed {seed}, buyer {buyer}");
        }
    }
}

fn wait_until(run: &mut Run, time: u64) {
    run.world.pass(time - run.world.now());
    run.settle();
}

#[test]
fn a_fill_just_before_the_end_of_the_hours_is_not_repeated() {
    let evening = |run: &mut Run, buyer| {
        wait_until(run, run.first_close - 900 * NS_PER_MS);
        run.sell_to(buyer);
    };
    check(evening, "");
}

#[test]
fn only_what_followed_the_last_answered_test_request_is_repeated() {
    let evening = |run: &mut Run, buyer: usize| {
        run.sell_to(buyer);
        wait_until(run, run.world.now() + 2 * NS_PER_S);
        run.buyers[buyer].is_silent = true;
        run.sell_to(buyer);
        run.buyers[buyer].hang_up(&run.world);
        run.settle();
        run.sell_to(buyer);
    };
    check(evening, "2? 3");
}

#[test]
fn a_heartbeat_that_answers_nothing_confirms_nothing() {
    let evening = |run: &mut Run, buyer: usize| {
        run.buyers[buyer].is_silent = true;
        run.sell_to(buyer);
        wait_until(run, run.world.now() + 40 * NS_PER_S);
        run.buyers[buyer].is_silent = false;
        run.buyers[buyer].heartbeat(&run.world);
        run.buyers[buyer].is_silent = true;
        run.settle();
    };
    check(evening, "1?");
}

#[test]
fn an_orderly_logout_soon_after_a_reconnect_confirms_everything() {
    let evening = |run: &mut Run, buyer: usize| {
        run.sell_to(buyer);
        run.log_on(buyer);
        run.buyers[buyer].heartbeat(&run.world);
        run.sell_to(buyer);
        run.buyers[buyer].log_out(&run.world);
        run.settle();
    };
    check(evening, "");
}

#[test]
fn a_client_that_requests_no_resend_gets_only_what_was_never_written() {
    let evening = |run: &mut Run, buyer: usize| {
        run.buyers[buyer].hang_up(&run.world);
        run.settle();
        run.sell_to(buyer);
        run.buyers[buyer].skips_gaps = true;
        run.log_on(buyer);
        run.buyers[buyer].skips_gaps = false;
        run.sell_to(buyer);
    };
    check(evening, "1?");
}

#[test]
fn the_end_of_the_hours_confirms_no_gap_that_the_client_has_yet_to_request() {
    let evening = |run: &mut Run, buyer: usize| {
        run.buyers[buyer].is_silent = true;
        run.sell_to(buyer);
        run.buyers[buyer].is_curt = false;
        run.buyers[buyer].delays_gaps = true;
        run.log_on(buyer);
        run.buyers[buyer].delays_gaps = false;
    };
    check(evening, "1?");
}
