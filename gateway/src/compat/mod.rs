//! Deprecated paths of what is now in other crates, and the former operator service. Existing
//! programs keep compiling; our own code does not use them.
#![allow(deprecated, reason = "each item points to its replacement")]

#[deprecated(note = "use the crate `config`, whose tables have all keys")]
pub mod config;
pub(crate) mod config_functions;
pub(crate) mod operator_service;

pub use ::acceptors as gateways;
pub use ::codecs;

pub(crate) mod in_cli {
    #[deprecated(note = "use `app::manual` and `server::monitoring::systemd`")]
    pub mod install {
        pub use crate::server::monitoring::systemd as service;
        pub use app::manual;
    }
}

#[deprecated(note = "use the crates `sys` and `net`")]
pub mod io {
    pub use self::net::{client, mio, sim, tcp, tls, transport, uring};
    pub use ::net::multicast::{self, af_xdp, burst, datagram, udp};
    pub use ::net::{
        BoxedTransport, Close, CloseReason, ConnId, NetEvent, StreamTransport, TransportKind,
        TransportLimits, TransportStats, WhenFull, open,
    };
    pub use sys::fs::{self as storage, disk, file, reading, sim_disk};
    pub use sys::threads::{self, clock, cpu, doorbell, event_ring, thread};
    pub use sys::{
        Access, Blocks, Disk, DiskFile, DiskWrite, DiskWritten, Doorbell, RealDisk, Sleeper, huge,
        local,
    };

    /// This process and its host.
    pub mod host {
        pub use crate::cli::doctor::facts::{Facts, ThisHost};
        pub use sys::host::*;
    }

    /// Byte streams.
    pub mod net {
        pub use ::net::stream::*;
        pub use sys::tcp::client;

        /// Blocking TCP and HTTP.
        pub mod tcp {
            pub use app::{health, post};
            pub use sys::tcp::*;
        }
    }
}

#[deprecated(note = "use the crates `storage` and `cluster`")]
pub mod storage {
    pub use ::storage::derived::{feed_history, outbox, shadow_engine, snapshots};
    pub use ::storage::*;
    pub use cluster::venue_log;

    /// Raft and membership.
    pub mod replication {
        pub use ::storage::membership::*;
        pub use cluster::*;
    }
}

#[deprecated(note = "use the crate `feed`")]
pub mod feed {
    pub use ::feed::replay::{
        control, rate_limit as rate, recent_packets as window, service, source as supply, tcp, udp,
    };
    pub use ::feed::{channels as lines, unicast as fanout, *};
}

pub use {
    self::storage::{
        feed_history as history, journal, outbox, recovery as start, shadow_engine, snapshots,
    },
    crate::cli::{doctor, journal as tools, listen, relay},
    crate::server::monitoring::monitor as care,
    crate::server::{operator, startup as venue, threads as run},
    ::codecs::{command_slot, directory, fix, sbe},
    ::feed::publisher,
    acceptors::order_entry::{connection, resend_cursor as flow},
    acceptors::{
        admission as door, auth, back_pressure as health, command_ring as rings,
        fix_market_data as fix_feed, order_entry as gateway,
    },
};

pub(crate) mod in_journal {
    pub use crate::cli::snapshot::{SnapshotArgs, run as run_snapshot};
}

pub(crate) mod in_operate {
    pub use {crate::cli::top, app::operator::request as ask};
}

pub(crate) mod in_operator {
    use crate::server::operator::Question;
    use engine::Engine;

    #[deprecated(note = "use `QuerySender`")]
    pub use crate::server::operator::QuerySender as Asker;

    impl Question {
        #[deprecated(note = "use `respond`")]
        pub fn answer(self, engine: &Engine) {
            self.respond(engine)
        }
    }
}

#[test]
fn a_released_configuration_converts_to_what_the_file_says() {
    let open = testkit::rig::Config::demo().set("host.dedicated", true);
    let set = open.clone().set("host.gateways", 1).set("host.receive_timestamps", "software");
    for (file, plans_gateways) in [(open, true), (set, false)] {
        let released = config::Config::parse(&file.to_string(), "venue.toml").unwrap();
        assert_eq!((released.host.plans_gateways, released.host.gateways), (plans_gateways, 1));
        let mut parsed = ::config::Config::parse(&file.to_string(), "venue.toml").unwrap();
        parsed.stated = Default::default();
        assert_eq!(format!("{:?}", released.to_working()), format!("{parsed:?}"));
    }
}
