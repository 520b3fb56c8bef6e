//! Keys whose secret anyone can know, on a gateway that other hosts can reach.
//!
//! A sample of the manual has its own name in lower case as its secret, and the page offers a key
//! with `demo = true` to everyone.

use problems::ProblemKind;
use std::sync::atomic::{AtomicBool, Ordering};

/// Keys in one problem.
const NAMES_MAX: usize = 10;

/// The listener for clients is not on loopback, or is behind a proxy.
static IS_PUBLIC: AtomicBool = AtomicBool::new(false);

pub(crate) fn set_public() {
    IS_PUBLIC.store(true, Ordering::Relaxed);
}

pub(super) fn is_public() -> bool {
    IS_PUBLIC.load(Ordering::Relaxed)
}

/// A key of the `--accounts` file that works from any address, and whose secret is known.
pub(super) struct Sample {
    pub(super) name: String,
    pub(super) is_operator: bool,
}

/// Lists the samples that are in effect as problems.
pub(super) fn report<'a>(samples: impl Iterator<Item = &'a Sample>) {
    let (operators, members): (Vec<_>, Vec<_>) =
        samples.filter(|_| is_public()).partition(|sample| sample.is_operator);
    let text = |samples: &[&Sample], harm: &str| {
        let first = &samples.first()?.name;
        let names = Vec::from_iter(samples.iter().take(NAMES_MAX).map(|it| it.name.as_str()));
        let more = if samples.len() > NAMES_MAX { " and more" } else { "" };
        Some(format!(
            "credentials: this gateway is public, and anyone can {harm} with the demo keys {}{more}. \
             Fix: remove them from the --accounts file, beginning with {first}, or give them \
             secrets of their own and no `demo`",
            names.join(", ")
        ))
    };
    ProblemKind::OperatorKeyIsPublic.set("--accounts", text(&operators, "act as the operator"));
    ProblemKind::SetupIsDoubtful.set("--accounts", text(&members, "trade"));
}
