//! Sorts lists by a column. The query parameter `sort` names the column, with a leading `-` for
//! descending order.

use headwater_broker_service::runtime::error::BrokerError;
use maud::{Markup, html};

use crate::call::{Call, PAGE_ROWS};
use crate::layout::{pager, table_frame};

/// A column's heading, in the form that [`crate::layout::table`] takes, and the value of the query
/// parameter `sort` that selects the column. That value is empty if the column is not sortable.
pub(super) type Column = (&'static str, &'static str);

pub(super) struct Sort<'a> {
    call: &'a Call,
    columns: &'a [Column],
    pub(super) column: &'a str,
    is_descending: bool,
}

impl<'a> Sort<'a> {
    /// Parses the query parameter `sort`. The default is the first column, ascending.
    pub(super) fn parse(call: &'a Call, columns: &'a [Column]) -> Result<Sort<'a>, BrokerError> {
        let text = Some(call.get("sort"))
            .filter(|it| !it.is_empty())
            .unwrap_or(columns[0].1);
        let column = text.strip_prefix('-').unwrap_or(text);
        let names: Vec<_> = columns
            .iter()
            .map(|it| it.1)
            .filter(|it| !it.is_empty())
            .collect();
        if !names.contains(&column) {
            return Err(BrokerError::invalid(
                "sort",
                format!("choose one of {}", names.join(", ")),
            ));
        }
        Ok(Sort {
            call,
            columns,
            column,
            is_descending: column != text,
        })
    }

    pub(super) fn is_default(&self) -> bool {
        self.column == self.columns[0].1 && !self.is_descending
    }

    /// Sorts rows that are in the default order. Unknown values come last in both directions.
    pub(super) fn apply<T>(&self, rows: &mut [T], value: impl Fn(&T) -> Option<f64>) {
        let sign = if self.is_descending { -1.0 } else { 1.0 };
        let rank = |row: &T| value(row).map_or(f64::INFINITY, |it| sign * it);
        if self.column != self.columns[0].1 {
            rows.sort_by(|a, b| rank(a).total_cmp(&rank(b)));
        } else if self.is_descending {
            rows.reverse();
        }
    }

    /// Keeps one page of sorted rows, and returns the links to the other pages. In the default
    /// order, the query parameter `after` is the name of the previous page's last row. In any other
    /// order it is the number of rows to skip, because a row's position can change between
    /// requests.
    pub(super) fn page<T>(
        &self,
        rows: &mut Vec<T>,
        name: impl Fn(&T) -> &str,
    ) -> Result<Markup, BrokerError> {
        let skipped = if self.is_default() {
            rows.partition_point(|it| name(it) <= self.call.get("after"))
        } else {
            self.call
                .number("after")?
                .unwrap_or(0_usize)
                .min(rows.len())
        };
        rows.drain(..skipped);
        let last = (rows.len() > PAGE_ROWS).then(|| {
            if self.is_default() {
                name(&rows[PAGE_ROWS - 1]).to_owned()
            } else {
                (skipped + PAGE_ROWS).to_string()
            }
        });
        rows.truncate(PAGE_ROWS);
        Ok(pager(self.call, &["filter", "sort"], last.as_deref()))
    }

    /// Renders the table with headings that sort it. The first click on a heading puts the highest
    /// values first.
    pub(super) fn table(&self, label: &str, rows: Markup) -> Markup {
        let direction = if self.is_descending {
            "descending"
        } else {
            "ascending"
        };
        let headings = html! { @for &(heading, name) in self.columns {
            @let is_current = name == self.column;
            @let ascends = if is_current { self.is_descending } else { name == self.columns[0].1 };
            @let next = format!("{}{name}", if ascends { "" } else { "-" });
            @let text = heading.trim_start_matches('>');
            th scope="col" .number[heading.starts_with('>')] aria-sort=[is_current.then_some(direction)] {
                @if name.is_empty() { (text) } @else { a href=(self.call.link(&self.call.path, &["filter"], &[("sort", &next)])) { (text) } }
            }
        } };
        table_frame(label, headings, rows)
    }
}
