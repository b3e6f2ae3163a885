//! The columns of a CSV file, each with a unique name.

use std::collections::{HashMap, HashSet};
use std::fmt;

use super::{CsvFormat, Notes};
use crate::records::input::InputError;
use crate::records::json::push_string;
use crate::terminal::inline;

struct Column {
    /// The header's cell, which may be empty or repeated.
    heading: String,
    name: String,
}

pub(super) struct Columns {
    columns: Vec<Column>,
    pub(super) key_index: Option<usize>,
}

impl Columns {
    /// Makes the names unique. An empty third heading becomes `column_3`, and a second `id` becomes
    /// `id_2`.
    pub(super) fn new(
        header: &[String],
        format: &CsvFormat,
        line: u64,
    ) -> Result<Columns, InputError> {
        let mut taken: HashSet<_> = header.iter().map(|it| heading(it).to_owned()).collect();
        let mut counts = HashMap::new();
        let columns = header.iter().zip(1..).map(|(cell, number)| {
            let heading = heading(cell).to_owned();
            let count = counts
                .entry(heading.clone())
                .and_modify(|it| *it += 1)
                .or_insert(1);
            let mut name = match (heading.as_str(), *count) {
                ("", _) => format!("column_{number}"),
                (_, 1) => heading.clone(),
                (_, count) => format!("{heading}_{count}"),
            };
            while name != heading && !taken.insert(name.clone()) {
                name.push('_');
            }
            Column { heading, name }
        });
        let mut columns = Columns {
            columns: columns.collect(),
            key_index: None,
        };
        if let Some(key) = &format.key_column {
            let index = columns.find(key.trim()).ok_or_else(|| {
                InputError::new(
                    line,
                    format!("it has no column {key:?}"),
                    format!("give --key-column one of: {columns}"),
                )
            })?;
            columns.key_index = Some(index);
        }
        Ok(columns)
    }

    /// Returns the index of the column `name`. Without an exact match, case is ignored, unless that
    /// is ambiguous.
    fn find(&self, name: &str) -> Option<usize> {
        let exact = self.columns.iter().position(|it| it.name == name);
        let mut similar = (0..self.columns.len())
            .filter(|it| self.columns[*it].name.to_lowercase() == name.to_lowercase());
        exact.or_else(|| similar.next().filter(|_| similar.next().is_none()))
    }

    pub(super) fn check_row(
        &self,
        cells: &[String],
        line: u64,
        notes: &mut Notes,
    ) -> Result<(), InputError> {
        let width = self.columns.len();
        if cells.iter().skip(width).any(|it| !it.trim().is_empty()) {
            return Err(InputError::new(
                line,
                format!("it has {} cells, and the header {width}", cells.len()),
                "quote the cells that contain the delimiter, or check --delimiter and --header-line",
            ));
        }
        if self
            .columns
            .iter()
            .skip(cells.len())
            .any(|it| !it.heading.is_empty())
        {
            notes.once(
                line,
                "has fewer cells than the header; missing cells are empty",
            );
        }
        if cells
            .iter()
            .map(|it| heading(it))
            .eq(self.columns.iter().map(|it| it.heading.as_str()))
        {
            notes.once(line, "repeats the header, and is sent like any row");
        }
        if cells.iter().any(|it| it.trim() != it) {
            notes.once(line, "has spaces around a cell, which are kept");
        }
        Ok(())
    }

    /// Encodes a row as a JSON object. Empty cells without a heading are omitted, because
    /// spreadsheets pad rows with them.
    pub(super) fn to_json<'a>(&self, cell: impl Fn(usize) -> Option<&'a str>) -> Vec<u8> {
        let mut json = vec![b'{'];
        for (index, column) in self.columns.iter().enumerate() {
            let cell = cell(index);
            if column.heading.is_empty() && cell.is_none_or(str::is_empty) {
                continue;
            }
            if json.len() > 1 {
                json.push(b',');
            }
            push_string(&mut json, &column.name);
            json.push(b':');
            match cell {
                Some(text) => push_string(&mut json, text),
                None => json.extend_from_slice(b"null"),
            }
        }
        json.push(b'}');
        json
    }
}

/// Strips a byte order mark. Concatenated files have one before each header.
fn heading(cell: &str) -> &str {
    cell.trim_start_matches('\u{feff}').trim()
}

impl fmt::Display for Columns {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names = Vec::from_iter(self.columns.iter().map(|it| inline(&it.name)));
        f.write_str(&names.join(", "))
    }
}
