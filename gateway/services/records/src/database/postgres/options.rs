//! Takes options out of a libpq connection string, and leaves the rest to the client library.
//!
//! Source of both syntaxes: the PostgreSQL manual, "Connection Strings".

use std::collections::BTreeMap;

/// The address without the options named in `keys`, and their values. The last of a key counts.
///
/// # Errors
/// What is wrong with the syntax. It never quotes the address, which may have a password.
pub(crate) fn take(
    address: &str,
    keys: &[&str],
) -> Result<(String, BTreeMap<String, String>), &'static str> {
    let mut kept = Vec::new();
    let mut taken = BTreeMap::new();
    if address.starts_with("postgres://") || address.starts_with("postgresql://") {
        let (base, query) = address.split_once('?').unwrap_or((address, ""));
        for option in query.split('&').filter(|option| !option.is_empty()) {
            match option.split_once('=').filter(|(key, _)| keys.contains(key)) {
                Some((key, value)) => drop(taken.insert(key.into(), percent_decoded(value)?)),
                None => kept.push(option),
            }
        }
        let separator = if kept.is_empty() { "" } else { "?" };
        return Ok((format!("{base}{separator}{}", kept.join("&")), taken));
    }
    let mut rest = address.trim_start();
    while !rest.is_empty() {
        let (key, after) =
            rest.split_once('=').ok_or("expected postgres://… or key=value pairs")?;
        let (value, after) = value_of(after.trim_start())?;
        match keys.contains(&key.trim_end()) {
            true => drop(taken.insert(key.trim_end().into(), value)),
            false => kept.push(&rest[..rest.len() - after.len()]),
        }
        rest = after.trim_start();
    }
    Ok((kept.join(" "), taken))
}

/// The value at the start of `text`, and what follows it.
fn value_of(text: &str) -> Result<(String, &str), &'static str> {
    let (is_quoted, text) = text.strip_prefix('\'').map_or((false, text), |text| (true, text));
    let mut value = String::new();
    let mut characters = text.char_indices();
    while let Some((at, character)) = characters.next() {
        match character {
            '\\' => value.extend(characters.next().map(|(_, escaped)| escaped)),
            '\'' if is_quoted => return Ok((value, &text[at + 1..])),
            _ if character.is_whitespace() && !is_quoted => return Ok((value, &text[at..])),
            _ => value.push(character),
        }
    }
    if is_quoted { Err("a quoted value is not closed") } else { Ok((value, "")) }
}

fn percent_decoded(text: &str) -> Result<String, &'static str> {
    let decoded = percent_encoding::percent_decode_str(text).decode_utf8();
    decoded.map(String::from).map_err(|_| "its % escapes are not UTF-8")
}

#[cfg(test)]
mod tests {
    use super::take;

    #[test]
    fn options_are_taken_from_both_syntaxes() {
        for (address, rest, value) in [
            ("postgres://u@h/d?ca=%2Fa%20b&x=1", "postgres://u@h/d?x=1", "/a b"),
            ("postgresql://h?ca=1&ca=2", "postgresql://h", "2"),
            (r"host=h ca = 'it\'s here' password='ca=no'", "host=h password='ca=no'", "it's here"),
            (r" ca=a\ b", "", "a b"),
        ] {
            let (kept, taken) = take(address, &["ca"]).unwrap();
            assert_eq!((&*kept, &*taken["ca"]), (rest, value), "{address}");
        }
        for wrong in ["localhost", "ca='open", "postgres://h?ca=%ff"] {
            assert!(take(wrong, &["ca"]).is_err(), "{wrong}");
        }
    }
}
