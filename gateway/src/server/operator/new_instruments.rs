//! `portcullis operate add-instruments`: lists the instruments that the configuration file has and
//! the running venue has not.
//!
//! Everything else in the file counts from the next start on. Both read the same file, so that
//! start finds these instruments as they are.

use crate::server::operator::{COMMAND_TIMEOUT, Names, Operator, POLL_INTERVAL};
use acceptors::command_ring::Ring;
use anyhow::{bail, ensure};
use codecs::command_slot::Slot;
use sbe_schemas::header::text;
use sbe_schemas::journal as j;
use sbe_schemas::types::CommandHead;
use serde_json::{Value, json};
use std::collections::HashSet;
use std::time::Instant;

/// The command.
pub(super) const ADD: &str = "add-instruments";

impl Operator {
    pub(super) fn add_instruments(&mut self, head: CommandHead) -> Value {
        match self.try_to_add(head) {
            Ok(symbols) => json!({"ok": true, "added": symbols}),
            Err(error) => json!({"ok": false, "error": format!("{error:#}")}),
        }
    }

    fn try_to_add(&mut self, head: CommandHead) -> anyhow::Result<Vec<String>> {
        let config = self.config.read_again()?;
        let wanted = config.reference_data()?;
        let new =
            self.shadow_engine.with(COMMAND_TIMEOUT, move |engine| wanted.new_instruments(engine));
        let new = new?.map_err(|refused| config.refused(&refused))?;
        // A start refuses a file whose instruments have another order than the log.
        let new_symbols: HashSet<&[u8]> = new.iter().map(|i| text(&i.symbol)).collect();
        let is_new = |symbol: &str| new_symbols.contains(symbol.as_bytes());
        let first = config.instrument.iter().position(|i| is_new(&i.symbol));
        let known_after = first
            .and_then(|first| config.instrument.iter().skip(first).find(|i| !is_new(&i.symbol)));
        if let Some(known) = known_after {
            bail!("{}: list new instruments at the end, after {}", config.file, known.symbol);
        }
        for define in &new {
            let define = j::InstrumentDefine { head, ..*define };
            ensure!(
                self.commands.offer(Slot::of(&define).bytes()),
                "the engine accepts no commands now; try again"
            );
        }
        self.commands.ring_bell();
        let symbols = new.iter().map(|i| String::from_utf8_lossy(text(&i.symbol)).into_owned());
        let symbols: Vec<String> = symbols.collect();
        let since = Instant::now();
        while since.elapsed() < COMMAND_TIMEOUT {
            let names = self.shadow_engine.with(COMMAND_TIMEOUT, Names::of)?;
            let known: HashSet<&String> = names.symbols.iter().collect();
            if symbols.iter().all(|symbol| known.contains(symbol)) {
                self.names = names;
                return Ok(symbols);
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        bail!("no answer from the engine. `show instruments` lists what there is")
    }
}
