//! `headwater consume -g`.

use headwater_client::{Client, GroupConsumer};

use crate::failure::Outcome;
use crate::output::stdout_closed;
use crate::position::StartPosition;
use crate::records::read::Sink;
use crate::session::Session;
use crate::signal::interrupted;

/// Consumes topics as a group member until the sink is done, stdout is closed, or the user
/// interrupts.
pub(crate) async fn read(
    session: &Session,
    client: &Client,
    group: &str,
    topics: &[String],
    from: StartPosition,
    sink: &mut impl Sink,
) -> Outcome {
    let failed = |error| super::group_failure("read as", group, &error);
    let names: Vec<_> = topics.iter().map(String::as_str).collect();
    let metadata = client.admin().metadata(&names).await.map_err(failed)?;
    for topic in &metadata.missing_topics {
        session
            .ui
            .note(format!("topic {topic} does not exist yet; waiting for it"));
    }
    let builder = client.group(group).start(from.position());
    let builder = topics
        .iter()
        .fold(builder, |builder, topic| builder.topic(topic));
    let mut consumer = builder.build().await.map_err(failed)?;
    if session.verbose > 0 {
        session
            .ui
            .note(format!("joined {group} as {}", consumer.member_id()));
    }
    let outcome = tokio::select! {
        outcome = consume_batches(&mut consumer, group, sink) => outcome,
        failure = stdout_closed() => Err(failure),
        stopped = interrupted() => Err(stopped),
    };
    let closed = consumer.close().await.map_err(failed);
    outcome.and(closed)
}

async fn consume_batches(
    consumer: &mut GroupConsumer,
    group: &str,
    sink: &mut impl Sink,
) -> Outcome {
    loop {
        let batch = consumer
            .next_batch()
            .await
            .map_err(|error| super::group_failure("read as", group, &error))?;
        for record in &batch.records {
            if sink.record(record)?.is_break() {
                // Commit only up to this record. The next consumer gets the rest of the batch.
                consumer.mark(record);
                return sink.flush();
            }
        }
        sink.flush()?;
    }
}
