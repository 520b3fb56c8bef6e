//! Checks that only the order interface answers ARP for its address.
//!
//! By default Linux responds on every interface for all addresses of the host. On a shared switch,
//! clients then reach one without the XDP program. Source: Linux,
//! Documentation/networking/ip-sysctl.rst.

use crate::links;

/// The remedy for [`problem`].
pub const FIX: &str = "sysctl net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2";

/// Names those of `others` that respond for foreign addresses. `read` returns a file of
/// `/proc/sys`.
pub fn problem(others: &[String], read: impl Fn(&str) -> Option<String>) -> Option<String> {
    let is_set = |interface: &str, key| {
        let value = |of| read(&format!("/proc/sys/net/ipv4/conf/{of}/{key}"));
        ["all", interface].into_iter().filter_map(value).any(|value| value.trim() != "0")
    };
    let responses = |name: &&String| !is_set(name, "arp_ignore") && !is_set(name, "arp_filter");
    let names = Vec::from_iter(others.iter().filter(responses).map(String::as_str)).join(", ");
    (!names.is_empty()).then(|| {
        format!(
            "ARP on {names} answers for every address of this host. If two interfaces share a \
             switch, clients cannot connect"
        )
    })
}

pub(super) fn problem_on_this_host(order_interface: &str) -> Option<String> {
    let mut others = links::all().ok()?;
    others.retain(|link| link.is_up && link.mac.is_some() && link.name != order_interface);
    problem(&Vec::from_iter(others.into_iter().map(|link| link.name)), |path| {
        std::fs::read_to_string(path).ok()
    })
}
