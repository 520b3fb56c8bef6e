//! A lone FIX order from the receive to the send of its acknowledgement: transport, gateway,
//! journal and engine, as on a fused thread with durability `process`.
//!
//! The group `path` uses mio on loopback, whose count does not depend on the kernel. The group
//! `host` has each transport on a veth pair, with the reading of the clock, and an idle pass. The
//! time of the turns stands still, so no timer runs. The feed follows the report, and is not counted.

use super::Cases;
use super::cable::{Cable, SERVER};
use super::traffic::{CLIENT, VENUE, padded};
use acceptors::admission::transport_limits;
use acceptors::auth::{Checker, Secret, auth_way};
use acceptors::command_ring::{CommandReceivers, EventSender};
use acceptors::limits::ConnectionLimits;
use acceptors::order_entry::connection::WireProtocol;
use acceptors::order_entry::stage_times::StageClock;
use acceptors::order_entry::{Gateway, Settings};
use anyhow::{Context, ensure};
use codecs::fix::time::Precision;
use codecs::fix::write::Writer;
use engine::partition::pacing::PacketRule;
use engine::{Event, FixedPartition, Limits, ReferenceData};
use net::stream::timestamps::TimestampSource;
use net::{TransportKind, TransportLimits};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{Allocation, Decimal8, Phase};
use sbe_schemas::units::{NS_PER_S, ONE};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use storage::derived::shadow_engine::message_store_channel;
use storage::journal::PagePreparer;
use storage::journal::{self, Durability, Journal, SegmentAllocator};
use sys::RealDisk;
use sys::threads::clock::SteadyClock;
use sys::threads::event_ring::event_ring;
use sys::threads::stopwatch;
use zerocopy::FromZeros;

/// 2026-01-02 09:30 UTC.
const NOW_NS: u64 = 1_767_346_200_000_000_000;
const PASSWORD: &str = "counted";
/// The connection learns its shapes from these.
const WARM_UP_ORDERS: u64 = 128;
const ORDERS: u64 = 256;
/// Orders in one turn of the page preparer, as at 1600 a second.
const PREPARER_ORDERS: u64 = 16;
const IDLE_PASSES: usize = 4096;
/// More passes than a start or a logon needs.
const SETTLING_PASSES: usize = 32;
const TIMEOUT: Duration = Duration::from_secs(60);

pub(super) fn run(cases: &mut Cases) -> anyhow::Result<()> {
    with_venue(TransportKind::Mio, None, |venue| {
        venue.count_orders(cases, "path/lone-order".into())
    })
}

pub(super) fn run_on_host(cases: &mut Cases) -> anyhow::Result<()> {
    let cable = Cable::enter()?;
    stopwatch::calibrate();
    for kind in [TransportKind::Mio, TransportKind::Uring, TransportKind::Xdp] {
        with_venue(kind, Some(&cable), |venue| {
            let name = venue.gateway.transport_mut().name();
            venue.count_orders(cases, format!("host/lone-order/{name}"))?;
            let mut done = 0;
            cases.count(format!("host/idle-pass/{name}"), IDLE_PASSES, || {
                done = (0..IDLE_PASSES).map(|_| venue.serve_request()).sum();
            });
            ensure!(done == 0, "an idle pass has found work");
            Ok(())
        })?;
    }
    Ok(())
}

/// Calls `work` once the client is logged on.
fn with_venue(
    kind: TransportKind,
    cable: Option<&Cable>,
    work: impl FnOnce(&mut FusedVenue) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    let data = std::env::temp_dir().join(format!("portcullis-path-{}", std::process::id()));
    std::fs::create_dir(&data).with_context(|| format!("cannot create {}", data.display()))?;
    let result = FusedVenue::open(&data, kind, cable).and_then(|mut venue| {
        venue.settle();
        venue.send(b"A", &[(98, "0"), (108, "30"), (554, PASSWORD)])?;
        venue.settle();
        venue.expect("35=A")?;
        work(&mut venue)
    });
    std::fs::remove_dir_all(&data)?;
    result
}

struct FusedVenue {
    gateway: Gateway,
    partition: FixedPartition<Journal>,
    rings: CommandReceivers,
    events: EventSender,
    checker: Checker,
    _segments: SegmentAllocator<RealDisk>,
    pages: PagePreparer<RealDisk>,
    client: TcpStream,
    /// It is read, but its time is not used.
    clock: Option<SteadyClock>,
    msg_seq_num: u64,
}

impl FusedVenue {
    fn open(data: &Path, kind: TransportKind, cable: Option<&Cable>) -> anyhow::Result<Self> {
        let settings = journal::Settings {
            segment_bytes: 1 << 20,
            ..journal::Settings::new(1, Durability::Process)
        };
        let mut journal = Journal::open(RealDisk, data, settings, None, None)?;
        let pages = journal.page_preparer().context("`process` has a mapped log")?;
        let mut segments = journal.segment_allocator();
        segments.turn()?;
        let limits = Limits { orders_max: 4096, ..Limits::default() };
        let mut partition = FixedPartition::new(limits, journal, reference_data());
        partition.pace_feed(PacketRule::WhileBusy(100_000));

        let (mut transport, _) = net::open(kind, transport_limits(1, TransportLimits::default()))?;
        let client = match cable {
            None => TcpStream::connect(transport.listen(([127, 0, 0, 1], 0).into())?)?,
            Some(cable) => {
                if kind != TransportKind::Xdp {
                    transport.enable_timestamps(TimestampSource::Software)?;
                }
                let address = transport.listen((SERVER, 0).into())?;
                cable.connect(address, || transport.wait(Duration::ZERO))?
            }
        };
        client.set_nodelay(true)?;
        client.set_read_timeout(Some(TIMEOUT))?;
        let (auth, checker) = auth_way(
            [(
                padded(CLIENT),
                Secret::Password {
                    username: None,
                    password_hash: acceptors::auth::hash(PASSWORD)?,
                },
            )]
            .into(),
        );
        let (events, mut readers) = event_ring(4096, 1, Event::new_zeroed());
        let mut rings = CommandReceivers::default();
        let (resends, _) = message_store_channel(1);
        let mut gateway = Gateway::new(
            gateway_settings(),
            transport,
            1,
            rings.add(),
            readers.remove(0),
            resends,
            auth,
        );
        gateway.time_stages(StageClock::new(Arc::default(), || NOW_NS));
        let events = EventSender::new(events, Vec::new());
        Ok(Self {
            gateway,
            partition,
            rings,
            events,
            checker,
            _segments: segments,
            pages,
            client,
            clock: cable.map(|_| SteadyClock::default()),
            msg_seq_num: 0,
        })
    }

