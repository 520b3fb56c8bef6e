//! A command line of `portcullis operate`: parsing never panics, and valid fields stay as they are
//! when they are read back.
#![no_main]

use admin::command::Command;
use admin::request::Operation;
use admin::words;

libfuzzer_sys::fuzz_target!(|line: &str| {
    let _ = words::parse_market_command(line);
    let operation = words::parse_operation(&line.split(' ').collect::<Vec<_>>());
    if let Ok(Operation::Command(Command::Create(kind, fields))) = operation
        && let Ok(stored) = kind.normalize(&fields)
    {
        assert_eq!(kind.normalize(&stored).ok(), Some(stored));
    }
});
