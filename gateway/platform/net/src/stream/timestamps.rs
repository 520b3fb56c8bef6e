//! Receive timestamps of TCP sockets. Source: Linux, Documentation/networking/timestamping.rst.

use crate::socket_option;
use socket2::{Domain, Socket, Type};
use std::io::{self, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::os::fd::{AsFd, AsRawFd};
use std::time::{Duration, Instant};

/// The control message: a header, then the software, an unused and the hardware time.
pub(super) const CONTROL_BYTES: usize = 64;
const _: () = assert!(size_of::<libc::cmsghdr>() == 16 && size_of::<libc::timespec>() == 16);
const NS_PER_S: i64 = 1_000_000_000;
/// Linux begins to record times shortly after the first socket has requested them.
const TRIAL_TIMEOUT: Duration = Duration::from_millis(500);
const TRIAL_INTERVAL: Duration = Duration::from_micros(200);

/// Who records when a packet arrives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimestampSource {
    /// The kernel, when it takes the packet from the driver.
    Software,
    /// The network card, whose clock must be synchronised with the host's.
    Hardware,
}

/// When the last byte of a read arrived, UTC.
#[derive(Clone, Copy, Default)]
pub(super) struct Timestamps {
    /// By the kernel. This decides time priority, because all cards share the kernel's clock.
    pub(super) kernel_ns: Option<u64>,
    /// By the configured source, for measurements.
    pub(super) source_ns: Option<u64>,
}

impl TimestampSource {
    /// Requests timestamps. On Linux, accepted sockets inherit this from their listener.
    pub fn enable(self, socket: impl AsFd) -> io::Result<()> {
        let mut flags = libc::SOF_TIMESTAMPING_RX_SOFTWARE | libc::SOF_TIMESTAMPING_SOFTWARE;
        if self == Self::Hardware {
            flags |= libc::SOF_TIMESTAMPING_RX_HARDWARE | libc::SOF_TIMESTAMPING_RAW_HARDWARE;
        }
        socket_option::set(socket, libc::SOL_SOCKET, libc::SO_TIMESTAMPING, flags.cast_signed())
    }

    /// Checks that the network stack accepts the option, so that no listener fails later.
    pub(super) fn probe(self) -> io::Result<()> {
        self.enable(Socket::new(Domain::IPV4, Type::STREAM, None)?)
    }

    /// Reads into `buffer`. Returns the number of bytes, and when the last of them arrived.
    pub fn read(self, socket: impl AsFd, buffer: &mut [u8]) -> io::Result<(usize, Option<u64>)> {
        self.receive(socket, buffer).map(|(bytes, timestamps)| (bytes, timestamps.source_ns))
    }

    /// The same with both timestamps.
    pub(super) fn receive(
        self,
        socket: impl AsFd,
        buffer: &mut [u8],
    ) -> io::Result<(usize, Timestamps)> {
        #[repr(align(8))]
        struct Control([u8; CONTROL_BYTES]);
        let mut control = Control([0; CONTROL_BYTES]);
        let mut data = libc::iovec { iov_base: buffer.as_mut_ptr().cast(), iov_len: buffer.len() };
        let mut header = message_header();
        header.msg_iov = &raw mut data;
        header.msg_iovlen = 1;
        header.msg_control = control.0.as_mut_ptr().cast();
        // WHY: the standard library reads no control messages.
        // SAFETY: `header` points to `buffer` and `control` with their lengths.
        let bytes = unsafe { libc::recvmsg(socket.as_fd().as_raw_fd(), &raw mut header, 0) };
        let bytes = usize::try_from(bytes).map_err(|_| io::Error::last_os_error())?;
        Ok((bytes, self.timestamps(&control.0)))
    }

    /// Both timestamps of a control message.
    pub(super) fn timestamps(self, control: &[u8]) -> Timestamps {
        let kernel_ns = Self::Software.parse(control);
        let source_ns = match self {
            Self::Software => kernel_ns,
            Self::Hardware => self.parse(control),
        };
        Timestamps { kernel_ns, source_ns }
    }

    /// The arrival time in a control message, UTC. `None`: it has none from this source.
    pub fn parse(self, control: &[u8]) -> Option<u64> {
        let int = |at: usize| Some(i32::from_ne_bytes(*control.get(at..)?.first_chunk()?));
        let long = |at: usize| Some(i64::from_ne_bytes(*control.get(at..)?.first_chunk()?));
        let time = |at: usize| {
            long(at)?.checked_mul(NS_PER_S)?.checked_add(long(at + 8)?).filter(|ns| *ns > 0)
        };
        if (int(8)?, int(12)?) != (libc::SOL_SOCKET, libc::SCM_TIMESTAMPING) {
            return None;
        }
        let ns = match (self, time(16)) {
            (Self::Software, software) => software?,
            (Self::Hardware, None) => time(48)?,
            // With PTP the card keeps TAI, which is whole seconds ahead of UTC.
            (Self::Hardware, Some(software)) => {
                let ahead = (time(48)? - software).checked_add(NS_PER_S / 2)?;
                software.checked_add(ahead.rem_euclid(NS_PER_S) - NS_PER_S / 2)?
            }
        };
        u64::try_from(ns).ok()
    }
}

/// Whether reads on a connection over loopback have a timestamp. Some stacks accept the option, and
/// give none.
///
/// # Errors
/// The trial was not possible, as on a host without loopback.
pub fn try_timestamps() -> io::Result<bool> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    let receiver = TcpStream::connect_timeout(&listener.local_addr()?, TRIAL_TIMEOUT)?;
    receiver.set_read_timeout(Some(TRIAL_TIMEOUT))?;
    TimestampSource::Software.enable(&receiver)?;
    let (mut sender, _) = listener.accept()?;
    sender.set_nodelay(true)?;
    let started = Instant::now();
    loop {
        let is_last = started.elapsed() >= TRIAL_TIMEOUT;
        sender.write_all(&[0])?;
        let (_, arrival_ns) = TimestampSource::Software.read(&receiver, &mut [0])?;
        if arrival_ns.is_some() || is_last {
            return Ok(arrival_ns.is_some());
        }
        std::thread::sleep(TRIAL_INTERVAL);
    }
}

/// A header without buffers that requests the control message.
pub(super) const fn message_header() -> libc::msghdr {
    // WHY: some C libraries have private padding fields.
    // SAFETY: integers and raw pointers are valid as zeros.
    let mut header: libc::msghdr = unsafe { std::mem::zeroed() };
    header.msg_controllen = CONTROL_BYTES as _;
    header
}
