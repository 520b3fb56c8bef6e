//! Keeps the state of one partition at the end of its log.
//!
//! A thread connects, catches up and notices a silent host. While the state is current, a task of
//! the runtime applies each batch as it arrives, so the worker that reads an order's result also
//! responds to it. The thread looks regularly, so busy workers cannot make the state stale.

use crate::accounts::diagnosis::is_unbound;
use crate::market::News;
use crate::{App, sandbox, streams};
use anyhow::ensure;
use engine::state::partitions::partition_of;
use std::io::{self, ErrorKind};
use std::sync::{Arc, Mutex};
use std::thread::Thread;
use std::time::{Duration, Instant};
use storage::log_stream::batches::{Batches, Next};
use storage::log_stream::{Rejection, Source, StartAt, StreamError};
use sys::host::start_again;
use tokio::io::Interest;
use tokio::net::TcpStream;
use tokio::runtime::Handle;
use tokio::task::JoinHandle;

/// Commands that a state may lack when it begins to respond.
const LAG_MAX: u64 = 64;
/// The longest pause of the thread, and its longest wait for a host.
const THREAD_INTERVAL: Duration = Duration::from_millis(200);
/// A host reports four times a second. After this silence, the thread itself waits for it.
const SILENCE_MAX: Duration = Duration::from_millis(400);
/// After this time, a worker leaves the rest of what has arrived to the thread.
const TASK_TURN_MAX: Duration = Duration::from_millis(2);

struct Following {
    app: Arc<App>,
    source: Source,
    batches: Batches,
}

/// The task that reads a connection.
struct Reader {
    connection: u64,
    task: JoinHandle<()>,
}

impl Drop for Reader {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Starts the thread, within a runtime.
pub(crate) fn start(app: Arc<App>, source: Source) -> io::Result<()> {
    // From the beginning, if the venue still has it: then candles and trades are complete.
    let batches = Batches::new(source.clone(), StartAt::Before { seq: 1 });
    let following = Arc::new(Mutex::new(Following { app, source, batches }));
    let runtime = Handle::current();
    std::thread::Builder::new()
        .name("log".into())
        .spawn(move || supervise(&following, &runtime))?;
    Ok(())
}

/// Runs the thread.
fn supervise(shared: &Arc<Mutex<Following>>, runtime: &Handle) {
    let _inside = runtime.enter();
    let mut reader = None::<Reader>;
    loop {
        let mut following = shared.lock().expect("the task has not panicked");
        // The task's copy of a dropped connection must not stay open during the search for a host.
        reader.take_if(|_| following.batches.connection().is_none());
        let is_heard = following.batches.silence().is_some_and(|it| it < SILENCE_MAX);
        let can_poll = is_heard && (reader.is_some() || !following.batches.is_drained());
        following.step((!can_poll).then_some(THREAD_INTERVAL));
        let connection = following.batches.connection();
        reader.take_if(|reader| connection != Some(reader.connection));
        let Some(connection) = connection else { continue };
        if !following.batches.is_drained() {
            continue;
        }
        if reader.is_none() {
            // Without a free descriptor, this thread reads until there is one.
            let Ok(socket) = following.batches.socket().and_then(TcpStream::from_std) else {
                continue;
            };
            let read = read_on_runtime(Arc::clone(shared), socket, std::thread::current());
            reader = Some(Reader { connection, task: tokio::spawn(read) });
        }
        drop(following);
        std::thread::park_timeout(THREAD_INTERVAL);
    }
}

/// Runs the task, which ends with its connection.
async fn read_on_runtime(shared: Arc<Mutex<Following>>, socket: TcpStream, thread: Thread) {
    while socket.ready(Interest::READABLE).await.is_ok_and(|ready| !ready.is_read_closed()) {
        // This error makes the runtime wait for further bytes.
        let _ = socket.try_io(Interest::READABLE, || {
            if !shared.try_lock().is_ok_and(|mut following| following.drain()) {
                thread.unpark();
            }
            Err::<(), _>(ErrorKind::WouldBlock.into())
        });
    }
    thread.unpark();
}

fn exit(error: &anyhow::Error) -> ! {
    eprintln!("portcullis-web: {error:#}");
    std::process::exit(1)
}

impl Following {
    /// Applies what has arrived, without waiting. `false`: the thread must continue.
    fn drain(&mut self) -> bool {
        let began = Instant::now();
        while self.batches.connection().is_some() && began.elapsed() < TASK_TURN_MAX {
            self.step(None);
            if self.batches.is_drained() {
                return true;
            }
        }
        false
    }

