//! A blocking FIX session that sends arbitrary requests and counts the reports.
//!
//! Fields are written as `55=ACME|54=1`. An unexpected message is an error.

use crate::client::venue::SESSION;
use anyhow::{Context, bail, ensure};
use codecs::fix::SOH;
use codecs::fix::frame::{Frame, next};
use codecs::fix::tables::{msg_type, tag};
use codecs::fix::time::Precision;
use codecs::fix::write::Writer;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, UNIX_EPOCH};
use sys::interrupts::uninterrupted;

const MESSAGE_BYTES_MAX: usize = 1024;
const TIMEOUT: Duration = Duration::from_secs(60);
/// Orders sent before their reports are read. They fit the socket buffers.
const WINDOW: u32 = 250;

/// Numbers of reports, by type.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Reports {
    pub(super) accepted: u32,
    pub(super) fills: u32,
    pub(super) cancelled: u32,
    pub(super) triggered: u32,
    pub(super) mass_cancels: u32,
    /// Cancel rejects that name a finished order.
    pub(super) too_late: u32,
}

/// No reports.
pub(super) const NONE: Reports =
    Reports { accepted: 0, fills: 0, cancelled: 0, triggered: 0, mass_cancels: 0, too_late: 0 };

impl Reports {
    fn total(self) -> u32 {
        self.accepted
            + self.fills
            + self.cancelled
            + self.triggered
            + self.mass_cancels
            + self.too_late
    }
}

/// A session that is logged on.
pub(super) struct Member {
    /// ExecID (17) of the last order acknowledgement. ExecIDs rise across all sessions.
    pub(super) accepted_exec_id: u64,
    stream: TcpStream,
    comp_id: String,
    seq_num: u64,
    output: Vec<u8>,
    input: Vec<u8>,
    reports: Reports,
    /// A Logon or TestRequest has no response yet.
    awaits_response: bool,
}

