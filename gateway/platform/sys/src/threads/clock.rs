//! The clocks. Only the outermost loops of threads read them and pass the time on. The exception is
//! the end of the gateway's turn, for the times of its stages.
//!
//! The host's UTC clock can be stepped: by an operator, by time synchronisation, by a pause of the
//! virtual machine. Timers and the log must not jump with it, so they use a [`SteadyClock`].

use super::stopwatch::Stopwatch;

/// A difference up to this is the ordinary correction of a synchronised clock, not a step.
pub const STEP_NS: u64 = 100_000_000;
/// After a step the steady clock runs faster or slower by this part until both clocks agree. The
/// engine accepts timers that are early by an eighth of their interval.
const SLEW_PART: u64 = 16;
/// The longest time between two clock reads that count as simultaneous.
const SKEW_NS_MAX: u64 = STEP_NS / 10;
/// For so long after a reading of the host's clocks, the processor's counter stands in for them.
const COUNTED_NS_MAX: u64 = 250_000;

/// Nanoseconds since 1970-01-01 UTC: one read of the host's clock, without a system call. Can jump.
#[inline]
pub fn utc_now_ns() -> u64 {
    // Through the C library, so that `faketime` can step the clock in tests.
    read_ns(libc::CLOCK_REALTIME)
}

/// Nanoseconds of a monotonic clock, for intervals and deadlines.
#[inline]
pub fn monotonic_ns() -> u64 {
    read_ns(libc::CLOCK_MONOTONIC)
}

/// CPU time of the calling thread, in nanoseconds. It is a system call.
pub fn thread_cpu_ns() -> u64 {
    read_ns(libc::CLOCK_THREAD_CPUTIME_ID)
}

/// The error bound of the UTC clock in microseconds, as the time daemon has reported to the kernel.
/// `None`: the clock is not synchronised.
///
/// # Errors
/// The call is not permitted.
pub fn utc_error_us_max() -> std::io::Result<Option<u64>> {
    // WHY: rustix has no adjtimex.
    // SAFETY: `timex` is valid as zeros, and with `modes` 0 the call only fills it in.
    let (state, timex) = unsafe {
        let mut timex: libc::timex = std::mem::zeroed();
        (libc::adjtimex(&raw mut timex), timex)
    };
    match state {
        -1 => Err(std::io::Error::last_os_error()),
        libc::TIME_ERROR => Ok(None),
        _ => Ok(u64::try_from(timex.maxerror).ok()),
    }
}

/// The same, with the time in which the host was suspended.
fn since_boot_ns() -> u64 {
    read_ns(libc::CLOCK_BOOTTIME)
}

/// The time of timers and of the log, nanoseconds since 1970-01-01 UTC. It runs as evenly as the
/// monotonic clock and never backwards.
///
/// It agrees with the host's UTC clock until that one is stepped. Then it goes on from where it was
/// and comes nearer by a sixteenth of the time that passes. [`Self::ahead_ns`] is the difference.
#[derive(Clone, Copy, Debug)]
pub struct SteadyClock {
    steady_ns: u64,
    boot_ns: u64,
    ahead_ns: i64,
    /// The time that was returned last.
    latest_ns: u64,
    /// Started when `steady_ns` was read, and at `latest_ns`. `None`: the counter is not calibrated.
    since_reading: Option<Stopwatch>,
    since_latest: Option<Stopwatch>,
}

impl Default for SteadyClock {
    fn default() -> Self {
        let (steady_ns, boot_ns) = read_both(since_boot_ns(), utc_now_ns, since_boot_ns);
        Self::starting_at(steady_ns, boot_ns)
    }
}

impl SteadyClock {
    fn starting_at(steady_ns: u64, boot_ns: u64) -> Self {
        let latest_ns = steady_ns;
        Self { steady_ns, boot_ns, ahead_ns: 0, latest_ns, since_reading: None, since_latest: None }
    }

    /// The current time. On a busy thread that takes one reading of the processor's counter, and
    /// otherwise two of the host's clocks.
    #[inline]
    pub fn now_ns(&mut self) -> u64 {
        match self.since_reading.and_then(Stopwatch::lap) {
            Some((passed @ ..COUNTED_NS_MAX, since_now)) => {
                self.since_latest = Some(since_now);
                self.not_earlier(self.steady_ns + passed)
            }
            _ => self.read(),
        }
    }

