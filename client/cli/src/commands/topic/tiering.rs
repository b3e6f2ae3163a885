//! Previews the effect of a tiering or retention change before it is applied.

use std::time::Duration;

use headwater_client::Admin;
use headwater_client::types::{Topic, TopicConfig};
use headwater_settings::{Effect, Units, delete_effect, tiering_effect};

use crate::failure::Outcome;
use crate::session::Session;
use crate::units::{show_bytes, show_duration};

const UNITS: Units = Units {
    time: |ms| show_duration(Duration::from_millis(ms)),
    size: show_bytes,
};

/// Prints the effect of updating `paths` to `wanted`, and prompts if it is risky, unless `yes` is
/// set.
///
/// Also sets `wanted.revision`, so that the update fails if the topic has changed since the
/// preview.
pub(super) async fn announce(
    admin: &Admin,
    session: &Session,
    wanted: &mut Topic,
    paths: &[&str],
    yes: bool,
) -> Outcome {
    let before = super::get(admin, &wanted.name).await?;
    wanted.revision = before.revision;
    let after = admin.update_topic(wanted.clone(), paths, true).await;
    let after = after.map_err(|error| super::failed("change", &wanted.name, &error))?;
    let config = |topic: &Topic| topic.effective_config.unwrap_or_default();
    let (is, shall) = (config(&before), config(&after));
    let says = |effect: &Effect| format!("{}: {}", before.name, effect.description);
    if let Some(effect) = deleted(&is, &shall) {
        session.talk.note(says(&effect));
    }
    let Some(effect) = effect(&is, &shall) else {
        return Ok(());
    };
    // If the status is unavailable, assume a tier: a needless warning is better than a missing one.
    let status = admin.tier_status(&[&before.name]).await;
    if status.is_ok_and(|status| status.tier.is_none()) {
        let note = "the cluster has no tier: this has no effect until the broker's setting tier.url \
                    names one";
        session.talk.note(note);
        return Ok(());
    }
    let says = says(&effect);
    if effect.needs_confirmation && !yes {
        return session.talk.confirm(&format!("{says}. Go on?"), false);
    }
    session.talk.note(says);
    Ok(())
}

/// The effect of a change on where records are stored, or `None` if it has none.
fn effect(before: &TopicConfig, after: &TopicConfig) -> Option<Effect> {
    tiering_effect(&(*before).into(), &(*after).into(), UNITS)
}

/// The effect of a change on which records are deleted.
fn deleted(before: &TopicConfig, after: &TopicConfig) -> Option<Effect> {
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

    fn check(before: TopicConfig, after: TopicConfig, asks: bool, words: &str) {
        let effect = effect(&before, &after).unwrap();
        assert_eq!(effect.needs_confirmation, asks, "{}", effect.description);
        assert!(
            effect.description.contains(words),
            "{words}: {}",
            effect.description
        );
    }

    const DAY: i64 = 86_400_000;

    #[test]
    fn turning_tiering_off_is_asked_and_says_what_stays_where() {
        check(
            config(true, DAY, -1),
            config(false, DAY, -1),
            true,
            "stay readable until they expire",
        );
    }

    #[test]
    fn turning_tiering_on_says_when_local_copies_go() {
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
    fn what_local_retention_drops_does_not_come_back() {
        let day = config(true, DAY, -1);
        let hour = config(true, DAY / 24, -1);
        check(day, hour, false, "if you undo this");
        check(hour, day, false, "copies that are already deleted");
    }

    #[test]
    fn without_tiering_local_retention_hardly_counts_and_no_change_says_nothing() {
        let off = config(false, DAY, -1);
        check(off, config(false, 0, -1), false, "tiering is off");
        assert_eq!(effect(&off, &off), None);
    }
}
