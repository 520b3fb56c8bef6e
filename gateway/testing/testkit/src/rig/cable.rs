//! A TCP connection that a test can interrupt, delay, narrow or balance.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::mpsc::sync_channel;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// Bytes that are forwarded together.
const PIECE_BYTES: usize = 64 << 10;
/// The same on a narrow cable.
const NARROW_PIECE_BYTES: usize = 1024;
/// Pieces on their way. Beyond them, the sender feels that the receiver does not read.
const PIECES_MAX: usize = 256;

/// Forwards connections, unless it is cut.
pub struct Cable {
    /// Where it listens.
    pub address: String,
    /// `None`: it is cut.
    sockets: Arc<Mutex<Option<Vec<TcpStream>>>>,
    quality: Arc<Mutex<Quality>>,
}

/// Of each direction of each connection.
#[derive(Clone, Copy, Default)]
struct Quality {
    delay: Duration,
    bytes_per_s: Option<u32>,
    /// It passes nothing on, and closes nothing.
    is_silent: bool,
}

impl Cable {
    /// A cable to this address.
    pub fn to(target: &str) -> Self {
        Self::balancing(&[target])
    }

    /// Connects to these addresses in turn, as a round-robin load balancer does.
    pub fn balancing(targets: &[&str]) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let targets = Vec::from_iter(targets.iter().map(|target| (*target).to_owned()));
        let sockets = Arc::new(Mutex::new(Some(Vec::new())));
        let quality = Arc::<Mutex<Quality>>::default();
        let cable = Self { address, sockets: Arc::clone(&sockets), quality: Arc::clone(&quality) };
        std::thread::spawn(move || {
            for (near, target) in listener.incoming().flatten().zip(targets.iter().cycle()) {
                let mut open = sockets.lock().unwrap();
                let (Some(open), Ok(far)) = (&mut *open, TcpStream::connect(target)) else {
                    continue;
                };
                for (from, to) in [(&near, &far), (&far, &near)] {
                    let from = from.try_clone().unwrap();
                    let to = to.try_clone().unwrap();
                    let quality = Arc::clone(&quality);
                    std::thread::spawn(move || forward(from, to, &quality));
                }
                open.extend([near, far]);
            }
        });
        cable
    }

    /// Closes its connections, and all further ones.
    pub fn cut(&self) {
        let sockets = self.sockets.lock().unwrap().take();
        sockets.iter().flatten().for_each(|socket| _ = socket.shutdown(Shutdown::Both));
    }

    /// Forwards new connections again.
    pub fn mend(&self) {
        self.sockets.lock().unwrap().get_or_insert_default();
    }

    /// Sets the time that bytes take in each direction.
    pub fn set_delay(&self, delay: Duration) {
        self.quality.lock().unwrap().delay = delay;
    }

    /// Limits each direction of each connection. `None` lifts the limit.
    pub fn set_bytes_per_s(&self, bytes_per_s: Option<u32>) {
        self.quality.lock().unwrap().bytes_per_s = bytes_per_s;
    }

    /// From now on it looks like a host that hangs: it accepts connections, and drops their bytes.
    pub fn silence(&self) {
        self.quality.lock().unwrap().is_silent = true;
    }

    /// Closes the connections that have lost bytes, and forwards new ones again.
    pub fn end_silence(&self) {
        self.cut();
        self.quality.lock().unwrap().is_silent = false;
        self.mend();
    }
}

/// One direction of a connection, until it ends.
fn forward(mut from: TcpStream, mut to: TcpStream, quality: &Mutex<Quality>) {
    let quality = || *quality.lock().unwrap();
    to.set_nodelay(true).unwrap();
    let (sender, pieces) = sync_channel::<(Instant, Vec<u8>)>(PIECES_MAX);
    std::thread::scope(|scope| {
        scope.spawn(move || {
            for (due, piece) in pieces {
                std::thread::sleep(due.saturating_duration_since(Instant::now()));
                if to.write_all(&piece).is_err() {
                    break;
                }
            }
            if !quality().is_silent {
                let _ = to.shutdown(Shutdown::Both);
            }
        });
        let mut buffer = vec![0; PIECE_BYTES];
        loop {
            let is_narrow = quality().bytes_per_s.is_some();
            let bytes_max = if is_narrow { NARROW_PIECE_BYTES } else { PIECE_BYTES };
            let bytes = match from.read(&mut buffer[..bytes_max]) {
                Ok(0) | Err(_) => break,
                Ok(bytes) => bytes,
            };
            let Quality { delay, bytes_per_s, is_silent } = quality();
            if let Some(bytes_per_s) = bytes_per_s {
                std::thread::sleep(Duration::from_secs(bytes as u64) / bytes_per_s);
            }
            let piece = (Instant::now() + delay, buffer[..bytes].to_vec());
            if !is_silent && sender.send(piece).is_err() {
                break;
            }
        }
        drop(sender);
    });
}
