//! Replaces a dependency that fefix declares but does not use: see `[patch]` in the root manifest.
