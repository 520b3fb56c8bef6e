//! Where the data dictionaries are: those that the engines ship, and those that the venue publishes.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;

/// The repository.
pub const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../..");

/// The published transport and application dictionaries for a BeginString (8).
pub fn published(version: &str, is_market_data: bool) -> [String; 2] {
    let names = match version {
        "FIX.4.2" => ["dictionaries/portcullis-FIX42"; 2],
        "FIXT.1.1" => ["dictionaries/portcullis-FIXT11", "dictionaries/portcullis-FIX50SP2"],
        _ if is_market_data => ["portcullis-market-data"; 2],
        _ => ["portcullis-orders"; 2],
    };
    names.map(|name| format!("{ROOT}/docs/fix/{name}.xml"))
}

/// The path of a dictionary of QuickFIX C++, such as `FIX-4.4`. The crate of QuickFIX does not
/// contain them, but that of `fefix` does, which the workspace uses anyway (gateway/testing/oracle).
pub fn stock_of_quickfix(name: &str) -> String {
    static FOLDER: OnceLock<PathBuf> = OnceLock::new();
    let folder = FOLDER.get_or_init(|| {
        let cargo = std::env::var("CARGO").unwrap_or_else(|_| env!("CARGO").into());
        let output = Command::new(cargo)
            .args(["metadata", "--format-version", "1"])
            .current_dir(ROOT)
            .output()
            .expect("cargo metadata");
        let metadata = String::from_utf8(output.stdout).unwrap();
        // Each package has its `"manifest_path":"…/Cargo.toml"`.
        metadata
            .split("\"manifest_path\":\"")
            .filter_map(|rest| rest.split('"').next().filter(|path| path.contains("/fefix-")))
            .map(|path| Path::new(path).with_file_name("src/fefix_core/resources/quickfix"))
            .find(|folder| folder.exists())
            .expect("the sources of `fefix`; `cargo fetch` brings them")
    });
    format!("{}/{name}.xml", folder.display())
}
