//! A TCP connection that a test can interrupt.

use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::{Arc, Mutex};

/// Forwards connections, unless it is cut.
pub struct Cable {
    /// Where it listens.
    pub address: String,
    /// `None`: it is cut.
    sockets: Arc<Mutex<Option<Vec<TcpStream>>>>,
}

impl Cable {
    /// A cable to this address.
    pub fn to(target: &str) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let (address, target) = (listener.local_addr().unwrap().to_string(), target.to_owned());
        let sockets = Arc::new(Mutex::new(Some(Vec::new())));
        let shared = Arc::clone(&sockets);
        std::thread::spawn(move || {
            for near in listener.incoming().flatten() {
                let mut open = shared.lock().unwrap();
                let (Some(open), Ok(far)) = (&mut *open, TcpStream::connect(&target)) else {
                    continue;
                };
                for (from, to) in [(&near, &far), (&far, &near)] {
                    let (mut from, mut to) = (from.try_clone().unwrap(), to.try_clone().unwrap());
                    to.set_nodelay(true).unwrap();
                    std::thread::spawn(move || {
                        let _ = std::io::copy(&mut from, &mut to);
                        let _ = to.shutdown(Shutdown::Both);
                    });
                }
                open.extend([near, far]);
            }
        });
        Self { address, sockets }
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
}
