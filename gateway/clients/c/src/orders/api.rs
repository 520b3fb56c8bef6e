//! The C functions of order entry.

use super::options::{options_of, pc_memory, pc_session_options};
use super::reports::pc_report;
use super::requests::{Terms, pc_order};
use crate::boundary::{guarded, invalid, millis, padded, pc_status, required, slice_of, text_of};
use crate::instrument::pc_instrument;
use crate::instrument::pc_symbol;
use sbe_client::Memory;
use sbe_schemas::header::{Message, header};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{MassActionScope, MassActionType};
use std::collections::BTreeMap;
use std::ffi::c_char;
use std::mem::MaybeUninit;
use std::time::Duration;
use venue_client::internal::Encoded;
use venue_client::{Client, Query, Report, Request};

/// A session of binary order entry.
pub struct pc_session {
    pub(super) client: Client,
    timeout: Duration,
    /// Of the queries that are complete, until they are ended.
    pub(super) rows: BTreeMap<u64, Vec<Report>>,
}

impl pc_session {
    pub(super) fn boxed(client: Client, options: &pc_session_options) -> *mut Self {
        Box::into_raw(Box::new(Self {
            client,
            timeout: millis(options.timeout_ms),
            rows: BTreeMap::new(),
        }))
    }
}

/// Finds the leader, logs on and reads the instruments. Unless it succeeds, `*session` is NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn pc_session_open(
    options: Option<&pc_session_options>,
    session: Option<&mut MaybeUninit<*mut pc_session>>,
) -> pc_status {
    guarded(|| {
        let session = required(session, "session")?.write(std::ptr::null_mut());
        let options = required(options, "options")?;

        // WHY: the options have pointers.
        // SAFETY: see `pc_status`.
        let mut converted = unsafe { options_of(options) }?;
        // This function implies `lost_as_not_applied`.
        converted.delivers_stand_ins = true;
        let client = Client::open(converted, millis(options.timeout_ms))?;
        *session = pc_session::boxed(client, options);
        Ok(true)
    })
}

/// Ends the session gracefully once the venue has all requests, if need be after a reconnect.
/// Its last reports can still be polled. It also fails as `pc_session_wait_cancels` does.
#[unsafe(no_mangle)]
pub extern "C" fn pc_session_logout(session: Option<&mut pc_session>) -> pc_status {
    guarded(|| {
        let session = required(session, "session")?;
        session.client.log_out(session.timeout)?;
        Ok(true)
    })
}

/// Frees a session; NULL is allowed. Without a logout, the venue sees a disconnect. It waits for
/// open cancels for up to 3 s, and writes to standard error if one does not succeed.
#[unsafe(no_mangle)]
pub extern "C" fn pc_session_close(session: Option<Box<pc_session>>) {
    guarded(move || Ok(session.map(drop).is_some()));
}

/// Store this after handling a report. A session that is opened with it gets the next one.
#[unsafe(no_mangle)]
pub extern "C" fn pc_session_memory(
    session: Option<&pc_session>,
    memory: Option<&mut MaybeUninit<pc_memory>>,
) -> pc_status {
    guarded(|| {
        let Memory { version_id, next_request, next_report } =
            required(session, "session")?.client.memory();
        required(memory, "memory")?.write(pc_memory {
            version: version_id,
            next_request,
            next_report,
        });
        Ok(true)
    })
}

/// The instrument with this symbol, as of the last list.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn pc_session_instrument(
    session: Option<&pc_session>,
    symbol: *const c_char,
    instrument: Option<&mut MaybeUninit<pc_instrument>>,
) -> pc_status {
    guarded(|| {
        // WHY: C passes text as a pointer.
        // SAFETY: see `pc_status`.
        let symbol = required(unsafe { text_of(symbol, "symbol") }?, "symbol")?;
        let found = required(session, "session")?.client.instrument(symbol);
        let instrument = required(instrument, "instrument")?;
        Ok(found.map(|found| instrument.write(pc_instrument::of_listed(found))).is_some())
    })
}

/// The first instrument whose number is above `after`. Begin with 0.
#[unsafe(no_mangle)]
pub extern "C" fn pc_session_next_instrument(
    session: Option<&pc_session>,
    after: u32,
    instrument: Option<&mut MaybeUninit<pc_instrument>>,
) -> pc_status {
    guarded(|| {
        let mut later = required(session, "session")?.client.instruments().range(after..);
        let instrument = required(instrument, "instrument")?;
        Ok(later
            .find(|it| *it.0 > after)
            .map(|found| instrument.write(pc_instrument::of_listed(found.1)))
            .is_some())
    })
}

/// The current symbol of a report's instrument, also after a listing, a rename or an archiving.
#[unsafe(no_mangle)]
pub extern "C" fn pc_session_symbol(
    session: Option<&pc_session>,
    instrument: u32,
    symbol: Option<&mut MaybeUninit<pc_symbol>>,
) -> pc_status {
    guarded(|| {
        let found = required(session, "session")?.client.symbol_of(instrument);
        let symbol = required(symbol, "symbol")?;
        Ok(found.map(|found| symbol.write(pc_symbol::of(found))).is_some())
    })
}

