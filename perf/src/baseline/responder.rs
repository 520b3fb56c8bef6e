//! The floor of a FIX server: one thread that responds to every request with an ExecutionReport. It
//! has no book, checks nothing and keeps nothing, so no server can do much less.
//!
//! An order at a price at which the mixes trade also gets a fill. The other side gets none.

use super::followers::Followers;
use super::machine::DurableFile;
use crate::client::hosts::command_in;
use crate::workload::mix::{MEETING, ONE};
use anyhow::{Context, bail, ensure};
use clap::Args;
use codecs::fix::decimal::parse_uint;
use codecs::fix::fields::{Fields, Scanner};
use codecs::fix::frame::{Frame, next};
use codecs::fix::tables::{msg_type, tag};
use codecs::fix::time::Precision;
use codecs::fix::write::Writer;
use mio::net::{TcpListener, TcpStream};
use mio::{Events, Interest, Poll, Token};
use std::collections::HashMap;
use std::io::{BufRead, BufReader, ErrorKind, Read, Write};
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::process::{Child, Stdio};
use std::time::Duration;
use sys::threads::clock::utc_now_ns;

/// Longest message that is read or written.
const MESSAGE_BYTES_MAX: usize = 1024;
/// Bytes that are read in one call.
const READ_BYTES: usize = 128 << 10;
const LISTENER: Token = Token(0);

/// Where to listen.
#[derive(Args, Debug)]
pub(crate) struct ResponderArgs {
    /// TCP port; 0: any free one.
    port: u16,
    /// Address to listen on.
    #[arg(long, default_value = "127.0.0.1")]
    address: IpAddr,
    /// Busy-poll for requests. Requires a dedicated core.
    #[arg(long)]
    spin: bool,
    /// Exit at the end of standard input.
    #[arg(long)]
    attached: bool,
    #[command(flatten)]
    duties: Duties,
}

/// What it does before it responds.
#[derive(Args, Debug)]
pub(crate) struct Duties {
    /// Forward the requests to two peers, and wait until one has confirmed them.
    #[arg(long)]
    pub(crate) replicated: bool,
    /// Write one block durably in this directory before responding to the requests of a read.
    #[arg(long, value_name = "DIR")]
    pub(crate) writes_in: Option<PathBuf>,
}

/// This server as a child process. It ends when it is dropped, or with this process.
pub(crate) struct Responder {
    child: Child,
    pub(crate) address: SocketAddr,
}

impl Responder {
    /// Starts it on a free port, and waits until it listens.
    pub(crate) fn start(
        namespace: Option<&str>,
        ip: IpAddr,
        spin: bool,
        duties: &Duties,
    ) -> anyhow::Result<Self> {
        let mut command = command_in(namespace, &std::env::current_exe()?);
        command.args(["answers", "0", "--attached", "--address", &ip.to_string()]);
        command.args(spin.then_some("--spin")).stdin(Stdio::piped()).stdout(Stdio::piped());
        command.args(duties.replicated.then_some("--replicated"));
        if let Some(directory) = &duties.writes_in {
            command.arg("--writes-in").arg(directory);
        }
        let child = command.spawn().context("cannot start the floor")?;
        let mut responder = Self { child, address: (ip, 0).into() };
        let output = BufReader::new(responder.child.stdout.as_mut().context("a pipe")?);
        let address = output.lines().next().context("the floor did not start; see above")??;
        responder.address = address.parse()?;
        Ok(responder)
    }

    pub(crate) fn pid(&self) -> u32 {
        self.child.id()
    }
}

impl Drop for Responder {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Prints its address and `ready`, and serves all connections until the process is ended.
///
/// # Errors
/// The port is taken, or a client sends something else than FIX.
pub(crate) fn run(args: &ResponderArgs) -> anyhow::Result<String> {
    let mut listener =
        TcpListener::bind((args.address, args.port).into()).context("cannot listen")?;
    let mut followers = args.duties.replicated.then(Followers::start).transpose()?;
    let mut log = args.duties.writes_in.as_deref().map(DurableFile::create).transpose()?;
    let mut poll = Poll::new()?;
    let mut events = Events::with_capacity(256);
    poll.registry().register(&mut listener, LISTENER, Interest::READABLE)?;
    if args.attached {
        std::thread::spawn(|| {
            let _ = std::io::copy(&mut std::io::stdin(), &mut std::io::sink());
            std::process::exit(0);
        });
    }
    // One write, because a reader may close the pipe after the first line.
    std::io::stdout().write_all(format!("{}\nready\n", listener.local_addr()?).as_bytes())?;
    let mut peers = HashMap::new();
    let mut accepted = 0;
    let mut scanner = Scanner::new();
    let mut buffer = vec![0; READ_BYTES];
    loop {
        match poll.poll(&mut events, args.spin.then_some(Duration::ZERO)) {
            Err(error) if error.kind() == ErrorKind::Interrupted => continue,
            polled => polled?,
        }
        for event in &events {
            let token = event.token();
            while token == LISTENER
                && let Some((mut stream, _)) = unless_blocked(listener.accept())?
            {
                accepted += 1;
                stream.set_nodelay(true)?;
                let interest = Interest::READABLE | Interest::WRITABLE;
                poll.registry().register(&mut stream, Token(accepted), interest)?;
                let peer = Peer { stream, partial: Vec::new(), out: Vec::new(), sent: 0 };
                peers.insert(Token(accepted), peer);
            }
            if let Some(peer) = peers.get_mut(&token)
                && (event.is_read_closed()
                    || !peer.serve(&mut scanner, &mut buffer, log.as_mut(), followers.as_mut())?)
            {
                peers.remove(&token);
            }
        }
    }
}

fn unless_blocked<T>(result: std::io::Result<T>) -> std::io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::WouldBlock => Ok(None),
        result => result.map(Some),
    }
}

