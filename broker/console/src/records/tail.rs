//! The live tail: a page, and the server-sent events that fill it. Whatever it cannot show, it counts.

use std::collections::{BTreeMap, VecDeque};
use std::convert::Infallible;
use std::time::Duration;

use axum::body::Body;
use axum::response::IntoResponse as _;
use futures::stream;
use headwater_broker_service::runtime::error::BrokerError;
use http::header::CONTENT_TYPE;
use maud::html;
use serde::Serialize;

use super::list;
use super::query::{FIELDS, Query, filter_fields, format_cursor, partition_limit};
use super::reader::{Reader, Row};
use crate::call::{Call, PAGE_ROWS, Reply};
use crate::layout::{Page, topic_heading};

const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// Maximum size of the records that one poll reads. It skips the others.
const POLL_BYTES_MAX: usize = 2 << 20;

pub(crate) fn show(call: &Call) -> Reply {
    let query = Query::parse(call)?;
    let body = html! {
        (topic_heading(call, &query.topic, "/tail"))
        form .card .fields action="/tail" role="search" { (filter_fields(call, &query.topic)) button .primary { "Filter" } }
        (partition_limit(call, &query.topic))
        div .heading {
            p #tail .muted role="status" data-events=(call.link("/tail/events", &FIELDS, &[])) { "The live tail needs JavaScript." }
            button #pause type="button" { "Pause" }
        }
        (list::table(html! {}))
        template #row { tr { td .position { a {} } td .time {} td .key {} td .value { div {} } } }
        template #gap { tr .gap { td colspan="4" {} } }
    };
    Page {
        section: "/topics",
        title: query.topic.name.as_str(),
        command: query.command("tail"),
        body,
    }
    .render(call)
}

#[derive(Default, Serialize)]
struct Update {
    /// Oldest first.
    rows: VecDeque<Row>,
    /// Number of offsets that were not read, and of matches that are not shown.
    skipped: u64,
    error: Option<String>,
}

struct Tail {
    call: Call,
    query: Query,
    positions: BTreeMap<u32, u64>,
}

pub(crate) async fn stream(call: &Call) -> Reply {
    let query = Query::parse(call)?;
    let permit = call.admit_tail()?;
    let tail = Tail {
        call: call.clone(),
        positions: query.cursor.clone().unwrap_or_default(),
        query,
    };
    let events = stream::unfold(
        (tail, permit, Duration::ZERO),
        |(mut tail, permit, delay)| async move {
            tokio::time::sleep(delay).await;
            tail.call
                .broker()
                .check_session(&tail.call.principal)
                .ok()?;
            let update = serde_json::to_string(&tail.poll().await).ok()?;
            // A browser that reconnects sends the last id, and continues there.
            let event = format!(
                "id: {}\ndata: {update}\n\n",
                format_cursor(tail.positions.clone())
            );
            Some((Ok::<_, Infallible>(event), (tail, permit, POLL_INTERVAL)))
        },
    );
    Ok((
        [(CONTENT_TYPE, "text/event-stream")],
        Body::from_stream(events),
    )
        .into_response())
}

impl Tail {
    async fn poll(&mut self) -> Update {
        let (mut update, mut bytes) = (Update::default(), 0);
        for partition in self.query.partitions.clone() {
            if let Err(error) = self
                .poll_partition(partition, &mut update, &mut bytes)
                .await
            {
                update.error = Some(error.message());
            }
        }
        // Otherwise a busy partition would always use up the share of those after it.
        self.query.partitions.rotate_left(1);
        update
    }

    async fn poll_partition(
        &mut self,
        partition: u32,
        update: &mut Update,
        bytes: &mut usize,
    ) -> Result<(), BrokerError> {
        let reader = Reader {
            call: &self.call,
            topic: &self.query.topic,
            partition,
        };
        let bounds = reader.bounds().await?;
        let position = self.positions.entry(partition).or_insert(bounds.end);
        update.skipped += reader.count(*position..bounds.start);
        // A position is beyond the end if the topic was created again.
        *position = bounds.start.max(bounds.end.min(*position));
        while *position < bounds.end && *bytes < POLL_BYTES_MAX {
            let chunk = reader
                .read(*position..bounds.end, &self.query.filter)
                .await?;
            if std::mem::replace(position, chunk.next_offset) == chunk.next_offset {
                return Ok(());
            }
            *bytes += chunk.bytes.max(chunk.record_count);
            let (hidden, shown) = chunk
                .matches
                .split_at(chunk.matches.len().saturating_sub(PAGE_ROWS));
            update.rows.extend(
                shown
                    .iter()
                    .map(|it| Row::of(self.query.topic.name.as_str(), it)),
            );
            let excess = update
                .rows
                .drain(..update.rows.len().saturating_sub(PAGE_ROWS))
                .count();
            update.skipped += (hidden.len() + excess) as u64;
        }
        update.skipped += reader.count(*position..bounds.end);
        *position = bounds.end.max(*position);
        Ok(())
    }
}
