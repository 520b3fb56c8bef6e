//! Recovers a gap: decides which service to request missing messages, how often, and when to give
//! up.
//!
//! ```text
//! gap ──late──► UDP requests ──no response──► TCP request ──no response──► lost: wait for a
//! snapshot
//!               └─ large gap ───────────────────┘
//! ```
//! Without a service, a gap is lost when it has been open for as long as a packet may be late. This
//! module owns no socket: it returns requests, the driver sends them, and the responses are
//! ordinary packets.

/// Protocol of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Way {
    /// One datagram, answered with a few packets.
    Udp,
    /// A connection, for any number of messages.
    Tcp,
}

/// A request for missing messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GapRequest {
    /// Protocol to use.
    pub way: Way,
    /// First sequence.
    pub from: u64,
    /// Last sequence.
    pub to: u64,
}

/// Available services, and their timeouts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GapRequestLimits {
    /// A UDP service is available.
    pub udp: bool,
    /// A TCP service is available.
    pub tcp: bool,
    /// Age of a gap at which it is requested.
    pub late_ns: u64,
    /// Timeout of a UDP response, after which the request is repeated.
    pub udp_answer_ns: u64,
    /// Number of UDP requests without a response.
    pub udp_tries: u32,
    /// Larger gaps are requested by TCP at once, if available.
    pub udp_messages_max: u64,
    /// Timeout of a TCP response, after which the gap is given up.
    pub tcp_answer_ns: u64,
    /// Time for which a service that did not respond is not used again.
    pub again_ns: u64,
}

impl GapRequestLimits {
    /// No service.
    pub const NOBODY: Self = Self {
        udp: false,
        tcp: false,
        late_ns: 2_000_000,
        udp_answer_ns: 20_000_000,
        udp_tries: 3,
        udp_messages_max: 2000,
        tcp_answer_ns: 1_000_000_000,
        again_ns: 5_000_000_000,
    };
    /// Both protocols.
    pub const BOTH: Self = Self { udp: true, tcp: true, ..Self::NOBODY };
}

/// Next step for a gap.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// Wait: it may still be filled.
    Wait,
    /// Send this request and wait.
    Request(GapRequest),
    /// Give up: the messages are lost.
    GiveUp,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    /// The other line may still deliver the messages.
    Late,
    /// Requested by UDP, `tries` times without a response; 0: not yet.
    Udp { tries: u32 },
    /// Requested by TCP.
    Tcp,
    /// No service has the messages.
    Rejected,
}

/// State of the current gap.
#[derive(Debug)]
pub(crate) struct GapRecovery {
    limits: GapRequestLimits,
    /// Time to wait if no service is available.
    wait_ns: u64,
    stage: Stage,
    /// Start of the gap when last checked.
    from: u64,
    /// Time of the last request or arrival.
    since: u64,
    /// Last requested message.
    requested_to: u64,
    /// Time until which each protocol is not used.
    not_until: [u64; 2],
}

impl GapRecovery {
    pub(crate) fn new(limits: GapRequestLimits, wait_ns: u64) -> Self {
        Self {
            limits,
            wait_ns,
            stage: Stage::Late,
            from: 0,
            since: 0,
            requested_to: 0,
            not_until: [0; 2],
        }
    }

    /// A gap was detected. A response that is on its way may fill it, too.
    pub(crate) fn begin(&mut self, from: u64, now: u64) {
        let is_requested = matches!(self.stage, Stage::Udp { .. } | Stage::Tcp);
        if is_requested && from <= self.requested_to {
            return;
        }
        self.stage = Stage::Late;
        self.from = from;
        self.since = now;
    }

    /// Decides the next step for the gaps in `from..to`.
    pub(crate) fn look(&mut self, from: u64, to: u64, now: u64) -> Verdict {
        let GapRequestLimits {
            late_ns,
            udp_answer_ns: udp_response_ns,
            udp_tries,
            tcp_answer_ns: tcp_response_ns,
            ..
        } = self.limits;
        let somebody = self.can(Way::Udp, now) || self.can(Way::Tcp, now);
        let waited = now.saturating_sub(self.since);
        let has_response = from != self.from;
        if has_response {
            self.from = from;
            self.since = now;
        }
        match self.stage {
            Stage::Late if !somebody && waited >= self.wait_ns => Verdict::GiveUp,
            Stage::Late if somebody && waited >= late_ns => self.request_first(to, now),
            // The response may not have reached the end of the gap: the rest is requested when no
            // more packets arrive.
            Stage::Udp { .. } if has_response => {
                self.stage = Stage::Udp { tries: 0 };
                Verdict::Wait
            }
            Stage::Udp { tries: 0 } if waited >= udp_response_ns / 8 => self.request_first(to, now),
            Stage::Udp { tries } if tries > 0 && waited >= udp_response_ns => {
                match tries < udp_tries {
                    true => self.request(Stage::Udp { tries: tries + 1 }, Way::Udp, to, now),
                    false => {
                        self.despair(Way::Udp, now);
                        self.next_way(to, now)
                    }
                }
            }
            Stage::Tcp if !has_response && waited >= tcp_response_ns => {
                self.despair(Way::Tcp, now);
                Verdict::GiveUp
            }
            Stage::Rejected => Verdict::GiveUp,
            _ => Verdict::Wait,
        }
    }

    /// The service requested by `way` does not have the messages, or rejects to send them. Ignored
    /// if the gap was filled meanwhile.
    pub(crate) fn rejected(&mut self, way: Way, is_kept: bool) {
        self.stage = match (way, self.stage) {
            _ if !is_kept => Stage::Rejected,
            // Treated like the last unanswered request.
            (Way::Udp, Stage::Udp { .. }) => {
                self.since = 0;
                Stage::Udp { tries: self.limits.udp_tries.max(1) }
            }
            (Way::Tcp, Stage::Tcp) => Stage::Rejected,
            (_, other) => other,
        };
    }

    fn request_first(&mut self, to: u64, now: u64) -> Verdict {
        let udp = self.can(Way::Udp, now);
        let tcp = self.can(Way::Tcp, now);
        let is_large = to.saturating_sub(self.from) > self.limits.udp_messages_max;
        match udp && !(tcp && is_large) {
            true => self.request(Stage::Udp { tries: 1 }, Way::Udp, to, now),
            false => self.next_way(to, now),
        }
    }

    fn next_way(&mut self, to: u64, now: u64) -> Verdict {
        match self.can(Way::Tcp, now) {
            true => self.request(Stage::Tcp, Way::Tcp, to, now),
            false => Verdict::GiveUp,
        }
    }

    fn can(&self, way: Way, now: u64) -> bool {
        let is_there = match way {
            Way::Udp => self.limits.udp,
            Way::Tcp => self.limits.tcp,
        };
        is_there && now >= self.not_until[way as usize]
    }

    fn despair(&mut self, way: Way, now: u64) {
        self.not_until[way as usize] = now.saturating_add(self.limits.again_ns);
    }

    fn request(&mut self, stage: Stage, way: Way, to: u64, now: u64) -> Verdict {
        self.stage = stage;
        self.since = now;
        self.requested_to = to.saturating_sub(1);
        Verdict::Request(GapRequest { way, from: self.from, to: to.saturating_sub(1) })
    }
}