impl Member {
    /// Logs on as the venue's session of this number.
    pub(super) fn log_on(address: SocketAddr, number: usize) -> anyhow::Result<Self> {
        let stream = TcpStream::connect(address)?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(TIMEOUT))?;
        stream.set_write_timeout(Some(TIMEOUT))?;
        let comp_id = format!("{SESSION}{number}");
        let logon = format!("98=0|108=3600|141=Y|553={comp_id}|554={}", comp_id.to_lowercase());
        let mut member = Self {
            accepted_exec_id: 0,
            stream,
            comp_id,
            seq_num: 0,
            output: Vec::new(),
            input: Vec::new(),
            reports: NONE,
            awaits_response: true,
        };
        member.queue(msg_type::LOGON, &logon)?;
        member.receive(NONE)?;
        Ok(member)
    }

    /// Enters GTC orders, all of which must be accepted without trading.
    pub(super) fn rest(&mut self, count: u32, order: impl Fn(u32) -> String) -> anyhow::Result<()> {
        for first in (0..count).step_by(WINDOW as usize) {
            let accepted = WINDOW.min(count - first);
            (first..first + accepted).try_for_each(|n| self.order(&(order(n) + "|59=1")))?;
            self.receive(Reports { accepted, ..NONE })?;
        }
        self.settle(NONE)
    }

    /// Queues a NewOrderSingle.
    pub(super) fn order(&mut self, fields: &str) -> anyhow::Result<()> {
        self.queue(msg_type::NEW_ORDER_SINGLE, fields)
    }

    /// The ClOrdID of the last request.
    pub(super) fn last_cl_ord_id(&self) -> u64 {
        self.seq_num
    }

    /// Queues an OrderCancelRequest.
    pub(super) fn cancel(&mut self, fields: &str) -> anyhow::Result<()> {
        self.queue(msg_type::ORDER_CANCEL_REQUEST, fields)
    }

    /// Queues an OrderMassCancelRequest.
    pub(super) fn mass_cancel(&mut self, fields: &str) -> anyhow::Result<()> {
        self.queue(msg_type::ORDER_MASS_CANCEL_REQUEST, fields)
    }

    /// Sends the queued requests.
    pub(super) fn flush(&mut self) -> anyhow::Result<()> {
        self.stream.write_all(&self.output).context("cannot send")?;
        self.output.clear();
        Ok(())
    }

    /// Sends the queued requests and waits for exactly these reports.
    pub(super) fn receive(&mut self, expected: Reports) -> anyhow::Result<()> {
        self.flush()?;
        while self.awaits_response || self.reports.total() < expected.total() {
            self.read().with_context(|| format!("received {:?} of {expected:?}", self.reports))?;
        }
        let received = std::mem::replace(&mut self.reports, NONE);
        ensure!(received == expected, "received {received:?} instead of {expected:?}");
        Ok(())
    }

    /// The same, and waits until the venue has finished the session's requests.
    pub(super) fn settle(&mut self, expected: Reports) -> anyhow::Result<()> {
        self.queue(msg_type::TEST_REQUEST, "112=settle")?;
        self.awaits_response = true;
        self.receive(expected)
    }

    fn queue(&mut self, kind: &[u8], fields: &str) -> anyhow::Result<()> {
        self.seq_num += 1;
        let now = u64::try_from(UNIX_EPOCH.elapsed()?.as_nanos())?;
        let mut buffer = [0; MESSAGE_BYTES_MAX];
        let mut writer = Writer::begin(&mut buffer, kind);
        writer.text(tag::SENDER_COMP_ID, self.comp_id.as_bytes());
        writer.text(tag::TARGET_COMP_ID, b"PORTCULLIS");
        writer.uint(tag::MSG_SEQ_NUM, self.seq_num);
        writer.timestamp(tag::SENDING_TIME, now, Precision::Millis);
        if kind != msg_type::LOGON && kind != msg_type::TEST_REQUEST {
            writer.uint(tag::CL_ORD_ID, self.seq_num);
            writer.timestamp(tag::TRANSACT_TIME, now, Precision::Millis);
        }
        for field in fields.split('|') {
            let (tag, value) = field.split_once('=').context("a field without a value")?;
            writer.text(tag.parse()?, value.as_bytes());
        }
        self.output.extend_from_slice(writer.finish().ok().context("the request is too long")?);
        Ok(())
    }

    fn read(&mut self) -> anyhow::Result<()> {
        let mut buffer = [0; 1 << 16];
        let length = uninterrupted(|| self.stream.read(&mut buffer)).context("no response")?;
        ensure!(length > 0, "the venue closed the connection");
        let input = [&self.input, &buffer[..length]].concat();
        let mut rest = input.as_slice();
        loop {
            match next(rest, MESSAGE_BYTES_MAX) {
                Frame::Message { body, len } => {
                    self.count(std::str::from_utf8(body)?)?;
                    rest = &rest[len..];
                }
                Frame::Incomplete { .. } => break,
                other => bail!("not a FIX message: {other:?}"),
            }
        }
        self.input = rest.to_vec();
        Ok(())
    }

    fn count(&mut self, body: &str) -> anyhow::Result<()> {
        let separator = char::from(SOH);
        let field = |tag| body.split(separator).find_map(|field| field.strip_prefix(tag));
        match (field("35="), field("150=")) {
            (Some("A" | "0"), _) => self.awaits_response = false,
            (Some("r"), _) if field("531=") != Some("0") => self.reports.mass_cancels += 1,
            (Some("9"), _) if field("102=") == Some("0") => self.reports.too_late += 1,
            (_, Some("0")) => {
                self.reports.accepted += 1;
                self.accepted_exec_id = field("17=").context("no ExecID")?.parse()?;
            }
            (_, Some("F")) => self.reports.fills += 1,
            (_, Some("4")) => self.reports.cancelled += 1,
            (_, Some("D")) => self.reports.triggered += 1,
            _ => bail!("unexpected message: {}", body.replace(separator, "|")),
        }
        Ok(())
    }
}
