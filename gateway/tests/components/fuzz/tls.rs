//! Plays seeded scripts of a TLS client.

use super::properties::Draw;
use super::properties::tls::{Step, play, session};
use rustls::version::{TLS12, TLS13};

#[test]
fn bytes_after_a_close_notify_do_not_stop_later_handshakes() {
    for version in [&TLS12, &TLS13] {
        let steps = [Step::Exchange, Step::CloseNotify, Step::Zeros(200), Step::Exchange];
        assert_eq!(play(version, &steps), 0);
        assert_eq!(play(version, &[Step::Exchange, Step::Exchange, Step::Data(2)]), 64);
    }
}

#[test]
fn a_damaged_hello_with_a_close_notify_does_not_stop_later_handshakes() {
    for distance in 0..=u8::MAX {
        assert_eq!(play(&TLS13, &[Step::Invert(distance), Step::CloseNotify]), 0);
    }
}

#[test]
fn whatever_a_tls_client_sends_the_next_one_is_served() {
    let mut decrypted = 0;
    for seed in 0..testkit::tier::cases(200) {
        let mut draw = Draw(seed);
        // Half of the scripts begin with a whole first flight, so that they reach the later states.
        let start: &[u8] = if seed % 2 == 0 { &[9, 0] } else { &[] };
        let mut script = [&[draw.roll() as u8], start].concat();
        script.extend((0..16).map(|_| draw.roll() as u8));
        decrypted += session(&script);
    }
    assert!(decrypted > 10_000, "{decrypted}");
}
