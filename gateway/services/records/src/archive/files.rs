//! Files by name in a folder or a bucket. A written file is on the device.

use crate::failure::Failure;
use bytes::Bytes;
use futures_util::TryStreamExt;
use futures_util::future::try_join_all;
use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey};
use object_store::local::LocalFileSystem;
use object_store::path::Path as Key;
use object_store::{
    ClientConfigKey, Error, ObjectStore, ObjectStoreExt, PutMode, RetryConfig, UpdateVersion,
};
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::Path;
use std::time::Duration;
use tokio::runtime::Runtime;

const BUCKET: &str = "s3://";
const CHECKSUM: &str = "AWS_CHECKSUM_ALGORITHM";
/// Of one request. The recorder itself retries after that.
const RETRIES: usize = 2;

pub(crate) struct Files {
    store: Box<dyn ObjectStore>,
    within: Key,
    is_bucket: bool,
    runtime: Runtime,
}

/// A file in a listing.
#[derive(Clone)]
pub(crate) struct Entry {
    /// Its path in the archive.
    pub(crate) name: String,
    pub(crate) bytes: u64,
}

impl Entry {
    /// The sequence with which its file name begins.
    pub(crate) fn seq(&self) -> Option<u64> {
        self.name.rsplit('/').next()?.split(['.', '-']).next()?.parse().ok()
    }
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self::away(error)
    }
}

/// The folder, unless `place` is a bucket.
pub(crate) fn folder(place: &str) -> Option<&Path> {
    (!place.starts_with(BUCKET)).then(|| Path::new(place))
}

/// Whether `place` is a bucket without a prefix.
pub(crate) fn is_whole_bucket(place: &str) -> bool {
    place.strip_prefix(BUCKET).is_some_and(|rest| !rest.trim_end_matches('/').contains('/'))
}

/// Uploads have a checksum, which Object Lock requires, unless [`CHECKSUM`] is `none`.
fn s3_from_environment() -> AmazonS3Builder {
    let text =
        |(name, value): (OsString, OsString)| name.into_string().ok().zip(value.into_string().ok());
    let mut variables: BTreeMap<_, _> = std::env::vars_os().filter_map(text).collect();
    if variables.entry(CHECKSUM.into()).or_insert("sha256".into()).eq_ignore_ascii_case("none") {
        variables.remove(CHECKSUM);
    }
    let settings = variables.into_iter().filter(|(name, _)| name.starts_with("AWS_"));
    let settings =
        settings.filter_map(|(name, value)| Some((name.to_lowercase().parse().ok()?, value)));
    settings.fold(AmazonS3Builder::new(), |s3, (key, value)| s3.with_config(key, value))
}

/// Status 409 of S3 means that a write was not made. The library reports it as a failed condition.
fn not_written(name: &str, error: &Error) -> Failure {
    Failure::Away(format!("{name} was not written: {error}"))
}