    /// Takes the next message of the host. Without `wait`, it neither waits nor connects.
    fn step(&mut self, wait: Option<Duration>) {
        self.try_step(wait).unwrap_or_else(|error| exit(&error));
    }

    fn try_step(&mut self, wait: Option<Duration>) -> anyhow::Result<()> {
        let Self { app, source, batches } = self;
        let mut news = None;
        let take = |next: Next<'_>| news = Some(apply(app, next));
        let result = match wait {
            Some(wait) => batches.next(wait, take),
            None => batches.poll(take),
        };
        match result {
            Err(StreamError::Refused { refusal: Rejection::Behind, .. })
                if app.exchange().engine().is_none() =>
            {
                *batches = Batches::new(source.clone(), StartAt::Newest);
            }
            other => other.map(|_| ())?,
        }
        if let Some((past, id)) = app.past.as_ref().zip(batches.log_id()) {
            past.require_log(id);
        }
        // The time of a sandbox passes only with its batches.
        if let Some(time_ns) =
            batches.log_time().filter(|_| news.is_none() && !sandbox::is_joined())
        {
            app.exchange().pass_time(time_ns);
        }
        let is_first = !app.is_current();
        if batches.lag().is_some_and(|lag| lag <= LAG_MAX) && !(is_first && awaits_definition(app))
        {
            if is_first {
                check_partition(app, source)?;
            }
            app.health.set_current();
        }
        if let Some(mut news) = news {
            pass_to_order_entry(app, &mut news);
            if !is_first {
                streams::publish(app, &app.exchange(), &news);
            }
        }
        if is_first && app.is_current() {
            streams::start_waiting(app, &app.exchange());
        }
        Ok(())
    }
}

/// Returns the news that are not published yet.
fn apply(app: &App, next: Next<'_>) -> News {
    if matches!(next, Next::Begin(_)) && app.exchange().engine().is_some() {
        // Nothing that was derived from the log before holds, nor what clients have.
        tracing::warn!(
            "the venue has a different log, or no longer keeps the part that this process needs. Restarting"
        );
        start_again();
    }
    if let (Next::Begin(engine), Some(trading)) = (&next, &app.trading)
        && engine.seq() > 0
    {
        trading.entry.forget_mark();
    }
    // The lock is held for the whole batch, so no request sees half a command.
    let mut exchange = app.exchange_mut();
    exchange.collect_responses(app.trading.as_ref().is_some_and(|it| it.entry.has_in_flight()));
    let news = exchange.take_in_chunks(next, |exchange, news| {
        if let Some(part) = news.take_part()
            && app.is_current()
        {
            streams::note_changes(app, exchange, &part);
            streams::publish(app, exchange, &part);
        }
    });
    sandbox::set_log_time(exchange.time());
    app.request_seed_if_needed(&exchange);
    streams::note_changes(app, &exchange, &news);
    if let Some(engine) = exchange.engine() {
        app.admin.follow(engine);
    }
    news
}

fn pass_to_order_entry(app: &App, news: &mut News) {
    let Some(trading) = &app.trading else { return };
    if news.accounts.has_met_rate_limit {
        trading.rate_shares().on_limit(Instant::now());
    }
    trading.entry.on_logged(std::mem::take(&mut news.accounts.logged));
    if app.exchange().engine().is_some_and(|engine| is_unbound(engine, &trading.venue)) {
        trading.entry.on_unbound();
    }
}

/// A new log does not say at once whose it is.
fn awaits_definition(app: &App) -> bool {
    let is_undefined =
        |engine: &engine::Engine| partition_of(engine).is_none() && engine.instruments().is_empty();
    app.has_siblings() && app.exchange().engine().is_none_or(is_undefined)
}

/// Fails if a log is that of another partition than the options say.
fn check_partition(app: &App, source: &Source) -> anyhow::Result<()> {
    let known = app.exchange().engine().and_then(partition_of);
    let (found, count) = known.unwrap_or((1, 1));
    let hosts = source.hosts.join(",");
    if app.number == 1 && app.partitions().len() < count.into() {
        tracing::warn!(
            "the venue has {count} partitions; those without --partition are shown as closed"
        );
    }
    ensure!(
        found == app.number || !app.has_siblings(),
        "{hosts} has the log of partition {found}, not {}\n  fix: correct --from and --partition",
        app.number
    );
    Ok(())
}
