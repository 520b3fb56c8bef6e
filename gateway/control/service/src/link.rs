//! The channel from the service to the partition, and back.
//!
//! The engine's thread only polls a ring. Results return through the event ring and the first
//! gateway, and find their request by its ticket.

use crate::io::{Completion, NEVER, Output};
use crate::{CATCH_UP_INTERVAL, Core, Handled};
use acceptors::operator_responses::{OPERATOR, OperatorResponse, RESPONSES_MAX};
use admin::{Key, Response};
use app::operator::COMMAND_TIMEOUT;
use config::planning::revocation::EntityFacts;
use engine::log::admin_request::{Change, encode};
use engine::state::admin::catalog::Entry;
use engine::state::sessions::hours::Calendar;
use engine::{Engine, Log, Partition};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::CommandHead;
use std::any::Any;
use std::sync::Arc;
use std::time::Duration;

/// Time that a long request gets for each run, on top of [`COMMAND_TIMEOUT`].
const RUN_TIMEOUT: Duration = Duration::from_millis(20);

/// A request with more steps and commands is encoded in a job.
const LIGHT_COMMANDS_MAX: usize = 64;

/// The ticket of the merge that begins a term. Nobody waits for it.
pub(crate) const MERGE_TICKET: u32 = 1;

/// The arguments of [`Partition::set_calendar`].
pub(crate) type Timetable = (Option<Arc<dyn Calendar>>, Vec<j::ScheduleDefine>);

enum Input {
    Runs(Vec<Vec<u8>>),
    Timetable(Timetable),
    FirstPartitionContact,
    Read(Box<dyn HotRead>, Return),
}

/// The hot thread sends a question back with its answer, so that it frees nothing.
type Return = rtrb::Producer<Box<dyn HotRead>>;

trait HotRead: Any + Send {
    fn run(&mut self, engine: &Engine);
}

/// A question to the hot engine.
struct Question<F, T> {
    read: F,
    answer: Option<T>,
}

impl<F: Fn(&Engine) -> T + Send + 'static, T: Send + 'static> HotRead for Question<F, T> {
    fn run(&mut self, engine: &Engine) {
        self.answer = Some((self.read)(engine));
    }
}

/// An input for the partition.
pub struct Submission {
    call: u64,
    input: Input,
}

/// The partition's end of the channel.
pub struct AdminInputs(rtrb::Consumer<Input>);

impl AdminInputs {
    /// Hands what has arrived to the partition.
    #[inline]
    pub fn pass_to(&mut self, partition: &mut Partition<impl Log>) {
        while let Ok(input) = self.0.pop() {
            match input {
                Input::Runs(runs) => partition.submit(runs),
                Input::FirstPartitionContact => partition.note_first_partition_contact(),
                Input::Read(mut question, mut back) => {
                    question.run(partition.engine());
                    let _ = back.push(question); // The ring has room for it.
                }
                Input::Timetable((calendar, lines)) => partition.set_calendar(calendar, &lines),
            }
        }
    }

    /// Whether nothing waits.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// The driver's end.
pub struct Link {
    inputs: rtrb::Producer<Input>,
    responses: rtrb::Consumer<OperatorResponse>,
}

impl Link {
    /// Also returns the ends of the partition and of the gateway.
    pub fn new() -> (Self, AdminInputs, rtrb::Producer<OperatorResponse>) {
        let (inputs, of_partition) = rtrb::RingBuffer::new(RESPONSES_MAX);
        // The reconciler and requests that have timed out have responses, too.
        let (of_gateway, responses) = rtrb::RingBuffer::new(2 * RESPONSES_MAX);
        (Self { inputs, responses }, AdminInputs(of_partition), of_gateway)
    }

    /// Afterwards the driver must wake the partition.
    pub fn send(&mut self, Submission { call, input }: Submission) -> Completion {
        Completion::new(call, self.inputs.push(input).is_ok())
    }

