//! The constant bytes of a connection's shapes, as a tree of steps. Each step is one vector compare.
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
    /// The first is the root.
    steps: Vec<Step>,
}

#[derive(Clone, Copy, Debug)]
struct Step {
    literal: Literal,
    /// The following step; after the last one, the first shape with this pattern.
    next: u8,
    /// The step to try if this one does not match.
    alternative: u8,
}

#[derive(Clone, Copy, Debug, PartialEq)]
struct Literal {
    bytes: [u8; LANES],
    /// One bit for each byte that may differ, the lowest for the first.
    ignored: u16,
    len: u8,
    then: Then,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Then {
    Literal,
    Value(Variable),
    End,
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
        *spans = ByVariable::default();
        let (steps, mut index, mut at) = (self.steps.as_slice(), 0, 0);
        loop {
            let Step { literal, next, alternative } = steps.get(usize::from(index))?;
            let equal = window.vector(at)?.simd_eq(u8x16::new(literal.bytes)).to_bitmask();
            if equal as u16 | literal.ignored != u16::MAX {
                index = *alternative;
                continue;
            }
            (index, at) = (*next, at + usize::from(literal.len));
            match literal.then {
                Then::Value(variable) => {
                    let end = window.value_end(at)?;
                    spans.set(variable, Span { start: at as u16, end: end as u16 });
                    at = end;
                }
                Then::Literal => {}
                Then::End => return (at == body_bytes + 1).then_some(index),
            }
        }
    }

    /// Adds the steps that the pattern lacks. Returns its last one; `None`: there is no room.
    pub(super) fn add(&mut self, tokens: impl Iterator<Item = Token>) -> Option<u8> {
        const EMPTY: Literal =
            Literal { bytes: [0; LANES], ignored: u16::MAX, len: 0, then: Then::Literal };
        let (mut last, mut literal) = (None, EMPTY);
        for token in tokens.chain([Token::Byte(END)]) {
            if let Token::Value(variable) = token {
                literal.then = Then::Value(variable);
                continue;
            }
            if literal.then != Then::Literal || usize::from(literal.len) == LANES {
                last = Some(self.step_after(last, std::mem::replace(&mut literal, EMPTY))?);
            }
            if let Token::Byte(byte) = token {
                *literal.bytes.get_mut(usize::from(literal.len))? = byte;
                literal.ignored &= !(1 << literal.len);
            }
            literal.len += 1;
        }
        self.step_after(last, Literal { then: Then::End, ..literal })
    }

    /// The first shape of the pattern that ends with this step.
    pub(super) fn shape_after(&mut self, last: u8) -> Option<&mut u8> {
        self.steps.get_mut(usize::from(last)).map(|step| &mut step.next)
    }

    /// Finds or adds a step. A new one is the last alternative, so the oldest shapes stay fastest.
    fn step_after(&mut self, previous: Option<u8>, literal: Literal) -> Option<u8> {
        let mut index = match previous {
            Some(previous) => self.steps.get(usize::from(previous))?.next,
            None => 0,
        };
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
        self.steps.push(Step { literal, next: NONE, alternative: NONE });
        match (sibling, previous) {
            (Some(sibling), _) => self.steps.get_mut(usize::from(sibling))?.alternative = new,
            (None, Some(previous)) => self.steps.get_mut(usize::from(previous))?.next = new,
            (None, None) => {}
        }
        Some(new)
    }
}
