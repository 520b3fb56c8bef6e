//! API keys are added, rotated and revoked while the process runs.

use crate::admin_rig::{Admin, SECRETS_KEY, assert_no_secret_in_logs, venue, web};
use crate::request::{RECV_WINDOW_MS, Request, now_ms};
use crate::socket::{
    ED25519_KEY, authenticated, create_ed25519_key, ed25519_signature, next, user_stream,
};
use crate::trading::LIMIT;
use crate::web::{Web, accounts, accounts_file};
use std::time::Duration;
use testkit::rig::{Cable, MIO, http};
use testkit::wait_until;

const KEY: &str = "A-KEY-OF-THE-CATALOG";
const CREATE: &str =
    "create api-key A-KEY-OF-THE-CATALOG session=CLIENT1 secret=text:a-key-of-the-catalog";

pub(crate) fn await_status(web: &Web, key: &str, status: u16) {
    wait_until(&format!("{key} gets {status}"), || {
        web.request("GET", key, "account", "").0 == status
    });
}

#[test]
fn revoking_a_key_closes_its_connections_on_every_instance() {
    let venue = venue(MIO);
    let [one, two] = ["WEB1", "WEB2"].map(|session| web(&venue, session));
    venue.operate_ok(CREATE);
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
        venue.operate_ok(&revoke.replace("KEY", key));
        for (web, mut socket) in sockets {
            assert_eq!(next(&mut socket), None, "{revoke}");
            assert_eq!(web.request("GET", key, "account", "").0, status, "{revoke}");
        }
        if let Some(restore) = restore {
            venue.operate_ok(&restore.replace("KEY", key));
        }
    }
    let offered = one.text("/demo-members");
    assert!(!offered.contains("CLIENT3") && offered.contains("CLIENT2"), "{offered}");
    venue.operate_ok("deposit 1 BTC 2/CLIENT2");
    assert_eq!(next(&mut bystander).unwrap()["event"]["e"], "balanceUpdate");
    assert_no_secret_in_logs(&venue, &one);
}

#[test]
fn an_order_that_has_waited_is_not_sent_if_its_key_is_revoked_by_then() {
    let venue = venue(MIO);
    let mut web = web(&venue, "WEB1");
    let cable = Cable::to(venue.log_stream());
    web.respawn_from(&cable.address);
    venue.operate_ok(CREATE);
    web.await_ready();
    await_status(&web, KEY, 200);
    cable.cut();
    wait_until("it is stale", || http::get(&web.address, "/ready").status == 503);
    venue.operate_ok(&format!("suspend api-key {KEY}"));

    let order =
        |key| web.request("POST", key, "order", &format!("{LIMIT}&side=BUY&quantity=1&price=1"));
    std::thread::scope(|scope| {
        let [revoked, valid] = [KEY, "CLIENT2"].map(|key| scope.spawn(move || order(key)));
        // An order that arrives later is rejected at once, with the same response.
        std::thread::sleep(Duration::from_millis(300));
        cable.mend();
        assert_eq!(revoked.join().unwrap().1["code"], -2015);
        assert_eq!(valid.join().unwrap().0, 200);
    });
    assert_eq!(venue.operate_ok("show orders")["rows"].as_array().unwrap().len(), 1);
}

#[test]
fn an_hmac_secret_needs_the_secrets_key_and_a_public_key_does_not() {
    let venue = venue(MIO);
    let mut web = Web::start(&venue);
    create_ed25519_key(&venue, &web, "session=CLIENT1 read_only=true");
    venue.operate_ok(CREATE);
    await_status(&web, KEY, 503);
    let query = format!("recvWindow={RECV_WINDOW_MS}&timestamp={}", now_ms());
    let signature = ed25519_signature(&query).replace('+', "%2B");
    let request = Request::get(&format!("/api/v3/account?{query}&signature={signature}"));
    assert_eq!(request.key(ED25519_KEY).send(&web.address).1["canTrade"], false);

    let file = venue.directory().join("secrets-key");
    std::fs::write(&file, "x".repeat(32)).unwrap();
    web.restart_with(&["--secrets-key", &format!("file:{}", file.display())]);
    wait_until("the log names the key", || web.log().contains(KEY));
    assert!(web.request("GET", KEY, "account", "").1.to_string().contains("does not decrypt"));
    std::fs::write(&file, &SECRETS_KEY["text:".len()..]).unwrap();
    web.hang_up();
    await_status(&web, KEY, 200);
    assert_no_secret_in_logs(&venue, &web);
}

