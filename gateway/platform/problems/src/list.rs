//! The list itself, without a clock or a log.

use crate::{Problem, ProblemKind};
use std::collections::BTreeMap;
use std::time::Instant;

/// Further subjects of a kind share one entry, so that responses and scrapes stay small.
const SUBJECTS_MAX: usize = 64;

struct Raised {
    text: String,
    until: Option<Instant>,
}

pub(crate) struct List {
    /// By kind and subject.
    raised: BTreeMap<ProblemKind, BTreeMap<String, Raised>>,
    pub(crate) observed: Vec<Problem>,
}

impl List {
    pub(crate) const fn new() -> Self {
        Self { raised: BTreeMap::new(), observed: Vec::new() }
    }

    /// Returns whether it is new, or has another text.
    pub(crate) fn raise(&mut self, problem: Problem, until: Option<Instant>) -> bool {
        let raised = Raised { text: problem.text.clone(), until };
        let before = self.raised.entry(problem.kind).or_default().insert(problem.subject, raised);
        before.is_none_or(|before| before.text != problem.text)
    }

    pub(crate) fn clear(&mut self, kind: ProblemKind, subject: String) {
        self.raised.entry(kind).or_default().remove(&subject);
    }

    pub(crate) fn current(&mut self, now: Instant) -> Vec<Problem> {
        let mut all = self.observed.clone();
        for (kind, subjects) in &mut self.raised {
            subjects.retain(|_, raised| raised.until.is_none_or(|until| now < until));
            all.extend(subjects.iter().map(|(subject, raised)| kind.of(subject, &raised.text)));
        }
        all.sort_by_cached_key(|problem| {
            (problem.kind.severity(), problem.kind, problem.subject.clone())
        });
        all.dedup_by(|later, first| later.kind == first.kind && later.subject == first.subject);

        let mut listed = Vec::new();
        for of_kind in all.chunk_by(|first, second| first.kind == second.kind) {
            listed.extend(of_kind.iter().take(SUBJECTS_MAX).cloned());
            if let Some(more @ [first, ..]) = of_kind.get(SUBJECTS_MAX..) {
                listed.push(
                    first.kind.of("and more", format_args!("{} more of this kind", more.len())),
                );
            }
        }
        listed
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::RECENT;

    #[test]
    fn a_raised_problem_stays_until_it_is_cleared_or_its_time_is_over() {
        let now = Instant::now();
        let mut list = List::new();
        for kind in ProblemKind::ALL {
            let [lasting, brief] = ["a", "b"].map(|subject| kind.of(subject, "text"));
            assert!(list.raise(lasting.clone(), None));
            assert!(!list.raise(lasting.clone(), None));
            list.raise(brief.clone(), Some(now + RECENT));
            assert_eq!(list.current(now), [lasting.clone(), brief]);
            assert_eq!(list.current(now + RECENT), [lasting]);
            list.clear(*kind, "a".into());
            assert_eq!(list.current(now), []);
        }
    }

    #[test]
    fn the_urgent_come_first_and_many_of_a_kind_are_counted() {
        let mut list = List::new();
        list.observed.extend((0..100).map(|number| ProblemKind::ALL[0].of(number, "")));
        list.observed.extend([ProblemKind::ALL[1].of("", ""), ProblemKind::ALL[1].of("", "")]);
        let current = list.current(Instant::now());
        assert_eq!(current[0].kind.severity(), crate::Severity::Page);
        assert_eq!(current[SUBJECTS_MAX + 1].text, "36 more of this kind");
    }
}
