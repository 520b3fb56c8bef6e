//! The standbys that have copied this log. Each is expected until the operator dismisses it.
//!
//! A standby may know only one host, so the hosts exchange their tables, and the later entry wins.
//! Each host measures a silence by its own clock.

use crate::log_stream::consumers::Consumers;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};
use sys::timeouts::with_slack;

/// Longer than a restart of `follow`, or its move to another host.
const SILENCE_MAX: Duration = Duration::from_secs(15);
/// For so long after a report, no other standby can have the name.
const NAME_HELD: Duration = Duration::from_secs(5);
const STANDBYS_MAX: usize = 64;

pub(super) type Table = BTreeMap<String, Entry>;

#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Entry {
    instance: u64,
    updated_ns: u64,
    /// The entry stays, so that another host's table does not bring the standby back.
    is_dismissed: bool,
}

#[derive(Clone, Copy)]
pub(super) struct Now {
    pub(super) instant: Instant,
    pub(super) utc_ns: u64,
}

/// A standby as this host sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StandbyStatus {
    pub name: String,
    pub is_up: bool,
}

#[derive(Clone, Copy)]
struct Standby {
    entry: Entry,
    heard: Instant,
}

#[derive(Clone, Default)]
pub(super) struct Standbys(BTreeMap<String, Standby>);

impl Standbys {
    pub(super) fn on_report(
        &mut self,
        name: String,
        instance: u64,
        now: Now,
    ) -> Result<(), String> {
        if !Consumers::is_name(&name) {
            return Err("that is not the name of a standby".into());
        }
        let mut updated_ns = now.utc_ns;
        if let Some(Standby { entry, heard }) = self.0.get(&name) {
            if entry.instance != instance && now.instant < *heard + NAME_HELD {
                return Err(format!("another standby has the name {name}; choose one with --name"));
            }
            updated_ns = updated_ns.max(entry.updated_ns + 1);
        } else if self.0.len() >= STANDBYS_MAX {
            self.0.retain(|_, standby| !standby.entry.is_dismissed);
            if self.0.len() >= STANDBYS_MAX {
                return Err(format!("the venue has {STANDBYS_MAX} standbys already; remove one"));
            }
        }
        let entry = Entry { instance, updated_ns, is_dismissed: false };
        self.0.insert(name, Standby { entry, heard: now.instant });
        Ok(())
    }

    /// Expects an unknown standby. Its repeated attempts do not count as copying.
    pub(super) fn on_rejection(
        &mut self,
        name: String,
        instance: u64,
        now: Now,
    ) -> Result<(), String> {
        if self.0.contains_key(&name) {
            return Ok(());
        }
        self.on_report(name, instance, now)
    }

    /// `false`: unknown name.
    pub(super) fn dismiss(&mut self, name: &str, now: Now) -> bool {
        let Some(Standby { entry, .. }) = self.0.get_mut(name) else { return false };
        entry.is_dismissed = true;
        entry.updated_ns = now.utc_ns.max(entry.updated_ns + 1);
        true
    }

    pub(super) fn merge(&mut self, table: Table, now: Instant) {
        for (name, entry) in table {
            if self.0.get(&name).is_none_or(|known| known.entry.updated_ns < entry.updated_ns) {
                self.0.insert(name, Standby { entry, heard: now });
            }
        }
    }

    pub(super) fn table(&self) -> Table {
        self.0.iter().map(|(name, standby)| (name.clone(), standby.entry)).collect()
    }

    pub(super) fn expected_names(&self) -> Vec<String> {
        self.expected().map(|(name, _)| name.clone()).collect()
    }

    pub(super) fn statuses(&self, now: Instant) -> Vec<StandbyStatus> {
        let status = |(name, standby): (&String, &Standby)| StandbyStatus {
            name: name.clone(),
            is_up: now < standby.heard + with_slack(SILENCE_MAX),
        };
        self.expected().map(status).collect()
    }

    fn expected(&self) -> impl Iterator<Item = (&String, &Standby)> {
        self.0.iter().filter(|(_, standby)| !standby.entry.is_dismissed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_hosts_miss_a_standby_until_it_returns_or_is_dismissed() {
        let start = Instant::now();
        // The wall clock even runs backwards.
        let at = |step: u32| Now {
            instant: start + with_slack(SILENCE_MAX) * step,
            utc_ns: (100 - step).into(),
        };
        let mut hosts = [Standbys::default(), Standbys::default()];
        let assert_up = |hosts: &mut [Standbys; 2], step, expected: &[bool]| {
            let tables = hosts.each_ref().map(Standbys::table);
            for (host, table) in hosts.iter_mut().rev().zip(tables) {
                host.merge(table, at(step).instant);
                let statuses = host.statuses(at(step).instant);
                assert_eq!(Vec::from_iter(statuses.iter().map(|it| it.is_up)), expected, "{step}");
            }
        };
        hosts[0].on_report("east".into(), 1, at(0)).unwrap();
        hosts[0].on_report("east".into(), 2, at(0)).unwrap_err();
        assert_up(&mut hosts, 0, &[true]);
        hosts[0].on_rejection("east".into(), 1, at(1)).unwrap();
        assert_up(&mut hosts, 1, &[false]);
        hosts[1].on_report("east".into(), 2, at(2)).unwrap();
        assert_up(&mut hosts, 2, &[true]);
        assert!(hosts[0].dismiss("east", at(3)) && !hosts[0].dismiss("west", at(3)));
        assert_up(&mut hosts, 3, &[]);
        hosts[1].on_report("east".into(), 2, at(4)).unwrap();
        assert_up(&mut hosts, 4, &[true]);
    }
}
