//! The result of a case, as text and as JUnit XML.

use std::fmt::Write;
use std::time::Duration;

/// Messages that the text of a failed case has, unless all are requested.
const MESSAGES_SHOWN_MAX: usize = 100;

pub(super) enum Outcome {
    Passed,
    /// With the step and the cause.
    Failed(String),
    /// With what the client needs for it.
    NotRun(String),
}

pub(super) struct Verdict {
    pub(super) case: String,
    pub(super) duration: Duration,
    pub(super) outcome: Outcome,
    /// What its failure means.
    pub(super) meaning: Option<String>,
    pub(super) messages: Vec<String>,
    /// The end of the client's standard error.
    pub(super) client_errors: Vec<String>,
}

impl Verdict {
    pub(super) fn not_run(case: String, reason: String) -> Self {
        Self {
            case,
            duration: Duration::ZERO,
            outcome: Outcome::NotRun(reason),
            meaning: None,
            messages: Vec::new(),
            client_errors: Vec::new(),
        }
    }

    /// A failed case always has its last messages.
    pub(super) fn text(&self, with_messages: bool) -> String {
        let mut text = match &self.outcome {
            Outcome::Passed => format!("PASS {}\n", self.case),
            Outcome::Failed(failure) => format!("FAIL {}: {failure}\n", self.case),
            Outcome::NotRun(reason) => format!("NOT RUN {}: {reason}\n", self.case),
        };
        let has_failed = matches!(self.outcome, Outcome::Failed(_));
        text.extend(self.meaning.iter().map(|meaning| format!("  {meaning}\n")));
        if with_messages || has_failed {
            let shown_max = if with_messages { usize::MAX } else { MESSAGES_SHOWN_MAX };
            let omitted = self.messages.len().saturating_sub(shown_max);
            if omitted > 0 {
                text += &format!("    ({omitted} earlier messages; --messages shows them)\n");
            }
            text.extend(self.messages[omitted..].iter().map(|message| format!("    {message}\n")));
        }
        if has_failed {
            text.extend(self.client_errors.iter().map(|line| format!("    stderr {line}\n")));
        }
        text
    }
}

/// Numbers of cases.
#[derive(Default)]
pub(super) struct Totals {
    pub(super) passed: usize,
    pub(super) failed: usize,
    pub(super) not_run: usize,
}

impl Totals {
    pub(super) fn of(verdicts: &[Verdict]) -> Self {
        let mut totals = Self::default();
        for verdict in verdicts {
            match verdict.outcome {
                Outcome::Passed => totals.passed += 1,
                Outcome::Failed(_) => totals.failed += 1,
                Outcome::NotRun(_) => totals.not_run += 1,
            }
        }
        totals
    }
}

pub(super) fn junit(suite: &str, verdicts: &[Verdict]) -> String {
    let Totals { failed, not_run, .. } = Totals::of(verdicts);
    let mut xml = format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites>\n  <testsuite name=\"{suite}\" \
         tests=\"{}\" failures=\"{failed}\" errors=\"0\" skipped=\"{not_run}\">\n",
        verdicts.len()
    );
    for verdict in verdicts {
        let name = escape(&verdict.case);
        let seconds = verdict.duration.as_secs_f64();
        let meaning = escape(verdict.meaning.as_deref().unwrap_or_default());
        let outcome = match &verdict.outcome {
            Outcome::Passed => String::new(),
            Outcome::Failed(failure) => {
                format!("      <failure message=\"{}\">{meaning}</failure>\n", escape(failure))
            }
            Outcome::NotRun(reason) => format!("      <skipped message=\"{}\"/>\n", escape(reason)),
        };
        let _ = writeln!(
            xml,
            "    <testcase classname=\"{suite}\" name=\"{name}\" time=\"{seconds:.3}\">\n{outcome}      \
             <system-out>{}</system-out>\n      <system-err>{}</system-err>\n    </testcase>",
            escape(&verdict.messages.join("\n")),
            escape(&verdict.client_errors.join("\n")),
        );
    }
    xml + "  </testsuite>\n</testsuites>\n"
}

fn escape(text: &str) -> String {
    let escaped = |c: char| match c {
        '<' | '>' | '&' | '"' => format!("&#{};", u32::from(c)),
        '\n' | '\t' => c.to_string(),
        // XML 1.0 cannot contain these in any form.
        '\0'..' ' | '\u{fffe}' | '\u{ffff}' => c.escape_default().to_string(),
        _ => c.to_string(),
    };
    text.chars().map(escaped).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clients_text_stays_text_in_the_xml() {
        let text = "\"/><x>&]]>";
        let verdict = Verdict {
            case: text.into(),
            duration: Duration::ZERO,
            outcome: Outcome::Failed(text.into()),
            meaning: Some(text.into()),
            messages: vec![text.into()],
            client_errors: vec!["\u{1b}[31m".into()],
        };
        let xml = junit("suite", &[verdict]);
        let document = roxmltree::Document::parse(&xml).unwrap();
        let node = |name| document.descendants().find(|node| node.has_tag_name(name)).unwrap();
        assert_eq!(node("testcase").attribute("name"), Some(text));
        assert_eq!(node("failure").attribute("message"), Some(text));
        assert_eq!(node("system-out").text(), Some(text));
        assert_eq!(node("system-err").text(), Some("\\u{1b}[31m"));
    }
}
