//! Checks the layer rules of docs/ARCHITECTURE.md that the compiler does not: what each program
//! links, which crates may do I/O, and the order of folders within a crate.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Sources of the `portcullis` program under `gateway/`. The first two may call the kernel.
pub const GATEWAY_SOURCES: [&str; 14] = [
    "gateway/platform/sys/src",
    "gateway/platform/net/src",
    "gateway/platform/app/src",
    "gateway/platform/problems/src",
    "gateway/control/admin/src",
    "gateway/protocols/codecs/src",
    "gateway/log/storage/src",
    "gateway/log/cluster/src",
    "gateway/protocols/feed/src",
    "gateway/protocols/acceptors/src",
    "gateway/control/config/src",
    "gateway/control/service/src",
    "gateway/sandbox/replay/src",
    "gateway/src",
];

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the workspace").to_owned()
}

fn sources(folder: &str) -> Vec<(String, String)> {
    let mut found = Vec::new();
    let mut folders = vec![root().join(folder)];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(&folder).expect("a folder of the tree") {
            let path = entry.expect("an entry").path();
            if path.is_dir() {
                folders.push(path);
            } else if path.extension().is_some_and(|e| e == "rs") {
                let name = path.strip_prefix(root()).expect("inside").display().to_string();
                found.push((name, fs::read_to_string(&path).expect("text")));
            }
        }
    }
    assert!(!found.is_empty(), "{folder} has sources");
    found
}

/// Lines of code before the tests of the file, without comments.
fn code(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let before_tests = text.split("\n#[cfg(test)]").next().unwrap_or("");
    let before_tests = before_tests.split("\n#[cfg(all(test,").next().unwrap_or("");
    let lines = before_tests.lines().enumerate();
    lines.filter(|(_, line)| !line.trim_start().starts_with("//")).map(|(n, line)| (n + 1, line))
}

fn must_not_say(folder: &str, but_for: &[&str], words: &[&str]) {
    for (name, text) in sources(folder) {
        if but_for.iter().any(|allowed| name.contains(allowed)) {
            continue;
        }
        for (n, line) in code(&text) {
            for word in words {
                assert!(!line.contains(word), "{name}:{n} says `{word}`: {line}");
            }
        }
    }
}

#[test]
fn only_sys_and_net_may_use_unsafe() {
    let others = [
        "sbe-schemas/src",
        "engine/src",
        "marketdata/src",
        "gateway/services/web/src",
        "gateway/services/records/src",
        "gateway/sandbox/driver/src",
        "perf/src",
        "perf/micro/src",
    ];
    for folder in GATEWAY_SOURCES[2..].iter().chain(&others) {
        let roots = ["lib.rs", "main.rs"].map(|file| root().join(folder).join(file));
        for path in roots.iter().filter(|path| path.exists()) {
            let text = fs::read_to_string(path).expect("text");
            assert!(text.contains("#![forbid(unsafe_code)]"), "{}", path.display());
        }
    }
}

#[test]
fn protocol_and_matching_code_does_no_io() {
    let words =
        ["std::net", "std::fs", "std::thread", "std::time", "SystemTime", "Instant", "std::env"];
    let sans_io = [
        "sbe-schemas/src",
        "engine/src",
        "marketdata/src",
        "gateway/protocols/codecs/src/fix",
        "gateway/protocols/codecs/src/sbe",
    ];
    for folder in sans_io {
        must_not_say(folder, &[], &words);
    }
    let floats = [": f64", ": f32", "as f64", "as f32", "HashMap"];
    for folder in [
        "engine/src",
        "marketdata/src",
        "gateway/protocols/codecs/src/fix",
        "gateway/protocols/codecs/src/sbe",
    ] {
        must_not_say(folder, &[], &floats);
    }
}

#[test]
fn the_codecs_know_no_socket_and_no_number_of_their_own() {
    let words = ["next_in", "next_out", ".unwrap()", "Vec::new", "String::new"];
    must_not_say("gateway/protocols/codecs/src/fix", &[], &words);
    must_not_say("gateway/protocols/codecs/src/sbe", &[], &words);
}