#[test]
fn the_file_is_reloaded_unless_it_is_invalid() {
    let venue = crate::web::venue(MIO);
    let web = web(&venue, "WEB1");
    let [mut removed, mut kept] = ["CLIENT1", "CLIENT2"].map(|key| user_stream(&web, key));
    let (file, right) = (accounts_file(&venue, "WEB1"), accounts(&venue, "WEB1"));
    std::fs::write(&file, "[[key]]\nsecret = hush\n").unwrap();
    wait_until("the error is logged", || web.log().contains("WEB1.toml: line"));
    right.clone().set("key[#1].secret", "hush").write(&file);
    wait_until("the error is logged", || web.log().contains("WEB1.toml: key[1]"));
    assert!(!web.log().contains("hush"));
    assert_eq!(web.request("GET", "CLIENT1", "account", "").0, 200);

    let secret = venue.directory().join("secret");
    std::fs::write(&secret, "binary1").unwrap();
    let renamed = right.set("key[#1].key", "BINARY1").set("key[#1].session", "BINARY1");
    renamed.set("key[#1].secret", format!("file:{}", secret.display())).write(&file);
    assert_eq!(next(&mut removed), None);
    await_status(&web, "CLIENT1", 401);
    await_status(&web, "BINARY1", 200);
    std::fs::write(&secret, "rotated").unwrap();
    web.hang_up();
    await_status(&web, "BINARY1", 400);
    venue.operate_ok("deposit 1 BTC 2/CLIENT2");
    assert_eq!(next(&mut kept).unwrap()["event"]["d"], "1.00000000");
}

#[test]
fn the_gateways_own_password_can_be_rotated() {
    let venue = venue(MIO);
    let web = web(&venue, "WEB1");
    let password = venue.directory().join("password");
    std::fs::write(&password, "web1").unwrap();
    let place = format!("file:{}", password.display());
    accounts(&venue, "WEB1").set("venue.password", place).write(&accounts_file(&venue, "WEB1"));
    wait_until("the file is reloaded", || web.log().contains("reloaded"));
    std::fs::write(&password, "the-next-password").unwrap();
    Admin::of(&web).check(
        r#"
        PATCH sessions/WEB1 {"password":"the-next-password"}
        POST disconnect {"session":"WEB1"}
    "#,
    );
    let order = format!("{LIMIT}&side=BUY&quantity=1&price=1");
    assert_eq!(web.request("POST", "CLIENT1", "order", &order).0, 200);
}

#[test]
fn an_operator_key_can_be_longer_than_an_author_in_the_log() {
    let (venue, key) = (venue(MIO), "K".repeat(64));
    let web = Web::start(&venue);
    accounts(&venue, "WEB1")
        .set("key[#0].key", &key)
        .set("key[#0].secret", format!("text:{}", key.to_lowercase()))
        .write(&accounts_file(&venue, "WEB1"));
    wait_until("the key is loaded", || web.request("GET", &key, "operator/status", "").0 == 200);
    for arguments in ["words=phase+ACME+halted", "words=show+instruments"] {
        let (_, body) = web.request("POST", &key, "operator/command", arguments);
        assert_eq!(body["ok"], true, "{body}");
    }
}

#[test]
fn a_public_gateway_ignores_the_sample_keys() {
    let venue = venue(MIO);
    let statuses = |web: &Web| {
        [("OPERATOR", "operator/status"), ("CLIENT1", "account")]
            .map(|(key, path)| web.request("GET", key, path, "").0)
    };
    let local = web(&venue, "WEB1");
    assert!(local.text("/demo-members").contains("OPERATOR"));
    assert_eq!(statuses(&local), [200, 200]);
    assert!(!local.log().contains("demo keys"), "{}", local.log());

    let public = Web::start_with(&venue, "WEB2", &["--trusted-proxies", "127.0.0.1"]);
    assert_eq!(public.text("/demo-members"), "[]");
    assert_eq!(statuses(&public), [401, 401]);
    assert!(public.log().contains("ignores the demo keys CLIENT1, "), "{}", public.log());
}
