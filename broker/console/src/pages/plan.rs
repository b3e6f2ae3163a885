//! Shows the plan of an operation, and starts it if it is still the plan that was shown.

use headwater_broker_service::facade::{RebalanceCost, StartedOperation};
use headwater_broker_service::runtime::auth::{Action, Resource};
use headwater_broker_service::runtime::error::BrokerError;
use headwater_core::ids::{BrokerId, TopicId};
use headwater_core::metadata::ReplicaMove;
use headwater_core::placement::{Operation, Plan, PlannedMove};
use maud::{Markup, html};

use crate::call::{Call, PAGE_ROWS, Reply, redirect};
use crate::format::{age, broker_ids, count, quote, size};
use crate::layout::{Page, empty, figure, input, problem, qualified, table};

const FIELDS: [&str; 5] = ["operation", "broker", "topic", "partition", "to"];

struct Request {
    operation: Operation,
    title: String,
    effect: &'static str,
    command: String,
}

fn parse(call: &Call) -> Result<Request, BrokerError> {
    call.broker()
        .authorize(&call.principal, Action::Alter, Resource::Cluster)?;
    let on_broker = |operation: fn(BrokerId) -> Operation, verb: &str, effect| {
        let id = BrokerId(call.required_number("broker")?);
        let command = format!("headwater broker {} {id}", verb.to_lowercase());
        Ok(Request {
            operation: operation(id),
            title: format!("{verb} broker {id}"),
            effect,
            command,
        })
    };
    match call.get("operation") {
        "drain" => on_broker(
            Operation::Drain,
            "Drain",
            "Other brokers take over its leaderships, and it gets no new replicas.",
        ),
        "undrain" => on_broker(
            Operation::Undrain,
            "Undrain",
            "It leads and takes replicas again.",
        ),
        "decommission" => on_broker(
            Operation::Decommission,
            "Decommission",
            "Its replicas move away. It then leaves the cluster, and can never rejoin.",
        ),
        "rebalance" => Ok(Request {
            operation: Operation::Rebalance,
            title: "Rebalance".to_owned(),
            effect: "Replicas are balanced by disk use, and leaders by traffic.",
            command: "headwater cluster rebalance".to_owned(),
        }),
        "move" => parse_move(call),
        _ => Err(BrokerError::invalid(
            "operation",
            "choose drain, undrain, decommission, rebalance or move",
        )),
    }
}

fn parse_move(call: &Call) -> Result<Request, BrokerError> {
    let (topic, index) = (call.get("topic"), call.required_number("partition")?);
    let partition = call
        .broker()
        .partition_key(&call.principal, Action::Describe, topic, index)?;
    let replicas: Result<Vec<BrokerId>, _> = call
        .get("to")
        .split(',')
        .map(|it| it.trim().parse().map(BrokerId))
        .collect();
    let replicas = replicas
        .map_err(|_| BrokerError::invalid("to", "write broker ids with commas, such as 2,3,1"))?;
    Ok(Request {
        title: format!("Move partition {index} of {topic}"),
        effect: "The new replicas catch up before the old ones are removed. The first becomes the leader.",
        command: format!(
            "headwater cluster move {} {index} --to {}",
            quote(topic),
            broker_ids(&replicas)
        ),
        operation: Operation::Move(ReplicaMove {
            partition,
            replicas,
        }),
    })
}

/// The metadata revision would not do, because every upload to the tier changes it.
fn digest(call: &Call, started: &StartedOperation) -> String {
    let text = match &started.cost {
        None => format!("{:?}", started.plan),
        // Sizes and traffic never stand still, so such a plan would differ each time. Its
        // confirmation is valid as long as the brokers and the placement are the same.
        Some(cost) => {
            let image = call.broker().image();
            let brokers = Vec::from_iter(cost.brokers.iter().map(|it| it.broker));
            let partitions = image.all_partitions();
            let placement = Vec::from_iter(partitions.map(|(_, it)| it.final_replicas()));
            format!("{brokers:?} {placement:?}")
        }
    };
    headwater_tls::fingerprint(text.as_bytes())
}