/// Reads the instruments again, and waits for that.
#[unsafe(no_mangle)]
pub extern "C" fn pc_session_list_instruments(session: Option<&mut pc_session>) -> pc_status {
    guarded(|| {
        let session = required(session, "session")?;
        session.client.query(Query::Instruments, session.timeout)?;
        Ok(true)
    })
}

/// # Safety
/// See [`pc_status`].
unsafe fn queue<M: Request>(
    session: Option<&mut pc_session>,
    order: Option<&pc_order>,
    encode: impl FnOnce(&Terms) -> M,
) -> pc_status {
    guarded(|| {
        // WHY: the order has pointers.
        // SAFETY: guaranteed by the caller.
        let terms = unsafe { Terms::read(required(order, "order")?) }?;
        required(session, "session")?.client.queue(encode(&terms))?;
        Ok(true)
    })
}

/// Queues an order. The next flush or poll sends it. Its number is the `next_request` of the memory.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn pc_session_new_order(
    session: Option<&mut pc_session>,
    order: Option<&pc_order>,
) -> pc_status {
    // WHY: as in `queue`.
    // SAFETY: see `pc_status`.
    unsafe { queue(session, order, |terms| terms.new) }
}

/// Queues new values of price, quantity, stop price and display quantity. Instrument, side, type and
/// time in force must be those of the order, and its other terms stay.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn pc_session_replace(
    session: Option<&mut pc_session>,
    order: Option<&pc_order>,
) -> pc_status {
    // WHY: as in `queue`.
    // SAFETY: see `pc_status`.
    unsafe { queue(session, order, Terms::replace) }
}

/// Queues a cancel, also without a connection. It uses the ids, the instrument and the side.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn pc_session_cancel(
    session: Option<&mut pc_session>,
    order: Option<&pc_order>,
) -> pc_status {
    // WHY: as in `queue`.
    // SAFETY: see `pc_status`.
    unsafe { queue(session, order, Terms::cancel) }
}

/// Queues a cancel of the session's orders in an instrument, or with 0 in all.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn pc_session_mass_cancel(
    session: Option<&mut pc_session>,
    cl_ord_id: *const c_char,
    instrument: u32,
) -> pc_status {
    guarded(|| {
        // WHY: C passes text as a pointer.
        // SAFETY: see `pc_status`.
        let name = required(unsafe { text_of(cl_ord_id, "cl_ord_id") }?, "cl_ord_id")?;
        if name.is_empty() {
            return Err(invalid("cl_ord_id is missing"));
        }
        let request = oe::MassAction {
            cl_ord_id: padded(Some(name), "cl_ord_id")?,
            instrument: instrument.into(),
            action: MassActionType::Cancel.into(),
            scope: MassActionScope::Session.into(),
            ..Message::ZERO
        };
        required(session, "session")?.client.queue(request)?;
        Ok(true)
    })
}

/// Queues any request of the schema, such as a MassQuote: an SBE message with its header, of at most
/// 768 bytes. The session sets its `head`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn pc_session_request(
    session: Option<&mut pc_session>,
    message: *const u8,
    bytes: usize,
) -> pc_status {
    guarded(|| {
        // WHY: C passes an array as a pointer.
        // SAFETY: see `pc_status`.
        let message = unsafe { slice_of(message, bytes, "message") }?;
        let requests = oe::NewOrder::TEMPLATE_ID..oe::ExecutionReportNew::TEMPLATE_ID;
        let is_request = header(message).is_ok_and(|it| {
            it.schema_id.get() == oe::SCHEMA_ID && requests.contains(&it.template_id.get())
        });
        if !is_request || bytes < Encoded::BYTES_MIN {
            return Err(invalid("message is not a request of order entry with its SBE header"));
        }
        required(session, "session")?.client.queue(Encoded(message))?;
        Ok(true)
    })
}

/// Sends what is queued. While the venue takes no more, it waits for up to `timeout_ms`; after
/// `PC_NOTHING`, polls send the rest. A poll reports a lost connection.
#[unsafe(no_mangle)]
pub extern "C" fn pc_session_flush(session: Option<&mut pc_session>) -> pc_status {
    guarded(|| {
        let session = required(session, "session")?;
        session.client.flush();
        Ok(session.client.work_until(session.timeout, |client| Ok(client.is_flushed()))?)
    })
}

/// Sends what is queued, and waits for the next report; with 0 it does not block. Call it within
/// 3/4 of `keepalive_ms`, and within 1/3 of `dead_man_ms` if that is set.
#[unsafe(no_mangle)]
pub extern "C" fn pc_session_poll(
    session: Option<&mut pc_session>,
    timeout_ms: u32,
    report: Option<&mut MaybeUninit<pc_report>>,
) -> pc_status {
    guarded(|| {
        let session = required(session, "session")?;
        let report = required(report, "report")?;
        let event = session.client.poll(millis(timeout_ms))?;
        let symbols_revision = session.client.symbols_revision() as u16;
        let flat = event.map(|event| pc_report { symbols_revision, ..pc_report::of(&event) });
        Ok(flat.map(|flat| report.write(flat)).is_some())
    })
}
