//! The channel from admin threads to the partition, and back.
//!
//! The engine's thread only polls a ring. Results return through the event ring and the first
//! gateway, and find their request by its ticket.

use super::lock;
use acceptors::operator_answers::{ANSWERS_MAX, Answer, OPERATOR};
use admin::Response;
use app::operator::COMMAND_TIMEOUT;
use engine::log::admin_request::{Change, encode};
use engine::state::sessions::hours::Calendar;
use engine::{Log, Partition};
use sbe_schemas::journal as j;
use sbe_schemas::types::CommandHead;
use std::collections::HashMap;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use sys::Doorbell;

const POLL_INTERVAL: Duration = Duration::from_micros(100);

/// Time that a long request gets for each run, on top of [`COMMAND_TIMEOUT`].
const RUN_TIMEOUT: Duration = Duration::from_millis(20);

/// The arguments of [`Partition::set_calendar`].
pub(super) type Timetable = (Option<Arc<dyn Calendar>>, Vec<j::ScheduleDefine>);

enum Input {
    Runs(Vec<Vec<u8>>),
    Timetable(Timetable),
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
                Input::Timetable((calendar, lines)) => partition.set_calendar(calendar, &lines),
            }
        }
    }

    /// Whether nothing waits.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// The end of the admin threads.
pub struct Link {
    inputs: Mutex<rtrb::Producer<Input>>,
    bell: Doorbell,
    answers: Mutex<Answers>,
    tickets: AtomicU32,
}

struct Answers {
    ring: rtrb::Consumer<Answer>,
    /// By ticket.
    awaited: HashMap<u32, Option<Answer>>,
}

impl Link {
    /// Also returns the ends of the partition and of the gateway. `bell` wakes the partition.
    pub fn new(bell: Doorbell) -> (Self, AdminInputs, rtrb::Producer<Answer>) {
        let (inputs, of_partition) = rtrb::RingBuffer::new(ANSWERS_MAX);
        let (of_gateway, ring) = rtrb::RingBuffer::new(ANSWERS_MAX);
        let answers = Mutex::new(Answers { ring, awaited: HashMap::new() });
        (
            Self { inputs: Mutex::new(inputs), bell, answers, tickets: AtomicU32::new(0) },
            AdminInputs(of_partition),
            of_gateway,
        )
    }

    pub(super) fn wake(&self) {
        self.bell.ring();
    }

    /// The head of the next request's commands.
    pub(super) fn next_head(&self) -> CommandHead {
        let ticket = self.tickets.fetch_add(1, Ordering::Relaxed) % (1 << 31) + 1;
        CommandHead {
            gateway: OPERATOR.into(),
            conn_generation: ticket.into(),
            ..CommandHead::ZERO
        }
    }

    /// Logs a request, or one plain command, and waits for its result.
    pub(super) fn execute(
        &self,
        request: Option<&j::AdminRequest>,
        steps: &[Change],
    ) -> Result<Answer, Box<Response>> {
        let head = self.next_head();
        let (ticket, runs) = (head.conn_generation.get(), encode(head, request, steps));
        let deadline = Instant::now() + COMMAND_TIMEOUT + RUN_TIMEOUT * (runs.len() as u32 - 1);
        lock(&self.answers).awaited.insert(ticket, None);
        let result = self.send(Input::Runs(runs)).and_then(|()| self.wait(ticket, deadline));
        lock(&self.answers).awaited.remove(&ticket);
        result
    }

    pub(super) fn set_timetable(&self, timetable: Timetable) -> Result<(), Box<Response>> {
        self.send(Input::Timetable(timetable))
    }

    fn send(&self, input: Input) -> Result<(), Box<Response>> {
        lock(&self.inputs)
            .push(input)
            .map_err(|_| Response::unavailable("the engine accepts no commands now; try again"))?;
        self.bell.ring();
        Ok(())
    }

    fn wait(&self, ticket: u32, deadline: Instant) -> Result<Answer, Box<Response>> {
        while Instant::now() < deadline {
            std::thread::sleep(POLL_INTERVAL);
            // Again, in case the first ring came just before the engine's thread went to sleep.
            self.bell.ring();
            let Answers { ring, awaited } = &mut *lock(&self.answers);
            while let Ok(answer) = ring.pop() {
                awaited.entry(answer.ticket).and_modify(|place| *place = Some(answer));
            }
            if let Some(answer) = awaited[&ticket] {
                return Ok(answer);
            }
        }
        Err(Response::unknown("no response from the engine").into())
    }
}
