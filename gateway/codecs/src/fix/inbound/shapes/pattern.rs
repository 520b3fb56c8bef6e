//! The constant bytes of a connection's shapes, as a tree of steps. A step is one vector compare.
//!
//! ```text
//! 35=D|34= … |49=CLIENT1|52= … |11= … |40=1|38= … |$
//!    │                                   └ |40=2|38= … |44= … |$          $ is the end of the body
//! 35=F|34= … |49=CLIENT1|52= … |41= …
//! ```
//! Shapes share the steps that they begin with, so a message is read once however many there are.
//! The bytes so far decide whether a value follows. So at most one alternative matches, and the
//! search never goes back.

use super::variable::{ByVariable, Variable};
use crate::fix::window::{END, LANES, Span, Window};
use wide::u8x16;

/// The index of no step and no shape.
pub(super) const NONE: u8 = u8::MAX;
const STEPS_MAX: usize = NONE as usize;

/// A part of a message's pattern.
#[derive(Clone, Copy)]
pub(super) enum Token {
    Byte(u8),
    /// Any one byte, which the shape checks.
    Digit,
    /// All bytes up to the next SOH.
    Value(Variable),
}

#[derive(Debug)]
pub(super) struct Patterns {
    /// The first is the root. The first step that was added after another one follows it here.
    steps: Vec<Step>,
}

#[derive(Clone, Copy, Debug)]
#[repr(C, align(32))] // Two in a cache line.
struct Step {
    literal: Literal,
    /// After the last step: the first shape with this pattern.
    shape: u8,
    /// The step to try if this one does not match.
    alternative: u8,
}

#[derive(Clone, Copy, Debug, PartialEq)]
struct Literal {
    bytes: [u8; LANES],
    /// One bit for each byte that may differ, the lowest for the first.
    ignored: u32,
    len: u8,
    /// The number of the variable that follows, [`THEN_LITERAL`] or [`THEN_END`].
    then: u8,
}

const THEN_LITERAL: u8 = u8::MAX - 1;
const THEN_END: u8 = u8::MAX;
const ALL_LANES: u32 = (1 << LANES) - 1;

impl Literal {
    #[inline(always)]
    fn matches(&self, bytes: u8x16) -> bool {
        bytes.simd_eq(u8x16::new(self.bytes)).to_bitmask() | self.ignored == ALL_LANES
    }
}

impl Patterns {
    pub(super) fn new() -> Self {
        Self { steps: Vec::with_capacity(STEPS_MAX) }
    }

    pub(super) fn clear(&mut self) {
        self.steps.clear();
    }

    /// The first shape with the pattern of the body in `window`. Notes where its values are.
    #[inline(always)]
    pub(super) fn find(
        &self,
        window: &Window,
        body_bytes: usize,
        spans: &mut ByVariable<Span>,
    ) -> Option<u8> {
        let (mut steps, mut at) = (self.steps.iter(), 0);
        loop {
            let mut step = steps.next()?;
            if !step.literal.matches(window.vector(at)?) {
                steps = self.alternative_at(step, window.vector(at)?)?.iter();
                step = steps.next()?;
            }
            let Step { literal, shape, .. } = step;
            at += usize::from(literal.len);
            if let Some(span) = spans.numbered(literal.then) {
                let len = window.value_len(at)?;
                *span = Span { start: at as u32, len: len as u32 };
                at += len;
            } else if literal.then == THEN_END {
                return (at == body_bytes + 1).then_some(*shape);
            }
        }
    }

    /// The steps from the first alternative that matches on.
    #[inline(always)]
    fn alternative_at(&self, step: &Step, bytes: u8x16) -> Option<&[Step]> {
        let mut index = step.alternative;
        loop {
            let steps = self.steps.get(usize::from(index)..)?;
            let step = steps.first()?;
            if step.literal.matches(bytes) {
                return Some(steps);
            }
            index = step.alternative;
        }
    }

    /// Adds the steps that the pattern lacks. Returns its last one. `None`: there is no room, and
    /// nothing more can be added until it is cleared.
    pub(super) fn add(&mut self, tokens: impl Iterator<Item = Token>) -> Option<u8> {
        const EMPTY: Literal =
            Literal { bytes: [0; LANES], ignored: ALL_LANES, len: 0, then: THEN_LITERAL };
        let (mut last, mut literal) = (None, EMPTY);
        for token in tokens.chain([Token::Byte(END)]) {
            if let Token::Value(variable) = token {
                literal.then = variable as u8;
                continue;
            }
            if literal.then != THEN_LITERAL || usize::from(literal.len) == LANES {
                last = Some(self.step_after(last, std::mem::replace(&mut literal, EMPTY))?);
            }
            if let Token::Byte(byte) = token {
                *literal.bytes.get_mut(usize::from(literal.len))? = byte;
                literal.ignored &= !(1 << literal.len);
            }
            literal.len += 1;
        }
        self.step_after(last, Literal { then: THEN_END, ..literal })
    }

    /// The first shape of the pattern that ends with this step.
    pub(super) fn shape_after(&mut self, last: u8) -> Option<&mut u8> {
        self.steps.get_mut(usize::from(last)).map(|step| &mut step.shape)
    }

    /// Finds or adds a step. A new one is the last alternative, so the oldest shapes stay fastest.
    fn step_after(&mut self, previous: Option<u8>, literal: Literal) -> Option<u8> {
        let mut index = previous.map_or(0, |previous| previous + 1);
        let mut sibling = None;
        while let Some(step) = self.steps.get(usize::from(index)) {
            if step.literal == literal {
                return Some(index);
            }
            (sibling, index) = (Some(index), step.alternative);
        }
        if self.steps.len() == STEPS_MAX {
            return None;
        }
        let new = self.steps.len() as u8;
        self.steps.push(Step { literal, shape: NONE, alternative: NONE });
        if let Some(sibling) = sibling {
            self.steps.get_mut(usize::from(sibling))?.alternative = new;
        }
        Some(new)
    }
}
