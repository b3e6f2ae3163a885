//! Deletes a group, after a confirmation.

use headwater_broker_service::runtime::auth::{Action, Resource};
use headwater_broker_service::runtime::error::BrokerError;
use headwater_core::group::GroupKind;
use headwater_core::names::GroupKey;
use maud::html;

use crate::call::{Call, Reply, group_link, queue_link, redirect};
use crate::format::{counted, quote};
use crate::layout::{Page, qualified};

fn deletable_group(call: &Call) -> Result<GroupKey, BrokerError> {
    let broker = call.broker();
    let key = super::group::key(call)?;
    broker.authorize(&call.principal, Action::Delete, Resource::Group(&key))?;
    if let Some(resource) = broker.managed_resources().groups.get(key.as_str()) {
        let message =
            format!("the ConsumerGroup resource {resource} manages it; delete that first");
        return Err(BrokerError::invalid("group", message));
    }
    Ok(key)
}

pub(crate) async fn show(call: &Call) -> Reply {
    let key = deletable_group(call)?;
    let group = call.broker().describe_group(&call.principal, &key).await?;
    if group.summary.kind == GroupKind::Queue {
        return redirect(&queue_link(key.as_str()));
    }
    let name = key.as_str();
    let has_members = !group.members.is_empty();
    let body = html! {
        h1 { "Delete " a href=(group_link(name)) { (qualified(name)) } }
        @if has_members { p .notice .critical role="alert" { "The group has " (counted(group.members.len(), "member")) ". Stop its consumers first." } }
        p .notice .warning {
            "This deletes " b { (counted(group.offsets.len(), "committed offset")) } ", and cannot be undone. The records stay. "
            "A consumer that returns starts as in a new group, so it may repeat or skip records."
        }
        form .buttons method="post" action=(call.link("/delete-group", &["group"], &[])) {
            button .primary .danger disabled[has_members || call.console.settings.is_read_only] { "Delete" }
            a .button href=(group_link(name)) { "Cancel" }
        }
    };
    Page {
        section: "/groups",
        title: "Delete a group",
        command: format!("headwater group delete {}", quote(name)),
        body,
    }
    .render(call)
}

pub(crate) async fn apply(call: &Call) -> Reply {
    let key = deletable_group(call)?;
    call.broker().delete_group(&call.principal, &key).await?;
    redirect("/groups?done=deleted")
}
