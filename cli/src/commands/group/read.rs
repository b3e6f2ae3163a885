//! `headwater consume -g`.

use std::pin::pin;
use std::time::Duration;

use headwater_client::{Client, GroupConsumer, GroupEvent};
use headwater_settings::shell_word;
use tokio::time::{Instant, sleep, sleep_until, timeout};

use super::end::GroupEnd;
use crate::failure::Outcome;
use crate::output::{stdout_closed, stdout_delivered};
use crate::records::read::{ReadPlan, Sink};
use crate::session::Session;
use crate::signal::interrupted;

/// Interval between commits. It equals the SDK's default.
const COMMIT_INTERVAL: Duration = Duration::from_secs(5);
/// Interval between checks for the end of `--until`. Polling is needed because no event reports
/// that a position has passed offsets without records, or that the group has become stable.
const END_POLL_INTERVAL: Duration = Duration::from_millis(100);
/// Time limit for the last commit, so that a stalled broker or a stalled reader of stdout cannot
/// block Ctrl-C.
const EXIT_COMMIT_TIMEOUT: Duration = Duration::from_secs(5);

/// Consumes topics as a group member until the sink is done, the end is reached, stdout is closed, or
/// the user interrupts. Commits only the records whose output was delivered.
pub(crate) async fn read(
    session: &Session,
    client: &Client,
    group: &str,
    plan: &ReadPlan,
    is_start_explicit: bool,
    sink: &mut impl Sink,
) -> Outcome {
    let failed = |error| super::group_failure("read as", group, &error);
    let topics = &plan.topics;
    let from = plan.from;
    let end = match plan.until {
        Some(_) => Some(GroupEnd::resolve(client, plan).await?),
        None => None,
    };
    let names: Vec<_> = topics.iter().map(String::as_str).collect();
    let metadata = client.admin().metadata(&names).await.map_err(failed)?;
    for topic in &metadata.missing_topics {
        session
            .ui
            .note(format!("topic {topic} does not exist yet; waiting for it"));
    }
    if is_start_explicit
        && let Ok(offsets) = client.admin().group_offsets(group).await
        && offsets
            .iter()
            .any(|it| metadata.topics.iter().any(|topic| topic.name == it.topic))
    {
        session.ui.warn(format!(
        "--from has no effect where the group has committed offsets; `headwater group reset {} --to POSITION` moves them",
        shell_word(group)
    ));
    }
    let builder = client.group(group).start(from.position()).auto_commit(None);
    let builder = topics
        .iter()
        .fold(builder, |builder, topic| builder.topic(topic));
    let mut consumer = builder
        .build()
        .await
        .map_err(|error| match error.reason() {
            "GROUP_TYPE_MISMATCH" => super::queue_failure("consume", group, session),
            _ => failed(error),
        })?;
    if session.verbose > 0 {
        session
            .ui
            .note(format!("joined {group} as {}", consumer.member_id()));
    }
    let outcome = tokio::select! {
        outcome = consume_batches(&mut consumer, session, group, end, sink) => outcome,
        stopped = interrupted() => {
            commit_before_exit(&mut consumer).await;
            Err(stopped)
        }
    };
    let left = consumer.abort().await.map_err(failed);
    outcome.and(left)
}

/// Writes the group's batches to the sink. It never awaits while a batch is partly written. So it
/// can be cancelled at any point, and a commit afterwards is correct.
async fn consume_batches(
    consumer: &mut GroupConsumer,
    session: &Session,
    group: &str,
    mut end: Option<GroupEnd>,
    sink: &mut impl Sink,
) -> Outcome {
    let failed = |error| super::group_failure("read as", group, &error);
    let mut closed = pin!(stdout_closed());
    let mut commit_at = Instant::now() + COMMIT_INTERVAL;
    loop {
        let event = tokio::select! {
            biased;
            failure = &mut closed => return Err(failure),
            () = sleep_until(commit_at) => None,
            event = consumer.next_event() => Some(event),
            () = sleep(END_POLL_INTERVAL), if end.is_some() => {
                if let Some(end) = &end
                    && end.is_reached(group, consumer).await.map_err(failed)?
                {
                    stdout_delivered().await?;
                    return consumer.commit().await.map_err(failed);
                }
                continue;
            }
        };
        match event {
            Some(Ok(GroupEvent::Batch(mut batch))) => {
                if let Some(end) = &mut end {
                    end.truncate(&mut batch, consumer);
                }
                for record in &batch.records {
                    if sink.record(record)?.is_break() {
                        // Commit only up to this record, so that the group's next consumer gets the
                        // rest of the batch.
                        consumer.mark(record);
                        sink.flush()?;
                        stdout_delivered().await?;
                        return consumer.commit().await.map_err(failed);
                    }
                }
                sink.flush()?;
            }
            None | Some(Ok(GroupEvent::Revoked(_))) => {
                stdout_delivered().await?;
                if let Err(error) = consumer.commit().await {
                    session
                        .ui
                        .note(format!("cannot commit, so records may repeat: {error}"));
                }
                commit_at = Instant::now() + COMMIT_INTERVAL;
            }
            Some(Ok(GroupEvent::Assigned(partitions))) => {
                if let Some(end) = &mut end {
                    end.on_assigned(&partitions, consumer);
                }
            }
            Some(Ok(GroupEvent::Lost(_))) => {}
            Some(Err(error)) => {
                commit_before_exit(consumer).await;
                return Err(failed(error));
            }
        }
    }
}

/// Tries a last commit. It ignores errors, because the command is already ending with one, and a
/// missed commit only causes records to be read again.
async fn commit_before_exit(consumer: &mut GroupConsumer) {
    let commit = async {
        if stdout_delivered().await.is_ok() {
            drop(consumer.commit().await);
        }
    };
    _ = timeout(EXIT_COMMIT_TIMEOUT, commit).await;
}