/// One connection.
struct Peer {
    stream: TcpStream,
    /// The beginning of a request.
    partial: Vec<u8>,
    out: Vec<u8>,
    /// MsgSeqNum of the last message.
    sent: u64,
}

impl Peer {
    /// Responds to all requests that have arrived. `false`: the connection has ended.
    fn serve(
        &mut self,
        scanner: &mut Scanner,
        buffer: &mut [u8],
        mut log: Option<&mut DurableFile>,
        mut followers: Option<&mut Followers>,
    ) -> anyhow::Result<bool> {
        loop {
            let mut have = self.partial.len();
            buffer[..have].copy_from_slice(&self.partial);
            match unless_blocked(self.stream.read(&mut buffer[have..])) {
                Ok(Some(0)) | Err(_) => return Ok(false),
                Ok(bytes) => have += bytes.unwrap_or(0),
            }
            let mut rest = &buffer[..have];
            loop {
                match next(rest, MESSAGE_BYTES_MAX) {
                    Frame::Message { body, len } => {
                        self.respond(&scanner.scan(body))?;
                        rest = &rest[len..];
                    }
                    Frame::Incomplete { .. } => break,
                    other => bail!("what came is no FIX message: {other:?}"),
                }
            }
            let has_requests = rest.len() < have;
            if has_requests && let Some(log) = &mut log {
                log.write_block()?;
            }
            if has_requests && let Some(followers) = &mut followers {
                followers.pass(&buffer[..have - rest.len()])?;
            }
            rest.clone_into(&mut self.partial);
            while !self.out.is_empty() {
                match unless_blocked(self.stream.write(&self.out)) {
                    Ok(Some(bytes)) => _ = self.out.drain(..bytes),
                    Ok(None) => break,
                    Err(_) => return Ok(false),
                }
            }
            if have < buffer.len() {
                return Ok(true);
            }
        }
    }

    /// Appends the response to a request, or to a Logon or Logout.
    fn respond(&mut self, request: &Fields<'_>) -> anyhow::Result<()> {
        match request.get(tag::MSG_TYPE).unwrap_or_default() {
            msg_type::NEW_ORDER_SINGLE => {
                self.report(request, b'0', b'0')?;
                if trades(request) { self.report(request, b'F', b'2') } else { Ok(()) }
            }
            msg_type::ORDER_CANCEL_REPLACE_REQUEST => self.report(request, b'5', b'0'),
            msg_type::ORDER_CANCEL_REQUEST => self.report(request, b'4', b'4'),
            kind => self.write(request, kind, |w, _| {
                copy(request, w, &[tag::ENCRYPT_METHOD, tag::HEART_BT_INT]);
            }),
        }
    }

    fn report(&mut self, request: &Fields<'_>, exec_type: u8, status: u8) -> anyhow::Result<()> {
        let number = self.sent + 1;
        self.write(request, msg_type::EXECUTION_REPORT, |w, now| {
            w.uint(tag::ORDER_ID, number);
            w.uint(tag::EXEC_ID, number);
            w.char(tag::EXEC_TYPE, exec_type);
            w.char(tag::ORD_STATUS, status);
            copy(request, w, &[tag::CL_ORD_ID, tag::ORIG_CL_ORD_ID, tag::SYMBOL, tag::SIDE]);
            copy(request, w, &[tag::ORDER_QTY, tag::ORD_TYPE, tag::PRICE, tag::TIME_IN_FORCE]);
            if exec_type == b'F' {
                w.uint(tag::SECONDARY_EXEC_ID, number);
            }
            w.uint(tag::LEAVES_QTY, 0);
            w.uint(tag::CUM_QTY, 0);
            w.uint(tag::AVG_PX, 0);
            w.timestamp(tag::TRANSACT_TIME, now, Precision::Millis);
        })
    }

    /// Appends one message; `fields` writes its body, given the sending time.
    fn write(
        &mut self,
        request: &Fields<'_>,
        kind: &[u8],
        fields: impl FnOnce(&mut Writer<'_>, u64),
    ) -> anyhow::Result<()> {
        ensure!(!kind.is_empty(), "a request has no MsgType");
        let now = utc_now_ns();
        let mut buffer = [0; MESSAGE_BYTES_MAX];
        let mut w = Writer::begin(&mut buffer, kind);
        self.sent += 1;
        w.text(tag::SENDER_COMP_ID, request.get(tag::TARGET_COMP_ID).unwrap_or_default());
        w.text(tag::TARGET_COMP_ID, request.get(tag::SENDER_COMP_ID).unwrap_or_default());
        w.uint(tag::MSG_SEQ_NUM, self.sent);
        w.timestamp(tag::SENDING_TIME, now, Precision::Millis);
        fields(&mut w, now);
        self.out.extend_from_slice(w.finish().ok().context("a request is too long")?);
        Ok(())
    }
}

fn copy(request: &Fields<'_>, w: &mut Writer<'_>, tags: &[u16]) {
    for &tag in tags {
        if let Some(value) = request.get(tag) {
            w.text(tag, value);
        }
    }
}

/// In every mix, buy orders rest below [`MEETING`], and sell orders at or above it.
fn trades(order: &Fields<'_>) -> bool {
    let units = order.get(tag::PRICE).and_then(|price| price.split(|byte| *byte == b'.').next());
    let units = units.and_then(|units| parse_uint(units).ok());
    let is_buyer = order.get(tag::SIDE) == Some(b"1");
    units.is_some_and(|units| is_buyer == (units >= (MEETING / ONE).unsigned_abs()))
}