/// Market data over FIX gets its time and its packets from `server/startup/` and uses no part
/// of the order path but the rules for sequence numbers.
#[test]
fn market_data_over_fix_is_given_what_it_knows() {
    let arguments = [
        "std::thread",
        "Instant",
        "threads::clock",
        ".unwrap()",
        "crate::order_entry",
        "crate::command_ring",
        "f64",
    ];
    must_not_say("gateway/protocols/acceptors/src/fix_market_data", &[], &arguments);
    for (name, text) in sources("gateway/protocols/acceptors/src/fix_market_data") {
        for (n, line) in code(&text).filter(|(_, line)| line.contains("engine::")) {
            assert!(line.starts_with("use engine::rules::session::fix::sequence::"), "{name}:{n}");
        }
    }
    // The statistics of the day, and what the tap has dropped, come from the feed history.
    must_not_say(
        "gateway/protocols/acceptors/src/fix_market_data",
        &["statistics.rs", "gaps.rs"],
        &["storage::"],
    );
}

/// It is a state machine: its driver has the threads, the clocks and the files.
#[test]
fn the_admin_service_neither_blocks_nor_reads_a_clock() {
    let words = [
        "thread::",
        "Instant",
        "clock::",
        "sys::",
        "Mutex",
        "RwLock",
        "OnceLock",
        "atomic",
        "mpsc",
        "client::call",
        "secrets::random_id",
        "HashMap",
    ];
    must_not_say("gateway/control/service/src", &["operator/show.rs"], &words);
}

#[test]
fn files_and_sockets_are_opened_in_sys_and_net() {
    let words =
        ["std::fs", "File::open", "TcpListener", "TcpStream::connect", "UdpSocket", "Socket::new"];
    for folder in &GATEWAY_SOURCES[2..] {
        must_not_say(
            folder,
            &["app/src/http/", "cli/doctor/facts.rs", "placement/plan_tests.rs"],
            &words,
        );
    }
}

#[test]
fn threads_start_and_time_is_read_in_sys_and_net() {
    for folder in &GATEWAY_SOURCES[2..] {
        must_not_say(folder, &["cli/listen"], &["std::thread::spawn", "thread::Builder"]);
        must_not_say(folder, &[], &["SystemTime", "utc_now_ns() -"]);
    }
}

/// These look for the vDSO at an address that valgrind has unmapped.
#[test]
fn the_venue_calls_nothing_that_crashes_under_valgrind() {
    for folder in GATEWAY_SOURCES {
        must_not_say(folder, &[], &["rustix::param", "rustix::time", "sched_getcpu"]);
    }
}

#[test]
fn the_misnamed_fields_of_a_command_head_are_used_only_through_accessors() {
    let others = ["engine/src", "gateway/services/web/src", "gateway/services/records/src"];
    for folder in GATEWAY_SOURCES.into_iter().chain(others) {
        must_not_say(folder, &[], &[".unused.", "head.unused", "head.reserved", ".reserved.set("]);
    }
    for folder in ["engine/src/rules/partitions", "engine/src/state", "gateway/control"] {
        must_not_say(folder, &[], &["conn_generation", "head.slot"]);
    }
}

#[test]
fn sys_and_net_know_no_message() {
    for folder in &GATEWAY_SOURCES[..2] {
        must_not_say(folder, &["event_sink.rs"], &["engine::", "sbe_schemas"]);
    }
}

