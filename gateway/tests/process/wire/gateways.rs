//! Several gateways on one host: a client does not notice which one it has got.

use testkit::rig::{Setup, Transport, URING_GATEWAYS};
use testkit::{FixClient, wait_until};

const CLIENTS: [&str; 4] = ["CLIENT1", "CLIENT2", "CLIENT3", "CLIENT4"];

#[test]
fn a_client_that_connects_again_at_once_is_let_in_and_gets_what_it_missed() {
    for name in ["uring", "mio"] {
        let venue = Setup::on(Transport { name, ..URING_GATEWAYS }).start();
        let mut other = venue.log_on("CLIENT2");
        let mut client = venue.log_on("CLIENT1");
        for n in 0..50 {
            client.order(&format!("a{n}"), "1", "1", "10");
            client.expect_skipping(&format!("35=8 150=0 11=a{n}"));
            let before = client.next_in;
            client.hang_up();
            other.order(&format!("b{n}"), "2", "1", "10");
            other.expect("35=8 150=0");
            other.expect("35=8 150=F");
            let next_out = client.next_out;
            client = venue.connect("CLIENT1");
            client.next_out = next_out;
            client.log_on_after_gap();
            client.send("2", &format!("7={before}|16=0|"));
            client.expect_skipping(&format!("35=8 150=F 11=a{n} 43=Y"));
        }
    }
}

#[test]
fn limits_of_connections_hold_for_all_gateways_together() {
    let venue = Setup::on(URING_GATEWAYS).set("fix.connections_max", 4).start();
    let clients = CLIENTS.map(|name| venue.log_on(name));
    for _ in 0..20 {
        let mut fifth = venue.connect("CLIENT5");
        assert!(!fifth.try_log_on());
    }
    let [_, _, _, last] = clients;
    last.hang_up();
    wait_until("a place is free", || venue.connect("CLIENT5").try_log_on());

    let venue = Setup::on(URING_GATEWAYS).set("fix.connections_per_address_max", 2).start();
    let _clients = ["CLIENT1", "CLIENT2"].map(|name| venue.log_on(name));
    (0..20).for_each(|_| venue.connect("CLIENT3").expect_end());
}

#[test]
fn each_gateway_has_a_thread_and_a_planned_stop_logs_out_all_clients() {
    let mut venue = Setup::on(URING_GATEWAYS).start();
    let threads = || {
        let tasks = std::fs::read_dir(format!("/proc/{}/task", venue.pid())).unwrap();
        // Threads of the startup end meanwhile.
        let names =
            tasks.flatten().flat_map(|task| std::fs::read_to_string(task.path().join("comm")));
        names.filter(|name| name.starts_with("gateway")).count()
    };
    wait_until("the gateways after the first have their threads", || threads() == 2);
    let mut clients: Vec<FixClient> = CLIENTS.map(|name| venue.log_on(name)).into();
    venue.signal("TERM");
    for client in &mut clients {
        client.expect_skipping("35=5");
        client.send("5", "");
    }
    assert_eq!(venue.wait_for_exit(), Some(0));
}
