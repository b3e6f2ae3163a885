//! An omitted field of a Topic is reset to its default. This module finds the fields for which that
//! would delete records. An omission may be an oversight, so only a value that the spec states may
//! delete records.

use headwater_crds::{Readiness, Reason};
use headwater_proto::v1;
use headwater_settings::{RetentionSettings, Setting, TOPIC_SETTINGS, delete_effect};

use super::effect::UNITS;
use super::fields::{FieldGroup, SkippedFields};
use super::plan::{self, Step};
use super::validate::ValidTopic;
use crate::brokers::{BrokerError, Brokers};

/// Checks whether resetting an omitted cleanup setting to its default would delete records. If so,
/// returns a `SkippedFields` that reports the cleanup settings as not applied. Only the brokers
/// know the defaults, so the check needs a dry run.
pub(super) async fn check(
    brokers: &dyn Brokers,
    valid: &ValidTopic,
    actual: &v1::Topic,
) -> Result<Option<SkippedFields>, BrokerError> {
    let Step::Update {
        desired, mut paths, ..
    } = plan::plan(valid, Some(actual.clone()))
    else {
        return Ok(None);
    };
    paths.retain(|path| FieldGroup::of(path) == FieldGroup::Cleanup);
    let is_reset = |setting: &&Setting| {
        valid.config.get(setting).is_none() && paths.iter().any(|path| path == setting.path)
    };
    let resets: Vec<&Setting> = TOPIC_SETTINGS.iter().filter(is_reset).collect();
    if resets.is_empty() {
        return Ok(None);
    }
    let skipped = |cause| SkippedFields {
        group: FieldGroup::Cleanup,
        cause,
    };
    let after = match brokers
        .dry_run_update_topic(&valid.endpoint, desired, paths)
        .await
    {
        Err(error @ BrokerError::Rejected { .. }) => return Ok(Some(skipped(error.readiness()))),
        after => after?.effective_config.unwrap_or_default(),
    };
    let before = actual.config.unwrap_or_default();
    let problems: Vec<String> = resets
        .into_iter()
        .filter_map(|setting| describe_deletion(setting, &before, &after))
        .collect();
    let stalled = Readiness::Stalled {
        reason: Reason::FieldRequired,
        message: problems.join(". "),
    };
    Ok((!problems.is_empty()).then(|| skipped(stalled)))
}

/// Describes the records that resetting `setting` to its default would delete. Records that the
/// spec's other fields delete must not count, because that is intended. So this compares `after`
/// with a copy of `after` in which `setting` keeps its current value.
fn describe_deletion(
    setting: &Setting,
    before: &v1::TopicConfig,
    after: &v1::TopicConfig,
) -> Option<String> {
    let current = before.get(setting)?;
    let default = after.get(setting)?;
    let mut kept = *after;
    kept.set(setting, current).ok()?;
    let retention = RetentionSettings::from(*after);
    let drops_tombstones = retention.compaction_lag_ms.is_some()
        && after.delete_retention_ms < kept.delete_retention_ms;
    let deletes = drops_tombstones || delete_effect(&kept.into(), &retention, UNITS).is_some();
    let [current, default] = [current, default].map(|number| setting.form.format(number));
    deletes.then(|| format!(
        "spec.{} is not set, and its default would delete records; set it to {current} to keep them, or to {default}",
        setting.field
    ))
}
