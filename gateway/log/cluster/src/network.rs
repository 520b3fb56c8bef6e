//! Messages between the hosts, over encrypted connections.
//!
//! Each host connects to each other one and sends its requests there. They arrive at the other's
//! log stream (`storage/src/log_stream/server.rs`), which passes the connection on. Responses go
//! back on the same connection: the kernel then confirms a request with its response, and needs no
//! packet for it. The replica's thread sends and receives itself and never waits: to wake another
//! thread takes longer than to read a message. A thread for each host only connects. Raft sends
//! again what is lost, so messages to a host that cannot be reached are dropped.

use protobuf::Message as _;
use raft::eraftpb::{Message, MessageType};
use std::collections::{HashMap, VecDeque};
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::Receiver;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use storage::log_stream::entrance::Connection;
pub use storage::log_stream::entrance::Entrance;
pub use storage::log_stream::messages::HELLO;
use storage::membership::members::{Hello, Member};
use storage::membership::status::Shared;
use sys::Doorbell;
use sys::tcp::encrypted::{End, Sender as ToHost, SharedKey, connect};
use sys::tcp::inbox::Inbox;
use sys::threads::thread;

/// A host that does not respond for so long is connected again. Longer attempts would delay the
/// first messages after a cut has healed.
const TIMEOUT: Duration = Duration::from_millis(500);
/// Attempts begin at most this often.
const RETRY: Duration = Duration::from_millis(50);

/// What has arrived from another host.
#[derive(Clone, Debug)]
pub enum Arrived {
    /// A message.
    Message(Message),
    /// The connection of the host with this number has ended: its process may have died.
    End(u64),
}

/// Carries messages between replicas.
pub trait Network: Send {
    /// Sends a message to the host in its `to`, or loses it.
    fn send(&mut self, message: Message);
    /// What has arrived next. After `None`, the replica does its other work first.
    fn receive(&mut self) -> Option<Arrived>;
    /// Connects to these hosts from now on.
    fn connect_to(&mut self, members: &[Member]);
    /// Whether packets to or from this host were lost since the last call. It takes system calls.
    fn has_lost_packets(&mut self, host: u64) -> bool;
    /// Whether this host's machine has refused the last attempt to connect: no process listens there.
    fn refuses(&self, host: u64) -> bool;
}

/// The real network.
pub struct TcpNetwork {
    id: u64,
    shared: Arc<Shared>,
    key: SharedKey,
    connections: Receiver<(Hello, Connection)>,
    /// By the host that has made the connection. `None`: this one, whose thread notices its end.
    inbox: Inbox<Option<u64>>,
    /// Read, but not taken by the replica.
    arrived: VecDeque<Arrived>,
    /// Whether the replica must take `arrived` before the next look: one system call a turn.
    has_looked: bool,
    hosts: HashMap<u64, Host>,
    /// Connections on which requests arrive, by the host that has made them and reads responses
    /// there.
    responses: HashMap<u64, ToHost>,
}

/// Another host.
struct Host {
    address: String,
    /// A new connection, from the thread that makes them.
    newest: Arc<Mutex<Option<Connection>>>,
    current: Option<ToHost>,
    /// Ends that thread.
    is_removed: Arc<AtomicBool>,
    /// Set by that thread.
    refuses: Arc<AtomicBool>,
    /// Of both connections, when they were last read.
    retransmissions: u32,
}

impl Drop for Host {
    fn drop(&mut self) {
        self.is_removed.store(true, Ordering::Relaxed);
        let newest = self.newest.lock().unwrap_or_else(PoisonError::into_inner).take();
        newest.iter().map(|(sender, _)| sender).chain(&self.current).for_each(ToHost::close);
    }
}

fn is_response(message: &Message) -> bool {
    use MessageType::{MsgAppendResponse, MsgHeartbeatResponse};
    matches!(message.get_msg_type(), MsgAppendResponse | MsgHeartbeatResponse)
}

/// Sends the message, or closes the connection. The host that has made it notices that, and connects
/// again. `false`: it is closed.
fn send_on(connection: &mut ToHost, message: &Message) -> bool {
    let bytes = message.write_to_bytes().map_err(io::Error::other);
    let sent = bytes.and_then(|bytes| connection.put(&[&bytes]));
    let sent = sent.and_then(|()| connection.flush_some());
    if sent.is_err() {
        connection.close();
    }
    sent.is_ok()
}

impl TcpNetwork {
    /// Both ends for the host `own`. `bell` wakes the thread of its replica.
    ///
    /// # Errors
    /// Out of descriptors.
    pub fn new(
        own: Hello,
        key: SharedKey,
        bell: Doorbell,
        shared: Arc<Shared>,
    ) -> io::Result<(Self, Entrance)> {
        let inbox = Inbox::new(&bell)?;
        let (entrance, connections) = Entrance::new(bell, Arc::clone(&shared));
        let id = own.id;
        shared.set_own(own);
        let network = Self {
            id,
            shared,
            key,
            connections,
            inbox,
            arrived: VecDeque::new(),
            has_looked: false,
            hosts: HashMap::new(),
            responses: HashMap::new(),
        };
        Ok((network, entrance))
    }
}

