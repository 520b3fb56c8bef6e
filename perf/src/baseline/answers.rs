//! The floor of a FIX server: one thread that answers every request with an ExecutionReport. It has
//! no book, checks nothing and keeps nothing, so no server can do much less.

use anyhow::{Context, bail};
use clap::Args;
use codecs::fix::fields::{Fields, Scanner};
use codecs::fix::frame::{Frame, next};
use codecs::fix::tables::{msg_type, tag};
use codecs::fix::time::Precision;
use codecs::fix::write::Writer;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::time::{SystemTime, UNIX_EPOCH};

/// Longest message that is read or written.
const MESSAGE_BYTES_MAX: usize = 1024;
/// Bytes that are read in one call.
const READ_BYTES: usize = 128 << 10;

/// Where to listen.
#[derive(Args, Debug)]
pub(crate) struct AnswersArgs {
    /// Port on 127.0.0.1.
    port: u16,
}

/// Serves one connection after another until the process is ended.
///
/// # Errors
/// The port is taken, or a client sends something else than FIX.
pub(crate) fn run(args: &AnswersArgs) -> anyhow::Result<String> {
    let listener = TcpListener::bind(("127.0.0.1", args.port)).context("cannot listen")?;
    println!("ready");
    loop {
        serve(listener.accept()?.0)?;
    }
}

fn serve(mut client: TcpStream) -> anyhow::Result<()> {
    client.set_nodelay(true)?;
    let mut scanner = Scanner::new();
    let (mut received, mut have) = (vec![0; READ_BYTES], 0);
    let (mut out, mut number) = (Vec::new(), 0);
    loop {
        match client.read(&mut received[have..])? {
            0 => return Ok(()),
            bytes => have += bytes,
        }
        let mut read = 0;
        loop {
            match next(&received[read..have], MESSAGE_BYTES_MAX) {
                Frame::Message { body, len } => {
                    number += 1;
                    answer(&scanner.scan(body), number, &mut out)?;
                    read += len;
                }
                Frame::Incomplete { .. } => break,
                other => bail!("what came is no FIX message: {other:?}"),
            }
        }
        client.write_all(&out)?;
        out.clear();
        received.copy_within(read..have, 0);
        have -= read;
    }
}

/// Appends the answer to a request, or to a Logon or Logout.
fn answer(request: &Fields<'_>, number: u64, out: &mut Vec<u8>) -> anyhow::Result<()> {
    let kind = request.get(tag::MSG_TYPE).unwrap_or_default();
    let is_about_order =
        [msg_type::NEW_ORDER_SINGLE, msg_type::ORDER_CANCEL_REQUEST].contains(&kind);
    let now = SystemTime::now().duration_since(UNIX_EPOCH)?.as_nanos() as u64;
    let mut buffer = [0; MESSAGE_BYTES_MAX];
    let mut w =
        Writer::begin(&mut buffer, if is_about_order { msg_type::EXECUTION_REPORT } else { kind });
    let copy = |w: &mut Writer<'_>, from: u16, to: u16| {
        if let Some(value) = request.get(from) {
            w.text(to, value);
        }
    };
    copy(&mut w, tag::TARGET_COMP_ID, tag::SENDER_COMP_ID);
    copy(&mut w, tag::SENDER_COMP_ID, tag::TARGET_COMP_ID);
    w.uint(tag::MSG_SEQ_NUM, number);
    w.timestamp(tag::SENDING_TIME, now, Precision::Millis);
    if is_about_order {
        let status = if kind == msg_type::NEW_ORDER_SINGLE { b'0' } else { b'4' };
        w.uint(tag::ORDER_ID, number);
        w.uint(tag::EXEC_ID, number);
        w.char(tag::EXEC_TYPE, status);
        w.char(tag::ORD_STATUS, status);
        for field in [
            tag::CL_ORD_ID,
            tag::ORIG_CL_ORD_ID,
            tag::SYMBOL,
            tag::SIDE,
            tag::ORDER_QTY,
            tag::ORD_TYPE,
            tag::PRICE,
            tag::TIME_IN_FORCE,
        ] {
            copy(&mut w, field, field);
        }
        w.uint(tag::LEAVES_QTY, 0);
        w.uint(tag::CUM_QTY, 0);
        w.uint(tag::AVG_PX, 0);
        w.timestamp(tag::TRANSACT_TIME, now, Precision::Millis);
    } else {
        copy(&mut w, tag::ENCRYPT_METHOD, tag::ENCRYPT_METHOD);
        copy(&mut w, tag::HEART_BT_INT, tag::HEART_BT_INT);
    }
    out.extend_from_slice(w.finish().ok().context("a request is too long")?);
    Ok(())
}
