//! The page that edits a topic. It previews the change, including the records that the change would
//! delete, and then applies it.

use headwater_broker_service::facade::TopicChange;
use headwater_broker_service::runtime::auth::Action;
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::runtime::limits::REPORT_TIMEOUT;
use headwater_core::metadata::{CleanupPolicy, Topic, TopicConfig};
use headwater_proto::v1::PreviewRetentionRequest;
use headwater_settings::{
    RetentionSettings, TOPIC_SETTINGS, Units, delete_effect, format_size, format_time,
    tiering_effect,
};
use maud::{Markup, html};

use super::topic_form;
use super::topics::count_outside_gaps;
use crate::call::{Call, Reply, link, redirect};
use crate::format::{count, counted, quote};
use crate::layout::{Page, input, problem, table, topic_heading};

const UNITS: Units = Units {
    time: format_time,
    size: format_size,
};

fn editable_topic(call: &Call) -> Result<Topic, BrokerError> {
    let broker = call.broker();
    let image = call.broker().image();
    // The form shows the topic's settings, so the user must be allowed to describe them.
    broker.topic(
        &image,
        &call.principal,
        Action::DescribeConfigs,
        call.get("topic"),
    )?;
    let topic = broker.topic(
        &image,
        &call.principal,
        Action::AlterConfigs,
        call.get("topic"),
    )?;
    topic_form::check_unmanaged(call, &topic.name)?;
    Ok(topic.clone())
}

/// Parses the form. The form submits every setting, so it could undo a change that another user
/// made after the form was opened. To detect such a change, the form carries the topic's revision,
/// which must still match.
fn parse(call: &Call, topic: &Topic) -> Result<TopicChange, BrokerError> {
    if call.required_number::<u64>("revision")? != topic.revision.0 {
        let message = "it has changed since this form was opened; start again from its settings";
        return Err(BrokerError::invalid("topic", message));
    }
    let config = topic_form::parse(call, &topic.config)?;
    let changed = TOPIC_SETTINGS
        .iter()
        .filter(|it| config.get(it) != topic.config.get(it));
    Ok(TopicChange {
        name: topic.name.to_string(),
        topic_id: topic.id.to_string(),
        revision: Some(topic.revision.0),
        partitions: call
            .number("partitions")?
            .filter(|it| *it != topic.partitions.len() as u32),
        replication_factor: call
            .number("replication_factor")?
            .filter(|it| !topic.has_replication_factor(*it)),
        settings: changed.map(|it| it.name).collect(),
        config,
    })
}

pub(crate) async fn show(call: &Call) -> Reply {
    let topic = editable_topic(call)?;
    let name = topic.name.as_str();
    let mut command = format!("headwater topic describe {}", quote(name));
    let previewed = async {
        if call.get("revision").is_empty() || !call.get("back").is_empty() {
            return Ok(form(call, &topic));
        }
        let change = parse(call, &topic)?;
        let commands = commands(&topic, &change);
        if commands.is_empty() {
            return Ok(
                html! { p .notice .info role="status" { "This changes nothing." } (form(call, &topic)) },
            );
        }
        command = commands.join(" && ");
        let after = call
            .broker()
            .update_topic(&call.principal, change, true)
            .await?;
        preview(call, &topic, &after).await
    };
    let content = previewed
        .await
        .unwrap_or_else(|error| html! { (problem(&error)) (form(call, &topic)) });
    let body = html! { (topic_heading(call, &topic, "/settings")) (content) };
    Page {
        section: "/topics",
        title: name,
        command,
        body,
    }
    .render(call)
}

fn form(call: &Call, topic: &Topic) -> Markup {
    let revision = call
        .number("revision")
        .ok()
        .flatten()
        .unwrap_or(topic.revision.0);
    html! { form .card .stack action="/edit" {
        input type="hidden" name="topic" value=(topic.name.as_str());
        input type="hidden" name="revision" value=(revision);
        div .settings {
            (input(call, "partitions", "Partitions", &count(topic.partitions.len())))
            (input(call, "replication_factor", "Replication factor", &count(topic.final_replica_count())))
        }
        (topic_form::fields(call, &topic.config))
        div .buttons {
            button .primary { "Preview" }
            a .button href=(call.link("/settings", &["topic"], &[])) { "Cancel" }
        }
    } }
}

fn commands(topic: &Topic, change: &TopicChange) -> Vec<String> {
    let name = quote(&change.name);
    let mut flags = topic_form::flags(&topic.config, &change.config);
    flags.extend(
        change
            .replication_factor
            .map(|it| format!(" --replication-factor={it}")),
    );
    let edit = (!flags.is_empty()).then(|| format!("headwater topic edit {name}{flags}"));
    let grow = change
        .partitions
        .map(|it| format!("headwater topic add-partitions {name} --to {it}"));
    edit.into_iter().chain(grow).collect()
}