impl TcpNetwork {
    /// `false`: the message is lost.
    fn try_send(&mut self, message: &Message) -> bool {
        let Some(host) = self.hosts.get_mut(&message.to) else { return false };
        // If the other thread has the lock, the next message finds the new connection.
        let newest = host.newest.try_lock().ok().and_then(|mut newest| newest.take());
        if let Some((sender, receiver)) = newest {
            match self.inbox.add(None, receiver) {
                Ok(()) => host.current = Some(sender),
                Err(_) => sender.close(),
            }
        }
        if is_response(message)
            && let Some(connection) = self.responses.get_mut(&message.to)
        {
            let is_sent = send_on(connection, message);
            if !is_sent {
                self.responses.remove(&message.to);
            }
            return is_sent;
        }
        host.current.take_if(|connection| !send_on(connection, message));
        host.current.is_some()
    }
}

impl Network for TcpNetwork {
    fn send(&mut self, message: Message) {
        if !self.try_send(&message) {
            self.shared.dropped_messages.fetch_add(1, Ordering::Relaxed);
        }
    }

    fn receive(&mut self) -> Option<Arrived> {
        if !std::mem::replace(&mut self.has_looked, true) {
            while let Ok((hello, (sender, receiver))) = self.connections.try_recv() {
                // Otherwise it ends, and the host connects again.
                let added = self.inbox.add(Some(hello.id), receiver);
                self.responses.remove(&hello.id);
                if added.and_then(|()| sender.give_up_after(TIMEOUT)).is_ok() {
                    self.responses.insert(hello.id, sender);
                }
            }
            let arrived = &mut self.arrived;
            self.inbox.read(|host, message| match message.map(Message::parse_from_bytes) {
                Ok(Ok(message)) => arrived.push_back(Arrived::Message(message)),
                Ok(Err(error)) => tracing::warn!("cluster: dropped a malformed message: {error}"),
                Err(_) => arrived.extend(host.map(Arrived::End)),
            });
        }
        self.has_looked = !self.arrived.is_empty();
        self.arrived.pop_front()
    }

    fn has_lost_packets(&mut self, id: u64) -> bool {
        let Some(host) = self.hosts.get_mut(&id) else { return false };
        let connections = host.current.iter().chain(self.responses.get(&id));
        let count = connections.map(ToHost::retransmissions).fold(0, u32::wrapping_add);
        // A new connection counts from 0 again.
        let has_changed = std::mem::replace(&mut host.retransmissions, count) != count;
        has_changed && count != 0
    }

    fn refuses(&self, id: u64) -> bool {
        self.hosts.get(&id).is_some_and(|host| host.refuses.load(Ordering::Relaxed))
    }

    fn connect_to(&mut self, members: &[Member]) {
        let is_member = |id: &u64, address: &String| {
            members.iter().any(|member| member.id == *id && member.address == *address)
        };
        self.hosts.retain(|id, host| is_member(id, &host.address));
        for member in members.iter().filter(|member| member.id != self.id) {
            if self.hosts.contains_key(&member.id) {
                continue;
            }
            let link = Link {
                address: member.address.clone(),
                key: self.key.clone(),
                shared: Arc::clone(&self.shared),
                newest: Arc::default(),
                is_removed: Arc::default(),
                refuses: Arc::default(),
            };
            let host = Host {
                address: member.address.clone(),
                newest: Arc::clone(&link.newest),
                current: None,
                is_removed: Arc::clone(&link.is_removed),
                refuses: Arc::clone(&link.refuses),
                retransmissions: 0,
            };
            self.hosts.insert(member.id, host);
            thread::spawn("to host", move || link.run());
        }
    }
}

/// The thread that connects to one host, again and again.
struct Link {
    address: String,
    key: SharedKey,
    shared: Arc<Shared>,
    newest: Arc<Mutex<Option<Connection>>>,
    is_removed: Arc<AtomicBool>,
    refuses: Arc<AtomicBool>,
}

impl Link {
    /// Ends when the host is no longer a member.
    fn run(self) {
        while !self.is_removed.load(Ordering::Relaxed) {
            let began = Instant::now();
            let connected = self.connect();
            let is_refused = |error: &io::Error| error.kind() == io::ErrorKind::ConnectionRefused;
            self.refuses.store(connected.as_ref().is_err_and(is_refused), Ordering::Relaxed);
            if let Ok((connection, end)) = connected {
                let mut newest = self.newest.lock().unwrap_or_else(PoisonError::into_inner);
                // A new member at this address would respond on a connection that nobody reads.
                if self.is_removed.load(Ordering::Relaxed) {
                    return connection.0.close();
                }
                *newest = Some(connection);
                drop(newest);
                end.wait();
            }
            std::thread::sleep(RETRY.saturating_sub(began.elapsed()));
        }
    }

    fn connect(&self) -> io::Result<(Connection, End)> {
        let (mut sender, receiver) = connect(&self.address, &self.key, TIMEOUT)?;
        sender.give_up_after(TIMEOUT)?;
        let hello = serde_json::to_vec(&self.shared.own())?;
        sender.put(&[&[HELLO], &hello])?;
        sender.flush()?;
        let end = sender.end()?;
        Ok(((sender, receiver), end))
    }
}
