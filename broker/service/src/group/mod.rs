//! This broker's group coordinators: one for each partition of the groups topic that it leads.
//!
//! All group logic is in `headwater_core::groups_topic`. Here each partition gets a task that feeds
//! its driver requests, time and metadata, and performs the reads and appends that the driver outputs.

mod backup;
mod coordinators;
mod driver;
mod lag;
mod parts;
mod query;
mod queues;
mod topics;
mod watchers;
mod windows;

pub use backup::run_backups;
pub use coordinators::Groups;
pub use coordinators::run;
pub use lag::{list_groups, run_monitor};
pub(crate) use parts::RecordEnds;
pub use parts::{CoordinatorParts, MonitorParts};
pub(crate) use queues::{
    REDRIVE_SUFFIX, Statuses, is_redrive_progress, queue_topics, unstarted_partitions,
};
pub use watchers::AssignmentWatch;
