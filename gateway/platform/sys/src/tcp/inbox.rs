//! Messages of several encrypted connections, for one thread that never waits for them.

use crate::tcp::encrypted::Receiver;
use crate::tcp::readiness::Readiness;
use crate::threads::doorbell::Doorbell;
use std::collections::HashMap;
use std::io;

/// A set of connections that are polled together.
pub struct Inbox<P> {
    readiness: Readiness,
    /// By a number that no other connection had, with the peer as the caller calls it.
    connections: HashMap<u64, (P, Receiver)>,
    added: u64,
    /// Connections to read next.
    ready: Vec<u64>,
}

impl<P: Copy> Inbox<P> {
    /// Without connections. What arrives wakes the thread of `bell`.
    ///
    /// # Errors
    /// Out of descriptors.
    pub fn new(bell: &Doorbell) -> io::Result<Self> {
        let readiness = Readiness::new(bell)?;
        Ok(Self { readiness, connections: HashMap::new(), added: 0, ready: Vec::new() })
    }

    /// Reads this connection from now on.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn add(&mut self, peer: P, receiver: Receiver) -> io::Result<()> {
        receiver.never_wait()?;
        self.added += 1;
        self.readiness.add(receiver.socket(), self.added)?;
        self.connections.insert(self.added, (peer, receiver));
        // A new connection may have messages in its buffer, which epoll does not report.
        self.ready.push(self.added);
        self.ready.reserve(self.connections.len());
        Ok(())
    }

    /// Calls `take` with each message that has arrived, and with the error that ends a connection.
    pub fn read(&mut self, mut take: impl FnMut(P, io::Result<&[u8]>)) {
        self.readiness.collect(&mut self.ready);
        for number in self.ready.drain(..) {
            let Some((peer, receiver)) = self.connections.get_mut(&number) else { continue };
            let peer = *peer;
            if let Err(error) = receiver.receive_some(|message| take(peer, Ok(message))) {
                take(peer, Err(error));
                // Whoever sends on this connection may keep its socket open.
                self.readiness.remove(receiver.socket(), number);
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
