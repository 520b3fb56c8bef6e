//! Destinations of the feed's packets: the hot thread sends both lines, a cold thread the snapshot
//! channel. Both also write to the taps of other threads in this process.

use crate::padding::Padding;
use crate::publisher::Lines;
use crate::sending_thread::{SendingBacklog, SendingThread};
use crate::tap::TapIn;
use net::multicast::datagram::BoxedDatagrams;
use serde::Deserialize;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use sys::threads::idle::Waiting;

/// Multicast groups and taps of one channel.
pub struct OutLines {
    transport: BoxedDatagrams,
    padding: Option<Padding>,
    /// Threads of this process that read the channel.
    pub taps: Vec<TapIn>,
    /// Set while another host sends line B.
    pub only_a: Option<Arc<AtomicBool>>,
    unsent: Arc<AtomicU64>,
    /// `None`: the lines have no thread of their own.
    pub backlog: Option<SendingBacklog>,
}

impl OutLines {
    /// Sends through `transport`.
    pub fn new(transport: BoxedDatagrams) -> Self {
        let (taps, unsent) = Default::default();
        Self { transport, padding: None, taps, only_a: None, unsent, backlog: None }
    }

    /// Pads full packets to one length, for a transport that sends such packets together.
    #[must_use]
    pub fn padded(self) -> Self {
        Self { padding: Some(Padding::new()), ..self }
    }

    /// Moves the sending to a thread of its own, on which `begin` runs first.
    ///
    /// # Errors
    /// Out of descriptors.
    pub fn on_own_thread(
        self,
        waiting: Waiting,
        begin: impl FnOnce() + Send + 'static,
    ) -> io::Result<Self> {
        let transport = Box::new(SendingThread::start(self.transport, waiting, begin)?);
        Ok(Self { backlog: Some(transport.backlog()), transport, ..self })
    }

    /// Packets that could not be sent, counted once per group, for the monitor.
    pub fn unsent(&self) -> Arc<AtomicU64> {
        Arc::clone(&self.unsent)
    }

    /// Name of the transport in use.
    pub fn describe(&self) -> String {
        self.transport.name()
    }
}

impl Lines for OutLines {
    fn send(&mut self, packet: &[u8]) {
        // The transport counts the packets that it drops. Receivers request them, or wait for the
        // next snapshot cycle.
        self.transport.send(self.padding.as_mut().map_or(packet, |padding| padding.apply(packet)));
        self.taps.send(packet);
    }

    fn flush(&mut self) {
        self.transport.flush();
        self.unsent.store(self.transport.dropped(), Ordering::Relaxed);
        if let Some(only_a) = &self.only_a {
            let lines = if only_a.load(Ordering::Relaxed) { 1 } else { 2 };
            self.transport.send_to_first(lines);
        }
    }

    fn has_waiting(&self) -> bool {
        self.transport.has_waiting()
    }
}

/// Transport of the feed's lines.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum FeedTransport {
    /// UDP sockets.
    #[default]
    Socket,
    /// UDP sockets with segmentation offload (UDP_SEGMENT) for packets of equal length; falls back
    /// to individual sends.
    Burst,
    /// AF_XDP; falls back to sockets if unavailable.
    Xdp,
}
