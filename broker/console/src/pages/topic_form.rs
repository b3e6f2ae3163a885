//! The form fields for a topic's settings. The pages that create and edit a topic both use them.

use headwater_broker_service::runtime::error::BrokerError;
use headwater_core::metadata::{CleanupPolicy, TopicConfig};
use headwater_core::names::TopicName;
use headwater_settings::{Form, Setting, TOPIC_SETTINGS};
use maud::{Markup, html};

use crate::call::Call;
use crate::format::quote;
use crate::layout::select;

/// The settings that the form always shows. The others are in a collapsed section.
const COMMON: [&str; 4] = [
    "retention_ms",
    "retention_bytes",
    "cleanup_policy",
    "min_in_sync_replicas",
];

/// Rejects a change to a topic that a Kubernetes resource manages. The operator would revert the
/// change, but a shorter retention, for example, may have deleted records by then.
pub(super) fn check_unmanaged(call: &Call, name: &TopicName) -> Result<(), BrokerError> {
    match call.broker().managed_resources().topics.get(name.as_str()) {
        Some(resource) => Err(BrokerError::invalid(
            "topic",
            format!("the Topic resource {resource} manages it; change that instead"),
        )),
        None => Ok(()),
    }
}

/// Returns the text that the form submitted for a setting, or the current value if the request
/// lacks that field. An empty text selects the default.
fn text(call: &Call, setting: &Setting, current: &TopicConfig) -> String {
    match call.fields.iter().find(|(name, _)| name == setting.name) {
        Some((_, text)) => text.trim().to_owned(),
        None => current
            .get(setting)
            .map(|it| setting.form.format(it))
            .unwrap_or_default(),
    }
}

pub(super) fn parse(call: &Call, current: &TopicConfig) -> Result<TopicConfig, BrokerError> {
    let mut config = TopicConfig::default();
    for setting in TOPIC_SETTINGS {
        let text = text(call, setting, current);
        if !matches!(&*text, "" | "default") {
            let invalid =
                |problem| BrokerError::invalid(setting.name, format!("{text:?} {problem}"));
            let number = setting.form.parse(&text).map_err(invalid)?;
            config
                .set(setting, number)
                .map_err(|_| invalid(setting.form.out_of_range()))?;
        }
    }
    let limits = [
        (config.retention_ms, current.retention_ms),
        (config.retention_bytes, current.retention_bytes),
    ];
    let sets_limit = limits
        .iter()
        .any(|(new, old)| new != old && new.is_some_and(|it| it.bound().is_some()));
    if sets_limit && config.cleanup_policy == Some(CleanupPolicy::Compact) {
        return Err(BrokerError::invalid(
            "cleanup_policy",
            "compact ignores retention; choose compact_and_delete, or leave retention as it was",
        ));
    }
    Ok(config)
}

/// Returns the CLI flags that would change a topic's settings from `current` to `wanted`.
pub(super) fn flags(current: &TopicConfig, wanted: &TopicConfig) -> String {
    let changed = TOPIC_SETTINGS
        .iter()
        .filter(|it| current.get(it) != wanted.get(it));
    let flags = changed.map(|setting| {
        let value = wanted.get(setting).map(|it| setting.form.format(it));
        format!(
            " --{}={}",
            setting.flags[0],
            quote(value.as_deref().unwrap_or("default"))
        )
    });
    flags.collect::<Vec<_>>().concat()
}

pub(super) fn fields(call: &Call, current: &TopicConfig) -> Markup {
    let (common, others): (Vec<_>, Vec<_>) = TOPIC_SETTINGS
        .iter()
        .partition(|it| COMMON.contains(&it.name));
    let list = |settings: &[&Setting]| html! { div .settings { @for it in settings { (field(it, &text(call, it, current))) } } };
    let has_others = others.iter().any(|it| !text(call, it, current).is_empty());
    html! {
        (list(&common))
        details open[has_others] { summary { "More settings" } (list(&others)) }
    }
}

fn field(setting: &Setting, text: &str) -> Markup {
    let words: &[&str] = match setting.form {
        Form::Choice(words) => words,
        Form::Switch => &["true", "false"],
        _ => &[],
    };
    html! { div {
        @if words.is_empty() {
            label { span { (setting.name) } input name=(setting.name) value=(text) placeholder="default" autocomplete="off" spellcheck="false"; }
            small { (setting.help) " Range: " (setting.form) "." }
        } @else {
            (select(setting.name, setting.name, text, [("", "default")].into_iter().chain(words.iter().map(|it| (*it, *it)))))
            small { (setting.help) }
        }
    } }
}
