//! Previews the effect of a tiering, retention or compaction change before it is applied.

use std::time::Duration;

use headwater_client::types::{Topic, TopicConfig};
use headwater_client::{Admin, Code};
use headwater_settings::{Effect, RetentionSettings, Units, delete_effect, tiering_effect};

use crate::failure::Outcome;
use crate::session::Session;
use crate::units::{format_bytes, format_count, format_duration, pluralize};

const UNITS: Units = Units {
    time: |ms| format_duration(Duration::from_millis(ms)),
    size: format_bytes,
};

/// Prints the effect of setting the fields named in `paths` to their values in `wanted`. Prompts
/// for confirmation if the change is risky, unless `yes` is set.
///
/// Also sets `wanted.revision`, so that the update fails if the topic has changed since the
/// preview.
pub(super) async fn preview(
    admin: &Admin,
    session: &Session,
    wanted: &mut Topic,
    paths: &[&str],
    yes: bool,
) -> Outcome {
    let before = super::get_topic(admin, &wanted.name).await?;
    wanted.revision = before.revision;
    let after = admin
        .update_topic(wanted.clone(), paths, true)
        .await
        .map_err(|error| super::topic_failure("change", &wanted.name, &error))?;
    let config = |topic: &Topic| topic.effective_config.unwrap_or_default();
    let (current, updated) = (config(&before), config(&after));
    let message = |effect: &Effect| format!("{}: {}", before.name, effect.description);
    if let Some(effect) = deletion_effect(&current, &updated) {
        session.ui.note(message(&effect));
        if let Some(count) = count_deleted(admin, &before, updated.into()).await {
            // Without a terminal, go ahead without `--yes`, because earlier releases did, and
            // users' scripts rely on that.
            if yes || !session.ui.can_prompt() {
                session.ui.note(count);
            } else {
                session.ui.confirm(&format!("{count}. Continue?"), false)?;
            }
        }
    }
    let Some(effect) = storage_effect(&current, &updated) else {
        return Ok(());
    };
    // If the status is unavailable, assume that the cluster has a tier: a needless warning is
    // better than a missing one.
    let status = admin.tier_status(&[&before.name]).await;
    if status.is_ok_and(|status| status.tier.is_none()) {
        let note = "the cluster has no tier: this has no effect until the broker's setting tier.url \
                    names one";
        session.ui.note(note);
        return Ok(());
    }
    let message = message(&effect);
    if effect.needs_confirmation && !yes {
        return session.ui.confirm(&format!("{message}. Continue?"), false);
    }
    session.ui.note(message);
    Ok(())
}

/// Describes how many records the new settings delete, or returns `None` if the topic is empty.
async fn count_deleted(admin: &Admin, topic: &Topic, new: RetentionSettings) -> Option<String> {
    let preview = admin.preview_retention(&topic.name, new.retention_ms, new.retention_bytes);
    let preview = match preview.await {
        Ok(preview) => preview,
        Err(error)
            if error
                .broker()
                .is_some_and(|it| it.code == Code::Unimplemented) =>
        {
            return Some("the broker is too old to count the records that this deletes".to_owned());
        }
        Err(error) => {
            return Some(format!(
                "this deletes an unknown number of records: {error}"
            ));
        }
    };
    let uncounted = i64::from(topic.partitions) - i64::from(preview.partitions);
    let deleted = format_count(preview.deleted_records);
    let all = pluralize(preview.records, "record");
    let mut text = match (new.compaction_lag_ms, preview.deleted_records) {
        (Some(_), 0) => format!("of up to {all}, only the latest of each key will remain"),
        (Some(_), _) => {
            format!("this deletes up to {deleted} of {all} now, and compacts the others")
        }
        (None, count) if count == preview.records => format!("this deletes {deleted} of {all} now"),
        (None, _) => format!(
            "this deletes {deleted} of {all} now, and the others as they reach the new limit"
        ),
    };
    if uncounted > 0 {
        text += &format!(
            "; {} could not be counted",
            pluralize(uncounted, "partition")
        );
    }
    (preview.records > 0 || uncounted > 0).then_some(text)
}

/// The effect of a change on where records are stored, or `None` if it has none.
fn storage_effect(before: &TopicConfig, after: &TopicConfig) -> Option<Effect> {
    tiering_effect(&(*before).into(), &(*after).into(), UNITS)
}

/// The effect of a change on which records are deleted.
fn deletion_effect(before: &TopicConfig, after: &TopicConfig) -> Option<Effect> {
    delete_effect(&(*before).into(), &(*after).into(), UNITS)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn config(tiering: bool, ms: i64, bytes: i64) -> TopicConfig {
        TopicConfig {
            tiering: Some(tiering),
            local_retention_ms: Some(ms),
            local_retention_bytes: Some(bytes),
            ..TopicConfig::default()
        }
    }

    fn check(before: TopicConfig, after: TopicConfig, needs_confirmation: bool, words: &str) {
        let effect = storage_effect(&before, &after).unwrap();
        assert_eq!(
            effect.needs_confirmation, needs_confirmation,
            "{}",
            effect.description
        );
        assert!(
            effect.description.contains(words),
            "{words}: {}",
            effect.description
        );
    }

    const DAY: i64 = 86_400_000;

    #[test]
    fn disabling_tiering_prompts_and_explains_where_records_stay() {
        check(
            config(true, DAY, -1),
            config(false, DAY, -1),
            true,
            "stay readable until they expire",
        );
    }

    #[test]
    fn enabling_tiering_explains_when_local_copies_are_deleted() {
        let before = config(false, DAY, -1);
        let cases = [
            (DAY, -1, "1d after the records were appended"),
            (-1, 1 << 30, "while a partition takes more than 1.0 GiB"),
            (DAY, 1 << 30, "appended, and earlier while a partition"),
            (0, -1, "as soon as they are in the tier"),
            (-1, 0, "as soon as they are in the tier"),
            (-1, -1, "only when the records expire"),
        ];
        for (ms, bytes, words) in cases {
            check(before, config(true, ms, bytes), false, words);
        }
    }

    #[test]
    fn local_copies_dropped_by_retention_are_not_restored() {
        let day = config(true, DAY, -1);
        let hour = config(true, DAY / 24, -1);
        check(day, hour, false, "if you undo this");
        check(hour, day, false, "copies that are already deleted");
    }

    #[test]
    fn local_retention_without_tiering_is_noted_and_no_change_has_no_effect() {
        let off = config(false, DAY, -1);
        check(off, config(false, 0, -1), false, "tiering is off");
        assert_eq!(storage_effect(&off, &off), None);
    }
}
