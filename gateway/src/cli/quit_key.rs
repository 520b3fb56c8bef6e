//! Ends a program that draws a screen when its user presses `q`.

use rustix::process::getpgrp;
use rustix::termios::{LocalModes, OptionalActions, Termios, tcgetattr, tcgetpgrp, tcsetattr};
use std::io::{Read, stdin};

const CTRL_C: u8 = 3;

/// Gives the terminal its earlier settings when it is dropped.
pub(super) struct QuitKey(Termios);

impl QuitKey {
    /// `None`: standard input is no terminal, or the program runs in the background.
    pub(super) fn watch() -> Option<Self> {
        if tcgetpgrp(stdin()).ok()? != getpgrp() {
            return None;
        }
        let earlier = tcgetattr(stdin()).ok()?;
        let mut by_key = earlier.clone();
        // The signal of Ctrl-C would leave the terminal without its echo.
        by_key.local_modes -= LocalModes::ICANON | LocalModes::ECHO | LocalModes::ISIG;
        tcsetattr(stdin(), OptionalActions::Now, &by_key).ok()?;
        let of_thread = Self(earlier.clone());
        sys::threads::thread::spawn("keys", move || {
            let mut keys = stdin().lock().bytes().map_while(Result::ok);
            let pressed = keys.find(|key| [b'q', b'Q', CTRL_C].contains(key));
            drop(of_thread);
            match pressed {
                Some(CTRL_C) => std::process::exit(130),
                Some(_) => std::process::exit(0),
                None => {}
            }
        });
        Some(Self(earlier))
    }
}

impl Drop for QuitKey {
    fn drop(&mut self) {
        let _ = tcsetattr(stdin(), OptionalActions::Now, &self.0); // The terminal may be gone.
    }
}
