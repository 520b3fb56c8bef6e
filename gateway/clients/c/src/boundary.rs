//! What every C function needs: a status instead of an error or panic, and text in both directions.

use std::cell::RefCell;
use std::ffi::{CStr, CString, c_char};
use std::fmt::Display;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;
use venue_client::ErrorKind;

/// A price that is absent. `cbindgen.toml` defines it for C.
pub(crate) const PC_NO_PRICE: i64 = i64::MIN;

/// The result of a call. For a negative one, `pc_last_error` has the cause.
///
/// Every pointer must be NULL or valid for its type, and text must end in a NUL. NULL gives
/// `PC_INVALID` unless it is described as allowed. One thread at a time may use a session or feed.
#[repr(C)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum pc_status {
    /// Done.
    PC_OK = 0,
    /// Nothing arrived in time, or there is no such item.
    PC_NOTHING = 1,
    /// An argument is wrong. Nothing was sent.
    PC_INVALID = -1,
    /// There is no connection. The request was not queued.
    PC_DISCONNECTED = -2,
    /// The venue rejects the session, and another attempt would not help.
    PC_REJECTED = -3,
    /// A call of the operating system has failed.
    PC_SYSTEM = -4,
    /// A bug in the library. Close the session or feed.
    PC_INTERNAL = -5,
}

pub(crate) struct Error(pub(crate) pc_status, pub(crate) String);
pub(crate) type Result<T> = std::result::Result<T, Error>;

impl From<venue_client::Error> for Error {
    fn from(error: venue_client::Error) -> Self {
        let status = match error.kind() {
            ErrorKind::Invalid => pc_status::PC_INVALID,
            ErrorKind::Disconnected => pc_status::PC_DISCONNECTED,
            ErrorKind::Rejected => pc_status::PC_REJECTED,
            _ => pc_status::PC_SYSTEM,
        };
        Self(status, error.to_string())
    }
}

pub(crate) fn invalid(problem: impl Display) -> Error {
    Error(pc_status::PC_INVALID, problem.to_string())
}

thread_local! {
    static LAST_ERROR: RefCell<CString> = RefCell::default();
}

/// The cause of this thread's last negative status. It is valid until the next one.
#[unsafe(no_mangle)]
pub extern "C" fn pc_last_error() -> *const c_char {
    LAST_ERROR.try_with(|error| error.borrow().as_ptr()).unwrap_or(c"".as_ptr())
}

/// Runs the body of a C function. `Ok(false)` is `PC_NOTHING`.
pub(crate) fn guarded(body: impl FnOnce() -> Result<bool>) -> pc_status {
    let Error(status, cause) = match catch_unwind(AssertUnwindSafe(body)) {
        Ok(Ok(true)) => return pc_status::PC_OK,
        Ok(Ok(false)) => return pc_status::PC_NOTHING,
        Ok(Err(error)) => error,
        Err(_) => Error(pc_status::PC_INTERNAL, "the library has panicked; see stderr".into()),
    };
    let cause = CString::new(cause.replace('\0', "")).unwrap_or_default();
    let _ = LAST_ERROR.try_with(|error| error.replace(cause));
    status
}

pub(crate) fn required<T>(argument: Option<T>, name: &str) -> Result<T> {
    argument.ok_or_else(|| invalid(format_args!("{name} is NULL")))
}

/// # Safety
/// `text` is NULL, or ends in a NUL and outlives the result.
pub(crate) unsafe fn text_of<'a>(text: *const c_char, name: &str) -> Result<Option<&'a str>> {
    // WHY: C passes text as a pointer.
    // SAFETY: guaranteed by the caller.
    let text = (!text.is_null()).then(|| unsafe { CStr::from_ptr(text) });
    text.map(CStr::to_str).transpose().map_err(|_| invalid(format_args!("{name} is not UTF-8")))
}

/// # Safety
/// `items` is NULL, or points to `count` items that outlive the result.
pub(crate) unsafe fn slice_of<'a, T>(items: *const T, count: usize, name: &str) -> Result<&'a [T]> {
    required((!items.is_null()).then_some(()), name)?;
    // WHY: C passes an array as a pointer.
    // SAFETY: guaranteed by the caller.
    Ok(unsafe { std::slice::from_raw_parts(items, count) })
}

/// A C string with the bytes of a NUL-padded field, which must be shorter than `N`.
pub(crate) fn terminated<const N: usize>(field: &[u8]) -> [c_char; N] {
    let mut text = [0; N];
    text.iter_mut().take(N - 1).zip(field).for_each(|(to, from)| *to = *from as c_char);
    text
}

/// A NUL-padded field with this text.
pub(crate) fn padded<const N: usize>(text: Option<&str>, name: &str) -> Result<[u8; N]> {
    let text = text.unwrap_or_default();
    if !text.bytes().all(|byte| (b' '..=b'~').contains(&byte)) {
        return Err(invalid(format_args!("{name} has a character that is not printable ASCII")));
    }
    sbe_schemas::header::fill_text(text.as_bytes())
        .ok_or_else(|| invalid(format_args!("{name} has more than {N} characters")))
}

pub(crate) fn millis(count: u32) -> Duration {
    Duration::from_millis(count.into())
}

/// A deadline as the timeout of `poll`: rounded up, and at most a minute.
pub(crate) fn poll_timeout(deadline: Duration) -> i32 {
    deadline.min(Duration::from_secs(60)).as_nanos().div_ceil(1_000_000) as i32
}

/// Reads a decimal such as `10.25`, with at most eight places.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn pc_decimal_parse(
    text: *const c_char,
    value: Option<&mut i64>,
) -> pc_status {
    guarded(|| {
        // WHY: C passes text as a pointer.
        // SAFETY: see `pc_status`.
        let text = required(unsafe { text_of(text, "text") }?, "text")?;
        let parsed = sbe_schemas::Amount::parse(text.as_bytes()).ok().and_then(|it| it.narrow());
        let wrong = || invalid(format_args!("{text:?} is not a decimal of 64 bits and 8 places"));
        *required(value, "value")? = parsed.ok_or_else(wrong)?.get();
        Ok(true)
    })
}

/// The text of a decimal.
#[repr(C)]
pub struct pc_decimal_text {
    /// Without trailing zeros.
    pub text: [c_char; 24],
}

/// Prints a price or quantity exactly.
#[unsafe(no_mangle)]
pub extern "C" fn pc_decimal_format(value: i64) -> pc_decimal_text {
    use std::io::Write;
    let mut bytes = [0; 23];
    let _ = write!(&mut bytes[..], "{}", sbe_schemas::types::Decimal8::new(value)); // It fits.
    pc_decimal_text { text: terminated(&bytes) }
}
