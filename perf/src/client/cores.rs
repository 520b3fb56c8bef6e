//! Pins the client and the venue to cores.
//!
//! If the scheduler decides, two processes that talk to each other share a core in one run and not
//! in the next, and times differ by a factor of three. `--cores` sets both, for floors and venue
//! alike.

use anyhow::{Context, anyhow, ensure};
use rustix::thread::{CpuSet, sched_getaffinity, sched_setaffinity};
use std::str::FromStr;
use sys::threads::cpu::allowed_cores;

/// The argument `CLIENT,VENUE`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Cores {
    /// Core of the measuring thread.
    pub(crate) client: usize,
    /// Core of all threads of the venue, the skeleton or the echo. Under `load`, of the hot thread.
    pub(crate) venue: usize,
}

impl FromStr for Cores {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let wrong = || format!("{text:?} is not two cores, as in 1,0");
        let (client, venue) = text.split_once(',').ok_or_else(wrong)?;
        let core = |word: &str| word.parse().ok().filter(|core| *core < CpuSet::MAX_CPU);
        Ok(Self { client: core(client).ok_or_else(wrong)?, venue: core(venue).ok_or_else(wrong)? })
    }
}

impl Cores {
    /// The choice as text.
    pub(crate) fn describe(cores: Option<Self>) -> String {
        match cores {
            Some(Self { client, venue }) => {
                format!("client on core {client}, venue on core {venue}")
            }
            None => "cores as the system chooses".into(),
        }
    }

    /// Pins this thread to the client's core for the rest of the run.
    ///
    /// # Errors
    /// The core does not exist, or this process may not use it.
    pub(crate) fn put_client(cores: Option<Self>) -> anyhow::Result<()> {
        cores.map_or(Ok(()), |cores| put(&[cores.client]))
    }

    /// Runs `start`, which starts a thread or a process. That will run on the venue's core.
    ///
    /// # Errors
    /// The errors of `start`; the core does not exist.
    pub(crate) fn start_venue<T>(
        cores: Option<Self>,
        start: impl FnOnce() -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        within(cores.map(|cores| vec![cores.venue]), start)
    }

    /// Runs `measure` on the client's core.
    ///
    /// # Errors
    /// The errors of `measure`; the core does not exist.
    pub(crate) fn on_client<T>(
        cores: Option<Self>,
        measure: impl FnOnce() -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        within(cores.map(|cores| vec![cores.client]), measure)
    }

    /// Runs `start`, which starts a thread. That will run on the remaining cores, or on the
    /// client's if there are none.
    ///
    /// # Errors
    /// The errors of `start`.
    pub(crate) fn start_aside<T>(
        cores: Option<Self>,
        start: impl FnOnce() -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        let allowed = allowed_cores()?;
        within(cores.map(|cores| cores.aside(&allowed)), start)
    }

    /// Runs `start`, which starts a venue that reserves the venue's core for its hot thread. Its
    /// other threads will run as with [`Self::start_aside`].
    ///
    /// # Errors
    /// The errors of `start`; this process may not use one of the cores.
    pub(crate) fn start_pinned_venue<T>(
        cores: Option<Self>,
        start: impl FnOnce() -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        let Some(cores) = cores else { return start() };
        let allowed = allowed_cores()?;
        for core in [cores.client, cores.venue] {
            ensure!(
                allowed.contains(&core),
                "core {core} does not exist, or is not for this process"
            );
        }
        within(Some([cores.aside(&allowed), vec![cores.venue]].concat()), start)
    }

    fn aside(self, allowed: &[usize]) -> Vec<usize> {
        let is_free = |core: &usize| ![self.client, self.venue].contains(core);
        let free: Vec<_> = allowed.iter().copied().filter(is_free).collect();
        if free.is_empty() { vec![self.client] } else { free }
    }
}

/// Runs `work` on these cores. Threads and processes that it starts stay there.
fn within<T>(
    cores: Option<Vec<usize>>,
    work: impl FnOnce() -> anyhow::Result<T>,
) -> anyhow::Result<T> {
    let Some(cores) = cores else { return work() };
    let before = sched_getaffinity(None)?;
    put(&cores)?;
    let result = work();
    sched_setaffinity(None, &before)?;
    result
}

fn put(cores: &[usize]) -> anyhow::Result<()> {
    let mut set = CpuSet::new();
    cores.iter().for_each(|core| set.set(*core));
    let names = || cores.iter().map(usize::to_string).collect::<Vec<_>>().join(",");
    sched_setaffinity(None, &set)
        .map_err(|error| anyhow!(error))
        .with_context(|| format!("core {} does not exist, or is not for this process", names()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_numbers_are_two_cores_and_nothing_else_is() {
        assert_eq!("1,0".parse(), Ok(Cores { client: 1, venue: 0 }));
        for wrong in ["", "1", "1,", "a,b", "1,2,3", "0,99999999"] {
            assert!(wrong.parse::<Cores>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn other_threads_share_the_core_of_the_client_only_if_none_remains() {
        let cores = Cores { client: 1, venue: 0 };
        assert_eq!(cores.aside(&[0, 1]), [1]);
        assert_eq!(cores.aside(&[0, 1, 2, 5]), [2, 5]);
    }

    #[test]
    fn what_is_started_is_on_the_core_of_the_venue_and_the_client_is_where_it_was() {
        std::thread::spawn(|| {
            let before = allowed_cores().unwrap();
            let cores = Some(Cores { client: before[0], venue: *before.last().unwrap() });
            let there = || Ok(std::thread::spawn(|| allowed_cores().unwrap()).join().unwrap());
            assert_eq!(Cores::start_venue(cores, there).unwrap(), [*before.last().unwrap()]);
            assert_eq!(allowed_cores().unwrap(), before);
            Cores::put_client(cores).unwrap();
            assert_eq!(allowed_cores().unwrap(), [before[0]]);
            assert!(Cores::put_client(Some(Cores { client: 1000, venue: 0 })).is_err());
        })
        .join()
        .unwrap();
    }
}
