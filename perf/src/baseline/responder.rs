//! The floor of a FIX server: one thread that responds to every request with an ExecutionReport. It
//! has no book, checks nothing and keeps nothing, so no server can do much less.
//!
//! An IOC order also gets a fill. The other side gets none.

use super::followers::Followers;
use super::machine::DurableFile;
use crate::client::hosts::command_in;
use anyhow::{Context, bail, ensure};
use clap::Args;
use codecs::fix::fields::{Fields, Scanner};
use codecs::fix::frame::{Frame, next};
use codecs::fix::tables::{msg_type, tag};
use codecs::fix::time::Precision;
use codecs::fix::write::Writer;
use net::{Close, ConnId, NetEvent, StreamTransport, TransportKind, TransportLimits};
use std::io::{BufRead, BufReader, Write};
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::process::{Child, Stdio};
use std::time::Duration;
use sys::threads::clock::utc_now_ns;

/// Longest message that is read or written.
const MESSAGE_BYTES_MAX: usize = 1024;
const CONNECTIONS_MAX: u16 = 8000;
/// With AF_XDP, each has the buffers of its TCP.
const BYPASSED_CONNECTIONS_MAX: u16 = 1000;

/// Where to listen, and what to do before a response.
#[derive(Args, Debug)]
pub(crate) struct ResponderArgs {
    /// TCP port; 0: any free one.
    pub(crate) port: u16,
    /// Address to listen on.
    #[arg(long, default_value = "127.0.0.1")]
    pub(crate) address: IpAddr,
    /// Busy-poll for requests. Requires a dedicated core.
    #[arg(long)]
    pub(crate) spin: bool,
    /// Bypass the kernel with AF_XDP.
    #[arg(long)]
    pub(crate) bypass: bool,
    /// Exit at the end of standard input.
    #[arg(long)]
    pub(crate) attached: bool,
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
    /// Starts it, and waits until it listens.
    pub(crate) fn start(namespace: Option<&str>, args: &ResponderArgs) -> anyhow::Result<Self> {
        let mut command = command_in(namespace, &std::env::current_exe()?);
        command.args(["answers", &args.port.to_string(), "--address", &args.address.to_string()]);
        let flags = [
            (args.spin, "--spin"),
            (args.bypass, "--bypass"),
            (args.attached, "--attached"),
            (args.replicated, "--replicated"),
        ];
        command.args(flags.into_iter().filter_map(|(is_set, flag)| is_set.then_some(flag)));
        if let Some(directory) = &args.writes_in {
            command.arg("--writes-in").arg(directory);
        }
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let child = command.spawn().context("cannot start the floor")?;
        let mut responder = Self { child, address: (args.address, 0).into() };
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
    let (kind, connections_max) = match args.bypass {
        true => (TransportKind::Xdp, BYPASSED_CONNECTIONS_MAX),
        false => (TransportKind::Mio, CONNECTIONS_MAX),
    };
    let limits = TransportLimits { connections_max, ..TransportLimits::default() };
    let (mut transport, _) = net::open(kind, limits)?;
    let address = transport.listen((args.address, args.port).into()).context("cannot listen")?;
    let mut followers = args.replicated.then(Followers::start).transpose()?;
    let mut log = args.writes_in.as_deref().map(DurableFile::create).transpose()?;
    if args.attached {
        std::thread::spawn(|| {
            let _ = std::io::copy(&mut std::io::stdin(), &mut std::io::sink());
            std::process::exit(0);
        });
    }
    // One write, because a reader may close the pipe after the first line.
    std::io::stdout().write_all(format!("{address}\nready\n").as_bytes())?;
    let mut peers = vec![Peer::default(); connections_max.into()];
    let mut scanner = Scanner::new();
    let mut events = Vec::with_capacity(256);
    loop {
        if transport.poll(&mut events) == 0 && !args.spin {
            transport.wait(Duration::from_secs(1));
        }
        for event in &events {
            let conn = event.conn();
            let peer = &mut peers[usize::from(conn.slot)];
            match event {
                NetEvent::Accepted { .. } => *peer = Peer::default(),
                NetEvent::Closed { .. } => transport.close(conn, Close::Flushed),
                NetEvent::Readable { .. } | NetEvent::Writable { .. } => {
                    let requests = peer.read(transport.received(conn), &mut scanner)?;
                    if !requests.is_empty() {
                        log.iter_mut().try_for_each(DurableFile::write_block)?;
                        followers.iter_mut().try_for_each(|it| it.pass(requests))?;
                    }
                    transport.consume(conn, requests.len());
                    peer.send(&mut *transport, conn, limits.send_bytes);
                }
            }
        }
    }
}

/// One connection.
#[derive(Clone, Default)]
struct Peer {
    out: Vec<u8>,
    /// MsgSeqNum of the last message.
    sent: u64,
}

impl Peer {
    /// Appends the responses to the whole requests in `received`, and returns those.
    fn read<'a>(&mut self, received: &'a [u8], scanner: &mut Scanner) -> anyhow::Result<&'a [u8]> {
        let mut taken = 0;
        loop {
            match next(&received[taken..], MESSAGE_BYTES_MAX) {
                Frame::Message { body, len } => {
                    self.respond(&scanner.scan(body))?;
                    taken += len;
                }
                Frame::Incomplete { .. } => return Ok(&received[..taken]),
                other => bail!("what came is no FIX message: {other:?}"),
            }
        }
    }

    fn send(&mut self, transport: &mut dyn StreamTransport, conn: ConnId, bytes_max: usize) {
        while let count @ 1.. = self.out.len().min(bytes_max)
            && let Some(room) = transport.reserve(conn, count)
        {
            room.copy_from_slice(self.out.drain(..count).as_slice());
            transport.commit(conn, count);
            transport.flush();
        }
    }

    /// Appends the response to a request, or to a Logon or Logout.
    fn respond(&mut self, request: &Fields<'_>) -> anyhow::Result<()> {
        match request.get(tag::MSG_TYPE).unwrap_or_default() {
            msg_type::NEW_ORDER_SINGLE => {
                self.report(request, b'0', b'0')?;
                let trades = request.get(tag::TIME_IN_FORCE) == Some(b"3");
                if trades { self.report(request, b'F', b'2') } else { Ok(()) }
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
