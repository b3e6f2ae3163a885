//! The progress of a verification: a bar on a terminal, and otherwise a line now and then.

use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressStyle};

use crate::ui::Ui;
use crate::units::{format_count, pluralize};

/// Least time between two lines, so that a log stays short.
const LINE_INTERVAL: Duration = Duration::from_secs(10);

pub(super) struct Meter<'a> {
    ui: &'a Ui,
    bar: ProgressBar,
    partitions: u64,
    partitions_total: u64,
    records: u64,
    last_line: Instant,
}

impl Meter<'_> {
    pub(super) fn new(ui: &Ui, partitions_total: usize) -> Meter<'_> {
        let bar = ui.progress(Some(partitions_total as u64));
        let style = ProgressStyle::with_template("  {bar:28.cyan/dim} {msg} · {elapsed}");
        bar.set_style(style.expect("the template is valid").progress_chars("━━─"));
        let mut meter = Meter {
            ui,
            bar,
            partitions: 0,
            partitions_total: partitions_total as u64,
            records: 0,
            last_line: Instant::now(),
        };
        meter.add(0, 0);
        meter
    }

    pub(super) fn add(&mut self, partitions: usize, records: u64) {
        self.partitions += partitions as u64;
        self.records += records;
        let text = format!(
            "{} of {}, {}",
            format_count(self.partitions),
            pluralize(self.partitions_total, "partition"),
            pluralize(self.records, "equal record")
        );
        if self.bar.is_hidden() && self.last_line.elapsed() >= LINE_INTERVAL {
            self.ui.note(&text);
            self.last_line = Instant::now();
        }
        self.bar.set_position(self.partitions);
        self.bar.set_message(text);
    }
}

impl Drop for Meter<'_> {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}
