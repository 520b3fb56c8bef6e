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
//! exactly the general decoder's command. `gateway/testing/fuzz/src/shapes.rs` checks that.
//!
//! - `variable.rs`: the fields whose values vary
//! - `pattern.rs`: the constant bytes of all shapes, as a tree
//! - `values.rs`: checks and converts the values between them
//! - `shape.rs`: selects the command, and writes the values into it
//! - `related.rs`: checks the values that depend on each other, such as symbol and currency
//! - `extensions.rs`: writes the values that change the command's length
//! - `learn.rs`: makes a shape, and knows on which values the general decoder's decisions depend
//! - `budget.rs`: bounds the cost of a client whose messages keep changing
//!
//! A message is compared with the constant bytes 16 at a time, and the same pass checks and
//! converts its values. A change of instruments, market settings or rules version drops all shapes.
//! A connection can learn 32 shapes at once, and then one in 61 messages. A full table is emptied
//! only when 32 can be learned at once again, so that the shapes in use return immediately. After
//! 32 misses in a row, only every seventh message is compared.

mod budget;
mod extensions;
mod learn;
mod pattern;
mod related;
mod shape;
mod values;
mod variable;

use super::Expected;
use crate::command_slot::Slot;
use crate::directory::Directory;
use crate::fix::SOH;
use crate::fix::fields::Scanner;
use crate::fix::window::Window;
use budget::Budget;
use engine::collections::prefetch::{prefetch, prefetch_all};
use pattern::{NONE, Patterns};
use related::Related;
use shape::Shape;
use values::{Context, Values};

/// Shapes of one connection.
const SHAPES_MAX: usize = 48;
/// Room for one command with rewritten extensions, and for the command of each shape. Nearly all
/// have 128 to 256 bytes.
const COMMANDS_BYTES_MAX: usize = SHAPED_BYTES_MAX + SHAPES_MAX * 224;
const PREFETCHED_SHAPES: usize = 4;
const PREFETCHED_COMMANDS_BYTES: usize = PREFETCHED_SHAPES * 192;
/// Longest command of a shape.
pub const SHAPED_BYTES_MAX: usize = 512;

/// Whether this is the body of a NewOrderSingle (D), an OrderCancelRequest (F) or an
/// OrderCancelReplaceRequest (G).
#[inline]
pub fn can_have_shape(body: &[u8]) -> bool {
    const D: u32 = u32::from_be_bytes(*b"35=D");
    const F: u32 = u32::from_be_bytes(*b"35=F");
    const G: u32 = u32::from_be_bytes(*b"35=G");
    body.get(4) == Some(&SOH)
        && body.first_chunk().is_some_and(|field| matches!(u32::from_be_bytes(*field), D | F | G))
}

/// The shapes of one logged-on connection. Its version, its CompIDs, whether it acts for others,
/// and the head of its commands, apart from the time of arrival, must not change.
#[derive(Debug)]
pub struct Shapes {
    patterns: Patterns,
    shapes: Vec<Shape>,
    /// The conditions between values, for each shape.
    related: Vec<Related>,
    commands: Vec<u8>,
    /// The shape of the current message, if its extensions were rewritten. Its command is the first
    /// in `commands`.
    rewritten: Option<Shape>,
    /// A shape did not fit in the tables.
    is_full: bool,
    /// Revision of the directory with which the shapes were learned.
    revision: u64,
    budget: Budget,
    /// The values of the current message.
    values: Values,
}

/// A message that a shape accepts.
#[derive(Clone, Copy)]
pub struct Recognized<'a> {
    shape: &'a Shape,
    shapes: &'a Shapes,
}

impl Default for Shapes {
    /// Allocates all of its memory, about 30 KiB.
    fn default() -> Self {
        Self {
            patterns: Patterns::EMPTY,
            shapes: Vec::with_capacity(SHAPES_MAX),
            related: Vec::with_capacity(SHAPES_MAX),
            commands: Vec::with_capacity(COMMANDS_BYTES_MAX),
            rewritten: None,
            is_full: false,
            revision: 0,
            budget: Budget::FULL,
            values: Values::default(),
        }
    }
}

