//! Replication through the bucket (ADR 57). The bucket only carries the bytes of fetch responses, so
//! losing every transfer object loses no record.
//!
//! ```text
//! leader                                         follower
//! Packer ── PUT ──▶ bucket ───────── GET ──────▶ Resolver
//! FetchSession ── 1. Offer ────────────────────▶
//!              ◀─ 2. Download ──────────────────
//!              ── 3. responses with references ▶          ── Input::Replicate ──▶ replica
//!              ── 4. release ──────────────────▶
//! ```
//!
//! Uploads and downloads overlap, and do not wait for fetches. A response references only bytes that
//! the follower already holds, so it is as current as a direct one.

mod backoff;
mod flush;
mod holds;
mod index;
mod messages;
mod offers;
mod packer;
mod policy;
mod resolver;
mod sweep;

pub use backoff::{Failure, Step};
pub use flush::{Flush, Upload};
pub use messages::{Download, Notices, ObjectId, ObjectRange, Offer};
pub(super) use offers::{Offers, Route};
pub use packer::Packer;
pub use policy::{PackerConfig, uses_bucket};
pub use resolver::{ResolveError, Resolver};
pub use sweep::{Expired, Sweep, SweepSchedule};
