//! Keeps other web sites out of a sandbox, which accepts any key, and away from a demo's admin
//! token.

use axum::http::{HeaderMap, header};
use std::net::IpAddr;

/// Whether a request can be from a page of another site. `is_public`: the sandbox serves other
/// hosts, under names that it does not know.
pub(crate) fn is_foreign(headers: &HeaderMap, is_public: bool) -> bool {
    let text = |name| headers.get(name).map(|value| value.to_str().unwrap_or("."));
    let host = text(header::HOST);
    // A site can make its own name resolve to the loopback address.
    let is_foreign_host = !is_public && host.is_some_and(|host| !is_local(host, true));
    let is_foreign_origin = text(header::ORIGIN).is_some_and(|origin| {
        let authority = origin.split_once("://").map(|(_, authority)| authority);
        authority != host && authority.is_none_or(|authority| !is_local(authority, false))
    });
    is_foreign_host || is_foreign_origin
}

/// Whether a name with an optional port is one that no site on the internet can have.
fn is_local(authority: &str, is_any_address: bool) -> bool {
    let name = match authority.strip_prefix('[') {
        Some(address) => address.split(']').next(),
        None => authority.split(':').next(),
    };
    let name = name.unwrap_or_default().to_ascii_lowercase();
    match name.parse::<IpAddr>() {
        Ok(address) => is_any_address || address.is_loopback(),
        Err(_) => {
            !name.contains('.') || name.ends_with(".localhost") || name.ends_with(".internal")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_sandboxs_own_pages_and_local_ones_are_served() {
        for (host, origin, is_public, expected) in [
            ("127.0.0.1:80", None, false, false),
            ("[::1]:80", Some("http://localhost:3000"), false, false),
            ("host.docker.internal:80", None, false, false),
            ("ci.example.com", Some("https://ci.example.com"), true, false),
            ("other.example:80", None, false, true),
            ("other.example:80", Some("http://other.example:80"), false, true),
            ("127.0.0.1:80", Some("https://other.example"), true, true),
            ("127.0.0.1:80", Some("http://203.0.113.9"), false, true),
            ("127.0.0.1:80", Some("null"), false, true),
        ] {
            let mut headers = HeaderMap::from_iter([(header::HOST, host.parse().unwrap())]);
            headers.extend(origin.map(|origin: &str| (header::ORIGIN, origin.parse().unwrap())));
            assert_eq!(is_foreign(&headers, is_public), expected, "{host} {origin:?}");
        }
    }
}
