//! The options of a session.

use crate::boundary::{Result, invalid, millis, padded, required, text_of};
use sbe_schemas::types::CancelOnDisconnectTypeCode;
use std::ffi::c_char;
use venue_client::{Memory, Options, Secret, TlsOptions, Wants, Width};

/// What continues a session after a restart of the program.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct pc_memory {
    /// 0: begin a new version of the session, with new numbers.
    pub version: u64,
    /// The number of the next request.
    pub next_request: u64,
    /// The number of the next report.
    pub next_report: u64,
}

/// Begin with `pc_session_options_default`.
#[repr(C)]
pub struct pc_session_options {
    /// `HOST:PORT` of each host of the venue, separated by commas.
    pub hosts: *const c_char,
    /// The session's CompID.
    pub comp_id: *const c_char,
    /// Its HMAC key, or NULL.
    pub hmac_key: *const c_char,
    /// Or the 32 bytes of its Ed25519 private key.
    pub ed25519_key: *const u8,
    /// From `pc_session_memory`.
    pub memory: pc_memory,
    /// Longest wait for a leader when opening, for the instruments, a flush and a logout.
    pub timeout_ms: u32,
    /// A connection that is silent for twice this time is lost.
    pub keepalive_ms: u32,
    /// After a reconnect, younger requests that the venue lacks are sent again. The others get
    /// `PC_REPORT_NOT_APPLIED`. Cancels are sent again at any age.
    pub repeat_ms: u32,
    /// The venue cancels the session's orders after this much silence; 0: never.
    pub dead_man_ms: u32,
    /// Time between a disconnect and its cancels.
    pub cancel_window_ms: u32,
    /// Cancel orders: 0 never, 1 after a disconnect, 2 after a logout, 3 after both.
    pub cancel_on_disconnect: u8,
}

/// Timeout and keep-alive 10 s, repeats within 5 s, no cancels.
#[unsafe(no_mangle)]
pub extern "C" fn pc_session_options_default() -> pc_session_options {
    pc_session_options {
        hosts: std::ptr::null(),
        comp_id: std::ptr::null(),
        hmac_key: std::ptr::null(),
        ed25519_key: std::ptr::null(),
        memory: pc_memory { version: 0, next_request: 1, next_report: 1 },
        timeout_ms: 10_000,
        keepalive_ms: Wants::default().keepalive_ms,
        repeat_ms: 5000,
        dead_man_ms: 0,
        cancel_window_ms: 0,
        cancel_on_disconnect: 0,
    }
}

/// # Safety
/// See `pc_status`.
pub(super) unsafe fn options_of(options: &pc_session_options) -> Result<Options> {
    // WHY: C passes text as a pointer.
    // SAFETY: guaranteed by the caller.
    let text = |text, name| unsafe { text_of(text, name) };
    // WHY: as above.
    // SAFETY: the key has 32 bytes.
    let seed = unsafe { options.ed25519_key.cast::<[u8; 32]>().as_ref() };
    let secret = match (text(options.hmac_key, "hmac_key")?, seed) {
        (Some(key), None) => Secret::Hmac(key.into()),
        (None, Some(seed)) => Secret::Ed25519(*seed),
        _ => return Err(invalid("set either hmac_key or ed25519_key")),
    };
    if options.timeout_ms == 0 {
        return Err(invalid("timeout_ms is 0; begin with pc_session_options_default"));
    }
    let comp_id = required(text(options.comp_id, "comp_id")?, "comp_id")?;
    padded::<24>(Some(comp_id), "comp_id")?;
    let hosts = required(text(options.hosts, "hosts")?, "hosts")?;
    let cancels = CancelOnDisconnectTypeCode(options.cancel_on_disconnect).known();
    let mut converted = Options::new(hosts, comp_id, secret);
    converted.wants = Wants {
        keepalive_ms: options.keepalive_ms,
        cancel_on_disconnect: cancels.ok_or_else(|| invalid("cancel_on_disconnect is above 3"))?,
        cancel_window_ms: options.cancel_window_ms,
        dead_man_ms: options.dead_man_ms,
    };
    converted.repeat_within = millis(options.repeat_ms);
    let pc_memory { version: version_id, next_request, next_report } = options.memory;
    converted.memory = Memory { version_id, next_request, next_report };
    Ok(converted)
}

/// Further options, for `pc_session_start`. Zeros are the defaults.
#[repr(C)]
pub struct pc_connect_options {
    /// A PEM file with the roots to trust; NULL: those of the system.
    pub ca_file: *const c_char,
    /// The name in the venue's certificate; NULL: that of each host.
    pub server_name: *const c_char,
    /// A PEM file with a client certificate, or NULL.
    pub certificate_file: *const c_char,
    /// A PEM file with its key.
    pub key_file: *const c_char,
    /// After this much silence with a request open, the other hosts are tried; 0: 250.
    pub response_ms: u32,
    /// Connect with TLS. The four texts require it.
    pub tls: bool,
    /// For a venue with `sbe.wide_frames`.
    pub wide_frames: bool,
    /// After `PC_REPORT_LOST`, each lost report also comes as `PC_REPORT_NOT_APPLIED` with a `count`
    /// of 0. `pc_session_open` always does that.
    pub lost_as_not_applied: bool,
}

/// # Safety
/// See `pc_status`.
pub(super) unsafe fn apply_connect_options(
    connect: &pc_connect_options,
    options: &mut Options,
) -> Result<()> {
    // WHY: C passes text as a pointer.
    // SAFETY: guaranteed by the caller.
    let text = |text, name| unsafe { text_of(text, name) };
    let mut tls = TlsOptions::default();
    tls.ca_file = text(connect.ca_file, "ca_file")?.map(Into::into);
    tls.server_name = text(connect.server_name, "server_name")?.map(Into::into);
    tls.identity = match (
        text(connect.certificate_file, "certificate_file")?,
        text(connect.key_file, "key_file")?,
    ) {
        (Some(certificate), Some(key)) => Some((certificate.into(), key.into())),
        (None, None) => None,
        _ => return Err(invalid("set both certificate_file and key_file")),
    };
    if connect.tls {
        options.tls = Some(tls);
    } else if tls.ca_file.is_some() || tls.server_name.is_some() || tls.identity.is_some() {
        return Err(invalid("ca_file, server_name and certificate_file require tls"));
    }
    if connect.response_ms != 0 {
        options.response_timeout = millis(connect.response_ms);
    }
    options.delivers_stand_ins = connect.lost_as_not_applied;
    if connect.wide_frames {
        options.width = Width::Wide;
    }
    Ok(())
}
