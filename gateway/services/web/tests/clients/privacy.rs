//! What the programs show to those without a right: files to local users, and secrets in errors.

use crate::recorded::Recorded;
use crate::web::{Running, accounts_file, setup};
use std::fs::File;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use testkit::rig::{LOG_KEY, MIO, command, http, output};
use testkit::{Venue, built, free_address, program, wait_until};

/// Only digits, so that it can also be written as a number.
const MARK: &str = "9075186342";
/// A key or a password that is written rightly, without its location, and in wrong ways.
const SECRETS: [&str; 9] = [
    "= \"text:MARK\"",
    "= \"text:MARKMARKMARKMARK\"",
    "= \"MARKMARKMARKMARK\"",
    "= \"txt:MARKMARKMARKMARK\"",
    "= \"env:MARK\"",
    "= MARK",
    "= \"MARK",
    "= [\n\"MARK\",\nMARK\n]",
    "_x = \"MARK\"",
];
/// Nothing listens on port 1.
const ADDRESSES: [&str; 7] = [
    "postgres://records:MARK@127.0.0.1:1/venue",
    "host=127.0.0.1 port=1 user=records password=MARK",
    "Server=127.0.0.1;Password=MARK",
    "redis://:MARK@127.0.0.1:1",
    "records:MARK@127.0.0.1:1",
    "file:postgres://records:MARK@127.0.0.1:1",
    "s3://name:MARK@127.0.0.1:1",
];

/// The modes of everything in a directory, joined.
fn modes_in(path: &Path) -> u32 {
    let Ok(metadata) = path.metadata() else { return 0 };
    let entries = std::fs::read_dir(path).into_iter().flatten().flatten();
    let own = metadata.permissions().mode() & 0o777;
    entries.fold(own, |modes, entry| modes | modes_in(&entry.path()))
}

#[test]
fn copies_of_members_data_are_as_private_as_the_data_directory() {
    let recorded = Recorded::start(MIO, None);
    let venue = &recorded.venue;
    let run = |umask: &str, program: &Path, arguments: &str| {
        let mut shell = command("sh");
        shell.args(["-c", &format!("umask {umask}; exec \"$0\" {arguments}")]).arg(program);
        let result = output(shell.current_dir(venue.directory()));
        assert!(result.status.success(), "{}", String::from_utf8_lossy(&result.stderr));
    };
    let modes_of = |name: &str| modes_in(&venue.directory().join(name));
    let follow = format!("follow --once --from {} --key '{LOG_KEY}' --data", venue.log_stream());
    run("000", program(), &format!("{follow} backup"));
    assert_eq!(modes_of("backup"), 0o750);
    run("077", program(), &format!("{follow} strict"));
    assert_eq!(modes_of("strict"), 0o700);
    for name in ["records/data", "records/records.db"] {
        assert_eq!(modes_of(name) & 0o027, 0, "{name}");
    }
}

/// Runs programs in a venue's directory, and searches their output for [`MARK`].
struct Search {
    venue: Venue,
    failures: usize,
}

impl Search {
    fn write(&self, name: &str, text: &str) {
        std::fs::write(self.venue.directory().join(name), text.replace("MARK", MARK)).unwrap();
    }

    /// Runs a program until it ends, or until `status` returns what it shows to others.
    fn run(&mut self, program: &Path, words: &[&str], status: impl Fn() -> Option<String>) {
        let log = self.venue.directory().join("output");
        let file = File::create(&log).unwrap();
        let mut child = command(program);
        child.args(words.iter().map(|word| word.replace("MARK", MARK)));
        child.current_dir(self.venue.directory()).stdout(file.try_clone().unwrap()).stderr(file);
        let mut child = Running(child.spawn().unwrap());
        let mut shown = None;
        wait_until(&format!("{words:?} has a result"), || {
            shown = status();
            shown.is_some() || child.0.try_wait().unwrap().is_some()
        });
        self.failures += usize::from(child.0.try_wait().unwrap().is_some_and(|it| !it.success()));
        drop(child);
        let all = std::fs::read_to_string(log).unwrap() + &shown.unwrap_or_default();
        assert!(!all.contains(MARK) && !all.contains("Usage:"), "{words:?}: {all}");
    }

    fn run_to_end(&mut self, program: &Path, words: &str) {
        self.run(program, &Vec::from_iter(words.split(' ')), || None);
    }