/// Names of the packages that `package` links, itself included.
fn linked_by(package: &str) -> BTreeSet<String> {
    let mut tree = Command::new(env!("CARGO"));
    tree.args(["tree", "--locked", "--edges=normal", "--prefix=none", "--package", package]);
    let output = tree.current_dir(root()).output().expect("cargo runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let text = String::from_utf8(output.stdout).expect("text");
    text.lines().filter_map(|line| line.split(' ').next().map(str::to_owned)).collect()
}

#[test]
fn no_crate_links_a_layer_that_it_does_not_need() {
    let of_the_venue = ["gateway", "raft", "protobuf", "io-uring", "smoltcp", "argon2"];
    let rules: [(&str, &[&str]); 10] = [
        ("c-client", &["engine"]),
        ("net", &["codecs", "marketdata"]),
        ("codecs", &["sys"]),
        ("storage", &["net", "codecs"]),
        ("acceptors", &["raft"]),
        ("service", &["raft"]),
        ("gateway", &["tokio", "rusqlite", "postgres", "rdkafka", "ring"]),
        ("web", &of_the_venue),
        ("records", &of_the_venue),
        ("perf", &["gateway", "raft"]),
    ];
    for (package, forbidden) in rules {
        let linked = linked_by(package);
        assert!(linked.contains(package), "{linked:?}");
        for name in forbidden {
            assert!(!linked.contains(*name), "{package} links {name}");
        }
    }
}

#[test]
fn the_top_level_has_only_the_agreed_entries() {
    let agreed = [
        "Cargo.toml",
        "Cargo.lock",
        "README.md",
        "LICENSE-APACHE",
        "LICENSE-MIT",
        "pyproject.toml",
        "gateway",
        "engine",
        "marketdata",
        "sbe-schemas",
        "perf",
        "scripts",
        "docs",
    ];
    for name in agreed {
        assert!(root().join(name).exists(), "{name} is missing");
    }
    // A source archive has no tracked files.
    if !root().join(".git").exists() {
        return;
    }
    // The checkout may belong to another user, as in a container.
    let mut git = Command::new("git");
    git.args(["--git-dir=.git", "ls-files", "-z"]).current_dir(root());
    let Ok(output) = git.output() else { return testkit::tier::skip("git is not installed") };
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let tracked = String::from_utf8(output.stdout).expect("text");
    for path in tracked.split_terminator('\0') {
        let name = path.split('/').next().unwrap_or(path);
        assert!(name.starts_with('.') || agreed.contains(&name), "{name} is not expected");
    }
}

#[test]
fn a_crate_is_a_documented_library_or_hidden_as_a_whole() {
    let manual = fs::read_to_string(root().join("docs/libraries.md")).expect("the page");
    let folders = ["sbe-schemas", "engine", "marketdata", "gateway", "perf"];
    for (file, text) in folders.into_iter().flat_map(sources) {
        let Some(folder) = file.strip_suffix("/src/lib.rs") else { continue };
        // No Rust program can depend on these two.
        if ["gateway/clients/c", "gateway/testing/fuzz"].contains(&folder) {
            continue;
        }
        let manifest = fs::read_to_string(root().join(folder).join("Cargo.toml")).expect("text");
        let manifest: toml::Table = manifest.parse().expect("TOML");
        let name = manifest["package"]["name"].as_str().expect("a name");
        let is_library = manual.contains(&format!("\n| `{name}` |"));
        assert_eq!(text.contains("#![doc(hidden)]"), !is_library, "{file}");
        if !is_library {
            must_not_say(&format!("{folder}/src"), &[], &["mod internal"]);
        }
    }
}

/// Cargo would skip such a test without a word.
#[test]
fn a_library_without_a_test_binary_has_no_unit_test() {
    for (file, _) in ["sbe-schemas", "gateway", "perf"].into_iter().flat_map(sources) {
        let Some(folder) = file.strip_suffix("/src/lib.rs") else { continue };
        let manifest = fs::read_to_string(root().join(folder).join("Cargo.toml")).expect("text");
        let manifest: toml::Table = manifest.parse().expect("TOML");
        if manifest.get("lib").and_then(|library| library.get("test")) == Some(&false.into()) {
            for (name, text) in sources(&format!("{folder}/src")) {
                assert!(!text.contains("#[test]"), "the test in {name} never runs");
            }
        }
    }
}

#[test]
fn every_file_opens_with_a_map() {
    for folder in ["sbe-schemas/src", "engine/src", "marketdata/src", "perf/src", "perf/micro/src"]
        .into_iter()
        .chain(GATEWAY_SOURCES)
    {
        for (name, text) in sources(folder) {
            assert!(text.starts_with("//!"), "{name} does not say what it is for");
        }
    }
}

/// Folders of a crate; each may import only from those after it.
fn imports_point_down(folder: &str, layers: &[&str]) {
    let layer = |name: &str| layers.iter().position(|layer| *layer == name);
    for (name, text) in sources(folder) {
        let inside =
            name.strip_prefix(folder).expect("a file of the folder").trim_start_matches('/');
        let own = inside.split('/').next().unwrap_or_default().trim_end_matches(".rs");
        let Some(own) = layer(own) else { continue }; // lib.rs, main.rs: they name everything.
        for (n, line) in code(&text) {
            for import in line.split("crate::").skip(1) {
                let of = import.split(|c: char| !c.is_alphanumeric() && c != '_').next();
                let above = of.and_then(layer).is_some_and(|of| of < own);
                assert!(!above, "{name}:{n} imports from a folder above its own: {line}");
            }
        }
    }
}

#[test]
fn folders_import_only_from_below() {
    let engine = ["partition", "rules", "state", "snapshot", "log", "collections", "limits"];
    imports_point_down("engine/src", &engine);
    imports_point_down("gateway/src", &["cli", "server"]);
    imports_point_down("gateway/services/web/src", &["history", "market", "accounts"]);
}

/// Files that a file imports, by its paths after `crate::`.
fn imports(folder: &str) -> BTreeMap<String, BTreeSet<String>> {
    let module = |name: &str| {
        let inside = name.strip_prefix(folder).expect("inside").trim_start_matches('/');
        inside.trim_end_matches(".rs").trim_end_matches("/mod").replace('/', "::")
    };
    let files: BTreeMap<String, String> =
        sources(folder).into_iter().map(|(name, text)| (module(&name), text)).collect();
    let file_of = |path: &str| {
        let mut path = path.to_owned();
        while !files.contains_key(&path) {
            path.truncate(path.rfind("::")?);
        }
        Some(path)
    };
    let is_path = |c: char| c.is_alphanumeric() || c == '_' || c == ':';
    let of = |text: &str| {
        let lines: Vec<&str> = code(text).map(|(_, line)| line).collect();
        let text = lines.join("\n");
        let paths = text.split("crate::").skip(1);
        let paths = paths.filter_map(|rest| file_of(rest.split(|c| !is_path(c)).next()?));
        paths.collect::<BTreeSet<String>>()
    };
    files.iter().map(|(name, text)| (name.clone(), of(text))).collect()
}

#[test]
fn files_of_different_folders_import_each_other_in_no_circle() {
    let folder =
        |module: &str| module.rsplit_once("::").map_or("", |(folder, _)| folder).to_owned();
    for crate_folder in ["engine/src", "marketdata/src", "perf/src", "perf/micro/src"]
        .into_iter()
        .chain(GATEWAY_SOURCES)
    {
        let imports = imports(crate_folder);
        let reached = |from: &String| {
            let (mut seen, mut next) = (BTreeSet::new(), vec![from]);
            while let Some(module) = next.pop() {
                next.extend(imports[module].iter().filter(|of| seen.insert((*of).clone())));
            }
            seen
        };
        let reached: BTreeMap<&String, BTreeSet<String>> =
            imports.keys().map(|from| (from, reached(from))).collect();
        for (one, others) in &reached {
            for other in others.iter().filter(|other| reached[other].contains(*one)) {
                // A folder's `mod.rs` and its files belong together.
                let related = other.starts_with(one.as_str()) || one.starts_with(other.as_str());
                assert!(
                    related || folder(one) == folder(other),
                    "{crate_folder}: {one} and {other} import each other in a circle"
                );
            }
        }
    }
}

#[test]
fn the_state_of_the_engine_knows_no_rule() {
    must_not_say(
        "engine/src/state",
        &[],
        &["crate::rules", "crate::old_rules", "crate::partition"],
    );
}
