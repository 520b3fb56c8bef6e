//! The connections between partition 1 and the others.

use super::{Administration, Host, Venue};
use engine::Engine;
use engine::partition::carrier::{Carrier, LinkError};
use std::collections::VecDeque;

/// A connection between partition 1 and another. Each side has the frames that it has yet to read.
#[derive(Default)]
pub(super) struct Wire {
    frames: [VecDeque<Vec<u8>>; 2],
    pub(super) is_open: [bool; 2],
}

impl<A: Administration> Venue<A> {
    /// One side notices that the connection of a further partition has ended.
    pub fn close(&mut self, link: usize, side: usize) {
        self.wires[link].is_open[side] = false;
        if let Some(carrier) = self.hosts[link * side].carrier(peer_of(link, side)) {
            carrier.close();
        }
    }

    /// A side has been silent for too long itself.
    pub(super) fn announce_stall(&mut self, link: usize, side: usize) {
        let now = self.now;
        self.with_carrier(link, side, |carrier, engine| carrier.on_stall(engine, now));
    }

    pub(super) fn connect_links(&mut self) {
        for link in 1..self.hosts.len() {
            let has_carrier =
                |side: usize| self.hosts[link * side].carrier(peer_of(link, side)).is_some();
            let both_lead = [0, 1].into_iter().all(has_carrier);
            if both_lead
                && self.hosts[link].admin.copied_catalog().is_some()
                && !self.wires[link].is_open[1]
                && !self.is_cut[link]
                && self.dice.hits(200)
            {
                self.wires[link] = Wire { is_open: [true; 2], ..Wire::default() };
                for side in [0, 1] {
                    self.hosts[link * side].carrier(peer_of(link, side)).unwrap().connect(self.now);
                }
            }
        }
    }

    pub(super) fn receive(&mut self, link: usize, side: usize) {
        while self.wires[link].is_open[side] && !self.is_cut[link] && self.dice.hits(800) {
            let wire = &mut self.wires[link];
            let Some(frame) = wire.frames[side].pop_front() else {
                if !wire.is_open[1 - side] {
                    self.close(link, side);
                }
                return;
            };
            let now = self.now;
            self.with_carrier(link, side, |carrier, engine| carrier.on_frame(engine, now, &frame));
        }
    }

    pub(super) fn transmit(&mut self, link: usize, side: usize) {
        let (mut frame, now) = (Vec::new(), self.now);
        while self.wires[link].is_open[side]
            && self.with_carrier(link, side, |it, engine| it.next_frame(engine, now, &mut frame))
                == Some(true)
        {
            self.wires[link].frames[1 - side].push_back(frame.clone());
        }
    }

    fn with_carrier<T>(
        &mut self,
        link: usize,
        side: usize,
        work: impl FnOnce(&mut Carrier, &Engine) -> Result<T, LinkError>,
    ) -> Option<T> {
        let Host { partition, carriers, .. } = &mut self.hosts[link * side];
        let (_, carrier) = carriers.iter_mut().find(|(peer, _)| *peer == peer_of(link, side))?;
        let result = work(carrier, partition.engine());
        if let Err(error) = result {
            self.errors.push(error);
            self.close(link, side);
        }
        result.ok()
    }
}

/// Side 0 of a link is partition 1.
fn peer_of(link: usize, side: usize) -> u8 {
    if side == 0 { link as u8 + 1 } else { 1 }
}
