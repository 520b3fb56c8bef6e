//! A package needs a target. This one exists for its manifest.

fn main() {}
