//! Creates a topic.

use headwater_broker_service::facade::TopicPlan;
use headwater_broker_service::runtime::auth::{Action, Resource};
use headwater_broker_service::runtime::error::BrokerError;
use headwater_core::metadata::{Topic, TopicConfig};
use maud::html;

use super::topic_form;
use crate::call::{Call, Reply, link, redirect};
use crate::format::count;
use crate::layout::{Page, input, problem};

pub(crate) fn show(call: &Call) -> Reply {
    form(call, None).render(call)
}

fn form(call: &Call, error: Option<&BrokerError>) -> Page<'static> {
    let body = html! {
        h1 { "Create a topic" }
        @if let Some(error) = error { (problem(error)) }
        form .card .stack method="post" action="/create" {
            div .settings {
                (input(call, "name", "Name", "name or namespace/name"))
                (input(call, "partitions", "Partitions", &count(call.broker().default_partitions())))
                (input(call, "replication_factor", "Replication factor", "default"))
            }
            (topic_form::fields(call, &TopicConfig::default()))
            div .buttons {
                button .primary disabled[call.console.settings.is_read_only] { "Create" }
                a .button href="/topics" { "Cancel" }
            }
        }
    };
    Page {
        section: "/topics",
        title: "Create a topic",
        command: "headwater topic create NAME".to_owned(),
        body,
    }
}

pub(crate) async fn apply(call: &Call) -> Reply {
    match create(call).await {
        Ok(topic) => redirect(&link(
            "/topic",
            &[("topic", topic.name.as_str()), ("done", "created")],
        )),
        Err(error) => form(call, Some(&error)).reject(call),
    }
}

async fn create(call: &Call) -> Result<Topic, BrokerError> {
    let broker = call.broker();
    let name = broker.topic_name("name", call.get("name").trim())?;
    broker.authorize(&call.principal, Action::Create, Resource::Topic(&name))?;
    topic_form::check_unmanaged(call, &name)?;
    let plan = TopicPlan {
        name: name.to_string(),
        partitions: call.number("partitions")?,
        replication_factor: call.number("replication_factor")?,
        assignments: Vec::new(),
        config: topic_form::parse(call, &TopicConfig::default())?,
    };
    broker.create_topic(&call.principal, plan, false).await
}
