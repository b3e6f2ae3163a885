//! The output of `headwater mirror reverse`.

use std::path::PathBuf;

use headwater_client::ReversalStep;
use headwater_settings::shell_word;
use serde::Serialize;

use super::save::{Saved, SavedFile};
use super::{Args, PlannedTopic};
use crate::output::{Printable, columns};
use crate::session::Session;

#[derive(Serialize)]
pub(super) struct ReversalView {
    topics: Vec<TopicView>,
    /// Includes the files of earlier runs.
    files: Vec<SavedFile>,
}

#[derive(Serialize)]
pub(super) struct TopicView {
    topic: String,
    action: Action,
    /// The partitions that have uncopied offsets.
    partitions: Vec<PartitionView>,
    saved_records: Option<u64>,
    file: Option<PathBuf>,
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
enum Action {
    Continue,
    Truncate,
    Keep,
}

#[derive(Serialize)]
struct PartitionView {
    partition: usize,
    start_offset: u64,
    end_offset: u64,
}

impl TopicView {
    pub(super) fn new(topic: &PlannedTopic, saved: Option<Saved>) -> TopicView {
        let partitions = topic.plan.partitions.iter().enumerate();
        let partitions = partitions.filter(|(_, it)| !it.offsets.is_empty());
        let partitions = partitions.map(|(partition, it)| PartitionView {
            partition,
            start_offset: it.offsets.start,
            end_offset: it.offsets.end,
        });
        TopicView {
            topic: topic.name.clone(),
            action: match topic.plan.step {
                ReversalStep::Replace | ReversalStep::Replaced => Action::Truncate,
                ReversalStep::Keep => Action::Keep,
                _ => Action::Continue,
            },
            partitions: partitions.collect(),
            saved_records: saved.as_ref().map(|it| it.record_count),
            file: saved.map(|it| it.path),
        }
    }

    fn row(&self) -> Vec<String> {
        let action = match self.action {
            Action::Continue => "continue",
            Action::Truncate => "truncate",
            Action::Keep => "keep",
        };
        let partitions = self.partitions.iter();
        let offsets: u64 = partitions.map(|it| it.end_offset - it.start_offset).sum();
        vec![
            self.topic.clone(),
            action.to_owned(),
            self.partitions.len().to_string(),
            offsets.to_string(),
            self.saved_records
                .map_or("-".to_owned(), |it| it.to_string()),
        ]
    }
}

impl ReversalView {
    pub(super) fn new(topics: Vec<TopicView>, files: Vec<SavedFile>) -> ReversalView {
        ReversalView { topics, files }
    }

    /// Prints the remaining decisions: the kept topics, and the saved records.
    pub(super) fn explain(&self, args: &Args, session: &Session) {
        self.warn_of_kept_topics(args, session);
        if !self.files.is_empty() {
            session
                .ui
                .note("to write the saved records to the new primary:");
        }
        for SavedFile { path, topic } in &self.files {
            session.ui.note(format!(
                "  headwater produce {} --file {} --format ndjson --keep-partitions --context {}",
                shell_word(topic),
                shell_word(&path.to_string_lossy()),
                shell_word(&args.from),
            ));
        }
    }

    pub(super) fn warn_of_kept_topics(&self, args: &Args, session: &Session) {
        for topic in self.topics.iter().filter(|it| it.action == Action::Keep) {
            session.ui.warn(format!(
                "{} has no promoted copy of {}, so the topic is kept here, read-only, and saved in full",
                args.from, topic.topic
            ));
        }
    }
}

impl Printable for ReversalView {
    fn table(&self) -> String {
        let mut sections = Vec::new();
        if !self.topics.is_empty() {
            let header = ["TOPIC", "ACTION", "PARTITIONS", "UNCOPIED", "SAVED"];
            let rows = self.topics.iter().map(TopicView::row);
            sections.push(columns(&header, &[2, 3, 4], rows));
        }
        if !self.files.is_empty() {
            let rows = self
                .files
                .iter()
                .map(|it| vec![it.path.display().to_string()]);
            sections.push(columns(&["FILE"], &[], rows));
        }
        sections.join("\n\n")
    }

    fn names(&self) -> Vec<String> {
        let files = self.files.iter();
        files.map(|it| it.path.display().to_string()).collect()
    }
}
