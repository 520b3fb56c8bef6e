//! Messages of several encrypted connections, for one thread that never waits for them.

use crate::tcp::encrypted::Receiver;
use crate::threads::doorbell::Doorbell;
use rustix::event::Timespec;
use rustix::event::epoll::{self, CreateFlags, Event, EventData, EventFlags};
use std::collections::HashMap;
use std::io;
use std::os::fd::OwnedFd;

/// Connections that are read in one call.
const READY_MAX: usize = 8;

/// The connections; see the top of this file.
pub struct Inbox<P> {
    epoll: OwnedFd,
    /// By a number that no other connection had, with the peer as the caller calls it.
    connections: HashMap<u64, (P, Receiver)>,
    added: u64,
}

impl<P: Copy> Inbox<P> {
    /// Without connections. What arrives wakes the thread of `bell`.
    ///
    /// # Errors
    /// Out of descriptors.
    pub fn new(bell: &Doorbell) -> io::Result<Self> {
        let epoll = epoll::create(CreateFlags::CLOEXEC)?;
        bell.watch(epoll.try_clone()?);
        Ok(Self { epoll, connections: HashMap::new(), added: 0 })
    }

    /// Reads this connection from now on.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn add(&mut self, peer: P, receiver: Receiver) -> io::Result<()> {
        receiver.never_wait()?;
        self.added += 1;
        let number = EventData::new_u64(self.added);
        epoll::add(&self.epoll, receiver.socket(), number, EventFlags::IN)?;
        self.connections.insert(self.added, (peer, receiver));
        Ok(())
    }

    /// Calls `take` with each message that has arrived, and with the error that ends a connection.
    pub fn read(&mut self, mut take: impl FnMut(P, io::Result<&[u8]>)) {
        let nothing = Event { flags: EventFlags::empty(), data: EventData::new_u64(0) };
        let mut ready = [nothing; READY_MAX];
        // An interrupted look is repeated in the next turn.
        let count = epoll::wait(&self.epoll, &mut ready, Some(&Timespec::default())).unwrap_or(0);
        for event in &ready[..count] {
            let number = event.data.u64();
            let Some((peer, receiver)) = self.connections.get_mut(&number) else { continue };
            let peer = *peer;
            if let Err(error) = receiver.receive_some(|message| take(peer, Ok(message))) {
                take(peer, Err(error));
                // Whoever sends on this connection may keep its socket open.
                let _ = epoll::delete(&self.epoll, receiver.socket());
                receiver.close();
                self.connections.remove(&number);
            }
        }
    }
}
