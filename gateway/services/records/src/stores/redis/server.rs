//! A connection to one Redis server or to a cluster, and the writes that differ between them.

use super::nodes::Node;
use crate::failure::Failure;
use redis::cluster::ClusterClient;
use redis::{ConnectionLike, RedisError, Script};
use std::time::Duration;

/// Sets and publishes keys, and then the position and its history, if the position is as expected.
const WRITE: &str = "
if (redis.call('GET', KEYS[1]) or '0') ~= ARGV[1] then return 0 end
for at = 3, #KEYS do
    redis.call('SET', KEYS[at], ARGV[at + 1])
    redis.call('PUBLISH', KEYS[at], ARGV[at + 1])
end
redis.call('SET', KEYS[1], ARGV[2])
redis.call('SET', KEYS[2], ARGV[3])
return 1";
const PUBLISH: &str = "redis.call('SET', KEYS[1], ARGV[1]) redis.call('PUBLISH', KEYS[1], ARGV[1])";

pub(super) struct Server {
    connection: Box<dyn ConnectionLike + Send>,
    /// The keys of a cluster are in different slots, so they cannot change together.
    is_cluster: bool,
    position_key: String,
    history_key: String,
    write: Script,
    publish: Script,
}

impl From<RedisError> for Failure {
    fn from(error: RedisError) -> Self {
        Self::away(error)
    }
}

impl Server {
    pub(super) fn connect(node: Node, prefix: &str, timeout: Duration) -> Result<Self, Failure> {
        let Node { info, connection, is_cluster } = node;
        let connection: Box<dyn ConnectionLike + Send> = if is_cluster {
            let builder = ClusterClient::builder([info]).retries(2).connection_timeout(timeout);
            let cluster = builder.build()?.get_connection()?;
            cluster.set_read_timeout(Some(timeout))?;
            cluster.set_write_timeout(Some(timeout))?;
            Box::new(cluster)
        } else {
            Box::new(connection)
        };
        let position_key = format!("{prefix}position");
        // The hash tag puts it into the slot of the position.
        let history_key = format!("{prefix}history:{{{position_key}}}");
        let [write, publish] = [WRITE, PUBLISH].map(Script::new);
        Ok(Self { connection, is_cluster, position_key, history_key, write, publish })
    }

    pub(super) fn get(&mut self, key: &str) -> Result<Option<String>, Failure> {
        Ok(redis::cmd("GET").arg(key).query(&mut *self.connection)?)
    }

    pub(super) fn exists(&mut self, key: &str) -> Result<bool, Failure> {
        Ok(redis::cmd("EXISTS").arg(key).query(&mut *self.connection)?)
    }

    pub(super) fn delete(&mut self, key: &str) -> Result<(), Failure> {
        Ok(redis::cmd("DEL").arg(key).exec(&mut *self.connection)?)
    }

    /// The position and its history.
    pub(super) fn position(&mut self) -> Result<(Option<u64>, Option<String>), Failure> {
        let keys = [&self.position_key, &self.history_key];
        Ok(redis::cmd("MGET").arg(&keys).query(&mut *self.connection)?)
    }

    /// Marks the content as absent.
    pub(super) fn forget_position(&mut self) -> Result<(), Failure> {
        let keys = [&self.position_key, &self.history_key];
        Ok(redis::cmd("DEL").arg(&keys).exec(&mut *self.connection)?)
    }

    pub(super) fn publish(&mut self, (key, value): &(String, String)) -> Result<(), Failure> {
        Ok(self.publish.key(key).arg(value).invoke(&mut *self.connection)?)
    }

    /// Writes a key that has no channel.
    pub(super) fn set(&mut self, key: &str, value: &str) -> Result<(), Failure> {
        Ok(redis::cmd("SET").arg(key).arg(value).query(&mut *self.connection)?)
    }

    /// Publishes the keys, and moves the position if it is `from`.
    pub(super) fn write(
        &mut self,
        mut keys: &[(String, String)],
        from: u64,
        to: u64,
        history: &str,
    ) -> Result<(), Failure> {
        if self.is_cluster {
            if self.position()?.0.unwrap_or(0) != from {
                return Err(Failure::Conflict);
            }
            std::mem::take(&mut keys).iter().try_for_each(|key| self.publish(key))?;
        }
        let mut call = self.write.key(&self.position_key);
        call.key(&self.history_key).arg(from).arg(to).arg(history);
        for (key, value) in keys {
            call.key(key).arg(value);
        }
        call.invoke::<bool>(&mut *self.connection)?.then_some(()).ok_or(Failure::Conflict)
    }
}