impl Files {
    /// `place`: an existing folder, or `s3://BUCKET/PREFIX` with the usual variables `AWS_…`.
    pub(crate) fn at(place: &str, timeout: Duration) -> Result<Self, Failure> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let Some(rest) = place.strip_prefix(BUCKET) else {
            if !Path::new(place).is_dir() {
                return Err(Failure::Away(format!("there is no archive: {place} is no directory")));
            }
            let store = Box::new(LocalFileSystem::new_with_prefix(place)?.with_fsync(true));
            return Ok(Self { store, within: Key::default(), is_bucket: false, runtime });
        };
        let (bucket, prefix) = rest.split_once('/').unwrap_or((rest, ""));
        let retry =
            RetryConfig { max_retries: RETRIES, retry_timeout: timeout, ..Default::default() };
        let s3 = s3_from_environment().with_bucket_name(bucket).with_retry(retry).with_config(
            AmazonS3ConfigKey::Client(ClientConfigKey::Timeout),
            format!("{}s", timeout.as_secs()),
        );
        Ok(Self { store: Box::new(s3.build()?), within: prefix.into(), is_bucket: true, runtime })
    }

    fn key(&self, name: &str) -> Key {
        Key::from(format!("{}/{name}", self.within))
    }

    /// Writes a file unless it exists. Returns whether it has.
    pub(crate) fn create(&self, name: &str, content: Vec<u8>) -> Result<bool, Failure> {
        let key = self.key(name);
        match self.runtime.block_on(self.store.put_opts(
            &key,
            content.into(),
            PutMode::Create.into(),
        )) {
            Err(error @ Error::AlreadyExists { .. }) => {
                match self.runtime.block_on(self.store.head(&key)) {
                    Err(Error::NotFound { .. }) => Err(not_written(name, &error)),
                    found => Ok(found.map(|_| false)?),
                }
            }
            written => Ok(written.map(|_| true)?),
        }
    }

    /// Replaces a file if it still has this version, or creates it. `None`: it has changed. In a
    /// folder, the caller's lock makes that atomic.
    pub(crate) fn replace(
        &self,
        name: &str,
        content: Vec<u8>,
        version: Option<UpdateVersion>,
    ) -> Result<Option<UpdateVersion>, Failure> {
        let mode = match self.is_bucket {
            true => version.clone().map_or(PutMode::Create, PutMode::Update),
            false => {
                let current = self.get_with_version(name)?.map(|(_, current)| current);
                if current != version {
                    return Ok(None);
                }
                PutMode::Overwrite
            }
        };
        match self.runtime.block_on(self.store.put_opts(
            &self.key(name),
            content.into(),
            mode.into(),
        )) {
            Err(error @ (Error::AlreadyExists { .. } | Error::Precondition { .. })) => {
                let current = self.get_with_version(name)?.map(|(_, current)| current.e_tag);
                match current == version.map(|expected| expected.e_tag) {
                    true => Err(not_written(name, &error)),
                    false => Ok(None),
                }
            }
            written => Ok(Some(written?.into())),
        }
    }

    /// Reads a whole file; `None`: there is none.
    pub(crate) fn get(&self, name: &str) -> Result<Option<Bytes>, Failure> {
        Ok(self.get_with_version(name)?.map(|(content, _)| content))
    }

    /// The same, with what [`Self::replace`] needs.
    pub(crate) fn get_with_version(
        &self,
        name: &str,
    ) -> Result<Option<(Bytes, UpdateVersion)>, Failure> {
        self.runtime.block_on(self.fetch(name))
    }

    /// Whether a file exists and may be read. Its bucket may be missing, or somebody else's.
    pub(crate) fn is_readable(&self, name: &str) -> Result<bool, Failure> {
        match self.runtime.block_on(self.store.get(&self.key(name))) {
            Ok(_) => Ok(true),
            Err(Error::NotFound { .. }) => Ok(false),
            Err(error @ Error::PermissionDenied { .. }) => {
                tracing::info!("{} counts as missing: {error}", self.key(name));
                Ok(false)
            }
            // The bucket is in another region.
            Err(error) if error.to_string().contains("redirect") => Ok(false),
            Err(error) => Err(error.into()),
        }
    }

    /// Reads files at the same time. They must exist.
    pub(crate) fn get_all(&self, names: &[&str]) -> Result<Vec<Bytes>, Failure> {
        let existing = async |name: &&str| match self.fetch(name).await? {
            Some((content, _)) => Ok(content),
            None => Err(Failure::Away(format!("{name} is missing"))),
        };
        self.runtime.block_on(try_join_all(names.iter().map(existing)))
    }

    /// The same for one.
    pub(crate) fn get_existing(&self, name: &str) -> Result<Bytes, Failure> {
        Ok(self.get_all(&[name])?.remove(0))
    }

    async fn fetch(&self, name: &str) -> Result<Option<(Bytes, UpdateVersion)>, Failure> {
        let file = match self.store.get(&self.key(name)).await {
            // A missing bucket has the same status.
            Err(Error::NotFound { source, .. }) if !source.to_string().contains("NoSuchBucket") => {
                return Ok(None);
            }
            found => found?,
        };
        let version =
            UpdateVersion { e_tag: file.meta.e_tag.clone(), version: file.meta.version.clone() };
        Ok(Some((file.bytes().await?, version)))
    }

    pub(crate) fn remove(&self, name: &str) -> Result<(), Failure> {
        match self.runtime.block_on(self.store.delete(&self.key(name))) {
            Err(Error::NotFound { .. }) => Ok(()),
            removed => Ok(removed?),
        }
    }

    pub(crate) fn rename(&self, from: &str, to: &str) -> Result<(), Failure> {
        Ok(self.runtime.block_on(self.store.rename(&self.key(from), &self.key(to)))?)
    }

    /// The files in a folder that are named after a later command than `seq`, sorted.
    pub(crate) fn list_after(&self, folder: &str, seq: u64) -> Result<Vec<Entry>, Failure> {
        self.list(folder, &format!("{:020}", seq + 1))
    }

    /// The files below a folder whose names there are greater than `after`, sorted.
    pub(crate) fn list(&self, folder: &str, after: &str) -> Result<Vec<Entry>, Failure> {
        let prefix = self.key(folder);
        let offset = self.key(&format!("{folder}/{after}"));
        let listing = self.store.list_with_offset(Some(&prefix), &offset).map_ok(|file| {
            let inside = &file.location.as_ref()[prefix.as_ref().len()..];
            Entry { name: format!("{folder}{inside}"), bytes: file.size }
        });
        let mut entries: Vec<Entry> = self.runtime.block_on(listing.try_collect())?;
        entries.sort_by(|a, b| a.name.cmp(&b.name));
        Ok(entries)
    }
}
