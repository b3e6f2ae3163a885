//! This broker's group coordinators: one for each partition of the groups topic that it leads.
//!
//! All group logic is in `headwater_core::group`. Here each coordinator gets a task that feeds it
//! requests, time and topic metadata, appends its records, and replays the log after a failed
//! append or a change of leader.

mod backup;
mod coordinators;
mod driver;
mod lag;
mod parts;
mod query;
mod topics;
mod watchers;
mod windows;

pub(crate) use backup::RESTORED_OFFSETS_FILE;
pub use coordinators::Groups;
pub(crate) use coordinators::run;
pub(crate) use lag::run_monitor;
pub(crate) use parts::{CoordinatorParts, MonitorParts};
pub use watchers::AssignmentWatch;
