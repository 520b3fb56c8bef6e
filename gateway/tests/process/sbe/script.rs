//! The language of the scripts: who sends which message, and what must be the response.
//!
//! ```text
//! A logs on                             connects, negotiates version 1, establishes
//! A connects      A drops      kill     kill: kill -9 of the venue, and its restart
//! A comes back                          connects and establishes the version it has
//! A> NewOrder clOrdId=a side=Buy …      a message; requests get the next number unless msgSeqNum is given
//! A>> 2a00ffff                          bytes
//! A>| 0800e703                          bytes in a frame
//! A< ExecutionReportNew clOrdId=a orderId=$x   the next message: only what is named is compared
//! A< closed
//! wait 300                              waits 300 ms
//! ```
//! `I` is the script's own instrument, `S_A` the name of A's session; `$x` keeps a value, or gives
//! it back.

use crate::sbe::client::SbeClient;
use crate::sbe::schema::Schema;
use crate::sbe::wireshark::Frame;
use std::collections::BTreeMap;
use std::sync::RwLock;
use testkit::Venue;

pub struct Play<'a> {
    pub schema: &'a Schema,
    /// Shared, because scripts run at the same time, except for those that kill the venue.
    pub venue: &'a RwLock<Venue>,
    /// Prefix of the names of the script's sessions.
    pub prefix: String,
    pub instrument: u32,
    pub narrow: bool,
}

impl Play<'_> {
    /// # Errors
    /// The line that has failed, and the reason.
    pub fn run(&self, text: &str) -> Result<Vec<Frame>, String> {
        let mut clients: BTreeMap<String, SbeClient> = BTreeMap::new();
        let mut kept: BTreeMap<String, String> = BTreeMap::new();
        for (n, line) in text.lines().enumerate() {
            let line = line.split('#').next().unwrap_or_default().trim();
            if !line.is_empty() {
                self.line(line, &mut clients, &mut kept)
                    .map_err(|why| format!("line {}: {line}\n    {why}", n + 1))?;
            }
        }
        Ok(clients.into_values().flat_map(|client| client.frames).collect())
    }

    fn line(
        &self,
        line: &str,
        clients: &mut BTreeMap<String, SbeClient>,
        kept: &mut BTreeMap<String, String>,
    ) -> Result<(), String> {
        if line == "kill" {
            let mut venue = self.venue.write().expect("no play has panicked");
            venue.kill_9();
            venue.launch();
            return Ok(());
        }
        if let Some(ms) = line.strip_prefix("wait ") {
            std::thread::sleep(std::time::Duration::from_millis(ms.parse().expect("a number")));
            return Ok(());
        }
        let (name, rest) = line.split_at(1);
        let prefix = &self.prefix;
        let client = clients.entry(name.to_owned());
        let client =
            client.or_insert_with(|| SbeClient::new(format!("{prefix}{name}"), self.narrow));
        let address = self.venue.read().expect("no play has panicked").sbe_address().to_owned();
        if let Some(hex) = rest.strip_prefix(">> ").or(rest.strip_prefix(">| ")) {
            let bytes =
                (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16));
            let bytes = bytes.collect::<Result<Vec<u8>, _>>().expect("hexadecimal");
            return if rest.starts_with(">>") {
                client.send(&bytes)
            } else {
                client.send_framed(&bytes)
            };
        }
        if let Some(arguments) = rest.strip_prefix("> ") {
            let (message, pairs) = self.pairs(arguments, kept);
            return client.send_message(self.schema, &message, pairs);
        }
        match rest {
            " connects" => return client.connect(&address),
            " drops" => {
                client.disconnect();
                return Ok(());
            }
            " logs on" => return client.log_on(self.schema, &address),
            " comes back" => return client.come_back(self.schema, &address),
            "< closed" => return client.expect_closed(self.schema),
            _ => {}
        }
        let arguments = rest.strip_prefix("< ").ok_or("not a line of a script")?;
        let (kind, wanted) = self.pairs_raw(arguments);
        let message = client.receive(self.schema)?;
        if message.name != kind {
            return Err(format!("{} came: {:?}", message.name, message.fields));
        }
        for (field, value) in wanted {
            let found = message.fields.get(&field).ok_or(format!("{kind} has no {field}"))?;
            match value.strip_prefix('$') {
                Some(name) if !kept.contains_key(name) => {
                    kept.insert(name.to_owned(), found.clone());
                }
                name => {
                    let value = name.map_or(value.clone(), |name| kept[name].clone());
                    let value = if value == "I" { self.instrument.to_string() } else { value };
                    if *found != value {
                        return Err(format!("{field} is {found}: {:?}", message.fields));
                    }
                }
            }
        }
        Ok(())
    }

    fn pairs_raw(&self, command_line: &str) -> (String, Vec<(String, String)>) {
        let mut command_line = command_line.split_whitespace();
        let message = command_line.next().unwrap_or_default().to_owned();
        let pair = |word: &str| {
            let (name, value) = word.split_once('=').unwrap_or_else(|| panic!("{word}"));
            (name.to_owned(), value.to_owned())
        };
        (message, command_line.map(pair).collect())
    }

    fn pairs(
        &self,
        command_line: &str,
        kept: &BTreeMap<String, String>,
    ) -> (String, Vec<(String, String)>) {
        let (message, mut pairs) = self.pairs_raw(command_line);
        for (_, value) in &mut pairs {
            if let Some(name) = value.strip_prefix('$') {
                *value = kept[name].clone();
            } else if value == "I" {
                *value = self.instrument.to_string();
            } else if value == "S_A" {
                *value = format!("{}A", self.prefix);
            } else if value.contains(":I") {
                *value = value.replace(":I", &format!(":{}", self.instrument));
            }
        }
        (message, pairs)
    }
}
