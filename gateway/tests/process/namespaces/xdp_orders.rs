//! `--transport xdp` and the unicast feed by AF_XDP, with the real program on a veth pair.

use marketdata::packet::Packet;
use std::collections::BTreeSet;
use std::net::{TcpStream, UdpSocket};
use std::process::Command;
use std::time::Duration;
use testkit::{FixClient, PATIENCE, Venue, Veth, program, wait_until};

/// A venue whose FIX order entry is at this port of the server's side; not started yet.
fn venue(port: u16, arguments: &[&str]) -> Venue {
    let arguments = [arguments, &["--durability", "process"]].concat();
    Venue::new("xdp", &arguments, |config| {
        config
            .replacen("127.0.0.1:0", &format!("{}:{port}", Veth::SERVER), 1)
            .replace("127.0.0.1:0", &format!("{}:0", Veth::SERVER))
            .replace("orders_max = 262144", "orders_max = 20000")
            .replace("stall_ms = 1000", "stall_ms = 60000")
    })
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn a_slow_reader_loses_nothing_and_a_restart_resets_old_connections() {
    const ORDERS: usize = 4000; // Their reports exceed all buffers on the way.
    let Some(veth) = Veth::new() else { return };
    let mut venue = venue(9001, &["--transport", "xdp"]);
    veth.on_server(|| venue.launch());
    let (mut slow, mut other) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
    slow.order("resting", "1", "5000", "10");
    slow.expect("35=8 150=0");
    for n in 0..ORDERS {
        other.order(&format!("o{n}"), "2", "1", "10");
        if n % 100 == 99 {
            other.expect_skipping(&format!("150=F 11=o{n}"));
        }
    }
    for filled in 1..=ORDERS {
        slow.expect_skipping(&format!("150=F 14={filled}"));
    }
    assert_eq!(veth.kernel_segments(), 0);

    venue.kill_9();
    veth.on_server(|| venue.launch());
    let while_down = veth.kernel_segments();
    slow.send_numbered("0", slow.next_out, "");
    slow.read_until_end();
    let mut again = venue.reconnect(&slow);
    again.send("F", "11=gone|41=resting|55=ACME|54=1|60=NOW|");
    again.expect_skipping(&format!("150=4 14={ORDERS}"));
    assert_eq!(veth.kernel_segments(), while_down);
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn a_leader_that_steps_down_resets_idle_clients_and_can_lead_again() {
    let Some(veth) = Veth::new() else { return };
    let host = |name: &str, number: u16, arguments: &[&str]| {
        let mut host = venue(9000 + number, arguments);
        host.reconfigure(|config| {
            format!(
                "{config}\n[log_stream]\nlisten = '127.0.0.1:800{number}'\n\
                 key = 'text:the key of the tests'\n[cluster]\nname = '{name}'\nelection_ms = 2000\n\
                 hosts = {{ a = '127.0.0.1:8001', b = '127.0.0.1:8002', c = '127.0.0.1:8003' }}\n"
            )
        });
        veth.on_server(|| host.spawn());
        host
    };
    // They share the interface, which takes one XDP program.
    let a = host("a", 1, &["--transport", "xdp", "--first-host"]);
    let (b, _c) = (host("b", 2, &[]), host("c", 3, &[]));
    let hand_over = |from: &Venue, to: &str| {
        wait_until("the hand-over", || {
            std::thread::sleep(Duration::from_millis(100));
            let mut operate = Command::new(program());
            operate.args(["operate", "--data"]).arg(from.data()).args(["cluster", "hand-over", to]);
            operate.output().unwrap().status.success()
        });
    };
    let address = format!("{}:9001", Veth::SERVER);
    let log_on = |comp_id| {
        wait_until("a leads", || TcpStream::connect(&address).is_ok());
        let mut client = FixClient::connect(&address, comp_id);
        client.log_on();
        client
    };
    let mut buyer = log_on("CLIENT1");
    buyer.order("bid", "1", "1", "10");
    buyer.expect("35=8 150=0");
    // After its delayed ACK the client sends nothing, so only the venue's reset can end its read.
    std::thread::sleep(Duration::from_millis(300));
    hand_over(&a, "b");
    buyer.read_until_end();
    wait_until("a refuses clients", || TcpStream::connect(&address).is_err());
    hand_over(&b, "a");
    let mut seller = log_on("CLIENT2");
    seller.order("ask", "2", "1", "10");
    seller.expect_skipping("35=8 150=F");
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn the_unicast_feed_bypasses_the_kernel() {
    const ORDERS: usize = 300;
    let Some(veth) = Veth::new() else { return };
    let subscriber = UdpSocket::bind((Veth::CLIENT, 9101)).unwrap();
    subscriber.connect((Veth::SERVER, 9104)).unwrap();
    subscriber.set_read_timeout(Some(PATIENCE)).unwrap();
    let mut venue = venue(9001, &[]);
    let (server, client) = (Veth::SERVER, Veth::CLIENT);
    let keys = format!(
        "interface = '{server}'\ntransport = 'xdp'\nreplay = '{server}:9104'\n\
         unicast = ['{client}:9101']"
    );
    venue.reconfigure(|text| {
        text.replace("interface = \"127.0.0.1\"", &keys).replace("ttl = 0 ", "ttl = 1 ")
    });
    veth.on_server(|| venue.launch());
    let mut trader = venue.log_on("CLIENT1");
    let (mut orders, mut buffer, mut sequences) = (0, [0; 2048], BTreeSet::new());
    // The socket sends until ARP has an answer, and one packet per second after that.
    wait_until("packets that the kernel has not sent", || {
        orders += 1;
        trader.order(&format!("o{orders}"), "1", "1", "10");
        trader.expect_skipping("35=8 150=0");
        let bytes = subscriber.recv(&mut buffer).unwrap();
        let header = Packet::parse(&buffer[..bytes]).unwrap().header;
        sequences.insert(header.sequence.get());
        sequences.len() > veth.server_counter("Udp", "OutDatagrams") as usize + ORDERS
    });
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn a_missing_capability_is_named() {
    let Some(_veth) = Veth::new() else { return };
    let venue = venue(9001, &[]);
    for (dropped, step) in [("-net_raw", "AF_XDP socket"), ("-net_admin,-sys_admin", "BPF map")] {
        let mut serve = Command::new("setpriv");
        serve.args(["--bounding-set", dropped, "--inh-caps", dropped]).arg(program());
        serve.args(["serve", "--transport", "xdp", "--data"]).arg(venue.data());
        let output = serve.arg(venue.directory().join("venue.toml")).output().unwrap();
        let error = String::from_utf8(output.stderr).unwrap();
        assert!(!output.status.success() && error.contains(step), "{error}");
        assert!(error.contains("grant CAP_NET_RAW, CAP_NET_ADMIN"), "{error}");
    }
}

#[test]
fn settings_that_xdp_cannot_serve_are_refused() {
    let error = Venue::new("xdp", &["--transport", "xdp"], |config| config).start_another();
    assert!(error.contains("fix.listen: transport xdp cannot listen on 127.0.0.1"), "{error}");
    let error = venue(9001, &["--transport", "xdp", "--gateways", "2"]).start_another();
    assert!(error.contains("transport xdp supports one gateway"), "{error}");
    let timestamps = |config: String| config.replace("# receive_timestamps", "receive_timestamps");
    let error = Venue::new("xdp", &["--transport", "xdp"], timestamps).start_another();
    assert!(error.contains("host.receive_timestamps: transport xdp has none"), "{error}");
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn the_demo_script_trades_over_fix_and_sbe() {
    let Some(_veth) = Veth::new() else { return };
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/../scripts/xdp-demo");
    let output = Command::new(script).arg(program()).output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert!(output.status.success() && text.contains("server's kernel: 0\n"), "{text}");
}
