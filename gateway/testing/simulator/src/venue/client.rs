//! The ordinary clients of the simulator, FIX and binary, which trade in the same books.

use crate::venue::binary_client::BinaryClient;
use crate::venue::fix_client::FixClient;
use crate::venue::history::Told;
use codecs::sbe::frame::Width;
use engine::log::simulated::Dice;
use net::stream::sim::{SimClient, SimNet};

/// Protocol of each listener.
pub const LISTENERS: [Option<Width>; 3] = [None, Some(Width::Narrow), Some(Width::Wide)];
/// Listener of each client.
const GOES_TO: [u8; CLIENTS] = [0, 0, 0, 1, 2];
pub const CLIENTS: usize = 5;

/// A client that lives through all lives of the venue.
pub trait Client {
    /// The venue's process with this number has started.
    fn begin_life(&mut self, life: usize);

    /// Acts for a millisecond.
    fn turn(&mut self, now: u64, net: &SimNet, dice: &mut Dice, trading: bool);

    /// Reads what has arrived.
    fn hear(&mut self, now: u64, net: &SimNet);

    /// Its connection breaks, or the client closes it.
    fn cut(&mut self, net: &SimNet, dice: &mut Dice);

    /// The venue has died, and the connection with it.
    fn lost(&mut self);

    /// Is it logged on?
    fn is_on(&self) -> bool;

    /// Has it received everything below `next_out` of its session, and does it wait for no
    /// response?
    fn expects(&self, next_out: u64) -> bool;

    /// Its state, for the error report of a venue that does not become quiet.
    fn describe(&self) -> String;

    /// Everything that it has received.
    fn told(&self) -> &Told;

    /// Longest wait for the response to an order; 0: not measured.
    fn slowest_answer_ns(&self) -> u64 {
        0
    }
}

pub fn comp_id(number: usize) -> String {
    format!("CLIENT{number}")
}

/// Frame width of a binary client; `None`: it uses FIX.
pub fn width(number: usize) -> Option<Width> {
    LISTENERS[usize::from(GOES_TO[number])]
}

/// Key of a binary client.
pub fn key(number: usize) -> Vec<u8> {
    format!("the key of {}", comp_id(number)).into_bytes()
}

pub fn all(seed: u64) -> Vec<Box<dyn Client>> {
    let client = |number: usize| -> Box<dyn Client> {
        match width(number) {
            None => Box::new(FixClient::new(number, seed)),
            Some(width) => Box::new(BinaryClient::new(number, GOES_TO[number], width, seed)),
        }
    };
    (0..CLIENTS).map(client).collect()
}

/// Ends the connection in one of several ways.
pub fn cut(link: SimClient, net: &SimNet, dice: &mut Dice) {
    match dice.below(3) {
        0 => net.client_close(link),
        1 => net.client_reset(link),
        _ => net.cut(link),
    }
}
