//! `portcullis serve`: startup, threads and monitoring.
//!
//! docs/ARCHITECTURE.md describes the hot threads. Apart from `journal` and `publisher`, these
//! others are off the order path:
//!
//! | thread name | responsibility |
//! | --- | --- |
//! | `journal` | Writes and syncs the log with durability `disk`, unless the gateway's io_uring does so. |
//! | `publisher` | Sends the packets of lines A and B, which it takes from a ring. |
//! | `segments` | Preallocates and recycles log segments (`journal/segments/allocator.rs`). By default, a new standalone log starts with 8 MiB and grows in steps (docs/wire/journal.md#reused-files). |
//! | `log pages` | Maps the log's segments and prepares their next pages, on a single host with durability `process` (`journal/segments/preparer.rs`). |
//! | `writeback` | Has the kernel write the log to the device in small steps, unless the durability is `disk`. |
//! | `populate` | Takes the page faults (docs/memory.md) of the hot threads in advance. |
//! | `consumers` | Saves the positions of named log consumers, and shares them with the other hosts. |
//! | `shadow engine` | Reapplies committed batches and compares hashes with the engine. Writes message stores, feed history and cluster membership, encodes snapshots in memory, and sends the snapshot channel. Since it may share a core with a hot thread, it runs at low priority and yields between short bursts of work. While it stays behind, a second thread of this name does its work at normal priority. |
//! | `snapshots` | Syncs the message stores, then writes the encoded snapshot. It shares a write budget (docs/backup.md#background-writes) with `segments`. |
//! | `resends` | Serves resends, also while the shadow engine encodes a snapshot or a cycle of the snapshot channel. |
//! | `queries` | Reads the shadow engine's state between its turns, for admin requests and metrics, and runs the admin service's jobs on the catalog. It runs at normal priority, so that a busy host still plans a large import in time. |
//! | `disk space` | Measures the disk on every host, for metrics and for the choice of a successor. |
//! | `feed` | The feed service: replay over UDP and TCP, the live feed over TCP, and conflated views. |
//! | `market-data` | FIX market data, as an in-process feed subscriber. Its ring is disabled while no client is connected. Its sessions change no state and are not journalled. Reads daily statistics from the feed history. |
//! | `message log` | Takes raw FIX messages from one ring per gateway, masks secrets and writes the message log (docs/fix/sessions.md#message-log). A full ring drops messages instead of blocking. |
//! | `tls` | Performs handshakes, verifies client certificates and reloads certificate files. |
//! | `secrets`, `md-secrets` | Verify passwords and signatures, for order entry and for market data. |
//! | `log stream`, `follower` | Accept log consumers, and serve each from the journal files on a thread of its own, which a commit wakes. |
//! | `to host` | Establishes the connection to a cluster peer; one thread per peer. |
//! | `to partition 1` | In a further partition, establishes the connection of its link. |
//! | `xdp watch` | With AF_XDP, follows the kernel's links, routes and neighbours, and attaches again. |
//! | `feed to 1` | In a further partition, forwards its feed for FIX market data. |
//! | `probes`, `probe`, `fence` | Request the status of cluster peers; disconnect the clients of a replaced leader. |
//! | `old batches` | On a lagging host, fetches batches from a peer's log stream. |
//! | `operator`, `admin request` | Accept admin requests on the Unix socket; one thread per connection parses the request and writes the response. |
//! | `admin` | Runs the admin service. It sleeps until a request, a result or a deadline. |
//! | `admin job` | One thread per job of that service: hashing passwords, reading a file, calling another host. |
//! | `health` | Serves HTTP on `host.ready`. Responds to `/ready` and `/live` from atomics, and passes scrapes to `metrics`. |
//! | `metrics` | Builds the response to a Prometheus scrape, which may wait for the shadow engine. |
//! | `watchdog` | Fails `/ready` if the engine or a thread with a `Pulse` stalls, and notifies the systemd watchdog while all turn. |
//! | `hang detector` | Logs the sequence number of a batch that the engine does not finish. |
//! | `traces` | Exports sampled traces over OTLP. |

pub mod administration;
pub mod monitoring;
pub mod operator;
mod sandbox_loop;
pub mod startup;
pub mod supervisor;
pub mod threads;
