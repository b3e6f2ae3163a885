//! Waits until a mirror has reached its source, or has caught up with it.

use std::time::{Duration, Instant};

use headwater_client::{Admin, Error, Mirror, MirrorState, MirroredTopic};
use tokio::time::sleep;

use super::views::{count_or_unknown, total_lag};
use super::{failed, get};
use crate::failure::{Failure, Outcome};
use crate::session::Session;
use crate::terminal::inline;
use crate::units::pluralize;

const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Minimum time between two lines of progress.
const REPORT_INTERVAL: Duration = Duration::from_secs(5);
/// While the mirror takes over an existing local topic, the topic is not in [`Mirror::topics`] yet.
/// Instead, [`Mirror::ignored`] has an entry that starts with this text.
const ADOPTION_NOTE_PREFIX: &str = "adoption in progress: ";

/// Returns the mirror once `is_done` holds, it has a problem, or the timeout has expired.
pub(crate) async fn wait_for(
    admin: &Admin,
    name: &str,
    timeout: Duration,
    is_done: impl Fn(&Mirror) -> bool,
) -> Outcome<Mirror> {
    let started = Instant::now();
    loop {
        let mirror = get(admin, name).await?;
        if is_done(&mirror) || !mirror.problems.is_empty() || started.elapsed() >= timeout {
            return Ok(mirror);
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// Waits for the result of the first connection; see [`contact_error`].
pub(crate) async fn wait_for_contact(
    admin: &Admin,
    name: &str,
    session: &Session,
) -> Outcome<Mirror> {
    wait_for(admin, name, session.timeout, |it| {
        it.source_cluster_id.is_some()
    })
    .await
}

/// Returns the cause if the mirror has never reached its source.
pub(crate) fn contact_error(mirror: &Mirror) -> Option<String> {
    let cause = mirror
        .problems
        .first()
        .map_or("it has not responded", String::as_str);
    mirror.source_cluster_id.is_none().then(|| inline(cause))
}

/// Waits until all topics have caught up. There is no timeout, because a first copy can take days.
pub(crate) async fn wait_until_caught_up(
    admin: &Admin,
    name: &str,
    session: &Session,
) -> Outcome<Mirror> {
    let mut mirror = get(admin, name).await?;
    let mut previous = Vec::new();
    let mut reported = Vec::new();
    let mut next_report = Instant::now();
    loop {
        check_is_copying(&mirror, session)?;
        let topics = mirror.topics.iter().enumerate();
        let ready = topics
            .filter(|(index, it)| is_caught_up(it, previous.get(*index)))
            .count();
        if ready > 0 && ready == mirror.topics.len() && adoptions(&mirror).next().is_none() {
            return Ok(mirror);
        }
        if Instant::now() >= next_report {
            let lines = report(&mirror, ready);
            for line in lines.iter().filter(|it| !reported.contains(*it)) {
                session.ui.note(inline(line));
            }
            reported = lines;
            next_report = Instant::now() + REPORT_INTERVAL;
        }
        previous = mirror.topics;
        mirror = poll(admin, name, session.timeout).await?;
    }
}

fn adoptions(mirror: &Mirror) -> impl Iterator<Item = &String> {
    mirror
        .ignored
        .iter()
        .filter(|it| it.starts_with(ADOPTION_NOTE_PREFIX))
}

/// Fetches the mirror's status after a pause. It retries transient errors for up to `timeout`, so
/// that a broker's restart does not end the wait.
async fn poll(admin: &Admin, name: &str, timeout: Duration) -> Outcome<Mirror> {
    let started = Instant::now();
    let is_transient = |it: &Error| it.retriable() || matches!(it, Error::Connection { .. });
    loop {
        sleep(POLL_INTERVAL).await;
        match admin.get_mirror(name).await {
            Err(error) if is_transient(&error) && started.elapsed() < timeout => {}
            response => return response.map_err(failed("describe", name)),
        }
    }
}

/// Whether a topic has caught up. A busy topic rarely has lag 0. So it also counts as caught up
/// once the copy has reached the end offsets that the source had at the previous poll.
fn is_caught_up(topic: &MirroredTopic, previous: Option<&MirroredTopic>) -> bool {
    let has_reached = |previous: &MirroredTopic| {
        let mut partitions = topic.partitions.iter().zip(&previous.partitions);
        previous.topic == topic.topic
            && previous.lag.is_some()
            && previous.partitions.len() == topic.partitions.len()
            && partitions.all(|(now, before)| now.end_offset >= before.source_end_offset)
    };
    match (topic.state, topic.lag) {
        (MirrorState::Promoted, _) | (MirrorState::Mirroring, Some(0)) => true,
        (MirrorState::Mirroring, Some(_)) => previous.is_some_and(has_reached),
        _ => false,
    }
}

/// Fails if the mirror or a topic is in a state that only a person can end, such as paused or
/// failed.
fn check_is_copying(mirror: &Mirror, session: &Session) -> Outcome {
    let name = &mirror.name;
    let find = |state| mirror.topics.iter().find(|it| it.state == state);
    let failure = Failure::new(format!("mirror {name} cannot catch up"));
    if let Some(MirroredTopic { topic, error, .. }) = find(MirrorState::Failed) {
        let cause = inline(error.as_deref().unwrap_or_default());
        return Err(failure.why(format!("{topic} has failed: {cause}")).fix(
            "promote the topic with --accept-loss to keep this copy, or delete it to copy it again",
        ));
    }
    let paused = match find(MirrorState::Paused) {
        _ if mirror.paused => "it",
        Some(topic) => &topic.topic,
        None => return Ok(()),
    };
    let remedy = session.with_connection_flags(&format!("headwater mirror resume {name}"));
    Err(failure.why(format!("{paused} is paused")).fix(remedy))
}

fn report(mirror: &Mirror, ready: usize) -> Vec<String> {
    let adoption = adoptions(mirror).next();
    let progress = match (mirror.topics.len(), adoption) {
        (count, Some(note)) if count == ready => note.clone(),
        (0, _) => format!(
            "waiting for a topic that matches {}",
            mirror.config.include_topics.join(", ")
        ),
        _ if total_lag(mirror) == Some(0) => "lag 0; waiting for the group offsets".to_owned(),
        (count, _) => format!(
            "{ready} of {} caught up, lag {}",
            pluralize(count, "topic"),
            count_or_unknown(total_lag(mirror))
        ),
    };
    let problems = mirror.problems.iter().map(|it| format!("problem: {it}"));
    problems.chain([progress]).collect()
}
