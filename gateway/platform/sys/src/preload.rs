//! Detects a user-space network stack that replaces the socket functions of the C library.

use std::sync::OnceLock;

/// Start of the library's file name, and the name of the stack.
const STACKS: [(&str, &str); 3] = [("libonload", "Onload"), ("libxlio", "XLIO"), ("libvma", "VMA")];

/// Name of the stack that is loaded into this process.
pub fn network_stack() -> Option<&'static str> {
    static STACK: OnceLock<Option<&str>> = OnceLock::new();
    *STACK.get_or_init(|| network_stack_in(&std::fs::read_to_string("/proc/self/maps").ok()?))
}

/// The same for any process, from the text of its `/proc/PID/maps`.
pub fn network_stack_in(maps: &str) -> Option<&'static str> {
    maps.lines().find_map(|line| {
        let (_, file) = line.rsplit_once('/')?;
        STACKS.iter().find(|(prefix, _)| file.starts_with(prefix)).map(|(_, name)| *name)
    })
}
