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
//!
//! The search never passes the end of the body. The window has [`END`] twice after it, no value
//! includes that byte, a pattern has it only as its last, and SOH follows each [`Token::Digit`].

use super::variable::Variable;
use crate::fix::vectors::LANES;
use crate::fix::window::{END, Window, within_room};
use engine::collections::prefetch::prefetch_all;
use wide::u8x16;

/// The index of no step and no shape.
pub(super) const NONE: u8 = u8::MAX;

/// A part of a message's pattern.
#[derive(Clone, Copy)]
pub(super) enum Token {
    Byte(u8),
    /// Any one byte, which the shape checks.
    Digit,
    /// All bytes up to the next SOH, which is the next token.
    Value(Variable),
}

#[derive(Debug)]
pub(super) struct Patterns {
    /// The first is the root. Every `u8` is an index, and the step at [`NONE`] stays unused.
    steps: [Step; 256],
    len: u8,
}

/// Up to 16 constant bytes, and what follows them.
#[derive(Clone, Copy, Debug)]
#[repr(C, align(32))] // Two in a cache line.
struct Step {
    bytes: u8x16,
    /// One bit for each byte that may differ, the lowest for the first.
    ignored: u32,
    len: u8,
    then: Variable,
    /// The step to try if this one does not match, or [`NO_ALTERNATIVE`].
    alternative: u16,
    /// The step to try if this one matches.
    next: u8,
    /// In the last step of a pattern: its first shape.
    shape: u8,
}

/// Beyond all steps, so that the bounds check ends the search.
const NO_ALTERNATIVE: u16 = u16::MAX;
const PREFETCHED_STEPS: usize = 32;
const ALL_LANES: u32 = (1 << LANES) - 1;

impl Step {
    const EMPTY: Self = Self {
        bytes: u8x16::new([0; _]),
        ignored: ALL_LANES,
        len: 0,
        then: Variable::Nothing,
        alternative: NO_ALTERNATIVE,
        next: NONE,
        shape: NONE,
    };
    /// A step that matches nothing, because of the bits beyond the lanes.
    const UNUSED: Self = Self { ignored: u32::MAX, ..Self::EMPTY };

    #[inline(always)]
    fn matches(&self, bytes: u8x16) -> bool {
        bytes.simd_eq(self.bytes).to_bitmask() | self.ignored == ALL_LANES
    }

    fn is_like(&self, other: &Self) -> bool {
        (self.bytes, self.ignored, self.len, self.then)
            == (other.bytes, other.ignored, other.len, other.then)
    }
}

#[expect(clippy::indexing_slicing, reason = "there is a step for each `u8`")]
impl Patterns {
    pub(super) const EMPTY: Self = Self { steps: [Step::UNUSED; _], len: 0 };

    /// Prefetches the oldest steps, which are enough for an order, a cancel and a replace.
    pub(super) fn prefetch(&self) {
        prefetch_all(&self.steps[..PREFETCHED_STEPS]);
    }

    pub(super) fn clear(&mut self) {
        self.steps[0] = Step::UNUSED;
        self.len = 0;
    }

    /// The first shape with the pattern of the body in `window`, or [`NONE`]. After each step,
    /// `read` gets the offset of what follows, and returns that of its end. It ends the search with
    /// `None`, as it must at [`Variable::End`].
    #[inline(always)]
    pub(super) fn find(
        &self,
        window: &Window,
        mut read: impl FnMut(Variable, usize) -> Option<usize>,
    ) -> u8 {
        let mut step = &self.steps[0];
        let mut offset = 0;
        loop {
            offset = within_room(offset);
            if step.matches(window.lanes(offset)) {
                offset += usize::from(step.len);
                let Some(end) = read(step.then, offset) else { return step.shape };
                step = &self.steps[usize::from(step.next)];
                offset = end;
            } else if let Some(alternative) = self.steps.get(usize::from(step.alternative)) {
                step = alternative;
            } else {
                return NONE;
            }
        }
    }

    /// Adds the steps that the pattern lacks. Returns its last one. `None`: there is no room, and
    /// nothing more can be added until it is cleared.
    pub(super) fn add(&mut self, tokens: impl Iterator<Item = Token>) -> Option<u8> {
        let mut last = None;
        let mut step = Step::EMPTY;
        for token in tokens.chain([Token::Byte(END)]) {
            if let Token::Value(variable) = token {
                step.then = variable;
                continue;
            }
            if step.then != Variable::Nothing || usize::from(step.len) == LANES {
                last = Some(self.step_after(last, std::mem::replace(&mut step, Step::EMPTY))?);
            }
            if let Token::Byte(byte) = token {
                *step.bytes.as_mut_array().get_mut(usize::from(step.len))? = byte;
                step.ignored &= !(1 << step.len);
            }
            step.len += 1;
        }
        self.step_after(last, Step { then: Variable::End, ..step })
    }

    /// The first shape of the pattern that ends with this step.
    pub(super) fn shape_after(&mut self, last: u8) -> &mut u8 {
        &mut self.steps[usize::from(last)].shape
    }

    /// Finds or adds a step. A new one is the last alternative, so the oldest shapes stay fastest.
    fn step_after(&mut self, previous: Option<u8>, wanted: Step) -> Option<u8> {
        let root = if self.len == 0 { NONE } else { 0 };
        let mut index = previous.map_or(root, |previous| self.steps[usize::from(previous)].next);
        let mut sibling = None;
        while index != NONE {
            let step = &self.steps[usize::from(index)];
            if step.is_like(&wanted) {
                return Some(index);
            }
            sibling = Some(index);
            index = step.alternative.try_into().unwrap_or(NONE);
        }
        let new = self.len;
        self.len = new.checked_add(1)?;
        self.steps[usize::from(new)] = wanted;
        match (sibling, previous) {
            (Some(sibling), _) => self.steps[usize::from(sibling)].alternative = new.into(),
            (None, Some(previous)) => self.steps[usize::from(previous)].next = new,
            (None, None) => {}
        }
        Some(new)
    }
}
