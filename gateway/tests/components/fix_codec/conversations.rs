//! Random, well-formed requests that combine all order attributes, lists, quotes and filters.

use super::every_tag::stream;
use crate::fuzz::properties::Draw;
use crate::fuzz::properties::venue::survives_snapshots;
use crate::fuzz::properties::versions::converse;
use codecs::fix::versions::FixVersion;
use std::collections::BTreeSet;
use testkit::fix::field;

/// Alternatives are separated by spaces. `-` is nothing, `$` a price and `#` a quantity.
const TYPES: &str = "40=2|44=$|38=#| 40=2|44=$|38=#| 40=2|44=$|38=#| 40=2|44=$|38=#| 40=1|38=#| \
    40=1|152=#0| 40=3|99=$|38=#| 40=4|99=$|44=$|38=#| 40=3|211=#|38=#| 40=3|211=#00|836=1|38=#|";
const TIMES: &str = "- - - - 59=0| 59=1| 59=3| 59=4| 59=7| 59=6|432=2026011#|";
const OTHERS: &str =
    "- - - - - 18=6| 18=1| 18=G| 111=1| 111=0| 110=1| 5018=Y| 5019=#| 77=C|526=s#|";
const QUERIES: &str = "K|66=l#|60=T| M|66=l#| AF|584=m|585=7|54=1| AD|568=t#|569=1|263=1|54=2| \
    AD|568=t#|569=0|263=2| q|11=@|60=T|530=7|54=1| S|117=@|55=ACME|132=$|133=$|134=#|135=#| \
    i|117=@|296=1|302=s|304=2|295=2|299=a|55=ACME|132=$|134=#|299=b|55=ACME|133=$|135=#| \
    Z|117=z|298=4| x|320=x|559=4| AN|710=p|724=0|1=CLIENT1|581=1|715=20260102|60=T|55=ACME|";

struct Client {
    draw: Draw,
    /// Side and type of each order; the index is its ClOrdID.
    orders: Vec<(&'static str, &'static str)>,
}

impl Client {
    fn pick(&mut self, alternatives: &'static str) -> &'static str {
        let all: Vec<_> = alternatives.split(' ').collect();
        all[self.draw.below(all.len())].trim_matches('-')
    }

    fn order(&mut self, like: Option<usize>, more: &str) -> String {
        let (mut side, mut kind) = (self.pick("1 1 2 5"), self.pick(TYPES));
        if let Some(at) = like {
            side = self.orders[at].0;
            if self.draw.below(5) != 0 {
                kind = self.orders[at].1;
            }
        }
        let (name, time, other) = (self.orders.len(), self.pick(TIMES), self.pick(OTHERS));
        self.orders.push((side, kind));
        format!("11={name}|{more}55=ACME|54={side}|60=T|{kind}{time}{other}")
    }

    fn request(&mut self) -> String {
        let recent = self.orders.len().checked_sub(1 + self.draw.below(6));
        let text = match (self.draw.below(10), recent) {
            (0..=2, Some(at)) => format!("G|41={at}|{}", self.order(recent, "")),
            (3, Some(at)) => format!(
                "{}={at}|55=ACME|54={}|",
                self.pick("F|11=@|60=T|41 H|11"),
                self.orders[at].0
            ),
            (4, _) => self.pick(QUERIES).into(),
            (5 | 6, _) => format!(
                "E|66=l#|394=3|{}68=2|73=2|{}{}",
                self.pick("- 1385=1| 1385=2|"),
                self.order(None, "67=1|"),
                self.order(None, "67=2|")
            ),
            _ => format!("D|{}", self.order(None, "")),
        };
        let fill = |c| match c {
            '$' => (8 + self.draw.below(5)).to_string(),
            '#' => (1 + self.draw.below(5)).to_string(),
            '@' => self.draw.roll().to_string(),
            c => c.into(),
        };
        text.chars().map(fill).collect()
    }
}

#[test]
fn none_gets_a_session_reject_and_snapshots_change_no_response() {
    let mut exec_types = BTreeSet::new();
    for seed in
        0..std::env::var("FUZZ_CASES").map_or(testkit::tier::cases(40), |n| n.parse().unwrap())
    {
        println!("seed {seed}");
        let mut client = Client { draw: Draw(seed), orders: Vec::new() };
        let requests: Vec<_> = (0..300).map(|_| client.request()).collect();
        survives_snapshots(&stream(FixVersion::Fix44, requests.iter().cloned()));
        let version = FixVersion::ALL[seed as usize % 3];
        for response in converse(version, &stream(version, requests.into_iter())).responses {
            assert!(!matches!(field(&response, "35"), Some("3" | "j")), "{response}");
            exec_types.extend(field(&response, "150").map(String::from));
        }
    }
    assert!(
        "0 1 2 4 5 8 D F I L".split(' ').all(|kind| exec_types.contains(kind)),
        "{exec_types:?}"
    );
}
