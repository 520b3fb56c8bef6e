//! API keys are added, rotated and revoked while the process runs.

use crate::admin_rig::{Admin, SECRETS_KEY, authenticated, operate, user_stream, venue, web};
use crate::symbols::next;
use crate::trading::LIMIT;
use crate::web::{Web, exchange, now_ms};
use base64::Engine as _;
use ed25519_dalek::{Signer, SigningKey};
use testkit::{Venue, wait_until};

const KEY: &str = "A-KEY-OF-THE-CATALOG";
const CREATE: &str =
    "create api-key A-KEY-OF-THE-CATALOG session=CLIENT1 secret=text:a-key-of-the-catalog";

pub(crate) fn await_status(web: &Web, key: &str, status: u16) {
    wait_until(&format!("{key} gets {status}"), || web.ask("GET", key, "account", "").0 == status);
}

fn edit_file(venue: &Venue, from: &str, to: &str) {
    let file = venue.directory().join("WEB1.toml");
    std::fs::write(&file, std::fs::read_to_string(&file).unwrap().replace(from, to)).unwrap();
}

#[test]
fn revoking_a_key_closes_its_connections_on_every_instance() {
    let venue = venue();
    let [one, two] = ["WEB1", "WEB2"].map(|session| web(&venue, session));
    operate(&venue, CREATE);
    let mut bystander = user_stream(&one, "CLIENT2");
    for (key, revoke, status, restore) in [
        (KEY, "suspend api-key KEY", 401, Some("activate api-key KEY")),
        (KEY, "suspend session CLIENT1", 401, Some("activate session CLIENT1")),
        (KEY, "set api-key KEY secret=text:another-long-secret", 400, None),
        ("CLIENT3", "create api-key KEY status=closed", 401, None),
    ] {
        [&one, &two].into_iter().for_each(|web| await_status(web, key, 200));
        let sockets =
            [(&one, user_stream(&one, key)), (&two, authenticated(&two, key, "session.logon"))];
        operate(&venue, &revoke.replace("KEY", key));
        for (web, mut socket) in sockets {
            assert_eq!(next(&mut socket), None, "{revoke}");
            assert_eq!(web.ask("GET", key, "account", "").0, status, "{revoke}");
        }
        if let Some(restore) = restore {
            operate(&venue, &restore.replace("KEY", key));
        }
    }
    assert!(!one.request("GET /demo-members").contains("CLIENT3"));
    operate(&venue, "deposit 1 BTC 2/CLIENT2");
    assert_eq!(next(&mut bystander).unwrap()["event"]["e"], "balanceUpdate");
}

#[test]
fn an_hmac_secret_needs_the_secrets_key_and_a_public_key_does_not() {
    let venue = venue();
    let mut web = Web::start(&venue);
    let private = SigningKey::from_bytes(&[7; 32]);
    let public = admin::secrets::hex(private.verifying_key().as_bytes());
    operate(
        &venue,
        &format!("create api-key ED session=CLIENT1 read_only=true ed25519_key={public}"),
    );
    operate(&venue, CREATE);
    await_status(&web, KEY, 503);
    let query = format!("timestamp={}", now_ms());
    let signature = base64::prelude::BASE64_STANDARD
        .encode(private.sign(query.as_bytes()).to_bytes())
        .replace('+', "%2B");
    let request =
        format!("GET /api/v3/account?{query}&signature={signature} HTTP/1.1\r\nX-MBX-APIKEY: ED");
    assert_eq!(exchange(&web.address, &request).unwrap().1["canTrade"], false);

    let file = venue.directory().join("secrets-key");
    std::fs::write(&file, "x".repeat(32)).unwrap();
    web.restart_with(&venue, &["--secrets-key", &format!("file:{}", file.display())]);
    wait_until("the log names the key", || web.log(&venue).contains(KEY));
    assert!(web.ask("GET", KEY, "account", "").1.to_string().contains("does not decrypt"));
    std::fs::write(&file, &SECRETS_KEY["text:".len()..]).unwrap();
    web.hang_up();
    await_status(&web, KEY, 200);
}

#[test]
fn the_file_is_reloaded_unless_it_is_invalid() {
    let venue = crate::web::venue();
    let web = web(&venue, "WEB1");
    let [mut removed, mut kept] = ["CLIENT1", "CLIENT2"].map(|key| user_stream(&web, key));
    edit_file(&venue, "\"text:client1\"", "hush");
    wait_until("the error is logged", || web.log(&venue).contains("WEB1.toml: line"));
    edit_file(&venue, "hush", "\"hush\"");
    wait_until("the error is logged", || web.log(&venue).contains("WEB1.toml: key[1]"));
    assert!(!web.log(&venue).contains("hush"));
    assert_eq!(web.ask("GET", "CLIENT1", "account", "").0, 200);

    let secret = venue.directory().join("secret");
    std::fs::write(&secret, "binary1").unwrap();
    edit_file(&venue, "CLIENT1", "BINARY1");
    edit_file(&venue, "hush", &format!("file:{}", secret.display()));
    assert_eq!(next(&mut removed), None);
    await_status(&web, "CLIENT1", 401);
    await_status(&web, "BINARY1", 200);
    std::fs::write(&secret, "rotated").unwrap();
    web.hang_up();
    await_status(&web, "BINARY1", 400);
    operate(&venue, "deposit 1 BTC 2/CLIENT2");
    assert_eq!(next(&mut kept).unwrap()["event"]["d"], "1.00000000");
}

#[test]
fn the_gateways_own_password_can_be_rotated() {
    let venue = venue();
    let web = web(&venue, "WEB1");
    let password = venue.directory().join("password");
    std::fs::write(&password, "web1").unwrap();
    edit_file(&venue, "text:web1", &format!("file:{}", password.display()));
    wait_until("the file is reloaded", || web.log(&venue).contains("reloaded"));
    std::fs::write(&password, "the-next-password").unwrap();
    Admin::of(&web).check(
        r#"
        PATCH sessions/WEB1 {"password":"the-next-password"}
        POST disconnect {"session":"WEB1"}
    "#,
    );
    let order = format!("{LIMIT}&side=BUY&quantity=1&price=1");
    assert_eq!(web.ask("POST", "CLIENT1", "order", &order).0, 200);
}

#[test]
fn an_operator_key_can_be_longer_than_an_author_in_the_log() {
    let (venue, key) = (venue(), "K".repeat(64));
    let web = Web::start(&venue);
    edit_file(&venue, "OPERATOR", &key);
    edit_file(&venue, "text:operator", &format!("text:{}", key.to_lowercase()));
    wait_until("the key is loaded", || web.ask("GET", &key, "operator/status", "").0 == 200);
    for words in ["words=phase+ACME+halted", "words=show+instruments"] {
        let (_, body) = web.ask("POST", &key, "operator/command", words);
        assert_eq!(body["ok"], true, "{body}");
    }
}
