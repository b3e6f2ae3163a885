//! Sends a new record, or a copy of a stored one.

use bytes::Bytes;
use headwater_broker_service::facade::RecordsRequest;
use headwater_broker_service::runtime::auth::{Action, Resource};
use headwater_broker_service::runtime::error::BrokerError;
use headwater_core::replica::{Acks, Outcome};
use headwater_record::{Header, Record};
use maud::html;

use super::query::readable_topic;
use super::record;
use crate::call::{Call, Reply, link, record_link, redirect};
use crate::format::{count, quote};
use crate::layout::{Page, input, problem, topic_heading};

pub(crate) fn show(call: &Call) -> Reply {
    form(call, None)
}

fn form(call: &Call, error: Option<&BrokerError>) -> Reply {
    let image = call.broker().image();
    let topic = call
        .broker()
        .topic(&image, &call.principal, Action::Write, call.get("topic"))?;
    let body = html! {
        (topic_heading(call, topic, "/produce"))
        @if let Some(error) = error { (problem(error)) }
        @if let Some(offset) = call.number::<u64>("stored")? { p .notice .good role="status" { "The record was stored at offset " (count(offset)) "." } }
        form .card .stack method="post" action=(call.link("/produce", &["topic"], &[])) {
            div .fields { (input(call, "key", "Key", "null")) (input(call, "partition", "Partition", "by key")) }
            // The parser drops the first line break of a text area.
            label { span { "Value" } textarea name="value" rows="10" spellcheck="false" { "\n" (call.get("value")) } }
            label .check { input type="checkbox" name="null" checked[!call.get("null").is_empty()]; "Null value, which deletes the key in a compacted topic" }
            label { span { "Headers, one name=value per line" } textarea name="headers" rows="3" spellcheck="false" { (call.get("headers")) } }
            div .buttons { button .primary disabled[call.console.settings.is_read_only] { "Send" } }
        }
    };
    let command = format!(
        "echo VALUE | headwater produce {} --key KEY --header NAME=VALUE",
        quote(topic.name.as_str())
    );
    let page = Page {
        section: "/topics",
        title: topic.name.as_str(),
        command,
        body,
    };
    match error {
        Some(_) => page.reject(call),
        None => page.render(call),
    }
}

pub(crate) async fn send(call: &Call) -> Reply {
    let sent = async {
        append(
            call,
            call.get("topic"),
            call.number("partition")?,
            typed_record(call)?,
        )
        .await
    };
    sent.await.or_else(|error| form(call, Some(&error)))
}

fn typed_record(call: &Call) -> Result<Record, BrokerError> {
    if !call.get("null").is_empty() && !call.get("value").is_empty() {
        return Err(BrokerError::invalid(
            "value",
            "a null value has no text; clear the text or the checkbox",
        ));
    }
    let header = |line: &str| {
        let (name, value) = line.split_once('=').ok_or_else(|| {
            BrokerError::invalid("headers", format!("write {line:?} as name=value"))
        })?;
        Ok(Header {
            name: name.to_owned(),
            value: Some(Bytes::from(value.to_owned())),
        })
    };
    Ok(Record {
        key: Some(call.get("key"))
            .filter(|it| !it.is_empty())
            .map(|it| Bytes::from(it.to_owned())),
        // Browsers send every line break of a form as CRLF.
        value: call
            .get("null")
            .is_empty()
            .then(|| Bytes::from(call.get("value").replace("\r\n", "\n"))),
        headers: call
            .get("headers")
            .lines()
            .filter(|it| !it.trim().is_empty())
            .map(header)
            .collect::<Result<_, BrokerError>>()?,
        timestamp_ms: 0,
    })
}

pub(crate) async fn send_again(call: &Call) -> Reply {
    let (topic, offset) = (
        readable_topic(call)?,
        call.required_number::<u64>("offset")?,
    );
    let shown = record::find(call, &topic)
        .await?
        .filter(|it| it.stored.offset.get() == offset);
    let shown = shown
        .ok_or_else(|| BrokerError::invalid("offset", "the record was deleted or compacted"))?;
    let target = call.broker().topic_name("to", call.get("to").trim())?;
    let partition = (target == topic.name).then_some(shown.partition as i32);
    append(call, target.as_str(), partition, shown.stored.record).await
}

async fn append(call: &Call, topic: &str, partition: Option<i32>, record: Record) -> Reply {
    let (broker, principal) = (call.broker(), &call.principal);
    let bytes = [&record.key, &record.value]
        .into_iter()
        .flatten()
        .map(Bytes::len)
        .sum();
    broker.throttle_received(principal, bytes).await?;
    let request = RecordsRequest {
        topic: topic.to_owned(),
        partition,
        records: vec![(record, false)],
        compression: None,
        producer: None,
        transaction: None,
        acks: Acks::All,
        expected_offset: None,
    };
    let produced = broker
        .produce_records(principal, request)
        .await?
        .swap_remove(0)
        .produced;
    let offset = match produced.result? {
        Outcome::Appended { appended, .. } => appended.base_offset.get(),
        Outcome::StartMoved(offset) | Outcome::Marked { offset, .. } => offset.get(),
    };
    if call.may(
        Action::Read,
        Resource::Topic(&broker.topic_name("topic", topic)?),
    ) {
        return redirect(&(record_link(topic, produced.partition, offset) + "&done=sent"));
    }
    redirect(&link(
        "/produce",
        &[("topic", topic), ("stored", &offset.to_string())],
    ))
}
