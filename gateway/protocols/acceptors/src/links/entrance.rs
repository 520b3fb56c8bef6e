//! Takes a new connection of a link on a cold thread. Its socket goes to the gateway, and a pipe
//! for its frames to the engine's thread.

use super::pipe::{FramePipe, frame_pipe};
use super::sockets::NewSocket;
use engine::partition::carrier::LinkError;
use engine::partition::frame::VERSION;
use problems::ProblemKind;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use storage::log_stream::entrance::Connection;
use storage::log_stream::messages::LINK;
use sys::Doorbell;
use sys::tcp::encrypted::Detached;

/// Passes new connections to the hot threads.
#[derive(Clone)]
pub struct LinkEntrance {
    pub(super) offers: SyncSender<Offer>,
    pub(super) sockets: SyncSender<NewSocket>,
    pub(super) engine: Doorbell,
    pub(super) gateway: Doorbell,
    pub(super) is_open: Arc<AtomicBool>,
}

/// A new connection as the engine's thread sees it.
pub(super) struct Offer {
    pub(super) peer: u8,
    pub(super) pipe: FramePipe,
}

/// The end of a connection.
pub struct LinkEnd(Receiver<()>);

impl LinkEnd {
    /// Waits until either side has closed the connection.
    pub fn wait(self) {
        let _ = self.0.recv();
    }
}

impl LinkEntrance {
    /// Takes a connection of the log stream if this host leads. Otherwise the peer tries the next.
    /// `offered` is the newest version of the protocol that the peer knows.
    pub fn accept(&self, peer: u8, offered: Option<u8>, (mut sender, receiver): Connection) {
        if offered.is_none_or(|offered| offered < VERSION) {
            let text = format!("link to partition {peer}: {}", LinkError::OldRelease);
            return ProblemKind::SetupIsLimited.raise_briefly("link", text);
        }
        if self.is_open.load(Ordering::Acquire) && sender.put(&[&[LINK, VERSION]]).is_ok() {
            // After an error the connection is closed, and the peer dials again.
            let _ = self.enter(peer, (sender, receiver));
        }
    }

    /// Takes a connection that the peer has accepted.
    ///
    /// # Errors
    /// The connection has ended, or the hot threads take none.
    pub fn enter(&self, peer: u8, (sender, receiver): Connection) -> io::Result<LinkEnd> {
        let connection = Detached::of(sender, receiver)?;
        let (engine_end, gateway_end) = frame_pipe(self.engine.clone(), self.gateway.clone());
        let (alive, end) = sync_channel(0);
        let offer = Offer { peer, pipe: engine_end };
        let socket = NewSocket { connection, pipe: gateway_end, alive };
        if self.offers.try_send(offer).is_err() || self.sockets.try_send(socket).is_err() {
            return Err(io::ErrorKind::ResourceBusy.into());
        }
        self.engine.ring();
        self.gateway.ring();
        Ok(LinkEnd(end))
    }
}
