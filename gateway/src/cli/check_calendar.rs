//! `portcullis check --calendar`: the coming changes of phase, and whether they are the venue's.
//!
//! Commands can set the schedule and the holidays, which only a running venue can tell.

use admin::request::{Operation, Request};
use admin::{Caller, Fields, Key, Kind, Query};
use config::planning::store::set_setting;
use config::{Change, Config, ConfigError};
use serde_json::json;
use sys::threads::clock::utc_now_ns;

/// Days that it covers.
const DAYS: u64 = 14;

pub(super) struct Calendar {
    pub(super) changes: Vec<Change>,
    /// Says how it relates to the schedule in force; `None`: it is the file's, and no other is.
    pub(super) note: Option<&'static str>,
    /// The file has no schedule, and the venue's cannot be read.
    is_unknown: bool,
}

impl Calendar {
    pub(super) fn of(file: &Config) -> Result<Self, ConfigError> {
        let now = utc_now_ns();
        let changes = file.phase_changes(now, DAYS)?;
        let of_file = |changes, note| Self { changes, note, is_unknown: false };
        if !file.host.data.join("journal").exists() {
            let note = "the file has no [[schedule]], and host.data has no log. If commands have \
                        set a schedule, name the venue's directory with --data";
            return Ok(of_file(changes, file.schedule.is_empty().then_some(note)));
        }
        let Some(running) = settings_in_force(file) else {
            let note = "the venue does not answer, so a schedule or holidays that commands have set \
                        are not shown; start it, and run this command again";
            return Ok(Self { changes, note: Some(note), is_unknown: file.schedule.is_empty() });
        };
        let in_force = running.phase_changes(now, DAYS)?;
        Ok(if in_force == changes {
            of_file(changes, None)
        } else if file.schedule.is_empty() {
            let note = "the file has no [[schedule]]; this is that of the running venue";
            Self { changes: in_force, note: Some(note), is_unknown: false }
        } else {
            let note = "this is the file's calendar, and the running venue has another; \
                        `portcullis operate drift` shows why";
            of_file(changes, Some(note))
        })
    }

    pub(super) fn print(&self) {
        if let Some(note) = self.note {
            eprintln!("portcullis: {note}");
        }
        for Change { time, local, phase, instrument } in &self.changes {
            let phase = json!(phase);
            let phase = phase.as_str().unwrap_or("");
            let of = instrument.as_deref().unwrap_or("all");
            println!("{local:<26}  {time}  {phase:<18}  {of}");
        }
        if self.is_unknown {
            println!("the file has no schedule, and that of the venue is unknown");
        } else if self.changes.is_empty() {
            println!("no [[schedule]] acts in the next two weeks");
        }
    }
}

/// The file with the schedule and the holidays of the venue that runs in its data directory.
fn settings_in_force(file: &Config) -> Option<Config> {
    let mut settings = file.clone();
    for kind in [Kind::Venue, Kind::Schedule] {
        let key = Key::new(kind, "");
        let query = Operation::Query(Query::Get(key.clone()));
        let request = Request::new(None, Caller::Local("check".into()), query);
        let response = admin::client::send_local(&file.host.data, &request);
        let fields: &Fields = response["data"].as_object()?;
        // The venue may be of a release with other keys.
        set_setting(&mut settings, &key, &kind.normalize(fields).ok()?);
    }
    Some(settings)
}