    fn try_venue_files(&mut self) {
        let file = self.venue.config();
        let places = [
            "log_stream.key",
            "log_stream.read_keys",
            "log_stream.accepted_keys",
            "host.secrets_key",
        ];
        let mut files = Vec::new();
        for place in places {
            let path = self.venue.directory().join("wrong.toml");
            file.clone().set(place, "VALUE").write(&path);
            let text = std::fs::read_to_string(path).unwrap();
            files.extend(SECRETS.map(|it| text.replace(" = \"VALUE\"", it)));
        }
        let text = std::fs::read_to_string(self.venue.config_file()).unwrap();
        for key in ["password_hash", "password", "ed25519_key", "protocol = 'sbe'\nhmac_key"] {
            files
                .extend(SECRETS.map(|it| format!("{text}\n[[session]]\ncomp_id = 'A'\n{key}{it}")));
        }
        let path = self.venue.directory().join("wrong.toml");
        file.set("host.traces", "https://user:MARK@127.0.0.1:1").write(&path);
        files.push(std::fs::read_to_string(path).unwrap());
        for text in files {
            self.write("wrong.toml", &text);
            self.run_to_end(program(), "check wrong.toml");
        }
        for secret in SECRETS {
            self.write("wrong.toml", &format!("[[session]]\ncomp_id = 'A'\npassword{secret}"));
            self.run_to_end(program(), "operate --data data apply wrong.toml");
            self.run_to_end(program(), "doctor wrong.toml");
        }
    }

    fn try_options(&mut self, web: &Path) {
        self.write("key", LOG_KEY.strip_prefix("text:").unwrap());
        let accounts = accounts_file(&self.venue, "WEB1");
        let stream = self.venue.log_stream().to_owned();
        for key in ["text:MARK", "MARKMARKMARKMARK", "txt:MARKMARKMARKMARK", "env:MARK"] {
            self.run_to_end(program(), &format!("follow --data copy --from {stream} --key {key}"));
            self.run_to_end(
                program(),
                &format!("operate --data data set session CLIENT8 token={key}"),
            );
            self.run_to_end(web, &format!("--from {stream} --key {key}"));
            self.write(
                "WEB1.toml",
                "[venue]\nhosts = ['127.0.0.1:1']\nsession = 'A'\npassword = 'text:a'",
            );
            let options = format!("--key file:key --accounts {}", accounts.display());
            self.run_to_end(web, &format!("--from {stream} {options} --secrets-key {key}"));
        }
        self.run_to_end(program(), "sandbox --token MARK\n");
        for secret in &SECRETS[2..] {
            let file = format!("[venue]\nhosts = ['127.0.0.1:1']\nsession = 'A'\npassword{secret}");
            self.write("WEB1.toml", &file);
            self.run_to_end(web, &format!("--from {stream} --key file:key --accounts WEB1.toml"));
        }
        for database in ADDRESSES {
            let listen = free_address();
            let words = ["--from", &stream, "--key", LOG_KEY, "--listen", &listen];
            let log = self.venue.directory().join("output");
            let has_warned = || std::fs::read_to_string(&log).unwrap().contains("WARN");
            let status = || has_warned().then(String::new);
            self.run(web, &[&words[..], &["--records", database]].concat(), status);
        }
    }

    fn try_recorder_files(&mut self, recorder: &Path) {
        let stream = self.venue.log_stream().to_owned();
        for secret in SECRETS.into_iter().filter(|it| !it.contains("text:MARKMARK")) {
            let store = "[[store]]\nname = 'a'\nsqlite = 'a.db'";
            let file =
                format!("data = 'copy'\n{store}\n[venue]\nhosts = ['{stream}']\nkey{secret}");
            self.write("wrong.toml", &file);
            self.run_to_end(recorder, "run wrong.toml");
        }
        let stores = ["postgres", "redis", "sqlite"];
        for (kind, address) in stores.into_iter().flat_map(|it| ADDRESSES.map(|to| (it, to))) {
            let listen = free_address();
            let file = format!(
                "data = 'copy'\nlisten = '{listen}'\n[[store]]\nname = 'a'\n{kind} = '{address}'\n\
                 [venue]\nhosts = ['{stream}']\nkey = '{LOG_KEY}'"
            );
            self.write("wrong.toml", &file);
            let log = self.venue.directory().join("output");
            let status = || {
                let has_warned = std::fs::read_to_string(&log).unwrap().contains("WARN");
                http::try_get(&listen, "/status").ok().filter(|_| has_warned).map(|it| it.body)
            };
            self.run(recorder, &["run", "wrong.toml"], status);
        }
    }
}

#[test]
fn no_output_has_a_secret_however_it_was_written() {
    let mut search = Search { venue: setup(MIO).start(), failures: 0 };
    search.try_venue_files();
    search.try_options(&PathBuf::from(env!("CARGO_BIN_EXE_portcullis-web")));
    search.try_recorder_files(&built("records", "portcullis-records"));
    assert!(search.failures > 100, "{}", search.failures);
    let shown = ["status", "audit"].map(|query| search.venue.operate(query).to_string());
    assert!(!(shown.concat() + &search.venue.stderr()).contains(MARK));
}
