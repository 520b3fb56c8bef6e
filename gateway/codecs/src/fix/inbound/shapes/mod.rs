//! Decodes orders, cancels and replaces by the *shapes* that a connection has sent before.
//!
//! A client sends the same tags in the same order all day. When the general decoder (`inbound/`)
//! has accepted a message, its bytes and its command are kept, except for the values that vary:
//!
//! ```text
//! 35=D|34=…|49=CLIENT1|56=VENUE|52=…|11=…|55=…|54=?|60=…|38=…|40=2|44=…|59=?|
//! ```
//! A later message with the same constant bytes gets a copy of that command with its own values.
//! This works on the bytes as they were sent, so every FIX version costs the same. A shape never
//! rejects: whatever it does not accept goes to the general decoder, and whatever it accepts has
//! exactly the general decoder's command. `gateway/fuzz/src/shapes.rs` checks that.
//!
//! - `variable.rs`: the fields whose values vary
//! - `pattern.rs`: the constant bytes of all shapes, as a tree
//! - `shape.rs`: selects the command, and writes the values into it
//! - `learn.rs`: makes a shape, and knows on which values the general decoder's decisions depend
//! - `budget.rs`: bounds the cost of a client whose messages keep changing

mod budget;
mod learn;
mod pattern;
mod shape;
mod variable;

use super::Expected;
use crate::command_slot::Slot;
use crate::directory::Directory;
use crate::fix::SOH;
use crate::fix::fields::Scanner;
use crate::fix::window::{Minute, Unprintable, Window};
use budget::Budget;
use pattern::{NONE, Patterns};
use shape::{Shape, Values, Writer};
use variable::Variable;

/// Shapes of one connection.
const SHAPES_MAX: usize = 32;
/// Room for their commands. Nearly all have 128 to 256 bytes.
const COMMANDS_BYTES_MAX: usize = SHAPES_MAX * 192;
/// Longest command of a shape.
pub const SHAPED_BYTES_MAX: usize = 512;

/// Whether this is the body of a NewOrderSingle (D), an OrderCancelRequest (F) or an
/// OrderCancelReplaceRequest (G).
#[inline]
pub fn can_have_shape(body: &[u8]) -> bool {
    matches!(body, [b'3', b'5', b'=', b'D' | b'F' | b'G', SOH, ..])
}

/// The shapes of one logged-on connection. Its version, its CompIDs, whether it acts for others,
/// and the head of its commands, apart from the time of arrival, must not change.
#[derive(Debug)]
pub struct Shapes {
    patterns: Patterns,
    shapes: Vec<Shape>,
    commands: Vec<u8>,
    /// Something did not fit.
    is_full: bool,
    /// Of the directory with which they were learned.
    revision: u64,
    budget: Budget,
    /// Of the current message.
    values: Values,
    sending_minute: Minute,
    transact_minute: Minute,
}

/// A message with a known shape. Not all of its values have been checked yet.
pub struct Recognized<'a> {
    shape: &'a Shape,
    command: &'a [u8],
    values: &'a Values,
    window: &'a Window,
}

impl Default for Shapes {
    /// Reserves all memory, about 17 KiB, but does not touch it.
    fn default() -> Self {
        Self {
            patterns: Patterns::new(),
            shapes: Vec::with_capacity(SHAPES_MAX),
            commands: Vec::with_capacity(COMMANDS_BYTES_MAX),
            is_full: false,
            revision: 0,
            budget: Budget::FULL,
            values: Values::default(),
            sending_minute: Minute::default(),
            transact_minute: Minute::default(),
        }
    }
}

