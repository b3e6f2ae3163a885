//! The list of a topic's records, with its search form.

use maud::{Markup, html};

use super::query::{FIELDS, Query, filter_fields, partition_limit, readable_topic};
use super::reader::Row;
use super::search::{Found, search};
use crate::call::{Call, Reply};
use crate::format::{count, counted, quote};
use crate::layout::{Page, badge, empty, input, problem, select, topic_heading};
use crate::text::exact;

const STARTS: [(&str, &str); 5] = [
    ("", "Automatic"),
    ("end", "End"),
    ("begin", "Beginning"),
    ("offset", "Offset"),
    ("time", "Time"),
];
const ERRORS_MAX: usize = 5;

pub(crate) async fn show(call: &Call) -> Reply {
    let (topic, query) = (readable_topic(call)?, Query::parse(call));
    let results = match &query {
        Ok(query) => search(call, query)
            .await
            .map_or_else(|it| problem(&it), |it| results(call, query, &it)),
        Err(error) => problem(error),
    };
    let body = html! {
        (topic_heading(call, &topic, "/records"))
        form .card .fields action="/records" role="search" {
            (filter_fields(call, &topic))
            (select("from", "From", call.get("from"), STARTS))
            (input(call, "at", "Offset or time", "-1h"))
            button .primary { "Search" }
        }
        (partition_limit(call, &topic))
        (results)
    };
    let command = query.map_or_else(
        |_| format!("headwater consume {}", quote(topic.name.as_str())),
        |it| it.command("consume"),
    );
    Page {
        section: "/topics",
        title: topic.name.as_str(),
        command,
        body,
    }
    .render(call)
}

fn results(call: &Call, query: &Query, found: &Found) -> Markup {
    let is_search = !query.filter.is_empty();
    let is_tiered = |row: &Row| {
        found
            .local_starts
            .get(&row.partition)
            .is_some_and(|start| row.offset < *start)
    };
    let rows = html! { @for row in &found.rows { tr {
        td .position { a href=(row.link) { (row.partition) ":" (row.offset) } @if is_tiered(row) { " " (badge("info", "tier")) } }
        td .time { (row.time) }
        td .key { (row.key.markup()) }
        td .value { div { (row.value.markup()) } }
    } } };
    let next = match (is_search, query.start) {
        (true, _) => "Continue the search",
        (false, Some(_)) => "Newer records",
        (false, None) => "Older records",
    };
    html! {
        @for (partition, error) in found.errors.iter().take(ERRORS_MAX) {
            p .notice .critical role="alert" { "Partition " (partition) " is incomplete: " (exact(error.message())) }
        }
        @if found.errors.len() > ERRORS_MAX { p .notice .critical { (counted(found.errors.len(), "partition")) " are incomplete." } }
        @if found.tiered_count > 0 {
            p .notice .info { (counted(found.tiered_count, "older offset")) " are only in the tier, and were not searched. "
                a href=(call.link("/records", &FIELDS, &[("tier", "yes")])) { "Search the tier too" } }
        }
        div .heading {
            p #extent .muted role="status" {
                @if is_search {
                    b { (count(found.rows.len())) @if found.rows.len() == 1 { " match" } @else { " matches" } }
                    " in " (counted(found.read_count, "record")) " read, of " (counted(found.offset_count, "offset"))
                } @else { b { (counted(found.rows.len(), "record")) } " of " (counted(found.offset_count, "offset")) }
                @if query.start.is_none() { ", newest first" }
            }
            a .button href=(call.link("/download", &FIELDS, &[])) { @if is_search { "Download all matches" } @else { "Download all" } }
        }
        @if found.rows.is_empty() && found.read_count > 0 {
            @for hint in query.filter.hints() { p .notice .warning { (exact(hint)) } }
        }
        @if found.rows.is_empty() { (empty(if is_search { "No record matches." } else { "There are no records here." })) } @else { (table(rows)) }
        @if !found.cursor.is_empty() {
            nav .pager { a .button rel="next" href=(call.link("/records", &FIELDS, &[("cursor", &found.cursor)])) { (next) } }
        }
    }
}

pub(super) fn table(rows: Markup) -> Markup {
    html! { div .table { table .records {
        thead { tr { @for heading in ["Partition:offset", "Time (UTC)", "Key", "Value"] { th scope="col" { (heading) } } } }
        tbody #records { (rows) }
    } } }
}