pub(crate) async fn show(call: &Call) -> Reply {
    let request = parse(call)?;
    let plan = call
        .broker()
        .start_operation(&call.principal, request.operation.clone(), true)
        .await;
    let body = html! {
        h1 { (request.title) }
        p { (request.effect) }
        @if call.get("operation") == "move" {
            form .card .fields action="/plan" {
                @for name in ["operation", "topic", "partition"] { input type="hidden" name=(name) value=(call.get(name)); }
                (input(call, "to", "Brokers, the leader first", "2,3,1"))
                button { "Show the plan" }
            }
        }
        @if call.get("done") == "changed" { p .notice .warning role="alert" { "The cluster has changed, so nothing was started. This is the new plan." } }
        @match &plan {
            Err(error) => (problem(error)),
            Ok(started) => {
                @if let Some(cost) = &started.cost { (describe_cost(cost)) }
                (describe(call, &started.plan))
                @if call.may_change(Action::Alter, Resource::Cluster) {
                    form .buttons method="post" action=(call.link("/plan", &FIELDS, &[("plan", &digest(call, started))])) {
                        button .primary .danger[call.get("operation") == "decommission"] { "Start" }
                        a .button href="/brokers" { "Cancel" }
                    }
                }
            }
        }
    };
    Page {
        section: "/brokers",
        title: &request.title,
        command: request.command.clone(),
        body,
    }
    .render(call)
}

fn describe(call: &Call, plan: &Plan) -> Markup {
    let image = call.broker().image();
    let copies = |it: &PlannedMove| {
        it.after
            .replicas
            .iter()
            .filter(|id| !it.before.replicas.contains(id))
            .count()
    };
    let leader = |id: Option<BrokerId>| id.map_or("none".to_owned(), |it| it.to_string());
    let rows = html! { @for it in plan.moves.iter().take(PAGE_ROWS) { tr {
        td { @if let Some(topic) = image.topic_by_id(TopicId(it.partition.topic)) { (qualified(topic.name.as_str())) } }
        td .number { (it.partition.index) }
        td { (change(broker_ids(&it.before.replicas), broker_ids(&it.after.replicas))) }
        td { (change(leader(it.before.leader), leader(it.after.leader))) }
    } } };
    html! {
        dl .figures {
            (figure("Partitions", count(plan.moves.len())))
            (figure("Replicas to copy", count(plan.moves.iter().map(copies).sum::<usize>())))
            (figure("New leaders", count(plan.moves.iter().filter(|it| it.before.leader != it.after.leader).count())))
        }
        @if plan.moves.is_empty() { (empty("No partition changes.")) } @else { (table("Plan", &["Topic", ">Partition", "Replicas", "Leader"], rows)) }
        @if plan.moves.len() > PAGE_ROWS { p .muted { "These are the first " (PAGE_ROWS) ". The command lists all with " code { "--dry-run" } "." } }
    }
}

fn describe_cost(cost: &RebalanceCost) -> Markup {
    let percent = |bytes: u64, of: u64| format!("{:.0}%", bytes as f64 * 100.0 / of.max(1) as f64);
    let rate = |bytes: u64| format!("{}/s", size(bytes));
    let rows = html! { @for it in &cost.brokers { tr {
        td .number { (it.broker.0) }
        td { (change(size(it.before.disk_bytes), size(it.after.disk_bytes))) }
        td { (change(percent(it.before.disk_bytes, it.capacity_bytes), percent(it.after.disk_bytes, it.capacity_bytes))) }
        td { (change(rate(it.before.leader_bytes_per_second), rate(it.after.leader_bytes_per_second))) }
    } } };
    html! {
        dl .figures {
            (figure("Bytes to copy", size(cost.bytes_to_copy)))
            (figure("Time at the rate limit", age(cost.estimated_ms.next_multiple_of(1_000))))
        }
        (table("Load", &[">Broker", "On disk", "Use", "Traffic as leader"], rows))
        p .muted { "Start plans again with the latest sizes and traffic, so the moves may differ." }
    }
}

fn change(before: String, after: String) -> Markup {
    html! { @if before == after { span .muted { (before) } } @else { (before) " → " b { (after) } } }
}

pub(crate) async fn start(call: &Call) -> Reply {
    let (broker, operation) = (call.broker(), parse(call)?.operation);
    broker.catch_up().await;
    if digest(
        call,
        &broker
            .start_operation(&call.principal, operation.clone(), true)
            .await?,
    ) != call.get("plan")
    {
        return redirect(&call.link("/plan", &FIELDS, &[("done", "changed")]));
    }
    broker
        .start_operation(&call.principal, operation, false)
        .await?;
    redirect("/brokers?done=started")
}
