//! Every kind of problem. `scripts/tools/problem-rules` writes the alert rules, the CloudWatch alarms
//! and the troubleshooting table from this file.
//!
//! A kind's name is that of its alert, and never changes. Each has its severity, its [`Alerting`]
//! with a delay in seconds, and the alert's labels, whose values are the subject divided at `: `.

/// How urgent a problem is, most urgent first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    /// Someone must act now.
    Page,
    /// Someone must act soon.
    Warning,
    /// It may be intended, and the program counts as healthy.
    Advice,
}

impl Severity {
    /// In metrics and responses.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Page => "page",
            Self::Warning => "warning",
            Self::Advice => "advice",
        }
    }
}

/// Which reports of a problem make one alert.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Alerting {
    /// It concerns the process that reports it.
    EachProcess,
    /// It concerns a partition, whichever of its hosts report it.
    AnyHost,
    /// It matters only if all running hosts of a partition report it.
    AllHosts,
    /// A check from outside has the alert, because a dead process reports nothing.
    FromOutside,
    /// It is only listed.
    Never,
}

macro_rules! kinds {
    ($($name:ident: $severity:ident, $alerting:ident after $delay_s:literal, [$($label:literal),*],
        meaning $meaning:literal, remedy $remedy:literal;)*) => {
        /// A lasting condition that needs a person.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum ProblemKind {
            $(#[doc = $meaning] $name,)*
        }

        impl ProblemKind {
            /// Every kind.
            pub const ALL: &[Self] = &[$(Self::$name),*];

            /// In metrics, responses and alerts.
            pub const fn name(self) -> &'static str {
                match self { $(Self::$name => stringify!($name),)* }
            }

            /// How urgent it is.
            pub const fn severity(self) -> Severity {
                match self { $(Self::$name => Severity::$severity,)* }
            }

            /// Which reports make one alert.
            pub const fn alerting(self) -> Alerting {
                match self { $(Self::$name => Alerting::$alerting,)* }
            }

            /// How long it lasts before its alert fires.
            pub const fn alert_delay(self) -> std::time::Duration {
                std::time::Duration::from_secs(match self { $(Self::$name => $delay_s,)* })
            }

            /// What the operator does about it.
            pub const fn remedy(self) -> &'static str {
                match self { $(Self::$name => $remedy,)* }
            }
        }

        $(const _: () = assert!(!$remedy.is_empty(), "every kind needs a remedy");)*
    };
}

