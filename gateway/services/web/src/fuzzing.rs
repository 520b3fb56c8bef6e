//! Runs the parsers of requests on arbitrary input, for `gateway/testing/fuzz` and a test.

use crate::accounts::notices::Notice;
use crate::proxies::Proxies;
use crate::rest::endpoints::ENDPOINTS;
use crate::rest::parameters::Parameters;
use crate::streams::names::Stream;
use axum::http::{HeaderMap, HeaderValue};
use ipnet::IpNet;
use std::net::Ipv4Addr;

/// Parses the text as a query of every endpoint, a stream name, `X-Forwarded-For`, a tag and a
/// notice.
///
/// # Panics
/// A parser has a bug.
pub fn parse_all(text: &str) {
    if let Ok(parameters) = Parameters::parse(text) {
        for endpoint in ENDPOINTS {
            if let Err(error) = (endpoint.parse_request)(&mut parameters.clone()) {
                assert!(error.status.is_client_error(), "{text:?}: {error:?}");
            }
        }
    }
    Stream::is_well_formed(text);
    if let Ok(value) = HeaderValue::from_str(text) {
        let mut headers = HeaderMap::new();
        headers.insert("x-forwarded-for", value);
        let peer = Ipv4Addr::LOCALHOST.into();
        Proxies(vec![IpNet::default()]).client(peer, &headers);
        assert_eq!(Proxies(Vec::new()).client(peer, &headers), peer);
    }
    let _ = Notice::parse(text.as_bytes());
}

#[test]
fn no_combination_of_names_and_odd_values_breaks_a_parser() {
    let odd =
        "|-|.|-.|é|1é|0|-1|1.|9223372036854775807|99999999999999999999.9|[\"\"]|[1]|7d|,|@|!@arr|:";
    let document = crate::rest::endpoints::openapi::document();
    let paths = document["paths"].as_object().into_iter().flatten();
    for operation in paths.flat_map(|(_, path)| path.as_object().into_iter().flatten()) {
        let parameters = operation.1["parameters"].as_array().expect("a list");
        let name = |parameter: &serde_json::Value| {
            parameter["name"].as_str().unwrap_or_default().to_owned()
        };
        let valid = |parameter: &serde_json::Value| {
            format!(
                "{}={}&",
                name(parameter),
                parameter["schema"]["enum"][0].as_str().unwrap_or("1")
            )
        };
        for (at, parameter) in parameters.iter().enumerate() {
            let before: String =
                parameters[..at].iter().filter(|it| it["required"] == true).map(valid).collect();
            odd.split('|')
                .for_each(|value| parse_all(&format!("{before}{}={value}", name(parameter))));
        }
    }
    for value in odd.split('|') {
        ["", "a@kline_", "request:1:", "claim:1:1:", "1.2.3.4,"]
            .iter()
            .for_each(|start| parse_all(&format!("{start}{value}")));
    }
}
