//! The metrics of order entry over AF_XDP. A process that does not use it has none.

use app::metrics::Scrape;
use net::stream::xdp::status::xdp_statuses;

pub(super) fn write(scrape: &mut Scrape) {
    let Some(status) = xdp_statuses().pop() else { return };
    scrape.gauge("xdp_link_up", "Whether clients can reach the order interface", status.is_up);
    for (name, help, count) in [
        ("attachments", "Times the XDP program was attached", Some(status.attachments)),
        ("retransmissions", "Segments sent again", Some(status.retransmissions)),
        ("dropped_segments", "Received segments that were not used", Some(status.dropped_segments)),
        ("stray_segments", "Segments for the order ports in the kernel", status.stray_segments),
        ("mtu_reductions", "Times a connection's MTU was lowered", Some(status.mtu_reductions)),
        ("challenge_acks", "SYNs answered on open connections", Some(status.challenge_acks)),
    ] {
        count
            .into_iter()
            .for_each(|count| scrape.counter(&format!("xdp_{name}_total"), help, count));
    }
    for (name, count) in status.sockets {
        let help = "The kernel's statistics of the AF_XDP sockets";
        scrape.counter_with("xdp_socket_events_total", help, &[("event", name)], count);
    }
}