    fn read(&mut self) -> u64 {
        // Started first, so that a pause between the readings leads to another one.
        self.since_reading = Stopwatch::start();
        self.since_latest = self.since_reading;
        let (utc_ns, boot_ns) = read_both(self.boot_ns, utc_now_ns, since_boot_ns);
        let steady_ns = self.at(utc_ns, boot_ns);
        self.not_earlier(steady_ns)
    }

    #[inline]
    fn not_earlier(&mut self, time: u64) -> u64 {
        self.latest_ns = self.latest_ns.max(time);
        self.latest_ns
    }

    /// The current time shortly after [`Self::now_ns`], one clock read. It leaves a step of the UTC
    /// clock to the next such call.
    pub fn advance(&mut self) -> u64 {
        if self.since_reading.is_some() {
            return self.now_ns();
        }
        let boot_ns = since_boot_ns();
        let passed = boot_ns.saturating_sub(self.boot_ns);
        if passed > SKEW_NS_MAX || self.ahead_ns != 0 {
            return self.now_ns();
        }
        self.boot_ns = boot_ns;
        self.steady_ns += passed;
        self.not_earlier(self.steady_ns)
    }

    /// A stopwatch that has run since the last [`Self::now_ns`], if the counter is calibrated.
    #[inline]
    pub fn stopwatch(&self) -> Option<Stopwatch> {
        self.since_latest
    }

    /// How far this clock was ahead of the host's UTC clock when it was last read; below 0: behind
    /// it. 0 if the host's clock has not been stepped.
    pub fn ahead_ns(&self) -> i64 {
        self.ahead_ns
    }

    /// Moves the clock forward to `time`, the last one of a log that this process continues.
    pub fn not_before(&mut self, time: u64) {
        self.steady_ns = self.steady_ns.max(time);
    }

    fn at(&mut self, utc_ns: u64, boot_ns: u64) -> u64 {
        let passed = boot_ns.saturating_sub(self.boot_ns);
        self.boot_ns = boot_ns;
        let even = self.steady_ns + passed;
        self.steady_ns = if utc_ns > even + STEP_NS {
            even + passed / SLEW_PART
        } else {
            utc_ns.max(even - passed / SLEW_PART)
        };
        let is_step = self.steady_ns.abs_diff(utc_ns) > STEP_NS;
        self.ahead_ns = if is_step { self.steady_ns.wrapping_sub(utc_ns).cast_signed() } else { 0 };
        self.steady_ns
    }
}

/// Reads the UTC clock and the boot clock at the same moment; `last_boot_ns` is an earlier reading.
///
/// A thread that is descheduled or stopped between the two reads would see a step of the UTC clock.
/// So both are read again until the UTC reading lies between two close readings of the boot clock.
fn read_both(mut last_boot_ns: u64, utc: impl Fn() -> u64, boot: impl Fn() -> u64) -> (u64, u64) {
    loop {
        let utc_ns = utc();
        let boot_ns = boot();
        if boot_ns.saturating_sub(last_boot_ns) <= SKEW_NS_MAX {
            return (utc_ns, boot_ns);
        }
        last_boot_ns = boot_ns;
    }
}

