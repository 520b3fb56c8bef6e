//! Busy polling. What enables it depends on the transport, so this check reads the venue's file.

use crate::cli::doctor::Finding;
use crate::cli::doctor::facts::Facts;
use crate::cli::doctor::system::{TUNE, isolated, number, process_file};
use app::redaction::TomlError;
use config::WaitingMode;
use serde::Deserialize;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;

const SUBJECT: &str = "busy polling";
/// First kernel with NAPI for io_uring.
const URING_KERNEL_MIN: (u32, u32) = (6, 9);
/// First kernel in which `SO_BUSY_POLL` needs no privilege.
const SOCKET_KERNEL_MIN: (u32, u32) = (6, 4);

/// The keys of `[host]` that matter here. The rest of the file may name unreadable secrets.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct HostSettings {
    pub(super) transport: Option<String>,
    pub(super) data: Option<PathBuf>,
    pub(super) dedicated: bool,
    waiting: WaitingMode,
    /// The first address of order entry that can bypass the kernel.
    #[serde(skip)]
    pub(super) order_address: Option<Ipv4Addr>,
    /// Of the file.
    #[serde(skip)]
    pub(super) path: String,
    /// Those of the cluster's hosts.
    #[serde(skip)]
    pub(super) cluster_addresses: Vec<Ipv4Addr>,
}

impl HostSettings {
    pub(super) fn parse(config: &str) -> anyhow::Result<Self> {
        #[derive(Deserialize)]
        struct File {
            host: HostSettings,
            #[serde(flatten)]
            others: toml::Table,
        }
        let file: File = toml::from_str(config).map_err(|error| {
            anyhow::anyhow!("{}", TomlError::new(config, error.span(), error.message()))
        })?;
        let key = |(table, key): (&str, &str)| file.others.get(table)?.get(key);
        let address = |value: &toml::Value| {
            net::bypass_address(value.as_str()?.parse::<SocketAddr>().ok()?.ip())
        };
        let listeners = [("fix", "listen"), ("sbe", "listen"), ("tls", "fix"), ("tls", "sbe")];
        let hosts = key(("cluster", "hosts")).and_then(toml::Value::as_table);
        Ok(Self {
            order_address: listeners.into_iter().filter_map(key).find_map(address),
            cluster_addresses: hosts
                .iter()
                .flat_map(|it| it.values())
                .filter_map(address)
                .collect(),
            ..file.host
        })
    }
}

pub(super) fn look(facts: &impl Facts, host: &HostSettings) -> Finding {
    let stack = sys::preload::network_stack_in(&process_file(facts, "maps"));
    let polls = host.waiting == WaitingMode::Poll;
    match (host.transport.as_deref().unwrap_or("auto"), stack) {
        ("auto" | "mio", Some(stack)) if polls => Finding::pass(SUBJECT, format!("on, by {stack}")),
        ("auto" | "mio", Some(stack)) => {
            Finding::unknown(SUBJECT, format!("depends on the settings of {stack}"))
        }
        ("uring", _) => with_uring(facts, polls),
        ("auto", None) if facts.io_uring().is_ok() => with_uring(facts, polls),
        ("auto" | "mio", None) => with_mio(facts, polls),
        ("xdp", _) if polls => Finding::unknown(
            SUBJECT,
            "depends on the driver; the server logs it at the first connection",
        ),
        (other, _) => Finding::unknown(SUBJECT, format!("not checked for the transport {other}")),
    }
}

fn with_uring(facts: &impl Facts, polls: bool) -> Finding {
    if !polls && isolated(facts).0.is_empty() {
        Finding::pass(SUBJECT, "off with uring; no core is isolated for it")
    } else if kernel(facts) < Some(URING_KERNEL_MIN) {
        let fix = "Linux 6.9 or newer, or host.transport = \"mio\"";
        Finding::warn(SUBJECT, "off: uring cannot poll on this kernel", fix)
    } else if polls {
        Finding::pass(SUBJECT, "on with uring")
    } else {
        Finding::warn(SUBJECT, "off: uring ignores net.core.busy_poll", "host.waiting = \"poll\"")
    }
}

fn with_mio(facts: &impl Facts, polls: bool) -> Finding {
    if polls && kernel(facts) >= Some(SOCKET_KERNEL_MIN) {
        return Finding::pass(SUBJECT, "on with mio");
    }
    let of = |key: &str| number(facts, &format!("/proc/sys/net/core/{key}"));
    let (Some(read_us), Some(poll_us)) = (of("busy_read"), of("busy_poll")) else {
        return Finding::unknown(SUBJECT, "the kernel reports no value");
    };
    if polls && read_us > 0 {
        Finding::pass(SUBJECT, "on with mio")
    } else if read_us > 0 && poll_us > 0 {
        Finding::pass(SUBJECT, format!("on with mio, for {poll_us} us before a thread sleeps"))
    } else {
        Finding::warn(SUBJECT, "off with mio: every packet waits for an interrupt", TUNE)
    }
}

/// Major and minor version.
pub(super) fn kernel(facts: &impl Facts) -> Option<(u32, u32)> {
    let release = facts.file("/proc/sys/kernel/osrelease")?;
    let mut numbers = release.split(['.', '-']).map_while(|part| part.parse().ok());
    numbers.next().zip(numbers.next())
}
