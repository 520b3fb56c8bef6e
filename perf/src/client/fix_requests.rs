//! Writes the orders, replaces and cancels of a FIX client from prepared parts. The generator's
//! time for a request limits the load that it can offer.

use super::speaker::Identity;
use crate::workload::mix::{Act, ActKind};
use anyhow::ensure;
use codecs::fix::SOH;
use codecs::fix::decimal::{NUMBER_BYTES, decimal_digits, uint_digits};
use codecs::fix::frame::checksum;
use codecs::fix::time::{Precision, Stamp};
use std::sync::Arc;

/// The last character of a ClOrdID. A cancel has its own, so that a report with the wrong ExecType
/// never counts as its response.
pub(super) const ORDER_SUFFIX: u8 = b'n';
pub(super) const CANCEL_SUFFIX: u8 = b'c';

/// Up to the value of BodyLength (9), which has three digits.
const BEGIN: &[u8] = b"8=FIX.4.4\x019=";
const BODY_AT: usize = BEGIN.len() + b"000\x01".len();
const MSG_TYPE_AT: usize = BODY_AT + b"35=".len();
const STAMP_BYTES: usize = b"YYYYMMDD-HH:MM:SS.sss".len();

/// The numbers in a request.
#[derive(Clone, Copy)]
pub(super) struct Numbers {
    pub(super) msg_seq_num: u64,
    pub(super) request: u64,
    /// The order that it replaces or cancels.
    pub(super) order: u64,
}

pub(super) struct RequestWriter {
    /// Up to the value of MsgSeqNum (34).
    header: Vec<u8>,
    /// The start of every ClOrdID (11), different in each run.
    pub(super) run: Vec<u8>,
    symbols: Arc<[String]>,
    is_post_only: bool,
    stamp: [u8; STAMP_BYTES],
}

impl RequestWriter {
    pub(super) fn new(identity: &Identity) -> Self {
        let Identity { session, venue, symbols, started_ns, is_post_only, .. } = identity;
        let fields = format!("000\x0135=D\x0149={session}\x0156={venue}\x0134=");
        Self {
            header: [BEGIN, fields.as_bytes()].concat(),
            run: format!("{:x}-", started_ns / 1000).into_bytes(),
            is_post_only: *is_post_only,
            symbols: Arc::clone(symbols),
            stamp: [0; STAMP_BYTES],
        }
    }

    /// Sets SendingTime (52) and TransactTime (60) of the next requests.
    pub(super) fn set_time(&mut self, utc_ns: u64) {
        self.stamp.copy_from_slice(Stamp::new(utc_ns, Precision::Millis).as_bytes());
    }

    pub(super) fn write(
        &self,
        act: Act,
        numbers: Numbers,
        out: &mut Vec<u8>,
    ) -> anyhow::Result<()> {
        let start = out.len();
        let (msg_type, suffix) = match act.kind {
            ActKind::Day | ActKind::Immediate => (b'D', ORDER_SUFFIX),
            ActKind::Replace => (b'G', ORDER_SUFFIX),
            ActKind::Cancel => (b'F', CANCEL_SUFFIX),
        };
        out.extend_from_slice(&self.header);
        out[start + MSG_TYPE_AT] = msg_type;
        push_number(out, |room| uint_digits(room, numbers.msg_seq_num));
        push_field(out, b"\x0152=", &self.stamp);
        self.push_cl_ord_id(out, b"\x0111=", numbers.request, suffix);
        if act.kind.names_order() {
            self.push_cl_ord_id(out, b"\x0141=", numbers.order, ORDER_SUFFIX);
        }
        push_field(out, b"\x0155=", self.symbols[act.instrument].as_bytes());
        push_field(out, b"\x0154=", &[b'2' - u8::from(act.is_buyer)]);
        push_field(out, b"\x0160=", &self.stamp);
        out.extend_from_slice(b"\x0138=");
        push_number(out, |room| decimal_digits(room, act.quantity));
        if act.kind != ActKind::Cancel {
            out.extend_from_slice(b"\x0140=2\x0144=");
            push_number(out, |room| decimal_digits(room, act.price));
            push_field(out, b"\x0159=", if act.kind == ActKind::Immediate { b"3" } else { b"0" });
        }
        if self.is_post_only && act.kind.rests() {
            out.extend_from_slice(b"\x0118=6");
        }
        out.push(SOH);

        let body_bytes = out.len() - start - BODY_AT;
        ensure!(body_bytes < 1000, "names or symbol are too long");
        out[start + BEGIN.len()..][..3].copy_from_slice(&three_digits(body_bytes));
        let sum = checksum(&out[start..]);
        push_field(out, b"10=", &three_digits(sum.into()));
        out.push(SOH);
        Ok(())
    }

    #[inline(always)]
    fn push_cl_ord_id(&self, out: &mut Vec<u8>, label: &[u8], number: u64, suffix: u8) {
        push_field(out, label, &self.run);
        push_number(out, |room| uint_digits(room, number));
        out.push(suffix);
    }
}

#[inline(always)]
fn push_field(out: &mut Vec<u8>, label: &[u8], value: &[u8]) {
    out.extend_from_slice(label);
    out.extend_from_slice(value);
}

/// Writes in place: a copy would have to wait for the stores of the digits.
#[inline(always)]
fn push_number(out: &mut Vec<u8>, write: impl FnOnce(&mut [u8; NUMBER_BYTES]) -> usize) {
    let start = out.len();
    out.extend_from_slice(&[0; NUMBER_BYTES]);
    let length = write(out.last_chunk_mut().expect("the room was just added"));
    out.truncate(start + length);
}

fn three_digits(number: usize) -> [u8; 3] {
    [100, 10, 1].map(|unit| b'0' + (number / unit % 10) as u8)
}
