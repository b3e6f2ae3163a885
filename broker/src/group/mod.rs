//! This broker's group coordinators: one for each partition of the groups topic that it leads.
//!
//! All group logic is in `headwater_core::group`. Here each coordinator gets a task that feeds it
//! requests, time and topic metadata, appends its records, and replays the log after a failed
//! append or a change of leader.

mod attended;
mod backup;
mod coordinators;
mod driver;
mod lag;
mod parts;
mod question;
mod topics;
mod windows;

pub use attended::Attendance;
pub(crate) use backup::RESTORED;
pub use coordinators::Groups;
pub(crate) use coordinators::run;
pub(crate) use lag::watch;
pub(crate) use parts::{CoordinatorParts, MonitorParts};
