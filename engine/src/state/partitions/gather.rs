//! A request of a routed session that every partition executes a *part* of. Partition 1 keeps it
//! until it has merged their responses (`rules/partitions/gather.rs`).

use crate::log::event::Event;
use crate::snapshot::{Reader, SnapshotError, Writer};
use crate::state::request_kind::RequestKind;
use crate::state::sessions::third_parties::Route;
use sbe_schemas::types::ListedOrder;
use zerocopy::{FromZeros, IntoBytes};

/// Gathers of one session. Further requests are throttled; session messages have as much room again.
pub(crate) const GATHERS_MAX: usize = 128;

/// Room for any request without orders, with its extensions.
pub(crate) const GATHERED_BYTES_MAX: usize = 1024;

/// A set of partitions.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct PartitionSet(u16);

impl PartitionSet {
    pub(crate) const ALL: Self = Self(u16::MAX);

    pub(crate) fn has(self, number: u8) -> bool {
        self.0 >> (number - 1) & 1 != 0
    }

    pub(crate) fn add(&mut self, number: u8) {
        self.0 |= 1 << (number - 1);
    }

    pub(crate) fn remove(&mut self, number: u8) {
        self.0 &= !(1 << (number - 1));
    }

    pub(crate) fn add_all(&mut self, others: Self) {
        self.0 |= others.0;
    }

    /// Its partition, if it has exactly one.
    pub(crate) fn only(self) -> Option<u8> {
        self.0.is_power_of_two().then(|| self.0.ilog2() as u8 + 1)
    }

    pub(crate) fn is_empty(self) -> bool {
        self.0 == 0
    }
}

/// One message of a part's response.
#[derive(Clone, Copy)]
pub(crate) struct Response {
    /// Of its head, only `length`, `flags` and `received` are set.
    pub(crate) report: Event,
    pub(crate) details: Option<Event>,
    pub(crate) route: Option<Route>,
    pub(crate) partition: u8,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stage {
    /// The other partitions count their rows.
    Counting,
    /// They execute their parts.
    Remote,
    /// Partition 1 has begun its own.
    Local,
}

pub(crate) struct Gather {
    /// Tells its responses from those of the session's other gathers. Never 0.
    pub(crate) number: u16,
    pub(crate) stage: Stage,
    /// The other partitions that take part.
    pub(crate) participants: PartitionSet,
    /// The partitions whose response is incomplete.
    pub(crate) waiting: PartitionSet,
    /// Rows that are expected, and rows that the client has got.
    pub(crate) total: u32,
    pub(crate) sent: u32,
    /// The last row of a part. It is the last of all unless another part has rows.
    pub(crate) held: Option<Response>,
    /// The most important final response that is no row.
    pub(crate) ending: Option<Response>,
    /// The orders of a ListID.
    pub(crate) listed: Vec<ListedOrder>,
    pub(crate) request: Request,
}

/// A copy of a command.
#[derive(Clone, Copy)]
pub(crate) struct Request {
    bytes: [u8; GATHERED_BYTES_MAX],
    length: usize,
}

impl Request {
    /// `None`: it is too long.
    pub(crate) fn of(command: &[u8]) -> Option<Self> {
        let mut bytes = [0; GATHERED_BYTES_MAX];
        bytes.get_mut(..command.len())?.copy_from_slice(command);
        Some(Self { bytes, length: command.len() })
    }

    pub(crate) fn bytes(&self) -> &[u8] {
        &self.bytes[..self.length]
    }

    pub(crate) fn kind(&self) -> RequestKind {
        RequestKind::of(self.bytes())
    }
}

impl Gather {
    pub(crate) fn new(number: u16, stage: Stage, request: Request) -> Self {
        Self {
            number,
            stage,
            participants: PartitionSet::default(),
            waiting: PartitionSet::default(),
            total: 0,
            sent: 0,
            held: None,
            ending: None,
            listed: Vec::new(),
            request,
        }
    }

    pub(super) fn save(&self, w: &mut Writer<'_>) {
        let Self {
            number,
            stage,
            participants: requested,
            waiting,
            total,
            sent,
            held,
            ending,
            listed,
            request,
        } = self;
        w.blob(request.bytes());
        w.u8(*stage as u8);
        [*number, requested.0, waiting.0].into_iter().for_each(|value| w.u32(value.into()));
        [*total, *sent].into_iter().for_each(|value| w.u32(value));
        for response in [held, ending] {
            w.flag(response.is_some());
            response.iter().for_each(|response| response.save(w));
        }
        w.count(listed.len());
        w.bytes(listed.as_bytes());
    }

    pub(super) fn load(r: &mut Reader<'_>) -> Result<Self, SnapshotError> {
        let request = Request::of(r.blob()?);
        let stage = usize::from(r.u8()?);
        let stage = [Stage::Counting, Stage::Remote, Stage::Local].get(stage).copied();
        let mut gather = Self::new(r.u32()? as u16, r.known(stage)?, r.known(request)?);
        gather.participants.0 = r.u32()? as u16;
        gather.waiting.0 = r.u32()? as u16;
        gather.total = r.u32()?;
        gather.sent = r.u32()?;
        for response in [&mut gather.held, &mut gather.ending] {
            *response = if r.flag()? { Some(Response::load(r)?) } else { None };
        }
        let count = r.u32()? as usize;
        gather.listed.extend_from_slice(r.records(count)?);
        Ok(gather)
    }
}

impl Response {
    fn save(&self, w: &mut Writer<'_>) {
        let Self { report, details, route, partition } = self;
        w.blob(report.message());
        w.blob(details.as_ref().map_or(&[], Event::message));
        w.blob(route.as_ref().map_or(&[], |route| route.as_flattened()));
        w.u64(report.head.received.get());
        w.bytes(&[report.head.flags.0, *partition]);
    }

    fn load(r: &mut Reader<'_>) -> Result<Self, SnapshotError> {
        let [report, details, route] = [r.blob()?, r.blob()?, r.blob()?];
        let fits = report.len().max(details.len()) <= Event::MESSAGE_BYTES_MAX;
        r.check(fits, "a response is too long")?;
        let route = zerocopy::FromBytes::read_from_bytes(route).ok();
        let mut response = Self::new(report, details, route, 0);
        response.report.head.received = r.u64()?.into();
        [response.report.head.flags.0, response.partition] = r.text()?;
        Ok(response)
    }

    /// `details` may be empty.
    pub(crate) fn new(report: &[u8], details: &[u8], route: Option<Route>, partition: u8) -> Self {
        let event = |message| {
            let mut event = Event::new_zeroed();
            event.set_encoded(message);
            event
        };
        let details = (!details.is_empty()).then(|| event(details));
        Self { report: event(report), details, route, partition }
    }
}
