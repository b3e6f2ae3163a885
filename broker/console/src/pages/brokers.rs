//! The brokers, and the progress of the moves between them.

use std::collections::BTreeMap;

use headwater_broker_service::runtime::auth::{Action, Resource};
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::runtime::limits::LIST_REPORT_TIMEOUT;
use headwater_core::ids::BrokerId;
use headwater_core::metadata::{AdminState, Broker};
use headwater_proto::v1::{BrokerActivity, GetOverviewRequest};
use maud::{Markup, html};

use crate::call::{Call, PAGE_ROWS, Reply, link, topic_link};
use crate::format::{broker_ids, count, counted, size};
use crate::layout::{Page, badge, empty, qualified, table};
use crate::sort::{Column, Sort};
use crate::text::exact;

const COLUMNS: [Column; 9] = [
    ("Broker", "id"),
    ("State", "state"),
    ("Quorum", ""),
    ("Rack", ""),
    ("Version", ""),
    (">Leaders", "leaders"),
    (">Replicas", "replicas"),
    ("Disk", "disk"),
    (">Actions", ""),
];

pub(crate) async fn show(call: &Call) -> Reply {
    let request = GetOverviewRequest { samples_max: 0 };
    let overview = call
        .reports()
        .overview(&call.principal, request, LIST_REPORT_TIMEOUT)
        .await?;
    let may_operate = call.may_change(Action::Alter, Resource::Cluster);
    let body = html! {
        div .heading {
            h1 { "Brokers " small { "cluster " (call.broker().cluster_id()) } }
            @if may_operate { a .button href="/plan?operation=rebalance" { "Rebalance…" } }
        }
        @if call.get("done") == "started" { p .notice .good role="status" { "The plan was started." } }
        (list(call, &overview.brokers, may_operate)?)
        h2 { "Moves in progress" }
        (moves(call).await)
    };
    let command = "headwater cluster brokers && headwater cluster partitions --moving".to_owned();
    Page {
        section: "/brokers",
        title: "Brokers",
        command,
        body,
    }
    .render(call)
}

pub(super) fn list(
    call: &Call,
    activity: &[BrokerActivity],
    has_actions: bool,
) -> Result<Markup, BrokerError> {
    let (image, quorum) = (call.broker().image(), call.broker().quorum_status());
    let mut leader_counts = BTreeMap::<BrokerId, usize>::new();
    for leader in image
        .all_topics()
        .flat_map(|it| &it.partitions)
        .filter_map(|it| it.leader)
    {
        *leader_counts.entry(leader).or_default() += 1;
    }
    let activity_of = |id: BrokerId| activity.iter().find(|it| it.broker_id as u32 == id.0);
    let sort = Sort::parse(call, &COLUMNS[..COLUMNS.len() - usize::from(!has_actions)])?;
    let mut brokers: Vec<_> = image.brokers().collect();
    sort.apply(&mut brokers, |broker| match sort.column {
        "state" => Some(broker.fenced.into()),
        "leaders" => Some(leader_counts.get(&broker.id).copied().unwrap_or(0) as f64),
        "replicas" => Some(broker.replica_count as f64),
        _ => activity_of(broker.id)
            .map(|it| 1.0 - it.disk_free_bytes as f64 / it.disk_total_bytes.max(1) as f64),
    });
    let rows = html! { @for broker in brokers {
        @let activity = activity_of(broker.id);
        tr {
            th scope="row" { (broker.id) " " span .muted { (exact(&broker.node_name)) } }
            td { (state(broker)) }
            td { @if quorum.leader == Some(broker.id) { "leader" } @else if quorum.voters.contains(broker.id) { "voter" } @else { "learner" } }
            td { (exact(&broker.rack)) }
            td { (exact(&broker.version)) }
            td .number { (count(leader_counts.get(&broker.id).copied().unwrap_or(0))) }
            td .number { (count(broker.replica_count)) }
            td { @if let Some(it) = activity {
                @let used = it.disk_total_bytes - it.disk_free_bytes;
                progress value=(used) max=(it.disk_total_bytes) aria-label="Disk in use" {} " " (size(it.disk_free_bytes)) " free"
            } @else { span .muted { "no response" } } }
            @if has_actions { td .actions { (actions(broker)) } }
        }
    } };
    Ok(sort.table("Brokers", rows))
}

fn state(broker: &Broker) -> Markup {
    html! {
        @if broker.fenced { (badge("critical", "down")) } @else { (badge("good", "up")) }
        @if let Some(impairment) = broker.impairment { " " (badge("warning", &impairment.to_string())) }
        @match broker.admin_state {
            AdminState::Active => {},
            AdminState::Drained => { " " (badge("warning", "drained")) },
            AdminState::Leaving => { " " (badge("warning", "leaving")) },
        }
    }
}

fn actions(broker: &Broker) -> Markup {
    let actions: &[(&str, &str)] = match broker.admin_state {
        AdminState::Active => &[("drain", "Drain…"), ("decommission", "Decommission…")],
        AdminState::Drained => &[("undrain", "Undrain…"), ("decommission", "Decommission…")],
        AdminState::Leaving => &[("undrain", "Keep…")],
    };
    html! { @for (operation, label) in actions {
        a href=(link("/plan", &[("operation", operation), ("broker", &broker.id.to_string())])) { (label) }
    } }
}

async fn moves(call: &Call) -> Markup {
    let (broker, image) = (call.broker(), call.broker().image());
    let visible = image
        .all_topics()
        .filter(|it| call.may(Action::Describe, Resource::Topic(&it.name)));
    let partitions = visible.flat_map(|topic| topic.keyed_partitions().map(move |it| (topic, it)));
    let moving: Vec<_> = partitions
        .filter(|(_, (_, it))| !it.moving_to.is_empty())
        .collect();
    if moving.is_empty() {
        return empty("No partition is moving.");
    }
    let dirs: BTreeMap<_, _> = broker
        .remote_brokers()
        .all_log_dirs(broker.log_dir())
        .await
        .into_iter()
        .collect();
    let rows = html! { @for (topic, (key, partition)) in moving.iter().take(PAGE_ROWS) {
        @let size_on = |id: &BrokerId| Some(*dirs.get(id)?.as_ref()?.sizes.get(key)?);
        @let total = partition.leader.as_ref().and_then(size_on).unwrap_or(0);
        @let copying = partition.moving_to.iter().filter(|it| !partition.isr.contains(it));
        @let copied = copying.map(|it| size_on(it).unwrap_or(0)).min().unwrap_or(total).min(total);
        tr {
            td { a href=(topic_link(topic.name.as_str())) { (qualified(topic.name.as_str())) } }
            td .number { (key.index) }
            td { (broker_ids(&partition.moving_from)) " → " (broker_ids(&partition.moving_to)) }
            td { progress value=(copied) max=(total.max(1)) aria-label="Copied" {} " " (size(copied)) " of " (size(total)) }
        }
    } };
    html! {
        p .muted data-refresh="2" { (counted(moving.len(), "partition")) " to go." }
        (table("Moves", &["Topic", ">Partition", "Replicas", "Copied"], rows))
    }
}
