//! Finds the archive of each partition from the configured place, which is that of partition 1.
//!
//! Partition 2 is below it, at `PLACE/partition-2`. Release 0.2.0 wrote to `PLACE-p2` beside it,
//! and such an archive continues there. Nothing is ever begun beside the configured place.

use crate::archive::Manifest;
use crate::archive::files::{Files, folder, is_whole_bucket};
use crate::archive::restore::TIMEOUT;
use crate::failure::Failure;
use std::time::Duration;

/// The place of a partition's archive, whether or not it has begun.
pub(crate) fn of_partition(first: &str, number: u32, timeout: Duration) -> Result<String, Failure> {
    if number == 1 {
        return Ok(first.to_owned());
    }
    let stem = first.trim_end_matches('/');
    let below = format!("{stem}/partition-{number}");
    if manifest(&below, timeout)?.is_some() {
        return Ok(below);
    }
    let may_be_beside = match manifest(first, timeout)? {
        Some(of_first) => !of_first.nests_partitions,
        // Bucket names are global, so the name beside this one may be anybody's.
        None => !is_whole_bucket(first),
    };
    let beside = format!("{stem}-p{number}");
    if may_be_beside && has_readable_archive(&beside, timeout)? {
        return Ok(beside);
    }
    Ok(below)
}

/// The place that a command means. Without a partition, `PLACE-p2` also finds partition 2 below
/// `PLACE`, so scripts for release 0.2.0 work with a new archive.
///
/// # Errors
/// A place cannot be read.
pub fn resolve(place: &str, partition: Option<u32>) -> anyhow::Result<String> {
    anyhow::ensure!(
        !app::redaction::may_have_password(place.strip_prefix("s3://").unwrap_or(place)),
        "expected a directory, or s3://BUCKET/PREFIX without a key"
    );
    if let Some(number) = partition {
        return Ok(of_partition(place, number, TIMEOUT)?);
    }
    if let Some((first, ending)) = place.trim_end_matches('/').rsplit_once("-p")
        && let Ok(number @ 2..) = ending.parse()
        && !has_readable_archive(place, TIMEOUT)?
        && has_readable_archive(first, TIMEOUT)?
    {
        return Ok(of_partition(first, number, TIMEOUT)?);
    }
    Ok(place.to_owned())
}

/// The places of partitions 2, 3, …: those that the venue had, and any others that have an
/// archive. There are none unless `first` is the archive of partition 1.
///
/// # Errors
/// A place cannot be read.
pub fn further_archives(first: &str) -> anyhow::Result<Vec<String>> {
    let mut places = Vec::new();
    let Some(of_first) = manifest(first, TIMEOUT)? else { return Ok(places) };
    if of_first.position.partition != Some(1) {
        return Ok(places);
    }
    // A copy of an earlier archive need not have the others beside it.
    let expected = if of_first.nests_partitions { of_first.partitions.into() } else { 0 };
    for number in 2.. {
        let place = of_partition(first, number, TIMEOUT)?;
        if number > expected && manifest(&place, TIMEOUT)?.is_none() {
            break;
        }
        places.push(place);
    }
    Ok(places)
}

/// `None`: no archive has begun at this place.
fn manifest(place: &str, timeout: Duration) -> Result<Option<Manifest>, Failure> {
    if is_missing_folder(place) {
        return Ok(None);
    }
    let manifest = Manifest::read(&Files::at(place, timeout)?)?;
    // A rewind can take an archive back to command 0, but it keeps its version.
    let has_begun = manifest.version > 0 || manifest.position.seq > 0;
    Ok(has_begun.then_some(manifest))
}

/// For a place that nobody has configured, to which the rights may not extend.
fn has_readable_archive(place: &str, timeout: Duration) -> Result<bool, Failure> {
    if is_missing_folder(place) {
        return Ok(false);
    }
    Files::at(place, timeout)?.is_readable(crate::archive::PROGRESS)
}

fn is_missing_folder(place: &str) -> bool {
    folder(place).is_some_and(|folder| !folder.is_dir())
}
