//! The coordinators of this broker: one for each partition of the groups topic that it leads.
//!
//! What happens to groups is decided in `headwater_core::group`. Here each coordinator gets a task, which brings it
//! requests, time and topics, writes its records, and reads them again when that has failed or another leader had them.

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
