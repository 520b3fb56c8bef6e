//! FIX clients that sign their Logon (96) instead of sending a password.

use base64ct::{Base64, Encoding};
use ed25519_dalek::{Signer, SigningKey};
use testkit::FixClient;
use testkit::fix::{frame, now_ns, timestamp};
use testkit::rig::{Setup, URING};

/// Fields 95 and 96 of a Logon with the next number.
fn signed(key: &SigningKey, client: &FixClient, time: &str) -> String {
    let number = client.next_out.to_string();
    let arguments = ["A", client.comp_id(), "PORTCULLIS", &number, time];
    let signature = Base64::encode_string(&key.sign(arguments.join("\u{1}").as_bytes()).to_bytes());
    format!("95={}|96={signature}|", signature.len())
}

#[test]
fn a_fix_client_logs_on_with_its_key() {
    let key = SigningKey::from_bytes(&[9; 32]);
    let digits: Vec<String> =
        key.verifying_key().as_bytes().iter().map(|byte| format!("{byte:02x}")).collect();
    let venue = Setup::on(URING)
        .remove("session[CLIENT1].password_hash")
        .set("session[CLIENT1].ed25519_key", digits.concat())
        .start();
    let log_on = |key: &SigningKey, address: &str| {
        let mut client = FixClient::connect(address, "CLIENT1");
        let time = timestamp(now_ns());
        let signature = signed(key, &client, &time);
        let body =
            format!("35=A|49=CLIENT1|56=PORTCULLIS|34=1|52={time}|98=0|108=30|141=Y|{signature}");
        client.next_out += 1;
        client.send_bytes(&frame(&body));
        client
    };
    for address in [venue.address(), venue.market_data()] {
        log_on(&key, address).expect("35=A");
        log_on(&SigningKey::from_bytes(&[8; 32]), address).expect_end();
    }
    assert!(!venue.connect("CLIENT1").try_log_on(), "there is no password");
    // Others still have theirs.
    venue.log_on("CLIENT2");
}
