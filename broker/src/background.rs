//! The tasks that a serving broker runs on its own, without a request. Startup spawns them.

pub(crate) mod cleanup;
pub(crate) mod clock;
pub(crate) mod compaction;
pub(crate) mod maintenance;
pub(crate) mod monitor;
pub(crate) mod retirement;
pub(crate) mod scrub;
pub(crate) mod unfence;