kinds! {
    // Every program.
    CertificateExpires: Warning, EachProcess after 0, [],
        meaning "A TLS certificate expires within 14 days and the last quarter of its life.",
        remedy "Replace the files. No restart is needed.";
    CertificateExpiresSoon: Page, EachProcess after 0, [],
        meaning "A TLS certificate has expired, or expires within three days and the last tenth \
            of its life.",
        remedy "Replace the files now: afterwards no client connects, and no host restarts.";
    ReloadFails: Warning, EachProcess after 300, [],
        meaning "A certificate, key, token or accounts file cannot be read again.",
        remedy "Correct the file as the text says. Until then the earlier content stays in use.";
    SetupIsLimited: Advice, Never after 0, [],
        meaning "A setting or the host limits speed or a feature.",
        remedy "Change what the text names and restart, unless it is intended.";

    // The venue: trading.
    NobodyCanTrade: Page, FromOutside after 15, [],
        meaning "A cluster has no leader.",
        remedy "Start the hosts that are down, and check the network between them with \
            `portcullis operate cluster`.";
    RecoveryLasts: Page, AnyHost after 120, ["cause"],
        meaning "A partition is in recovery, and accepts only cancels.",
        remedy "If the cause is `operator`, repeat what a restore has lost, and run `portcullis \
            operate reopen`. `outage` ends by itself after `venue.reopen_ms`. For the others, \
            start and link all partitions.";
    AuctionExtended: Page, AnyHost after 0, [],
        meaning "An auction's price is outside its range, and the auction waits for the operator.",
        remedy "Check the price with `portcullis operate show instruments`, and \
            release it with `portcullis operate uncross SYMBOL PRICE`.";
    ApprovalOverdue: Warning, AnyHost after 0, [],
        meaning "A command has waited for a second key for more than a day.",
        remedy "Approve or reject it before it expires: `portcullis operate show approvals`.";
    CommandsMayBeLost: Advice, Never after 0, [],
        meaning "Within the last day, the venue has resumed after a power loss, a restore, a \
            truncation or a copy of its files.",
        remedy "Have members reconcile their orders and trades, and repeat lost admin commands.";
    CapacityNearlyFull: Warning, AnyHost after 60, ["capacity"],
        meaning "More than 80 % of a capacity is used.",
        remedy "Raise it with `portcullis operate set limits FIELD=VALUE`, or `connections_max` \
            in the file.";

    // The venue: one host.
    JournalStalled: Page, EachProcess after 0, [],
        meaning "The log commits nothing although commands wait.",
        remedy "Check the disk and the quorum.";
    EngineStalled: Page, EachProcess after 0, [],
        meaning "The engine's thread does not turn.",
        remedy "Check that it has a core. If the log names a batch, keep a copy of the data \
            directory and report it.";
    ThreadStalled: Page, EachProcess after 0, [],
        meaning "A thread that serves clients, such as that of TLS handshakes, has not turned for \
            10 s.",
        remedy "Check the disk and the load of the host. If it lasts, restart the host and report \
            the thread's name.";
    RequestsWait: Warning, EachProcess after 0, [],
        meaning "For 2 s or more, requests have waited over 50 ms to be decoded, and not for their \
            session's rate limit.",
        remedy "Lower `fix.rate_soft` and `fix.rate_hard`, give the hot threads free cores, or add \
            a partition.";
    ShadowEngineBehind: Page, EachProcess after 180, [],
        meaning "The shadow engine is more than 5 s behind the log, so resends and a restart \
            take longer.",
        remedy "Give it a free core and a faster disk, or lower the load.";
    DiskLow: Page, EachProcess after 0, [],
        meaning "Less than `host.disk_reserve_mib` is free. A leader rejects new orders.",
        remedy "Free disk space, but delete nothing in the data directory. Or lower \
            `host.messages_kept` and `feed.history_mib`, and restart.";
    DiskNearlyFull: Warning, EachProcess after 60, [],
        meaning "More than 80 % of the disk outside the reserve is used.",
        remedy "Enlarge the disk, or keep less history: lower `host.messages_kept` and \
            `feed.history_mib`, and restart.";
    FileAccessFails: Warning, EachProcess after 300, [],
        meaning "Snapshots, the message log or other files beside the log cannot be written or \
            read.",
        remedy "Check the disk's space, speed and permissions.";
    MessageStoreDamaged: Warning, EachProcess after 0, ["session"],
        meaning "Stored reports of a session are damaged or missing. Those that the log no longer \
            has are replaced by a notice and a gap fill.",
        remedy "Check the disk. Stop the host and copy the session's files from another host or a \
            later backup, or have the member reconcile its trades and reset its sequence numbers.";
    ClockStepped: Warning, EachProcess after 300, [],
        meaning "The host's clock was set, and differs from the log's time by more than 0.1 s.",
        remedy "Check the time synchronisation. The log's time converges by 1 s every 16 s.";
    ConfigurationDrift: Warning, EachProcess after 900, [],
        meaning "The host has unapplied edits or changes, or lacks a key.",
        remedy "See `portcullis operate drift`.";
    FeedPacketsUnsent: Warning, EachProcess after 0, [],
        meaning "Packets of the feed could not be sent in the last five minutes.",
        remedy "Check the feed's interface, and raise `net.core.wmem_max`.";
    FeedReaderTooSlow: Warning, EachProcess after 600, [],
        meaning "The thread for FIX market data or for replays has missed packets in the last \
            five minutes.",
        remedy "Give it a free core.";
    MarketDataIsLate: Warning, EachProcess after 60, ["thread"],
        meaning "Unicast, the TCP feed, the views or FIX market data are more than a second late.",
        remedy "Give the thread a free core, or move subscribers to multicast or a relay. For \
            unicast, set `feed.snapshot_kib_per_s`.";
    LogonsEvicted: Warning, EachProcess after 600, [],
        meaning "Connections were closed in the last five minutes, because too many had not \
            logged on.",
        remedy "Find their addresses with `ss -tn`. Set `connections_per_address_max`, or raise \
            `connections_max`.";
    ReaderLimitReached: Warning, EachProcess after 0, ["limit"],
        meaning "The readers of market data or of the log have reached a limit in the last five \
            minutes.",
        remedy "Raise that setting and restart, or disconnect readers that are not needed.";
    OrderInterfaceIsDown: Page, EachProcess after 0, [],
        meaning "The AF_XDP interface is down, or was in the last five minutes.",
        remedy "Check its link and its address.";
    OrderTrafficMissesXdp: Warning, EachProcess after 0, [],
        meaning "Segments for the order ports have missed the XDP program in the last five \
            minutes.",
        remedy "Let clients connect through that interface only, without VLAN tags or fragments.";
    TracesLost: Warning, EachProcess after 300, [],
        meaning "The collector does not accept traces.",
        remedy "Check that it receives OTLP over HTTP at `host.traces`.";

    // The venue: its cluster and its consumers.
    HostIsDown: Page, FromOutside after 60, [],
        meaning "A member of the cluster cannot be reached.",
        remedy "Start it, or replace it.";
    RedundancyLost: Page, AnyHost after 120, [],
        meaning "The cluster loses its quorum if one more host fails.",
        remedy "Repair or replace the host that `portcullis operate cluster` names.";
    HostNotParticipating: Warning, EachProcess after 300, [],
        meaning "The host runs, but does not count towards the quorum.",
        remedy "Wait until it has caught up. Otherwise its log says what it waits for.";
    HostIsBehind: Warning, AnyHost after 60, ["host"],
        meaning "A voter lacks batches that were committed more than two seconds ago.",
        remedy "Check its link to the leader, its disk and its CPU. If the other follower fails, \
            orders wait for this one.";
    HostUnfitToLead: Page, AnyHost after 60, ["host", "reason"],
        meaning "A member's disk or engine has stalled, or its clock is wrong.",
        remedy "Repair that host.";
    ClockSkew: Warning, AnyHost after 120, ["host"],
        meaning "A member's clock is more than 250 ms from the majority's.",
        remedy "Check its time synchronisation.";
    HostCannotServe: Warning, EachProcess after 300, [],
        meaning "A host's settings keep it out of the cluster, or it could not listen as the \
            leader.",
        remedy "Correct its file as the text says, and restart it.";
    LogRetentionHalfFull: Page, EachProcess after 0, ["consumer"],
        meaning "The log that is kept for a consumer is above half of its limit.",
        remedy "Let it catch up, or raise `log_stream.retention_mib`. If it is gone: `portcullis \
            operate consumers remove NAME`.";
    LogConsumerLost: Page, AllHosts after 60, ["consumer"],
        meaning "No running host has the commands that a consumer lacks.",
        remedy "Start the hosts that are down, refill it from the archive, or run \
            `portcullis-records skip-gap CONFIG`.";
    LogConsumerIsAbsent: Warning, FromOutside after 60, [],
        meaning "A named consumer of the log does not acknowledge.",
        remedy "Start it. If it is gone: `portcullis operate consumers remove NAME`.";
    StandbyIsDown: Warning, AnyHost after 60, ["standby"],
        meaning "A standby that has followed the log has not copied it for 15 s.",
        remedy "Read its output, and start it again. If it is gone: `portcullis operate consumers \
            remove NAME`.";
    ReportIsRejected: Warning, Never after 5, [],
        meaning "The venue does not accept a consumer's reports, so it would miss its failure.",
        remedy "Give each standby its own `--name`, or remove the cause in the text.";

    // The venue: its partitions.
    LinkDown: Page, AnyHost after 15, ["peer"],
        meaning "The link to another partition is down.",
        remedy "Start that partition. Its log says why it does not link.";
    LinkQueueFilling: Page, AnyHost after 0, ["peer"],
        meaning "A link's queue is more than a quarter full. At half, new orders are rejected.",
        remedy "Bring the other partition back, or raise `limits.link_queue_mib`.";
    LinkLags: Warning, AnyHost after 60, ["peer"],
        meaning "Another partition lags behind the link by more than a second.",
        remedy "Check its load, its disk and the network.";
    ProblemsUnknown: Warning, Never after 0, [],
        meaning "A host or partition has not sent its problems, so the list is incomplete.",
        remedy "Ask it directly. If it runs an earlier release, finish the upgrade.";

    // The recorder.
    RecorderHasLostTheVenue: Page, EachProcess after 60, [],
        meaning "The recorder does not get the venue's log.",
        remedy "Check the venue, `venue.hosts` and the key, and follow the text.";
    LogIsNotRetained: Warning, EachProcess after 300, [],
        meaning "The venue does not retain its log for the recorder.",
        remedy "Give each recorder its own `name`, and a key that may acknowledge.";
    PartitionIsNotRecorded: Page, EachProcess after 60, [],
        meaning "The venue has more partitions than the recorder's file.",
        remedy "Add a `[[partition]]` table for each further one, and restart the recorder.";
    StoreIsFailing: Page, EachProcess after 60, ["store"],
        meaning "A store accepts no writes.",
        remedy "Remove the cause in the text. The recorder tries again by itself.";
    StoreLags: Warning, EachProcess after 0, ["store"],
        meaning "A store lags by more than five minutes beyond its write interval.",
        remedy "Check the store's load and the network to it.";
    BalancesDiffer: Page, EachProcess after 0, ["store"],
        meaning "A store has other balances than the venue.",
        remedy "Retry its dead letters. Without any, restore a backup from before the change, or \
            fill an empty database.";
    DeadLetters: Page, EachProcess after 0, ["store"],
        meaning "A store has rejected rows.",
        remedy "Remove the cause, and run `portcullis-records retry CONFIG`.";
    RetentionFails: Warning, EachProcess after 0, ["store"],
        meaning "`keep_days` deletes nothing, or the next days' table partitions cannot be \
            created.",
        remedy "Remove the cause in the text, such as a foreign key. The next attempt is in an \
            hour, or after a restart.";
    HousekeepingIsPostponed: Warning, EachProcess after 1800, [],
        meaning "Views, earlier rows or the day's work wait for a lock, or for a user's object.",
        remedy "End the long transaction, or change the object in the text.";
    ViewBypassesPolicy: Warning, EachProcess after 300, ["store"],
        meaning "A view shows its readers rows that a row policy hides.",
        remedy "Run `ALTER VIEW name SET (security_invoker = true)`, or set it to `false` if \
            they may see all rows.";
    SubscriberIsStalled: Warning, EachProcess after 300, ["store"],
        meaning "An upgrade has changed published tables, and a logical subscriber has not passed \
            that.",
        remedy "Create the new tables and columns in the subscriber, and refresh its \
            subscription.";

    // The web gateway.
    WebIsDown: Page, FromOutside after 60, [],
        meaning "The web gateway is not ready.",
        remedy "Remove the cause in the text.";
    WebLacksPartition: Page, EachProcess after 60, ["partition"],
        meaning "The web gateway cannot serve a partition.",
        remedy "Check that partition, and its addresses in `--partition` and `--accounts`.";
    WebOmitsPartition: Warning, EachProcess after 300, [],
        meaning "The venue has partitions that the web gateway shows as closed.",
        remedy "Add `--partition` for each, and restart the web gateway.";
    WebCannotReadRecords: Warning, EachProcess after 300, [],
        meaning "The web gateway cannot serve older history.",
        remedy "Check `--records`, and that the recorder writes to that database.";
    WebNearlyFull: Warning, EachProcess after 300, ["limit"],
        meaning "More than 80 % of the connections, the buffers or the order queue are used.",
        remedy "Add an instance, or raise the limit.";
    WebEvictsConnections: Warning, EachProcess after 0, ["limit"],
        meaning "Connections were closed at a limit in the last five minutes.",
        remedy "Add an instance, or raise the limit.";
    RequestLogLosesLines: Warning, EachProcess after 0, [],
        meaning "The request log has lost lines in the last five minutes.",
        remedy "Check the space and the speed of its disk.";
    ApiKeyIsUnusable: Warning, EachProcess after 300, [],
        meaning "An API key cannot be decrypted, or its session does not exist.",
        remedy "Check `--secrets-key` and send SIGHUP, or correct the key.";
}
