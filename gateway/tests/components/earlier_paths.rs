//! Compiles only while the modules and re-exports that `gateway` had as a single crate resolve.
#![allow(deprecated)]
#![expect(unused_imports, reason = "the imports are the test")]

use gateway::cli::install::{manual as _, service as _};
use gateway::cli::journal::{
    End as _, JournalFiles as _, Place as _, Schema as _, SnapshotArgs as _, run_snapshot as _,
};
use gateway::cli::operate::{ask as _, top as _};
use gateway::cli::{
    VERSION as _, check as _, doctor as _, follow as _, install as _, journal as _, listen as _,
    operate as _, relay as _,
};
use gateway::codecs::fix::dictionary::{tables as _, treatment as _};
use gateway::codecs::fix::inbound::{
    PARTY_ROLES as _, TAG_CONTINGENCY_TYPE as _, TAG_MASS_CANCEL_ACCOUNT as _,
    TAG_MASS_CANCEL_SCOPE as _, TAG_POST_ONLY_SLIDE as _, TAG_SELF_TRADE as _,
    TAG_TRIGGER_PRICE_TYPE as _,
};
use gateway::codecs::fix::outbound::{session as _, texts as _};
use gateway::codecs::fix::values::{decimal as _, time as _};
use gateway::codecs::fix::{
    decimal as _, dictionary as _, fields as _, frame as _, inbound as _, outbound as _,
    tables as _, time as _, validate as _, values as _, write as _,
};
use gateway::codecs::sbe::{frame as _, inbound as _, outbound as _};
use gateway::codecs::{command_slot as _, directory as _, fix as _, sbe as _, trading_day as _};
use gateway::feed::replay::tcp::CHANNEL_VIEWS as _;
use gateway::feed::replay::udp::Datagrams as _;
use gateway::feed::replay::{
    control as _, rate_limit as _, recent_packets as _, service as _, source as _, tcp as _,
    udp as _,
};
use gateway::feed::{
    channels as _, control as _, fanout as _, lines as _, publisher as _, rate as _, relay as _,
    replay as _, service as _, supply as _, tap as _, tcp as _, udp as _, unicast as _,
    window as _,
};
use gateway::gateways::auth::logon as _;
use gateway::gateways::fix_market_data::{
    books as _, messages as _, requests as _, session as _, streams as _,
};
use gateway::gateways::order_entry::connection::{
    ConnectionLimits as _, Credentials as _, Proof as _, RefusedLogon as _, Ring as _,
    SIGNED_BYTES_MAX as _,
};
use gateway::gateways::order_entry::{
    connected as _, connection as _, resend_cursor as _, stage_times as _, traces as _,
};
use gateway::gateways::{
    admission as _, auth as _, back_pressure as _, command_ring as _, fix_market_data as _,
    limits as _, operator_answers as _, order_entry as _,
};
use gateway::io::host::{Facts as _, ThisHost as _};
use gateway::io::multicast::{af_xdp as _, burst as _, datagram as _, udp as _};
use gateway::io::net::tcp::{
    client as _, encrypted as _, free_address as _, health as _, inbox as _, post as _,
};
use gateway::io::net::tls::certificates as _;
use gateway::io::net::uring::{ProbeError as _, probe as _};
use gateway::io::net::{
    client as _, mio as _, sim as _, tcp as _, tls as _, transport as _, uring as _,
};
use gateway::io::storage::{disk as _, file as _, reading as _, sim_disk as _};
use gateway::io::threads::{clock as _, cpu as _, doorbell as _, event_ring as _, thread as _};
use gateway::io::{
    Access as _, Blocks as _, BoxedTransport as _, Close as _, CloseReason as _, ConnId as _,
    Disk as _, DiskFile as _, DiskWrite as _, DiskWritten as _, Doorbell as _, NetEvent as _,
    RealDisk as _, Sleeper as _, StreamTransport as _, TransportKind as _, TransportLimits as _,
    TransportStats as _, WhenFull as _, af_xdp as _, burst as _, client as _, clock as _, cpu as _,
    datagram as _, disk as _, doorbell as _, event_ring as _, file as _, host as _, huge as _,
    local as _, mio as _, multicast as _, net as _, open as _, reading as _, sim as _,
    sim_disk as _, storage as _, tcp as _, thread as _, threads as _, tls as _, transport as _,
    udp as _, uring as _,
};
use gateway::server::config::{
    Account as _, Allocation as _, BandAction as _, Change as _, Cluster as _, Condition as _,
    ConfigError as _, Cores as _, FeeTier as _, Feed as _, FeedTransport as _, Firm as _, Fix as _,
    FixMarketData as _, Host as _, Hours as _, Instrument as _, LimitsTable as _, LogStream as _,
    OrderType as _, Phase as _, Placement as _, Reset as _, Sbe as _, ScheduleLine as _,
    SelfTrade as _, SelfTradeScope as _, Session as _, SessionProtocol as _, TimeInForce as _,
    Timetables as _, Tls as _, Transport as _, Weekday as _, key_at as _, log_stream_key as _,
    public_key as _,
};
use gateway::server::monitoring::{log as _, monitor as _};
use gateway::server::operator::{
    ANSWERS_MAX as _, Answer as _, Asker as _, FollowerDesk as _, OPERATOR as _, Question as _,
    questions as _,
};
use gateway::server::threads::{Idle as _, Waiting as _};
use gateway::server::{
    config as _, fix_market_data as _, monitoring as _, open_feed as _, operator as _,
    startup as _, threads as _,
};
use gateway::storage::derived::feed_history::{HistoryError as _, HistoryReader as _};
use gateway::storage::derived::{
    feed_history as _, outbox as _, report_counts as _, shadow_engine as _, snapshots as _,
};
use gateway::storage::journal::{
    CopyError as _, JournalReader as _, JournalReaders as _, OpenError as _, Recovered as _,
    SegmentAllocator as _,
};
use gateway::storage::log_stream::follower::Update as _;
use gateway::storage::log_stream::{
    Follower as _, LogStreamServer as _, Refusal as _, Source as _, StartAt as _, StreamError as _,
    Update as _, batches as _, copy as _, follower as _, messages as _, server as _,
    subscription as _,
};
use gateway::storage::replication::network::{Entrance as _, HELLO as _};
use gateway::storage::replication::{
    Arrived as _, Member as _, Network as _, OldBatch as _, OldBatches as _, Part as _,
    Replica as _, Settings as _, Shared as _, Status as _, StoredVote as _, VoteFile as _,
    entries as _, members as _, network as _, old_batches as _, replica as _, status as _,
    vote_file as _,
};
use gateway::storage::{
    derived as _, feed_epoch as _, feed_history as _, journal as _, log_stream as _, outbox as _,
    recovery as _, replication as _, shadow_engine as _, snapshots as _, venue_log as _,
};
use gateway::{
    auth as _, care as _, cli as _, codecs as _, command_slot as _, config as _, connection as _,
    directory as _, doctor as _, door as _, feed as _, fix as _, fix_feed as _, flow as _,
    gateway as _, gateways as _, health as _, history as _, io as _, journal as _, listen as _,
    operator as _, outbox as _, publisher as _, relay as _, rings as _, run as _, sbe as _,
    server as _, shadow_engine as _, snapshots as _, start as _, storage as _, tools as _,
    venue as _,
};
