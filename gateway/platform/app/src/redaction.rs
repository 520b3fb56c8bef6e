//! Keeps secrets out of error texts, which reach logs, problems and status pages.
//!
//! An operator may write a secret where its location belongs, or in a line that does not parse. So
//! an error quotes only what cannot be a secret.

use std::ops::Range;

/// Parts of the names of keys whose values may be secret.
const SECRET_WORDS: [&str; 8] =
    ["password", "secret", "token", "key", "postgres", "redis", "kafka", "sasl"];

/// The location of a secret as an error may show it: `env:NAME`, `file:PATH` or `credential:NAME`.
pub fn shown_place(place: &str) -> &str {
    let is_location = match place.split_once(':') {
        // With `env:$NAME`, the shell has put the secret in the place of the name.
        Some(("env", name)) => {
            !name.starts_with(|first: char| first.is_ascii_digit())
                && name.chars().all(|it| matches!(it, 'A'..='Z' | '0'..='9' | '_'))
        }
        Some(("file" | "credential", name)) => {
            !may_have_password(name) && !is_hexadecimal_key(name)
        }
        _ => false,
    };
    if is_location { place } else { "this location" }
}

fn is_hexadecimal_key(text: &str) -> bool {
    text.len() >= 32 && text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

/// Whether a text that should be a path or a host looks like an address with a password.
pub fn may_have_password(text: &str) -> bool {
    let text = text.to_lowercase().replace(' ', "");
    let user = text.split_once('@').map_or("", |(user, _)| user);
    let has_user_and_password = user.split('/').next().is_some_and(|it| it.contains(':'));
    has_user_and_password || ["://", "password=", "pwd="].iter().any(|it| text.contains(it))
}

/// A URL without its user and password.
pub fn shown_url(url: &str) -> String {
    let Some((before, after)) = url.rsplit_once('@') else { return url.to_owned() };
    match before.split_once("://") {
        Some((scheme, _)) => format!("{scheme}://{after}"),
        None => after.to_owned(),
    }
}

/// An error of the TOML parser, whose own text would quote the whole line.
pub struct TomlError<'a> {
    /// The number and the text of its line.
    line: Option<(usize, &'a str)>,
    message: &'a str,
}

impl<'a> TomlError<'a> {
    /// `span` and `message` are those of the parser's error about `text`.
    pub fn new(text: &'a str, span: Option<Range<usize>>, message: &'a str) -> Self {
        let line = span.map(|span| {
            let earlier = text.bytes().take(span.start).filter(|byte| *byte == b'\n').count();
            (earlier + 1, text.lines().nth(earlier).unwrap_or_default().trim())
        });
        Self { line, message }
    }

    /// Such as ``line 7: `tick = …` ``.
    pub fn place(&self) -> String {
        let Some((number, line)) = self.line else { return "(the file)".into() };
        let is_header = line.starts_with('[') && is_bare(line.trim_matches(['[', ']']));
        match key_of(line) {
            Some(key) => format!("line {number}: `{key} = …`"),
            None if is_header => format!("line {number}: `{line}`"),
            None => format!("line {number}"),
        }
    }

    /// The parser's message, without a value that may be secret.
    pub fn problem(&self) -> String {
        let message = self.message.replace('\n', " ");
        let quotes_value =
            message.starts_with("invalid type") || message.starts_with("invalid value");
        match message.rsplit_once(", expected ") {
            Some((found, expected)) if quotes_value && self.may_have_secret() => {
                let kind = found.split(['"', '`']).next().unwrap_or_default().trim_end();
                format!("{kind}, expected {expected}")
            }
            _ => message,
        }
    }

    /// Whether its line may have a secret. A line without a key continues an unknown one.
    pub fn may_have_secret(&self) -> bool {
        let Some((_, line)) = self.line else { return true };
        let line = line.to_lowercase();
        key_of(&line).is_none()
            || may_have_password(&line)
            || SECRET_WORDS.iter().any(|word| line.contains(word))
    }
}

impl std::fmt::Display for TomlError<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}: {}", self.place(), self.problem())
    }
}

/// The key of a line `key = value`. Base64 on a line of its own also has `=`, at its end.
fn key_of(line: &str) -> Option<&str> {
    let (key, value) = line.split_once('=')?;
    let is_padding = !key.ends_with(' ') && value.trim_matches('=').is_empty();
    Some(key.trim()).filter(|key| is_bare(key) && !is_padding)
}

fn is_bare(key: &str) -> bool {
    !key.is_empty() && key.chars().all(|it| it.is_ascii_alphanumeric() || "_-.".contains(it))
}