impl Shapes {
    /// Finds the shape of a framed message; `None`: the general decoder must read it.
    #[inline]
    pub fn recognize<'a>(
        &'a mut self,
        scanner: &mut Scanner,
        body: &[u8],
        expected: &Expected<'_>,
        directory: &Directory,
    ) -> Option<Recognized<'a>> {
        let is_rejected =
            expected.throttled || expected.refuses_orders && !body.starts_with(b"35=F");
        if is_rejected || self.revision != directory.revision() || !self.budget.may_try() {
            return None;
        }
        self.find(scanner.window(), body, expected, directory)
    }

    /// Prefetches the fields that [`Self::prefetch_tables`] and the decoder read first.
    pub fn prefetch_fields(&self) {
        prefetch(&self.revision);
        prefetch(&self.shapes);
        prefetch(&self.commands);
        self.values.prefetch();
    }

    /// Prefetches the oldest shapes. With many connections, they leave the cache between messages.
    pub fn prefetch_tables(&self) {
        self.patterns.prefetch();
        prefetch_all(self.shapes.get(..PREFETCHED_SHAPES).unwrap_or(&self.shapes));
        let commands = self.commands.get(SHAPED_BYTES_MAX..).unwrap_or_default();
        prefetch_all(commands.get(..PREFETCHED_COMMANDS_BYTES).unwrap_or(commands));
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
            self.budget.on_learning_attempt();
            self.learn(scanner.window(), body, expected, directory, command.bytes());
        }
        self.budget.on_miss();
    }

    /// Prepares the shapes for another connection, without allocating.
    pub fn reset(&mut self) {
        self.clear();
        self.budget = Budget::FULL;
    }

    fn clear(&mut self) {
        self.patterns.clear();
        self.shapes.clear();
        self.related.clear();
        self.commands.clear();
        self.is_full = false;
    }

    /// Reads the values of a message, and selects its shape.
    #[inline(never)] // The search needs all registers.
    fn find(
        &mut self,
        window: &mut Window,
        body: &[u8],
        expected: &Expected<'_>,
        directory: &Directory,
    ) -> Option<Recognized<'_>> {
        window.load(body)?;
        let patterns = &self.patterns;
        let values = &mut self.values;
        let window = &*window;
        let context = Context { expected, directory };
        values.begin(expected);
        let first =
            patterns.find(window, |variable, at| values.read(variable, window, at, &context));
        let shape = self.shapes.get(usize::from(first))?;
        if values.pattern_bytes() != body.len() + 1 {
            return None; // The body contains the byte with which patterns end.
        }
        // All shapes with this pattern have their digits in the same places.
        values.side = values.digit(window, shape.side.place)?;
        values.time_in_force = values.digit(window, shape.time_in_force.place)?;
        if !(shape.accepts(values) && shape.is_plain) {
            return self.select(first, directory);
        }
        Some(Recognized { shape: self.shapes.get(usize::from(first))?, shapes: self })
    }

    /// The first of a shape and its alternatives that accepts the current values.
    #[inline(never)]
    fn select(&mut self, mut index: u8, directory: &Directory) -> Option<Recognized<'_>> {
        let shape = loop {
            let shape = self.shapes.get(usize::from(index))?;
            let related = self.related.get(usize::from(index))?;
            if shape.accepts(&self.values) && related.accepts(&mut self.values, directory).is_some()
            {
                break shape;
            }
            index = shape.alternative;
        };
        if shape.in_extensions == 0 {
            return Some(Recognized { shape, shapes: self });
        }
        let (out, commands) = self.commands.split_at_mut_checked(SHAPED_BYTES_MAX)?;
        let start = usize::from(shape.command_start) - SHAPED_BYTES_MAX;
        let command = commands.get(start..start + usize::from(shape.command_bytes))?;
        let bytes = extensions::rewrite(command, shape.in_extensions, &self.values, out)?;
        self.rewritten = Some(Shape { command_start: 0, command_bytes: bytes as u16, ..*shape });
        Some(Recognized { shape: self.rewritten.as_ref()?, shapes: self })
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
        let (mut shape, related) = learn::shape(body, expected, directory, command)?;
        self.commands.resize(self.commands.len().max(SHAPED_BYTES_MAX), 0);
        let start = self.commands.len();
        let has_room =
            self.shapes.len() < SHAPES_MAX && start + command.len() <= COMMANDS_BYTES_MAX;
        let tokens = learn::tokens(body, expected.acts_for_others);
        let last_step = has_room.then(|| self.patterns.add(tokens)).flatten();
        self.is_full = last_step.is_none();

        // Add the shape as the first alternative of its pattern.
        let first = self.patterns.shape_after(last_step?);
        let index = self.shapes.len() as u8;

        shape.alternative = std::mem::replace(first, index);
        shape.index = index;
        shape.command_start = start as u16;
        self.commands.extend_from_slice(command);
        let previous = shape.alternative;
        let is_same = |other: &Shape| {
            other.has_conditions_of(&shape)
                && self.related.get(usize::from(other.index)) == Some(&related)
        };
        let is_new = !self.shapes_from(previous).any(is_same);
        self.shapes.push(shape);
        self.related.push(related);

        // Decode the message with the new shape, and remove the shape if the command differs.
        let found = self.find(window, body, expected, directory).filter(|found| {
            is_new && found.shape.index == index && found.command_bytes() == command.len()
        });
        let written = found.and_then(|found| found.write(received, directory, decoded));
        if written.is_none() || decoded != command {
            self.shapes.pop();
            self.related.pop();
            self.commands.truncate(start);
            *self.patterns.shape_after(last_step?) = previous;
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
        self.shape.command_bytes.into()
    }

    /// Writes its command, with this time of arrival. `None`: the command lacks a field for one of
    /// the values, and `out` must be discarded.
    #[inline(never)]
    pub fn write(self, received: u64, directory: &Directory, out: &mut [u8]) -> Option<()> {
        let Self { shape, shapes } = self;
        let start = usize::from(shape.command_start);
        out.copy_from_slice(shapes.commands.get(start..start + self.command_bytes())?);
        shape.write(&shapes.values, received, directory, out)
    }
}
