//! The calls for a program with an event loop of its own. With a timeout of 0, none of them waits.

use super::api::pc_session;
use super::options::{apply_connect_options, options_of, pc_connect_options, pc_session_options};
use crate::boundary::{guarded, millis, pc_status, poll_timeout, required};
use crate::notices::pc_notice;
use std::mem::MaybeUninit;
use std::os::fd::{AsFd, AsRawFd};
use venue_client::Client;

/// As `pc_session_open`, but returns at once: call `pc_session_wait_ready` next. `connect` may be
/// NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn pc_session_start(
    options: Option<&pc_session_options>,
    connect: Option<&pc_connect_options>,
    session: Option<&mut MaybeUninit<*mut pc_session>>,
) -> pc_status {
    guarded(|| {
        let session = required(session, "session")?.write(std::ptr::null_mut());
        let options = required(options, "options")?;
        // WHY: C passes text as a pointer.
        // SAFETY: see `pc_status`.
        let mut converted = unsafe { options_of(options) }?;
        if let Some(connect) = connect {
            // WHY: C passes text as a pointer.
            // SAFETY: see `pc_status`.
            unsafe { apply_connect_options(connect, &mut converted) }?;
        }
        *session = pc_session::boxed(Client::start(converted)?, options);
        Ok(true)
    })
}

/// Works until the session has logged on and read the instruments. `PC_NOTHING`: not yet.
#[unsafe(no_mangle)]
pub extern "C" fn pc_session_wait_ready(
    session: Option<&mut pc_session>,
    timeout_ms: u32,
) -> pc_status {
    guarded(|| {
        Ok(required(session, "session")?
            .client
            .work_until(millis(timeout_ms), |client| client.is_ready())?)
    })
}

/// For a caller who stops waiting: returns `PC_DISCONNECTED`, and `pc_last_error` has the state of
/// each host.
#[unsafe(no_mangle)]
pub extern "C" fn pc_session_explain_timeout(session: Option<&pc_session>) -> pc_status {
    guarded(|| Err(required(session, "session")?.client.timeout_error("response").into()))
}

/// A descriptor that is readable when the session has work. It stays the same until the session is
/// closed. Do not read or close it. -1 for NULL.
#[unsafe(no_mangle)]
pub extern "C" fn pc_session_fd(session: Option<&pc_session>) -> i32 {
    session.map_or(-1, |session| session.client.as_fd().as_raw_fd())
}

/// The longest wait for that descriptor, in milliseconds. It does not count reports that wait to be
/// polled, so poll until `PC_NOTHING` first. Any other call may shorten it.
#[unsafe(no_mangle)]
pub extern "C" fn pc_session_deadline_ms(session: Option<&pc_session>) -> i32 {
    session.map_or(0, |session| poll_timeout(session.client.next_turn()))
}

/// Does the work that is due, but takes no report. `PC_OK`: a poll would return one, or an error.
#[unsafe(no_mangle)]
pub extern "C" fn pc_session_work(session: Option<&mut pc_session>) -> pc_status {
    guarded(|| {
        let client = &mut required(session, "session")?.client;
        client.turn();
        Ok(client.has_events())
    })
}

/// As `pc_session_flush`, but never waits.
#[unsafe(no_mangle)]
pub extern "C" fn pc_session_send(session: Option<&mut pc_session>) -> pc_status {
    guarded(|| {
        let client = &mut required(session, "session")?.client;
        client.flush();
        Ok(client.is_flushed())
    })
}

/// Begins or continues `pc_session_logout`. `PC_NOTHING`: the venue has not confirmed it yet.
#[unsafe(no_mangle)]
pub extern "C" fn pc_session_wait_logout(
    session: Option<&mut pc_session>,
    timeout_ms: u32,
) -> pc_status {
    guarded(|| {
        let client = &mut required(session, "session")?.client;
        client.begin_logout();
        Ok(client.work_until(millis(timeout_ms), |client| client.is_logged_out())?)
    })
}

/// Works until every cancel has its final response. `PC_NOTHING`: not yet. `PC_DISCONNECTED`: the
/// session has ended before that. `PC_REJECTED`: one has failed, and its reject is not polled yet.
#[unsafe(no_mangle)]
pub extern "C" fn pc_session_wait_cancels(
    session: Option<&mut pc_session>,
    timeout_ms: u32,
) -> pc_status {
    guarded(|| {
        let client = &mut required(session, "session")?.client;
        Ok(client.work_until(millis(timeout_ms), |client| client.are_cancels_done())?)
    })
}

/// Stops following the cancels, so that `pc_session_close` does not wait. It fails as
/// `pc_session_wait_cancels` would after the session's end.
#[unsafe(no_mangle)]
pub extern "C" fn pc_session_abandon_cancels(session: Option<&mut pc_session>) -> pc_status {
    guarded(|| {
        required(session, "session")?.client.abandon_cancels()?;
        Ok(true)
    })
}

/// The next line for the program's log: a change of the connection, or a cancel in trouble.
#[unsafe(no_mangle)]
pub extern "C" fn pc_session_next_notice(
    session: Option<&mut pc_session>,
    notice: Option<&mut MaybeUninit<pc_notice>>,
) -> pc_status {
    guarded(|| {
        let notice = required(notice, "notice")?;
        let next = required(session, "session")?.client.take_notice();
        Ok(next.map(|next| notice.write(pc_notice::of(&next))).is_some())
    })
}
