//! Decides who may send controls: whoever has the token, and the sandbox's own user on its host.
//!
//! A web page acts as that user, so without the token a request must not come from a browser.

use anyhow::ensure;
use sha2::{Digest, Sha256};
use std::net::{IpAddr, SocketAddr};

const TOKEN_BYTES_MIN: usize = 8;
/// The kernel's list of sockets can skip one while others open or close.
const LOOKUPS_MAX: usize = 5;

/// The headers of a request that decide whether it is accepted.
pub(crate) struct Claims {
    pub(crate) authorization: Option<String>,
    pub(crate) host: Option<String>,
    pub(crate) has_origin: bool,
}

impl Claims {
    /// `is_own_user` is called only if there is no token.
    pub(crate) fn check(&self, token: &str, is_own_user: impl Fn() -> bool) -> anyhow::Result<()> {
        ensure!(!self.has_origin, "requests from web pages are not accepted");
        if let Some(authorization) = &self.authorization {
            let given = authorization.trim().rsplit(' ').next().unwrap_or_default();
            ensure!(Sha256::digest(given) == Sha256::digest(token), "the token is wrong");
            return Ok(());
        }
        let fix = "send the sandbox's `token` as `Authorization: Bearer TOKEN`, or with --token";
        // Any site can make its own name resolve to the loopback address.
        ensure!(self.host.as_deref().is_none_or(is_address), "the Host is not an address; {fix}");
        ensure!(is_own_user(), "the request is from another user or host; {fix}");
        Ok(())
    }
}

pub(crate) fn check_token(text: &str) -> anyhow::Result<()> {
    ensure!(
        text.len() >= TOKEN_BYTES_MIN && text.bytes().all(|byte| byte.is_ascii_graphic()),
        "--token: a token has at least {TOKEN_BYTES_MIN} ASCII characters, without spaces"
    );
    Ok(())
}

fn is_address(host: &str) -> bool {
    let host = host.trim();
    host.parse::<SocketAddr>().is_ok()
        || host.trim_matches(['[', ']']).parse::<IpAddr>().is_ok()
        || host.split(':').next().is_some_and(|name| name.eq_ignore_ascii_case("localhost"))
}

/// Whether the other end of an open connection belongs to this process's user, or to root.
pub(crate) fn is_own_user(local: SocketAddr, peer: SocketAddr) -> bool {
    let is_here = peer.ip().to_canonical().is_loopback() || peer.ip() == local.ip();
    let owners = |_| {
        let tables = ["/proc/net/tcp", "/proc/net/tcp6"].map(std::fs::read_to_string);
        let lines = tables.iter().flatten().flat_map(|table| table.lines());
        let owners: Vec<u32> =
            lines.filter_map(|it| owner(it, peer.port(), local.port())).collect();
        Some(owners).filter(|owners| !owners.is_empty())
    };
    let is_own = |owner: &u32| [0, sys::host::user_id()].contains(owner);
    is_here && (0..LOOKUPS_MAX).find_map(owners).is_some_and(|owners| owners.iter().all(is_own))
}

/// The user of the socket in this line, if it is open and has these ports. Source: proc_net(5).
fn owner(line: &str, own_port: u16, other_port: u16) -> Option<u32> {
    let fields: Vec<&str> = line.split_whitespace().collect();
    let [_, own, other, _, _, _, _, user, _, inode, ..] = fields[..] else { return None };
    let port = |address: &str| u16::from_str_radix(address.rsplit(':').next()?, 16).ok();
    let is_it = (port(own)?, port(other)?) == (own_port, other_port) && inode != "0";
    user.parse().ok().filter(|_| is_it)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_token_or_the_own_user_at_an_address_is_accepted() {
        let check = |token: Option<&str>, host: &str, has_origin, is_own| {
            let authorization = token.map(|token| format!("Bearer {token}"));
            let claims = Claims { authorization, host: Some(host.into()), has_origin };
            claims.check("secret", || is_own).map_err(|error| error.to_string())
        };
        for host in ["127.0.0.1:9004", "[::1]:9004", "localhost:9004", "LOCALHOST", "10.0.0.1"] {
            assert_eq!(check(None, host, false, true), Ok(()));
        }
        assert_eq!(check(Some("secret"), "sandbox:9004", false, false), Ok(()));
        for (result, cause) in [
            (check(None, "127.0.0.1.example.com:9004", false, true), "not an address"),
            (check(None, "127.0.0.1:9004", false, false), "another user"),
            (check(Some("other"), "127.0.0.1:9004", false, true), "token is wrong"),
            (check(Some("secret"), "127.0.0.1:9004", true, true), "web pages"),
        ] {
            assert!(result.as_ref().unwrap_err().contains(cause), "{result:?}");
        }
    }

    #[test]
    fn a_closed_socket_has_no_owner() {
        let line = "0: 0100007F:A000 0100007F:232C 01 0:0 00:0 00000000 1000 0 4711 1";
        assert_eq!(owner(line, 0xA000, 9004), Some(1000));
        assert_eq!(owner(line, 9004, 0xA000), None);
        assert_eq!(owner(&line.replace("4711", "0"), 0xA000, 9004), None);
    }
}
