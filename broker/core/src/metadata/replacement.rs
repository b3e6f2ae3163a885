//! A topic that another has replaced, so that a mirror can run in the reverse direction (ADR 68).

use headwater_record::Offset;

use super::entities::Topic;
use crate::ids::{Revision, TopicId};
use crate::names::TopicName;

/// A replaced topic keeps this much of its name. With the longest namespace and the suffix, the
/// result still fits [`NAME_BYTES_MAX`](crate::limits::NAME_BYTES_MAX).
const KEPT_NAME_BYTES_MAX: usize = 128;

/// The relation of a replaced topic to the topic that has taken its name.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Replacement {
    pub successor: TopicId,
    /// For each partition of the successor, the offset below which its source has the records of
    /// the replaced topic.
    pub shared_ends: Vec<Offset>,
}

/// See [`MirrorChange::ReplaceTopic`](super::MirrorChange::ReplaceTopic).
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ReplaceTopic {
    pub id: TopicId,
    /// The revision under which the leaders have reported their final log ends.
    pub expected_revision: Revision,
    pub replacement: Replacement,
    pub default_namespace: String,
    /// The proposer's wall clock, in Unix milliseconds.
    pub create_time_ms: i64,
}

/// Returns the name that a topic gets when `successor` takes its `name`. It starts like that name,
/// so that rules for a prefix still apply.
pub(super) fn replaced_name(name: &TopicName, successor: TopicId) -> TopicName {
    let kept: String = name.name().chars().take(KEPT_NAME_BYTES_MAX).collect();
    let replaced = format!("{kept}.replaced-{}", successor.0.simple());
    TopicName::parse(&replaced, name.namespace()).expect("a valid name with a valid suffix")
}

impl Topic {
    /// Whether a mirror has copied this topic up to its source's end at least once, and has copied
    /// the groups' offsets in it.
    pub fn has_caught_up(&self) -> bool {
        let link = self.link.as_deref();
        link.is_some_and(|link| link.phase.is_checkpointed())
    }
}
