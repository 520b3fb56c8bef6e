//! Gives each partition of a venue a configuration of its own, from one with `[[partition]]` tables.
//!
//! Partition 1 keeps the places of the file, so a venue can gain partitions. Next: `recorder.rs` runs
//! them all, and `stores/sql/venue_views.rs` joins their tables.

use crate::config::{Config, FurtherPartition, StoreTable, Venue};
use crate::history::beside;
use anyhow::ensure;
use std::collections::BTreeSet;

/// Room for the longest ending of a namespace, `_venue`.
const NAMESPACE_BYTES_MAX: usize = 57;

impl Config {
    pub(crate) fn check_partitions(&self) -> anyhow::Result<()> {
        for (table, number) in self.partition.iter().zip(2..) {
            let fix = "number the [[partition]] tables 2, 3, … in their order";
            ensure!(
                table.number == number,
                "partition {}: expected {number}\n  fix: {fix}",
                table.number
            );
            ensure!(
                !table.hosts.is_empty(),
                "partition {number}: hosts is empty\n  fix: add a log stream"
            );
        }
        let mut names = BTreeSet::new();
        for store in self.of_partitions().into_iter().flat_map(|config| config.store) {
            let name = store.name;
            ensure!(
                names.insert(name.clone()),
                "{name} is also the name of a partition's store\n  fix: choose another one"
            );
        }
        let mut namespaces = self.store.iter().filter_map(|store| store.namespace.as_ref());
        ensure!(
            self.partition.is_empty() || namespaces.all(|name| name.len() <= NAMESPACE_BYTES_MAX),
            "namespace: too long for partitions\n  fix: use up to {NAMESPACE_BYTES_MAX} characters"
        );
        Ok(())
    }

    /// Those of partition 1, 2, … None of them has `[[partition]]` tables.
    pub(crate) fn of_partitions(&self) -> Vec<Self> {
        let first = Self { partition: Vec::new(), ..self.clone() };
        let others = self.partition.iter().map(|table| Self {
            venue: Venue { hosts: table.hosts.clone(), ..self.venue.clone() },
            data: self.data.join(format!("partition-{}", table.number)),
            store: self.store.iter().map(|store| store.of_partition(table.number)).collect(),
            ..first.clone()
        });
        [first.clone()].into_iter().chain(others).collect()
    }
}

/// The configurations of the partitions that have this store, or without one of all.
pub fn with_store(config: &Config, name: Option<&str>) -> Vec<Config> {
    let mut all = config.of_partitions();
    all.retain(|own| name.is_none_or(|name| own.store.iter().any(|store| store.name == name)));
    // Its error lists the names.
    if all.is_empty() { vec![config.clone()] } else { all }
}

impl StoreTable {
    /// The store of a partition. Its archive and its Kafka topics depend on what exists, so
    /// `archive/places.rs` and `stores/kafka/` choose them when they connect.
    pub(crate) fn of_partition(&self, number: u32) -> Self {
        if number == 1 {
            return self.clone();
        }
        let ending = format!("p{number}");
        let has_namespace = self.sqlite.is_none() && self.archive.is_none();
        Self {
            name: format!("{}-{ending}", self.name),
            sqlite: self.sqlite.as_ref().map(|path| beside(path, &ending, path.extension())),
            further: Some(FurtherPartition { number, venue_namespace: self.namespace.clone() }),
            namespace: has_namespace.then(|| self.namespace_with(&ending)),
            ..self.clone()
        }
    }

    pub(crate) fn namespace_with(&self, ending: &str) -> String {
        self.namespace.as_ref().map_or(ending.into(), |name| format!("{name}_{ending}"))
    }
}
