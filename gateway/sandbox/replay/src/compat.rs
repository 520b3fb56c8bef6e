//! Former names and closed types. Existing programs keep compiling; our own code does not use them.
#![allow(deprecated, reason = "each item points to its replacement")]

use crate::{Options, Player, Report};
use std::path::Path;

pub(crate) use admin::Operation as ClosedOperation;

impl Player {
    #[deprecated(note = "use `new`")]
    pub fn open(path: &Path, options: &Options) -> anyhow::Result<Self> {
        Self::new(&[path.to_owned()], options)
    }

    #[deprecated(note = "use `verify`")]
    pub fn finish(self) -> anyhow::Result<Report> {
        self.verify().map(|verdict| verdict.report)
    }
}
