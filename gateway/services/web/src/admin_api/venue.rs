//! Runs the routes that this instance serves itself, in one partition or in all.
//!
//! Their lists are newest first. The cursor of a merged one has that of each partition.

use super::input::{Input, Scope, partition_count};
use super::recorded::LIMIT_DEFAULT;
use super::reply::{Relayed, Reply};
use super::routes::{Read, Route};
use crate::App;
use admin::Response;
use admin::request::Paging;
use axum::http::StatusCode;
use serde_json::{Value, json};

/// The routes for one item, which one partition has.
const OF_ONE_ITEM: [&str; 2] = ["trades/{id}", "orders/{id}"];

const SEPARATOR: &str = "~";
/// The cursor of a partition that has no further items. That of its first page is empty.
const END: &str = "end";
/// That of a partition that an earlier page has lacked. All later ones name it too.
const MISSING: &str = "missing";

pub(super) async fn read(
    app: &App,
    route: &Route,
    read: Read,
    input: Input,
) -> Result<Reply, Reply> {
    let count = partition_count(app);
    let is_list = !OF_ONE_ITEM.iter().any(|path| route.path == *path);
    let mut reader = Reader { app, read, input };
    match (reader.input.scope, is_list) {
        (Scope::Partition, _) => reader.reply(app.number).await,
        (Scope::Default | Scope::Venue, true) => reader.merge(count).await,
        (Scope::Default | Scope::Venue, false) => reader.find(count).await,
    }
}

struct Reader<'a> {
    app: &'a App,
    read: Read,
    input: Input,
}

impl Reader<'_> {
    async fn reply(&self, number: u8) -> Result<Reply, Reply> {
        let cause = match self.app.partition(number) {
            Some(partition) if partition.health.following().is_ok() => {
                return (self.read)(partition, &self.input).await;
            }
            Some(_) if !self.app.has_siblings() => "this instance is behind the venue's log".into(),
            _ => format!("partition {number} cannot be reached"),
        };
        Err(Response::unavailable(cause).into())
    }

    async fn data(&self, number: u8) -> Result<Value, Reply> {
        let reply = self.reply(number).await?;
        serde_json::from_str::<Response>(&reply.body)
            .ok()
            .and_then(|response| response.data)
            .ok_or(reply)
    }

    /// An item is absent only if every partition says so.
    async fn find(&self, count: u8) -> Result<Reply, Reply> {
        let mut failures = Vec::new();
        for number in 1..=count {
            match self.data(number).await {
                Ok(mut item) => {
                    item["partition"] = number.into();
                    return Ok(Response::data(item).into());
                }
                Err(failure) => failures.push(failure),
            }
        }
        Err(failures
            .into_iter()
            .min_by_key(|failure| failure.status == StatusCode::NOT_FOUND)
            .expect("there is a partition"))
    }

    async fn page(&mut self, number: u8, cursor: &str, limit: usize) -> Result<Value, Reply> {
        self.input.paging =
            Paging { after: (!cursor.is_empty()).then(|| cursor.into()), limit: Some(limit) };
        self.data(number).await
    }

    async fn merge(&mut self, count: u8) -> Result<Reply, Reply> {
        let limit = self.input.paging.limit.unwrap_or(LIMIT_DEFAULT);
        let mut cursors: Vec<String> = match &self.input.paging.after {
            Some(after) => after.split(SEPARATOR).map(Into::into).collect(),
            None => vec![String::new(); count.into()],
        };
        if cursors.len() != usize::from(count) {
            return Err(Reply::malformed("after must be the `next` of a page of all partitions"));
        }

        // 1. Read a full page of each partition.
        let mut pages = Vec::new();
        let mut missing = Vec::new();
        let mut last_failure = None;
        for (number, cursor) in (1..).zip(&mut cursors) {
            if cursor == MISSING {
                missing.push(number);
            }
            if is_over(cursor) {
                continue;
            }
            match self.page(number, cursor, limit).await {
                Ok(page) => pages.push((number, page)),
                Err(failure) if failure.status.is_server_error() => {
                    missing.push(number);
                    last_failure = Some(failure);
                    *cursor = MISSING.into();
                }
                Err(failure) => return Err(failure),
            }
        }
        if pages.is_empty()
            && let Some(failure) = last_failure
        {
            return Err(failure);
        }

        // 2. Shorten each to its share of the newest items, which also gives its cursor.
        let newest = newest_first(&pages);
        let mut has_more = newest.len() > limit;
        for (number, page) in &mut pages {
            let share =
                newest.iter().take(limit).filter(|item| item["partition"] == *number).count();
            let cursor = &mut cursors[usize::from(*number - 1)];
            match share {
                _ if share == items(page).len() => {}
                0 => *page = json!({"next": cursor}),
                _ => *page = self.page(*number, cursor, share).await?,
            }
            *cursor = page["next"].as_str().unwrap_or(END).into();
            has_more |= page["more"] == true || cursor != END;
        }
        let has_next = self.input.is_paged() && cursors.iter().any(|cursor| !is_over(cursor));
        let next = has_next.then(|| cursors.join(SEPARATOR));
        let data = json!({"items": newest_first(&pages), "next": next, "more": has_more});
        let warnings = missing
            .iter()
            .map(|number| format!("this is incomplete: partition {number} cannot be read"));
        let response = Response { warnings: warnings.collect(), ..Response::data(data) };
        Ok(Relayed::lacking(response, &missing).into())
    }
}

fn is_over(cursor: &str) -> bool {
    cursor == END || cursor == MISSING
}

fn items(page: &Value) -> &[Value] {
    page["items"].as_array().map_or(&[], Vec::as_slice)
}

fn newest_first(pages: &[(u8, Value)]) -> Vec<Value> {
    let mut all = Vec::new();
    for (number, page) in pages {
        for mut item in items(page).iter().cloned() {
            item["partition"] = (*number).into();
            all.push(item);
        }
    }
    // Without its zone, the text of a time sorts like the time. Found orders have none, and keep their rank.
    all.sort_by_cached_key(|item| {
        std::cmp::Reverse(item["time"].as_str().map(|time| time.trim_end_matches('Z').to_owned()))
    });
    all
}
