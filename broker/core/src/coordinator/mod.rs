//! The common parts of the state machines that keep their state in a replicated partition.
//! [Groups](crate::group) and [transactions](crate::transaction) use this module, which depends on
//! neither of them.
//!
//! Durable state changes only by writing a record, so the next leader can replay the log and
//! continue. The in-memory state may be ahead of the high watermark, but outputs may not: the outbox
//! holds each until the records that it depends on are committed.
//!
//! ```text
//!   log start                     rewrite start          high watermark         log end
//!       |  older records and            |  all state rewritten,  |  applied, but not   |
//!       |  later changes                |  among other records   |  visible to clients |
//! ```
//!
//! The log is not compacted. When it grows too long, all state is rewritten and the log start
//! advances to the start of the rewrite. Records hold complete values, so replay may begin at any
//! such start. `docs/internals/format/groups.md` describes the records.

mod ledger;
pub mod limits;
mod lookup;
mod memory;
mod outbox;
pub(crate) mod record;
mod replay;
mod rewrite;

pub(crate) use ledger::{Ledger, SharedLedger};
pub use lookup::{Route, coordinator_of, led_epoch, may_have_predecessor, partition_key};
pub use memory::MemoryContext;
pub(crate) use memory::{Account, MemoryPool};
pub(crate) use outbox::{LogOutput, Outbox, Writer};
pub use replay::{LoadError, ReplayContext, ReplayError};
pub(crate) use replay::{Loss, Replayer};
pub(crate) use rewrite::Rewrite;