/// Returns the effective value of each field of the form.
fn values(call: &Call, topic: &Topic) -> Vec<(&'static str, String)> {
    let mut effective = TopicConfig::from(call.broker().effective_config(topic));
    effective.min_in_sync_replicas = Some(topic.min_in_sync());
    let settings = TOPIC_SETTINGS.iter().map(|setting| {
        let value = effective.get(setting).map(|it| setting.form.format(it));
        let source = topic.config.get(setting).map_or(" (default)", |_| "");
        (setting.name, value.unwrap_or_default() + source)
    });
    let layout = [
        ("Partitions", count(topic.partitions.len())),
        ("Replication factor", count(topic.final_replica_count())),
    ];
    layout.into_iter().chain(settings).collect()
}

fn retention(call: &Call, topic: &Topic) -> RetentionSettings {
    let config = call.broker().effective_config(topic);
    let (ms, bytes) = config.retention_limits();
    RetentionSettings {
        tiering: config.tiering,
        retention_ms: ms.map(u64::cast_signed),
        retention_bytes: bytes.map(u64::cast_signed),
        local_retention_ms: config.local_retention_ms.bound().map(u64::cast_signed),
        local_retention_bytes: config.local_retention_bytes.bound().map(u64::cast_signed),
        compaction_lag_ms: (config.cleanup_policy != CleanupPolicy::Delete)
            .then_some(config.min_compaction_lag_ms.cast_signed()),
    }
}

async fn preview(call: &Call, before: &Topic, after: &Topic) -> Result<Markup, BrokerError> {
    let old = retention(call, before);
    let new = retention(call, after);
    let deletion = match delete_effect(&old, &new, UNITS) {
        Some(effect) => Some((deleted_records(call, before, &old, &new).await?, effect)),
        None => None,
    };
    let tiering = tiering_effect(&old, &new, UNITS).filter(|_| call.broker().tier().is_ok());
    let changes = values(call, before)
        .into_iter()
        .zip(values(call, after))
        .filter(|(from, to)| from != to);
    let rows = html! { @for ((name, from), (_, to)) in changes { tr { th scope="row" { (name) } td { (from) } td { b { (to) } } } } };
    Ok(html! {
        @if let Some((amount, effect)) = &deletion {
            p .notice .critical role="alert" { b { (amount) } " From now on, " (effect.description) "." }
        }
        @if let Some(effect) = tiering { p .notice .warning .capitalized { (effect.description) "." } }
        @if after.partitions.len() > before.partitions.len() {
            p .notice .warning { "Keys move to other partitions, so a key's new records may be read before its old ones. Partitions cannot be removed." }
        }
        @if after.final_replica_count() != before.final_replica_count() {
            p .notice .warning { "Each new replica copies its partition, and each removed one is deleted." }
        }
        (table("Changes", &["Setting", "From", "To"], rows))
        form .buttons method="post" action="/edit" {
            @for (name, value) in &call.fields { input type="hidden" name=(name) value=(value); }
            button .primary .danger[deletion.is_some()] disabled[call.console.settings.is_read_only] {
                @if deletion.is_some() { "Apply and delete records" } @else { "Apply" }
            }
            button formmethod="get" name="back" value="yes" { "Back" }
        }
    })
}

async fn deleted_records(
    call: &Call,
    topic: &Topic,
    old: &RetentionSettings,
    new: &RetentionSettings,
) -> Result<Markup, BrokerError> {
    let request = PreviewRetentionRequest {
        topic: topic.name.to_string(),
        retention_ms: new.retention_ms,
        retention_bytes: new.retention_bytes,
    };
    let partitions = call
        .reports()
        .preview_retention(&call.principal, request, REPORT_TIMEOUT)
        .await?
        .partitions;
    let deleted: u64 = partitions
        .iter()
        .map(|it| {
            count_outside_gaps(
                topic,
                it.partition,
                it.log_start_offset..it.retained_start_offset,
            )
        })
        .sum();
    let stored: u64 = partitions
        .iter()
        .map(|it| count_outside_gaps(topic, it.partition, it.log_start_offset..it.high_watermark))
        .sum();
    let missing = topic.partitions.len().saturating_sub(partitions.len());
    let compacts =
        new.compaction_lag_ms.unwrap_or(i64::MAX) < old.compaction_lag_ms.unwrap_or(i64::MAX);
    Ok(html! {
        @if compacts { "This may delete up to " } @else { "This deletes " (count(deleted)) " of " }
        (counted(stored, "record"))
        @if missing > 0 { ", and an unknown number in " (counted(missing, "partition")) " without a response" }
        "."
    })
}

pub(crate) async fn apply(call: &Call) -> Reply {
    let topic = editable_topic(call)?;
    call.broker()
        .update_topic(&call.principal, parse(call, &topic)?, false)
        .await?;
    redirect(&link(
        "/settings",
        &[("topic", topic.name.as_str()), ("done", "changed")],
    ))
}
