//! Decides whether a fused hot thread keeps the feed's packet open although no request waits.
//!
//! Sending both lines takes that thread longer than an order does. At a high rate, the next request
//! would often wait for it, so the requests of up to 100 µs share a packet. Members who only react
//! to the feed send nothing meanwhile. So each wait in vain makes the next one rarer.

/// From 20 000 turns with requests a second on, a packet can expect two further ones.
const MEAN_GAP_NS_MAX: u64 = 50_000;
/// A longer pause counts as this one, so that the mean soon follows a rate that has risen.
const GAP_NS_MAX: u64 = 400_000;
/// The mean is that of about so many gaps.
const GAPS: u64 = 16;
/// A packet has waited in vain if the next request comes so much later.
const VAIN_GAP_NS: u64 = 100_000;
/// After `n` such waits in a row, no packet waits for 4^n turns with requests.
const VAIN_WAITS_MAX: u32 = 6;

/// See the top of this file.
pub struct RequestRate {
    last_ns: u64,
    mean_gap_ns: u64,
    vain_waits: u32,
    turns_without_wait: u32,
}

impl Default for RequestRate {
    fn default() -> Self {
        Self { last_ns: 0, mean_gap_ns: GAP_NS_MAX, vain_waits: 0, turns_without_wait: 0 }
    }
}

impl RequestRate {
    /// A turn has received requests.
    pub fn on_requests(&mut self, now: u64) {
        let gap_ns = now.saturating_sub(std::mem::replace(&mut self.last_ns, now));
        if !self.expects_more() {
            self.turns_without_wait = self.turns_without_wait.saturating_sub(1);
        } else if gap_ns < VAIN_GAP_NS {
            self.vain_waits = 0;
        } else {
            self.turns_without_wait = 4_u32.pow(self.vain_waits) - 1;
            self.vain_waits = VAIN_WAITS_MAX.min(self.vain_waits + 1);
        }
        self.mean_gap_ns = (self.mean_gap_ns * (GAPS - 1) + gap_ns.min(GAP_NS_MAX)) / GAPS;
    }

    /// Whether a packet should wait for further requests.
    pub fn expects_more(&self) -> bool {
        self.mean_gap_ns <= MEAN_GAP_NS_MAX && self.turns_without_wait == 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sys::split_mix::split_mix;

    /// The share of requests after which a packet waits. `gap_ns` learns whether the last one does.
    fn share(mut gap_ns: impl FnMut(bool) -> u64) -> f64 {
        let (mut rate, mut now) = (RequestRate::default(), 0);
        let arrive = |_: &u32| {
            now += gap_ns(rate.expects_more());
            rate.on_requests(now);
            rate.expects_more()
        };
        (0..100_000).filter(arrive).count() as f64 / 100_000.0
    }

    fn share_at(per_s: f64) -> f64 {
        let mut seed = 1;
        share(|_| (-(split_mix(&mut seed) as f64 / u64::MAX as f64).ln() * 1e9 / per_s) as u64)
    }

    #[test]
    fn packets_wait_only_at_a_high_rate() {
        assert_eq!(share_at(1000.0), 0.0);
        assert!(share_at(10_000.0) < 0.005);
        assert!(share_at(50_000.0) > 0.99);
    }

    #[test]
    fn a_member_who_reacts_to_each_packet_hardly_ever_waits() {
        assert!(share(|waits| if waits { 125_000 } else { 25_000 }) < 0.0005);
    }
}