    /// For [`Service::on_response`](crate::Service::on_response).
    pub fn next_response(&mut self) -> Option<OperatorResponse> {
        self.responses.pop().ok()
    }
}

pub(crate) fn head(ticket: u32) -> CommandHead {
    CommandHead { gateway: OPERATOR.into(), ..CommandHead::for_admin_ticket(ticket) }
}

impl Core {
    /// Logs a request, or one plain command, and waits for its result.
    pub(crate) async fn submit(
        &self,
        request: Option<j::AdminRequest>,
        steps: Vec<Change>,
    ) -> Handled<OperatorResponse> {
        let ticket = (self.io.next_number() % (1 << 31)) as u32 + MERGE_TICKET + 1;
        let is_heavy = steps.len() > LIGHT_COMMANDS_MAX
            || steps.iter().flat_map(Change::commands).nth(LIGHT_COMMANDS_MAX).is_some();
        let encoded = move || encode(head(ticket), request.as_ref(), &steps);
        let runs = self.io.work_if(is_heavy, encoded).await;
        let deadline = self.io.deadline(COMMAND_TIMEOUT + RUN_TIMEOUT * (runs.len() as u32 - 1));
        let response =
            self.io.await_response(ticket, deadline, self.send(Input::Runs(runs))).await?;
        response.ok_or_else(|| Response::unknown("no response from the engine").into())
    }

    /// Logs an empty command. Its commit proves that this host still leads, and that every earlier
    /// request has been applied.
    pub(crate) async fn barrier(&self) -> Handled<()> {
        let mut step = Change::default();
        step.push(&j::AdminCommit::ZERO);
        let response = self.submit(None, vec![step]).await.map_err(|_| {
            Response::unavailable("the log does not commit; check the disk and the quorum")
        })?;
        self.confirm(response.seq);
        Ok(())
    }

    /// Runs `read` on the engine's thread, between two turns. It must be brief, and allocate nothing.
    pub(crate) async fn on_hot_engine<T, F>(&self, read: F) -> Handled<T>
    where
        T: Send + 'static,
        F: Fn(&Engine) -> T + Send + 'static,
    {
        let (back, mut returned) = rtrb::RingBuffer::new(1);
        self.send(Input::Read(Box::new(Question { read, answer: None }), back)).await?;
        let deadline = self.io.deadline(COMMAND_TIMEOUT);
        // The ring is freed by the thread that drops its last end.
        while !returned.is_abandoned() && self.io.now() < deadline {
            self.io.pause(CATCH_UP_INTERVAL).await;
        }
        let question = returned.pop().ok().map(|question| question as Box<dyn Any>);
        let answer = question.and_then(|it| it.downcast::<Question<F, T>>().ok()?.answer);
        answer.ok_or_else(|| Response::unavailable("no response from the engine").into())
    }

    pub(crate) async fn read_hot_entry(&self, key: Vec<u8>) -> Handled<Option<Entry>> {
        self.on_hot_engine(move |engine| engine.admin().catalog.get(&key).cloned()).await
    }

    pub(crate) async fn read_hot_entity(&self, key: &Key) -> Handled<EntityFacts> {
        let catalog_key = key.in_catalog();
        let name = key.id.clone();
        let read =
            move |it: &Engine| EntityFacts::read(it, catalog_key.as_bytes(), name.as_bytes());
        self.on_hot_engine(read).await
    }

    pub(crate) async fn set_timetable(&self, timetable: Timetable) -> Handled<()> {
        self.send(Input::Timetable(timetable)).await
    }

    /// Keeps a recovery waiting while the copy of the catalog advances.
    pub(crate) async fn note_first_partition_contact(&self) -> Handled<()> {
        self.send(Input::FirstPartitionContact).await
    }

    async fn send(&self, input: Input) -> Handled<()> {
        match self.io.call(NEVER, |call| Output::Submit(Submission { call, input })).await {
            Some(true) => Ok(()),
            _ => Err(Response::unavailable("the engine accepts no commands now; try again").into()),
        }
    }
}
