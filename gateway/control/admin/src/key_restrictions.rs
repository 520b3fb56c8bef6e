//! From where and until when an API key may be used.

use crate::reference::ApiKey;
use ipnet::IpNet;
use jiff::Timestamp;
use std::net::IpAddr;

/// Entries in the address list of a key.
const ADDRESSES_MAX: usize = 100;

/// The parsed `addresses` and `expires_at` of a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyRestrictions {
    /// Empty: any address.
    networks: Vec<IpNet>,
    expires: Option<Timestamp>,
}

impl KeyRestrictions {
    /// # Errors
    /// A problem and its fix.
    pub fn of(key: &ApiKey) -> Result<Self, [String; 2]> {
        Self::parse(key.addresses.as_deref().unwrap_or_default(), key.expires_at.as_deref())
    }

    /// # Errors
    /// A problem and its fix.
    pub fn parse(addresses: &[String], expires_at: Option<&str>) -> Result<Self, [String; 2]> {
        if addresses.len() > ADDRESSES_MAX {
            return Err([
                format!("has more than {ADDRESSES_MAX} addresses"),
                "list networks".into(),
            ]);
        }
        let networks = addresses.iter().map(|text| network(text.trim())).collect::<Result<_, _>>();
        let networks = networks.map_err(|[problem, fix]| [format!("addresses: {problem}"), fix])?;
        let time = |text: &str| {
            let fix = "write it like \"2027-03-19T16:00:00Z\" or \"2027-03-19T16:00:00-04:00\"";
            let problem = format!("expires_at: {text:?} is not a time with an offset");
            text.parse().map_err(|_| [problem, fix.into()])
        };
        Ok(Self { networks, expires: expires_at.map(time).transpose()? })
    }

    /// Whether it has a list of addresses.
    pub fn has_addresses(&self) -> bool {
        !self.networks.is_empty()
    }

    /// In milliseconds since 1970.
    pub fn expires_ms(&self) -> Option<i64> {
        self.expires.map(Timestamp::as_millisecond)
    }

    /// # Errors
    /// Why the key cannot be used from this address now, for its owner.
    pub fn check(&self, address: IpAddr, now_ms: i64) -> Result<(), String> {
        let address = address.to_canonical();
        if let Some(time) = self.expires.filter(|time| time.as_millisecond() <= now_ms) {
            Err(format!("The key expired at {time}."))
        } else if self.networks.is_empty() || self.networks.iter().any(|it| it.contains(&address)) {
            Ok(())
        } else {
            Err(format!("The key does not permit the address {address}."))
        }
    }
}

/// An address or a network.
///
/// # Errors
/// The problem and its fix.
pub fn network(text: &str) -> Result<IpNet, [String; 2]> {
    let address = text.parse::<IpAddr>().map(|address| IpNet::from(address.to_canonical()));
    match address.or_else(|_| text.parse()) {
        Ok(network) if network == network.trunc() => Ok(network),
        Ok(network) => Err([
            format!("{text} has bits beyond its prefix"),
            format!("write {} for the network, or {} alone", network.trunc(), network.addr()),
        ]),
        Err(_) => Err([
            format!("{text:?} is no address"),
            "write an address such as 192.0.2.7, or a network such as 192.0.2.0/24".into(),
        ]),
    }
}

#[test]
fn a_key_works_from_its_networks_until_it_expires() {
    let parse = |addresses: &str, time| {
        KeyRestrictions::parse(&Vec::from_iter(addresses.split(',').map(String::from)), time)
    };
    let key = parse("192.0.2.0/24, 2001:db8::1", Some("1970-01-01T01:00:01+01:00")).unwrap();
    let works = |address: &str, now_ms| key.check(address.parse().unwrap(), now_ms).is_ok();
    assert!(works("192.0.2.9", 999) && works("::ffff:192.0.2.9", 0) && works("2001:db8::1", 0));
    assert!(!works("192.0.2.9", 1000) && !works("192.0.3.1", 0) && !works("2001:db8::2", 0));
    for wrong in ["192.0.2.1/24", "192.0.2.*", "example.com", "", "010.0.0.1"] {
        assert!(parse(wrong, None).is_err(), "{wrong}");
    }
    assert!(parse("::1", Some("2027-01-01")).is_err());
}
