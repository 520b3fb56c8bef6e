//! With `host.waiting = "poll"` the gateway fetches packets from the receive queue itself.

use super::*;
use testkit::rig::{MIO, OwnedChild, Setup, Transport, URING};
use testkit::tier;

/// Gives the venue's end a NAPI queue. Its interrupts are deferred, so that packets wait for the
/// gateway even if that shares its core.
fn enable_napi(cable: &Cable) -> Result<(), String> {
    let [venue, client] = &cable.names;
    must(&format!("ip netns exec {venue} ethtool -K v0 gro on"))?;
    must(&format!("ip netns exec {client} ethtool -K v0 tso off"))?;
    let defer =
        "cd /sys/class/net/v0; echo 100 >napi_defer_hard_irqs; echo 20000000 >gro_flush_timeout";
    assert!(cable.command(0, "sh").args(["-ec", defer]).status().unwrap().success());
    Ok(())
}

/// `BusyPollRxPackets` in the namespace of this process.
fn polled_packets(venue: &Venue) -> u64 {
    let netstat = std::fs::read_to_string(format!("/proc/{}/net/netstat", venue.pid())).unwrap();
    let mut rows = netstat.lines().map(str::split_whitespace);
    let mut counters = rows.next().unwrap().zip(rows.next().unwrap());
    counters.find(|(name, _)| *name == "BusyPollRxPackets").unwrap().1.parse().unwrap()
}

fn check(tag: char, on: Transport) {
    let cable = match Cable::new(tag).and_then(|cable| enable_napi(&cable).map(|()| cable)) {
        Ok(cable) => cable,
        Err(error) => return tier::skip_for_error(&error),
    };
    let server = venue(&cable, Setup::on(on).set("host.waiting", "poll"));
    let log = server.log();
    assert!(log.lines().any(|line| line.ends_with("busy polling")), "{log}");
    if log.contains("cannot poll the network card") {
        return tier::skip_for_kernel(log);
    }
    let mut relay = cable.command(1, "bash");
    relay.args(["-c", "exec cat >/dev/tcp/10.77.0.1/9001"]).stdin(Stdio::piped());
    let mut relay = OwnedChild(relay.spawn().unwrap());
    let (route, mut numbers) = (Route::new("CLIENT1", "PORTCULLIS"), 1..);
    let mut send = |kind, fields| {
        let message = route.message(kind, numbers.next().unwrap(), now_ns(), fields);
        relay.0.stdin.as_mut().unwrap().write_all(&message).unwrap();
    };
    send("A", "98=0|108=30|554=own-client1|");
    wait_until("BusyPollRxPackets rises", || {
        send("1", "112=poll|");
        polled_packets(&server) >= 20
    });
}

#[test]
#[ignore = "full tier: needs root, ip and ethtool"]
fn io_uring_polls_the_receive_queue() {
    check('U', URING);
}

#[test]
#[ignore = "full tier: needs root, ip and ethtool"]
fn mio_polls_the_receive_queue() {
    check('M', MIO);
}
