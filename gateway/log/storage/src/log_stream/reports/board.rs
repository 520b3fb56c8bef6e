//! The problems that consumers have reported to this host. They end when the reports do.

use super::{PROBLEMS_MAX, Report, ReportedProblem};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};
use sys::timeouts::with_slack;

/// A consumer repeats its problems every second.
const LIFETIME: Duration = Duration::from_secs(5);
/// Of all consumers together.
const TOTAL_MAX: usize = 2000;
const TEXT_CHARS_MAX: usize = 1000;

/// A problem, and who has it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConsumerProblem {
    pub consumer: String,
    pub problem: ReportedProblem,
}

struct Posting {
    expires: Instant,
    problems: Vec<ConsumerProblem>,
}

/// By instance.
#[derive(Default)]
pub(super) struct Board(BTreeMap<u64, Posting>);

impl Board {
    /// Replaces the consumer's earlier report.
    pub(super) fn post(&mut self, report: &Report, now: Instant) -> Result<(), String> {
        self.0.retain(|instance, posting| now < posting.expires && *instance != report.instance);
        if report.problems.is_empty() {
            return Ok(());
        }
        if report.problems.len() > PROBLEMS_MAX {
            return Err(format!("a report has at most {PROBLEMS_MAX} problems"));
        }
        if self.0.values().map(|posting| posting.problems.len()).sum::<usize>() >= TOTAL_MAX {
            return Err(format!("the venue lists {TOTAL_MAX} problems of consumers already"));
        }
        let listed = |problem: &ReportedProblem| ConsumerProblem {
            consumer: printable(&report.consumer),
            problem: ReportedProblem {
                kind: printable(&problem.kind),
                severity: printable(&problem.severity),
                subject: printable(&problem.subject),
                text: printable(&problem.text),
                remedy: printable(&problem.remedy),
            },
        };
        let problems = report.problems.iter().map(listed).collect();
        self.0.insert(report.instance, Posting { expires: now + with_slack(LIFETIME), problems });
        Ok(())
    }

    pub(super) fn problems(&self, now: Instant) -> Vec<ConsumerProblem> {
        let current = self.0.values().filter(|posting| now < posting.expires);
        current.flat_map(|posting| posting.problems.clone()).collect()
    }
}

/// The text reaches the operator's terminal, and a read-only key is enough to send it.
fn printable(text: &str) -> String {
    let mut characters = text.chars().map(|it| if it.is_control() { ' ' } else { it });
    let mut line = String::from_iter(characters.by_ref().take(TEXT_CHARS_MAX));
    line.extend(characters.next().map(|_| '…'));
    line
}

#[cfg(test)]
mod tests {
    use super::*;
    use problems::ProblemKind;

    fn report(instance: u64, texts: &[&str]) -> Report {
        let problems =
            texts.iter().map(|text| ReportedProblem::of(ProblemKind::StoreLags.of("", text)));
        Report { instance, problems: problems.collect(), ..Report::default() }
    }

    #[test]
    fn problems_last_until_the_next_report_or_a_silence() {
        let mut board = Board::default();
        let now = Instant::now();
        for report in [report(1, &["old"]), report(2, &["a\u{1b}[J"]), report(1, &["new"])] {
            board.post(&report, now).unwrap();
        }
        let texts = Vec::from_iter(board.problems(now).into_iter().map(|it| it.problem.text));
        assert_eq!(texts, ["new", "a [J"]);
        assert_eq!(board.problems(now + with_slack(LIFETIME)), []);
    }

    #[test]
    fn a_full_board_rejects_reports_until_others_have_expired() {
        let mut board = Board::default();
        let now = Instant::now();
        let is_accepted = |instance: &u64| board.post(&report(*instance, &[""; 100]), now).is_ok();
        assert_eq!((0..30).filter(is_accepted).count(), 20);
        board.post(&report(30, &[""]), now + with_slack(LIFETIME)).unwrap();
    }
}
