//! Reads a file that a user names. It may be a dump that is named by mistake, or a device without end.

use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::Path;

/// For keys, certificates and the settings of a program.
pub const SMALL_FILE_BYTES_MAX: u64 = 16 << 20;
/// For TOML files with accounts, instruments or API keys. Parsing usually takes 30 times the size of a
/// file, and up to 600 times with dotted keys.
pub const TABLES_BYTES_MAX: u64 = 256 << 20;

/// The whole file.
///
/// # Errors
/// [`ErrorKind::FileTooLarge`] beyond `bytes_max`, or an error of the kernel.
pub fn read_at_most(path: &Path, bytes_max: u64) -> io::Result<Vec<u8>> {
    let too_large = || {
        io::Error::new(ErrorKind::FileTooLarge, format!("the file exceeds {} MiB", bytes_max >> 20))
    };
    let file = File::open(path)?;
    let length = file.metadata()?.len();
    if length > bytes_max {
        return Err(too_large());
    }
    // A pipe or a device has no length.
    let mut bytes = Vec::with_capacity(length as usize);
    let mut rest = file.take(bytes_max);
    rest.read_to_end(&mut bytes)?;
    if bytes.len() as u64 == bytes_max && rest.into_inner().read(&mut [0])? > 0 {
        return Err(too_large());
    }
    Ok(bytes)
}

/// The same for UTF-8.
///
/// # Errors
/// As [`read_at_most`], or the file has another encoding.
pub fn read_text_at_most(path: &Path, bytes_max: u64) -> io::Result<String> {
    String::from_utf8(read_at_most(path, bytes_max)?)
        .map_err(|error| io::Error::new(ErrorKind::InvalidData, error.utf8_error()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_or_device_beyond_the_limit_is_refused() {
        let own = std::env::current_exe().unwrap();
        let length = own.metadata().unwrap().len();
        assert_eq!(read_at_most(&own, length).unwrap().len() as u64, length);
        assert_eq!(read_at_most(&own, length - 1).unwrap_err().kind(), ErrorKind::FileTooLarge);
        let endless = read_at_most(Path::new("/dev/zero"), 1 << 20).unwrap_err();
        assert_eq!(endless.to_string(), "the file exceeds 1 MiB");
    }
}
