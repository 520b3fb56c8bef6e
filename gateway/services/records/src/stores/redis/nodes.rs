//! Finds a Redis server that responds: the configured one, or another node that its cluster has named.

use crate::failure::Failure;
use redis::{Client, Connection, ConnectionAddr, ConnectionInfo, IntoConnectionInfo, Value};
use std::time::Duration;

/// For each node, if there are others to try.
const NODE_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct NodeAddress {
    host: String,
    port: u16,
}

/// The nodes of a cluster, as of the last connection.
#[derive(Default)]
pub(super) struct KnownNodes(Vec<NodeAddress>);

/// A server that has responded.
pub(super) struct Node {
    pub(super) info: ConnectionInfo,
    pub(super) connection: Connection,
    pub(super) is_cluster: bool,
}

impl KnownNodes {
    /// Fails with the error of `url`.
    pub(super) fn reach(&mut self, url: &str, timeout: Duration) -> Result<Node, Failure> {
        let configured = url.into_connection_info()?;
        let timeout = if self.0.is_empty() { timeout } else { timeout.min(NODE_TIMEOUT) };
        let mut node = Node::open(configured.clone(), timeout).or_else(|failure| {
            let mut others = self.0.iter().map(|other| other.in_place_of(&configured));
            others.find_map(|other| Node::open(other, timeout).ok()).ok_or(failure)
        })?;
        self.0 = if node.is_cluster { node.members()? } else { Vec::new() };
        Ok(node)
    }
}

impl NodeAddress {
    /// With the credentials and TLS settings of `configured`.
    fn in_place_of(&self, configured: &ConnectionInfo) -> ConnectionInfo {
        let mut address = configured.addr().clone();
        if let ConnectionAddr::Tcp(host, port) | ConnectionAddr::TcpTls { host, port, .. } =
            &mut address
        {
            host.clone_from(&self.host);
            *port = self.port;
        }
        configured.clone().set_addr(address)
    }

    /// A node of `CLUSTER SLOTS` begins with its host and port.
    fn parse(node: &Value) -> Option<Self> {
        let [Value::BulkString(host), Value::Int(port), ..] = node.as_sequence()? else {
            return None;
        };
        Some(Self { host: String::from_utf8(host.clone()).ok()?, port: (*port).try_into().ok()? })
    }
}

impl Node {
    fn open(info: ConnectionInfo, timeout: Duration) -> Result<Self, Failure> {
        let mut connection = Client::open(info.clone())?.get_connection_with_timeout(timeout)?;
        connection.set_read_timeout(Some(timeout))?;
        connection.set_write_timeout(Some(timeout))?;
        // Any other server responds with an error.
        let is_cluster = match redis::cmd("CLUSTER").arg("INFO").exec(&mut connection) {
            Err(error) if error.is_io_error() => return Err(error.into()),
            response => response.is_ok(),
        };
        Ok(Self { info, connection, is_cluster })
    }

    /// The primaries and replicas of its cluster.
    fn members(&mut self) -> Result<Vec<NodeAddress>, Failure> {
        let ranges: Vec<Vec<Value>> =
            redis::cmd("CLUSTER").arg("SLOTS").query(&mut self.connection)?;
        let mut members = Vec::from_iter(ranges.iter().flatten().filter_map(NodeAddress::parse));
        members.sort();
        members.dedup();
        Ok(members)
    }
}
