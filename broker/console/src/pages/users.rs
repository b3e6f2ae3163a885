//! Users and their rules, and the question whether an action is allowed.

use headwater_broker_service::runtime::auth::{Action, Resource, ResourceKind};
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::runtime::limits::LIST_REPORT_TIMEOUT;
use headwater_core::security::{Account, Owner, PrincipalName};
use headwater_proto::v1::CheckPermissionRequest;
use maud::{Markup, html};

use crate::call::{Call, PAGE_ROWS, Reply};
use crate::format::{count, quote, time};
use crate::layout::{Page, badge, empty, input, list_heading, pager, problem, select, table};
use crate::text::exact;

/// Maximum number of rules shown for one principal.
const RULES_MAX: usize = 50;

pub(crate) async fn show(call: &Call) -> Reply {
    let sees_all = call.may(Action::Describe, Resource::Cluster);
    let action = Action::VALUES
        .iter()
        .find(|it| it.name() == call.get("action"));
    let kind = ResourceKind::VALUES
        .iter()
        .find(|it| it.name() == call.get("kind"));
    let question = action.zip(kind).map(|(action, kind)| (*action, *kind));
    let body = html! {
        @if sees_all { (list_heading(call, "Users", "", html! {})) } @else { h1 { "Your permissions" } }
        form .card .fields action="/users" {
            @if sees_all { (input(call, "principal", "May", &call.principal.to_string())) }
            (select("action", "Do", call.get("action"), Action::VALUES.iter().filter(|it| **it != Action::All).map(|it| (it.name(), it.name()))))
            (select("kind", "On", call.get("kind"), ResourceKind::VALUES.iter().map(|it| (it.name(), it.name()))))
            (input(call, "name", "Named", "orders"))
            button .primary { "Check" }
        }
        @if let Some((action, kind)) = question { (check(call, action, kind).unwrap_or_else(|it| problem(&it))) }
        @if sees_all { (accounts(call)) (anonymous_clients(call).await?) }
    };
    let command = match question {
        None if sees_all => "headwater user list".to_owned(),
        None => "headwater user whoami".to_owned(),
        Some((action, kind)) => {
            let name = if kind == ResourceKind::Cluster {
                String::new()
            } else {
                format!("={}", quote(call.get("name")))
            };
            let principal = Some(call.get("principal"))
                .filter(|it| !it.is_empty())
                .map(|it| format!(" --as={}", quote(it)));
            format!(
                "headwater user can {} --{}{name}{}",
                action.name(),
                kind.name(),
                principal.unwrap_or_default()
            )
        }
    };
    Page {
        section: "/users",
        title: "Users",
        command,
        body,
    }
    .render(call)
}

fn check(call: &Call, action: Action, kind: ResourceKind) -> Result<Markup, BrokerError> {
    let request = CheckPermissionRequest {
        principal: call.get("principal").trim().to_owned(),
        action: action as i32,
        kind: kind as i32,
        name: call.get("name").to_owned(),
    };
    let response = call.reports().explain(&call.principal, &request)?;
    let (tone, word) = if response.allowed {
        ("good", "Yes")
    } else {
        ("critical", "No")
    };
    Ok(
        html! { p #decision class={ "notice " (tone) } role="status" { b { (word) ": " } (exact(response.explanation)) } },
    )
}

fn accounts(call: &Call) -> Markup {
    let image = call.broker().image();
    let is_listed = |(name, _): &(&PrincipalName, &Account)| {
        name.as_str() > call.get("after") && name.as_str().contains(call.get("filter").trim())
    };
    let accounts: Vec<_> = image
        .security()
        .accounts()
        .filter(is_listed)
        .take(PAGE_ROWS + 1)
        .collect();
    let shows_quotas = call.may(Action::DescribeConfigs, Resource::Cluster);
    let rows = html! { @for (name, account) in accounts.iter().take(PAGE_ROWS) { tr {
        th scope="row" { (exact(name.as_str())) }
        td { @if account.password.is_some() { (badge("", "password")) } }
        td { ul .plain {
            @for (rule, owner) in account.rules.iter().take(RULES_MAX) { li .deny[rule.is_deny] {
                (exact(rule.to_string()))
                @if let Owner::Resource(resource) = owner { " " span .muted { "from " (exact(&**resource)) } }
            } }
            @if account.rules.len() > RULES_MAX { li .muted { "and " (count(account.rules.len() - RULES_MAX)) " more" } }
        } }
        td { @if shows_quotas { ul .plain { @for (kind, (limit, _)) in &account.quotas { li { (kind.name()) " " (count(*limit)) } } } } }
    } } };
    html! {
        h2 { "Rules " small { @if image.security().is_login_required() { "a login is required" } @else { "logins are optional" } } }
        @if accounts.is_empty() { (empty("There is no such user, rule or quota.")) } @else { (table("Users", &["Principal", "Login", "Rules", "Quotas"], rows)) }
        (pager(call, &["filter"], accounts.get(PAGE_ROWS).map(|_| accounts[PAGE_ROWS - 1].0.as_str())))
    }
}

async fn anonymous_clients(call: &Call) -> Result<Markup, BrokerError> {
    let (clients, _) = call
        .reports()
        .anonymous_clients(&call.principal, LIST_REPORT_TIMEOUT)
        .await?;
    let rows = html! { @for it in clients.iter().take(PAGE_ROWS) { tr {
        th scope="row" { (exact(&it.client_id)) }
        td { (it.address) }
        td .prose { (it.topics.join(", ")) }
        td { (time(it.last_call_time_ms)) }
    } } };
    Ok(html! { @if !clients.is_empty() {
        h2 { "Clients without a login" }
        (table("Clients without a login", &["Client", "Address", "Topics", "Last request (UTC)"], rows))
    } })
}
