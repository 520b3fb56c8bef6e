//! The controls of a sandbox. One definition serves the command line, HTTP and scenarios.
//!
//! Next: `driver/controls.rs`, which executes them.

use crate::values::{Decimal, Interval};
use clap::{Subcommand, ValueEnum};
use serde::{Deserialize, Serialize};

/// The direction of a message.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Direction {
    #[default]
    ToClient,
    ToVenue,
}

/// A service of the sandbox that a client connects to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Port {
    OrderEntry,
    MarketData,
    Web,
}

/// The connections that a control names.
#[derive(Clone, Debug, clap::Args, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Target {
    /// CompID or API key [default: the only one]
    #[arg(long)]
    pub(crate) session: Option<String>,
    /// Which of its connections [default: order entry, unless it has only used another service]
    #[arg(long)]
    pub(crate) service: Option<Port>,
}

/// The feed lines that a fault affects.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Lines {
    A,
    B,
    #[default]
    Both,
}

/// A fault of the next application messages of a session.
#[derive(Clone, Debug, clap::Args, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct MessageFault {
    /// Number of messages
    #[arg(default_value_t = 1)]
    #[serde(default = "one")]
    pub(crate) count: u32,
    /// Direction of the messages
    #[arg(long, default_value = "to-client")]
    #[serde(default)]
    pub(crate) direction: Direction,
    /// CompID [default: the only one]
    #[arg(long)]
    pub(crate) session: Option<String>,
    /// Which of its connections [default: order entry, unless it has only used another service]
    #[arg(long)]
    pub(crate) service: Option<Port>,
    /// Affect heartbeats instead of application messages
    #[arg(long)]
    #[serde(default)]
    pub(crate) heartbeats: bool,
}

/// A fault of the next feed packets.
#[derive(Clone, Debug, clap::Args, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct PacketFault {
    /// Number of packets
    #[arg(default_value_t = 1)]
    #[serde(default = "one")]
    pub(crate) count: u32,
    /// Feed line
    #[arg(long, default_value = "both")]
    #[serde(default)]
    pub(crate) line: Lines,
}

