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

/// A set of connections that are polled together.
pub struct Inbox<P> {
    epoll: OwnedFd,
    /// By a number that no other connection had, with the peer as the caller calls it.
    connections: HashMap<u64, (P, Receiver)>,
    added: u64,
    /// Connections up to this number have been read at least once.
    polled: u64,
}

impl<P: Copy> Inbox<P> {
    /// Without connections. What arrives wakes the thread of `bell`.
    ///
    /// # Errors
    /// Out of descriptors.
    pub fn new(bell: &Doorbell) -> io::Result<Self> {
        let epoll = epoll::create(CreateFlags::CLOEXEC)?;
        bell.watch(epoll.try_clone()?);
        Ok(Self { epoll, connections: HashMap::new(), added: 0, polled: 0 })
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
        // A new connection may have messages in its buffer, which epoll does not report.
        let new = std::mem::replace(&mut self.polled, self.added) + 1..=self.added;
        for number in new.chain(ready[..count].iter().map(|event| event.data.u64())) {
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Sleeper;
    use crate::tcp::encrypted::{EncryptedListener, SharedKey, connect};
    use std::time::Duration;

    const TIMEOUT: Duration = Duration::from_secs(60);

    #[test]
    fn a_message_that_arrives_together_with_the_hello_is_delivered_whole_and_at_once() {
        let (listener, address) = EncryptedListener::open("127.0.0.1:0".parse().unwrap()).unwrap();
        let peer = std::thread::spawn(move || {
            let key = SharedKey::new(b"secret");
            let (mut sender, _) = connect(&address.to_string(), &key, TIMEOUT).unwrap();
            sender.put(&[b"hello"]).unwrap();
            sender.put(&[b"vote"]).unwrap();
            sender.flush().unwrap();
            sender
        });
        let unproven = listener.accept(TIMEOUT).unwrap().0;
        let (_sender, mut receiver) = unproven.prove(&SharedKey::new(b"secret")).unwrap();
        let _open = peer.join().unwrap();
        assert_eq!(receiver.receive(TIMEOUT).unwrap().unwrap(), b"hello");

        let mut inbox = Inbox::new(&Sleeper::new().unwrap().doorbell()).unwrap();
        inbox.add((), receiver).unwrap();
        let mut messages = Vec::new();
        inbox.read(|(), message| messages.push(message.unwrap().to_vec()));
        assert_eq!(messages, [b"vote"]);
    }
}
