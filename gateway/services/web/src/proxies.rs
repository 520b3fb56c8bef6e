//! Finds a client's address behind trusted proxies.

use axum::http::HeaderMap;
use ipnet::IpNet;
use std::net::{IpAddr, SocketAddr};

/// The networks whose `X-Forwarded-For` is believed.
pub(crate) struct Proxies(pub(crate) Vec<IpNet>);

impl Proxies {
    /// Each proxy appends the address of its peer, so this is the last address that is not a
    /// proxy's. Anything before it is the client's own claim.
    pub(crate) fn client(&self, peer: IpAddr, headers: &HeaderMap) -> IpAddr {
        let lines = headers.get_all("x-forwarded-for").into_iter().rev();
        let mut hops = lines.flat_map(|line| line.as_bytes().rsplit(|byte| *byte == b','));
        let mut client = peer.to_canonical();
        while self.0.iter().any(|network| network.contains(&client))
            && let Some(hop) = hops.next().and_then(address)
        {
            client = hop.to_canonical();
        }
        client
    }
}

/// Some proxies add the port.
fn address(hop: &[u8]) -> Option<IpAddr> {
    let hop = str::from_utf8(hop).ok()?.trim();
    hop.parse().ok().or_else(|| hop.parse::<SocketAddr>().ok().map(|socket| socket.ip()))
}

#[test]
fn only_what_trusted_proxies_have_appended_counts() {
    let proxies = Proxies(vec!["10.0.0.0/8".parse().expect("a network")]);
    for (peer, lines, client) in [
        ("192.0.2.1", &["192.0.2.9"][..], "192.0.2.1"),
        ("10.0.0.1", &[], "10.0.0.1"),
        ("::ffff:10.0.0.1", &["192.0.2.9, 192.0.2.1:4711, 10.0.0.2"], "192.0.2.1"),
        ("10.0.0.1", &["192.0.2.9", "2001:db8::1"], "2001:db8::1"),
        ("10.0.0.1", &["192.0.2.9, unknown"], "10.0.0.1"),
    ] {
        let mut headers = HeaderMap::new();
        for line in lines {
            headers.append("x-forwarded-for", line.parse().expect("a header"));
        }
        assert_eq!(proxies.client(peer.parse().expect("an address"), &headers).to_string(), client);
    }
}