/// Reads a clock without a system call.
#[inline]
fn read_ns(clock: libc::clockid_t) -> u64 {
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // WHY: rustix asks the kernel for the vDSO's address, and crashes because valgrind has unmapped
    // it. Its feature `use-libc-auxv` finds no vDSO in a static program, such as the image's.
    // SAFETY: the call only writes `time`.
    let result = unsafe { libc::clock_gettime(clock, &raw mut time) };
    assert!(result == 0, "Linux has this clock");
    // Linux keeps its clocks as positive nanoseconds in 64 bits.
    (time.tv_sec as u64).wrapping_mul(1_000_000_000).wrapping_add(time.tv_nsec as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn by_the_counter_it_never_goes_back_and_stays_with_the_host() {
        crate::threads::stopwatch::calibrate();
        let mut clock = SteadyClock::default();
        let mut last = 0;
        for turn in 0..200_000 {
            let before = utc_now_ns();
            let now = if turn % 3 == 0 { clock.advance() } else { clock.now_ns() };
            assert!(now >= last);
            assert!((before - COUNTED_NS_MAX..=utc_now_ns() + COUNTED_NS_MAX).contains(&now));
            last = now;
        }
        assert!(clock.stopwatch().is_some());
    }
    use std::cell::Cell;

    #[test]
    fn the_utc_clock_agrees_with_the_standard_library() {
        let before = std::time::SystemTime::now();
        let ours = std::time::UNIX_EPOCH + std::time::Duration::from_nanos(utc_now_ns());
        let after = std::time::SystemTime::now();
        assert!(before <= ours && ours <= after);
    }

    const S: u64 = 1_000_000_000;

    /// Reads the clock each second for `seconds`, and returns how long they were on it.
    fn run(clock: &mut SteadyClock, utc_ns: &mut u64, seconds: u64) -> u64 {
        let begun = clock.steady_ns;
        let mut last = clock.steady_ns;
        for _ in 0..seconds {
            *utc_ns += S;
            let now = clock.at(*utc_ns, clock.boot_ns + S);
            assert!(now > last, "it never stands");
            last = now;
        }
        last - begun
    }

    #[test]
    fn a_step_of_the_clock_changes_an_interval_by_a_sixteenth_until_both_agree() {
        for (step, interval) in [(-3600, 60 * S - 60 * S / 16), (3600, 60 * S + 60 * S / 16)] {
            let mut utc_ns = 1_000_000 * S;
            let mut clock = SteadyClock::starting_at(utc_ns, 0);
            assert_eq!((run(&mut clock, &mut utc_ns, 60), clock.ahead_ns()), (60 * S, 0));
            utc_ns = utc_ns.checked_add_signed(step * S.cast_signed()).unwrap();
            assert_eq!(run(&mut clock, &mut utc_ns, 60), interval, "a step of {step} s");
            assert_eq!(clock.steady_ns.wrapping_sub(utc_ns).cast_signed(), clock.ahead_ns());
            assert_eq!(clock.ahead_ns().signum(), -step.signum());
            run(&mut clock, &mut utc_ns, 3600 * 16);
            assert_eq!((clock.steady_ns, clock.ahead_ns()), (utc_ns, 0));
        }
    }

    #[test]
    fn a_small_correction_is_no_step() {
        let mut clock = SteadyClock::starting_at(S, 0);
        assert_eq!(clock.at(S + 90_000_000, 1_000), S + 90_000_000, "forward at once");
        assert_eq!(clock.at(S, 17_000), S + 90_000_000 + 15_000, "backward never");
        assert_eq!(clock.ahead_ns(), 0);
    }

    #[test]
    fn a_pause_before_any_read_is_no_step() {
        const BOOT_NS: u64 = 1_000_000 * S;
        // Each bit is one read, and says whether the thread is paused before it.
        for pauses in 0..256_u32 {
            let time = Cell::new(0);
            let pauses = Cell::new(pauses);
            let boot = || {
                let is_paused = pauses.replace(pauses.get() >> 1) & 1 == 1;
                time.set(time.get() + if is_paused { 2 * S } else { 20 });
                time.get()
            };
            let mut clock = SteadyClock::starting_at(BOOT_NS, 0);
            for _ in 0..4 {
                let (utc_ns, boot_ns) = read_both(clock.boot_ns, || BOOT_NS + boot(), boot);
                let now = clock.at(utc_ns, boot_ns);
                assert!(now.abs_diff(BOOT_NS + time.get()) <= 100, "{now} at {}", time.get());
                assert_eq!(clock.ahead_ns(), 0);
            }
        }
    }

    #[test]
    fn a_log_from_the_future_is_continued() {
        let mut clock = SteadyClock::starting_at(5 * S, 0);
        clock.not_before(3605 * S);
        assert_eq!(clock.at(21 * S, 16 * S), 3620 * S);
        assert_eq!(clock.ahead_ns(), (3599 * S).cast_signed());
    }

    #[test]
    fn the_monotonic_clock_moves_forward() {
        let first = monotonic_ns();
        std::thread::sleep(std::time::Duration::from_millis(2));
        assert!(monotonic_ns() >= first + 2_000_000);
    }
}
