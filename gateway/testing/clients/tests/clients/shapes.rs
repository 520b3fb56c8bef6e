//! The orders of QuickFIX C++ are decoded by learned shapes, in every version.

use crate::client::{Client, Dictionary};
use crate::server::{Server, small};
use testkit::free_address;
use testkit::rig::{URING, shapes};

#[test]
fn quickfix_hits_learned_shapes_with_mixed_orders() {
    for example in [
        include_str!("../../../../../docs/examples/quickfix-cpp.cfg"),
        include_str!("../../../../../docs/examples/quickfix-cpp-4.2.cfg"),
        include_str!("../../../../../docs/examples/quickfix-cpp-5.0sp2.cfg"),
    ] {
        // QuickFIX identifies sessions by their CompIDs within a process.
        let setup = small(URING).set("session[CLIENT1].comp_id", "SHAPES");
        let server = Server::start(setup.set("host.ready", free_address()));
        let mut client = Client::new("CLIENT1", Dictionary::Venues, &server.directory, server.port);
        (client.comp_id, client.example) = ("SHAPES".into(), example);
        client.log_on();
        let requests = shapes::mixed_requests();
        for (kind, fields) in &requests {
            let fields = fields.split('|').map(|field| field.split_once('=').unwrap());
            let fields = fields.map(|(tag, value)| (tag.parse().unwrap(), value));
            client.send(kind, &fields.chain([(60, "NOW")]).collect::<Vec<_>>());
        }
        shapes::assert_hit_rate(server.venue(), requests.len());
        // QuickFIX stops faster when it need not log out.
        server.terminate();
    }
}