    /// The counted work, by the steps of `run_fused` in `gateway/src/server/threads.rs`.
    #[inline(never)]
    fn serve_request(&mut self) -> usize {
        if let Some(clock) = &mut self.clock {
            clock.now_ns();
            self.gateway.follow_clock(clock);
        }
        self.gateway.receive(NOW_NS, self.rings.next_batch())
            + self.partition.append_and_apply(NOW_NS, &mut self.rings, &mut self.events)
            + self.gateway.respond(NOW_NS)
    }

    fn count_orders(&mut self, cases: &mut Cases, name: String) -> anyhow::Result<()> {
        (0..WARM_UP_ORDERS).try_for_each(|_| self.enter_order())?;
        let mut result = Ok(());
        cases.count(name, ORDERS as usize, || {
            result = (0..ORDERS).try_for_each(|_| self.enter_order());
        });
        result
    }

    fn settle(&mut self) {
        for _ in 0..SETTLING_PASSES {
            self.partition.turn(NOW_NS, &mut self.rings, &mut self.events);
            self.gateway.turn(NOW_NS);
            self.checker.turn();
        }
    }

    fn enter_order(&mut self) -> anyhow::Result<()> {
        let cl_ord_id = format!("5f0e3a-{:09}n", self.msg_seq_num * 104_729);
        let price = format!("{}.25", 10 + self.msg_seq_num % 90);
        let fields = [
            (11, &*cl_ord_id),
            (55, "ACME"),
            (54, "1"),
            (60, "20260102-09:30:00.000"),
            (38, "100"),
            (40, "2"),
            (44, &price),
        ];
        self.send(b"D", &fields)?;
        // Loopback nearly always delivers before the write returns.
        while self.serve_request() == 0 {
            self.gateway.transport_mut().wait(TIMEOUT);
        }
        self.expect("150=0")?;
        if self.msg_seq_num.is_multiple_of(PREPARER_ORDERS) {
            self.pages.turn()?;
        }
        self.settle();
        Ok(())
    }

    fn send(&mut self, msg_type: &[u8], fields: &[(u16, &str)]) -> anyhow::Result<()> {
        self.msg_seq_num += 1;
        let mut buffer = [0; 1024];
        let mut writer = Writer::begin(&mut buffer, msg_type);
        writer.text(49, CLIENT);
        writer.text(56, VENUE);
        writer.uint(34, self.msg_seq_num);
        writer.timestamp(52, NOW_NS, Precision::Micros);
        for (tag, value) in fields {
            writer.text(*tag, value.as_bytes());
        }
        Ok(self.client.write_all(writer.finish().ok().context("the message is too long")?)?)
    }

    fn expect(&mut self, field: &str) -> anyhow::Result<()> {
        let mut buffer = [0; 1024];
        let length = self.client.read(&mut buffer).context("no response")?;
        let response = String::from_utf8_lossy(&buffer[..length]);
        ensure!(response.split('\x01').any(|one| one == field), "no {field} in {response}");
        Ok(())
    }
}

fn reference_data() -> ReferenceData {
    let instrument = j::InstrumentDefine {
        symbol: padded(b"ACME"),
        tick_size: Decimal8::new(ONE / 100),
        lot_size: Decimal8::new(ONE),
        quantity_max: Decimal8::new(1000 * ONE),
        allocation: Allocation::PriceTime.into(),
        phase: Phase::Continuous.into(),
        ..Message::ZERO
    };
    let session = j::SessionDefine { comp_id: padded(CLIENT), ..Message::ZERO };
    ReferenceData {
        venue: j::VenueDefine {
            heartbeat_min_s: 1.into(),
            heartbeat_max_s: 60.into(),
            ..ReferenceData::default().venue
        },
        instruments: vec![instrument],
        sessions: vec![session],
        ..ReferenceData::default()
    }
}

fn gateway_settings() -> Settings {
    let minute_ns = 60 * NS_PER_S;
    Settings {
        venue: String::from_utf8_lossy(VENUE).into(),
        number: 1,
        limits: ConnectionLimits {
            logon_ns: minute_ns,
            message_bytes_max: 4096,
            sending_time_tolerance_ns: minute_ns,
            timestamp_tolerance_ns: minute_ns,
            rate_soft: 100_000,
            rate_hard: 100_000,
        },
        slow_ns: minute_ns,
        per_address_max: 1,
        listeners: vec![WireProtocol::Fix],
        venue_tags_for: Vec::new(),
        acting: Vec::new(),
        currencies: Default::default(),
        trading_day: Default::default(),
    }
}
