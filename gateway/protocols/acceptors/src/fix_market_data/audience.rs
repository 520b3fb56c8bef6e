//! The streams of all clients by instrument. A change costs nothing for clients that do not follow
//! its instrument. Next: `due_streams.rs`.

use super::books::Books;
use super::clients::Client;
use super::due_streams::{StreamPlace, streams_of};
use marketdata::internal::InstrumentMap;

#[derive(Default)]
pub(super) struct Audience {
    by_instrument: InstrumentMap<Vec<ClientStream>>,
    /// A subscription has begun or ended since the index was built.
    pub(super) is_outdated: bool,
    /// A subscription includes the statistics of the day.
    pub(super) wants_statistics: bool,
}

struct ClientStream {
    slot: usize,
    place: StreamPlace,
}

impl Audience {
    /// Builds the index again, if it is outdated.
    pub(super) fn update(&mut self, clients: &[Option<Client>]) {
        if !std::mem::take(&mut self.is_outdated) {
            return;
        }
        self.by_instrument.values_mut().for_each(Vec::clear);
        self.wants_statistics = false;
        for (slot, client) in clients.iter().enumerate() {
            let Some(client) = client else { continue };
            let subscriptions = &client.subscriptions.subscriptions;
            self.wants_statistics |= subscriptions.iter().any(|it| it.wants.kinds.has_statistics());
            for (place, stream) in streams_of(subscriptions) {
                let streams = self.by_instrument.get_or_insert_with(stream.instrument, Vec::new);
                streams.push(ClientStream { slot, place });
            }
        }
    }

    /// Makes the streams of the changed instruments due.
    pub(super) fn announce_changes(
        &self,
        now: u64,
        books: &mut Books,
        clients: &mut [Option<Client>],
    ) {
        books.take_changed(|instrument| {
            for stream in self.by_instrument.get(instrument).into_iter().flatten() {
                if let Some(Some(client)) = clients.get_mut(stream.slot) {
                    client.on_change(now, stream.place);
                }
            }
        });
    }
}