#[derive(Clone, Debug, Subcommand, Deserialize, Serialize)]
#[serde(tag = "control", rename_all = "kebab-case", deny_unknown_fields)]
pub(crate) enum Control {
    /// Print addresses, time, markets and sessions
    Status {},
    /// Start again with a new venue, on the same ports
    Reset {},
    /// Stop the sandbox and delete its data
    Stop {},
    /// Move the clock forward; the market trades meanwhile
    Advance {
        /// A duration (90s, 2d), the next time of day in UTC (16:00), or an RFC 3339 time
        time: String,
    },
    /// Play the next records of a replay, and print its status
    Step {
        /// Number of records; the last one's matching event is completed
        #[arg(default_value_t = 1)]
        #[serde(default = "one")]
        count: u32,
    },
    /// Set the speed of a replay
    Speed {
        /// A multiple of real time, `max`, or `step` to pause
        speed: crate::replay::Speed,
    },
    /// Move the market to a price; orders on the way are filled. Lists a new symbol, and starts a market if there is none
    Price {
        /// Instrument
        symbol: String,
        /// The new middle of the makers' bid and offer
        price: Decimal,
    },
    /// Change how an instrument's makers and takers behave
    Market {
        /// Instrument
        symbol: String,
        /// Distance between best bid and offer, in basis points
        #[arg(long, value_name = "BPS")]
        spread: Option<f64>,
        /// Standard deviation of the price over a day, in percent
        #[arg(long, value_name = "PERCENT")]
        volatility: Option<f64>,
        /// Orders of takers
        #[arg(long, value_name = "COUNT")]
        trades_per_minute: Option<f64>,
    },
    /// Trade this quantity of an open order, at its price
    Fill {
        /// Quantity [default: all that is open]
        quantity: Option<Decimal>,
        /// ClOrdID or OrderID [default: the session's only open order]
        #[arg(long)]
        order: Option<String>,
        /// CompID or API key [default: the only one]
        #[arg(long)]
        session: Option<String>,
    },
    /// Reject the next new orders of a session
    Reject {
        /// Number of orders
        #[arg(default_value_t = 1)]
        #[serde(default = "one")]
        count: u32,
        /// An OrdRejReason of the SBE schema, by name or number [default: BlockedSession]
        #[arg(long)]
        reason: Option<String>,
        /// CompID or API key [default: the only one]
        #[arg(long)]
        session: Option<String>,
    },
    /// Reject the next cancels and replaces of a session; their orders stay as they are
    CancelReject {
        /// Number of requests
        #[arg(default_value_t = 1)]
        #[serde(default = "one")]
        count: u32,
        /// A CxlRejReason of the SBE schema, by name or number [default: Halted]
        #[arg(long)]
        reason: Option<String>,
        /// CompID or API key [default: the only one]
        #[arg(long)]
        session: Option<String>,
    },
    /// Cancel an open order as the venue's operator
    VenueCancel {
        /// ClOrdID or OrderID [default: the session's only open order]
        #[arg(long)]
        order: Option<String>,
        /// CompID or API key [default: the only one]
        #[arg(long)]
        session: Option<String>,
    },
    /// Send a Logout or Terminate, and close the session's connections
    VenueLogout {
        /// CompID [default: the only one]
        #[arg(long)]
        session: Option<String>,
    },
    /// Respond to the next web requests with an error
    HttpError {
        /// 418, 429, or 500 to 599
        status: u16,
        /// Number of requests
        #[arg(default_value_t = 1)]
        #[serde(default = "one")]
        count: u32,
        /// Execute the requests all the same
        #[arg(long)]
        #[serde(default)]
        executed: bool,
        /// API key [default: all requests, public ones included]
        #[arg(long)]
        session: Option<String>,
    },
    /// Bust a trade
    Bust {
        /// Trade ID [default: the session's last trade]
        trade: Option<u64>,
        /// Instead, the trade that is this many before the session's last
        #[arg(long, value_name = "COUNT", default_value_t = 0, conflicts_with = "trade")]
        #[serde(default)]
        back: usize,
        /// CompID or API key [default: the only one]
        #[arg(long, conflicts_with = "trade")]
        session: Option<String>,
    },
    /// Halt trading
    Halt {
        /// Instrument [default: all that are not closed]
        symbol: Option<String>,
    },
    /// End a halt; a named instrument that was not halted begins continuous trading
    Resume {
        /// Instrument [default: all]
        symbol: Option<String>,
    },
    /// Delay all messages of a session in one direction, until the delay is set to 0
    Delay {
        /// Such as 200ms, in real time
        duration: Interval,
        /// Direction of the messages
        #[arg(long, default_value = "to-client")]
        #[serde(default)]
        direction: Direction,
        /// CompID or API key [default: the only one]
        #[arg(long)]
        session: Option<String>,
        /// Which of its connections [default: order entry, unless it has only used another service]
        #[arg(long)]
        service: Option<Port>,
    },
    /// Close a session's connections without a Logout, or those of all web clients
    Disconnect(Target),
    /// Deliver a session's messages in small TCP segments, until the size is set to 0
    Split {
        /// Size of a segment
        bytes: usize,
        /// CompID [default: the only one]
        #[arg(long)]
        session: Option<String>,
        /// Which of its connections [default: order entry, unless it has only used another service]
        #[arg(long)]
        service: Option<Port>,
    },
    /// Drop the next application messages, which leaves a sequence gap
    Gap(MessageFault),
    /// Deliver the next application messages twice
    Duplicate(MessageFault),
    /// Damage the next application messages: the checksum in FIX, the framing in SBE
    Garble(MessageFault),
    /// Drop the next feed packets
    FeedDrop(PacketFault),
    /// Deliver each of the next feed packets after the one that follows it
    FeedReorder(PacketFault),
    /// Create and fund a member before its first logon, so that controls can name it
    Member {
        /// CompID or API key
        name: String,
        /// How it will connect
        #[arg(long, default_value = "fix")]
        #[serde(default)]
        protocol: Access,
    },
    /// Print the messages of a session
    Messages {
        /// Only those after this number
        #[arg(long, default_value_t = 0)]
        #[serde(default)]
        after: u64,
        /// CompID [default: the only one]
        #[arg(long)]
        session: Option<String>,
        /// Which of its connections [default: order entry, unless it has only used another service]
        #[arg(long)]
        service: Option<Port>,
    },
}

impl Control {
    /// The member that it names.
    pub(crate) fn session(&self) -> Option<String> {
        serde_json::json!(self)["session"].as_str().map(str::to_owned)
    }
}

/// How a member connects.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Access {
    #[default]
    Fix,
    Sbe,
    Web,
}

fn one() -> u32 {
    1
}