impl Shapes {
    /// Finds the shape of a framed message; `None`: the general decoder must read it.
    #[inline]
    pub fn recognize<'a>(
        &'a mut self,
        scanner: &'a mut Scanner,
        body: &[u8],
        expected: &Expected<'_>,
        directory: &Directory,
    ) -> Option<Recognized<'a>> {
        let is_refused =
            expected.throttled || expected.refuses_orders && !body.starts_with(b"35=F");
        if is_refused || self.revision != directory.revision() || !self.budget.may_try() {
            return None;
        }
        self.find(scanner.window(), body, expected)
    }

    /// Notes that a shape has decoded a message.
    #[inline]
    pub fn on_hit(&mut self) {
        self.budget.on_hit();
    }

    /// Notes that the general decoder has made `command` of a message, and may learn its shape.
    pub fn on_miss(
        &mut self,
        scanner: &mut Scanner,
        body: &[u8],
        expected: &Expected<'_>,
        directory: &Directory,
        command: &Slot,
    ) {
        let is_outdated = self.revision != directory.revision();
        // A full table waits for a full budget, so that the shapes in use return at once.
        if is_outdated || self.is_full && self.budget.is_full() {
            self.clear();
            self.revision = directory.revision();
        }
        if !self.is_full && self.budget.may_learn() && learn::is_reusable(command) {
            self.budget.on_lesson();
            self.learn(scanner.window(), body, expected, directory, command.bytes());
        }
        self.budget.on_miss();
    }

    fn clear(&mut self) {
        self.patterns.clear();
        self.shapes.clear();
        self.commands.clear();
        self.is_full = false;
    }

    /// Checks the times and decimals of a message, and selects its shape.
    fn find<'a>(
        &'a mut self,
        window: &'a mut Window,
        body: &[u8],
        expected: &Expected<'_>,
    ) -> Option<Recognized<'a>> {
        window.load(body)?;
        let values = &mut self.values;
        let first = self.patterns.find(window, body.len(), &mut values.spans)?;
        let mut shape = self.shapes.get(usize::from(first))?;
        let (now, tolerance_ns) = (expected.now, expected.sending_time_tolerance_ns);
        let sent = values.spans.of(Variable::SendingTime);
        if !window.is_time_near(sent, &mut self.sending_minute, now, tolerance_ns)
            || !window.is_time(values.spans.of(Variable::TransactTime), &mut self.transact_minute)
        {
            return None;
        }
        values.read(window, shape)?;
        while !shape.accepts(window, values) {
            shape = self.shapes.get(usize::from(shape.alternative))?;
        }
        let command = self.commands.get(shape.command.start.into()..shape.command.end.into())?;
        Some(Recognized { shape, command, values, window })
    }

    /// Keeps the shape only if it decodes this message to this command. So a shape never comes from
    /// a value that it would not accept, such as a ClOrdID that is too long.
    #[cold]
    fn learn(
        &mut self,
        window: &mut Window,
        body: &[u8],
        expected: &Expected<'_>,
        directory: &Directory,
        command: &[u8],
    ) -> Option<()> {
        let received = engine::log::command::head(command)?.received.get();
        let mut decoded = [0; SHAPED_BYTES_MAX];
        let decoded = decoded.get_mut(..command.len())?;
        window.load(body)?;
        let mut shape = learn::shape(body, expected.acts_for_others, command)?;
        let start = self.commands.len();
        let has_room =
            self.shapes.len() < SHAPES_MAX && start + command.len() <= COMMANDS_BYTES_MAX;
        let tokens = learn::tokens(body, expected.acts_for_others);
        let last_step = has_room.then(|| self.patterns.add(tokens)).flatten();
        self.is_full = last_step.is_none();
        let (first, index) = (self.patterns.shape_after(last_step?)?, self.shapes.len() as u8);

        shape.alternative = std::mem::replace(first, index);
        shape.command = start as u16..(start + command.len()) as u16;
        self.commands.extend_from_slice(command);
        shape.clear_ids(self.commands.get_mut(start..).unwrap_or_default());
        let previous = shape.alternative;
        let is_new = !self.shapes_from(previous).any(|other| other.has_conditions_of(&shape));
        self.shapes.push(shape);
        let found = self
            .find(window, body, expected)
            .filter(|found| is_new && usize::from(found.shape.command.start) == start);
        let written = found.and_then(|found| found.write(received, directory, decoded));
        if written.is_none() || decoded != command {
            self.shapes.pop();
            self.commands.truncate(start);
            *self.patterns.shape_after(last_step?)? = previous;
        }
        Some(())
    }

    /// A shape and its alternatives.
    fn shapes_from(&self, first: u8) -> impl Iterator<Item = &Shape> {
        let at = |index| self.shapes.get(usize::from(index));
        std::iter::successors(at(first), move |shape| at(shape.alternative))
    }
}

const _: () = assert!(SHAPES_MAX <= NONE as usize && COMMANDS_BYTES_MAX <= u16::MAX as usize);

impl Recognized<'_> {
    /// Length of its command, at most [`SHAPED_BYTES_MAX`].
    #[inline]
    pub fn command_bytes(&self) -> usize {
        self.command.len()
    }

    /// Writes its command, with this time of arrival. `None`: a value needs the general decoder,
    /// and `out` must be discarded.
    pub fn write(&self, received: u64, directory: &Directory, out: &mut [u8]) -> Option<()> {
        out.copy_from_slice(self.command);
        let Self { shape, window, values, .. } = *self;
        Writer { shape, window, values, directory, unprintable: Unprintable::default() }
            .write(received, out)
    }
}
