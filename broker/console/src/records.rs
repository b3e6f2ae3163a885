//! The pages that read and write records. Reading joins no group and commits nothing.

mod decimal;
pub(super) mod download;
mod field;
mod filter;
pub(super) mod list;
mod pace;
pub(super) mod produce;
mod query;
mod reader;
pub(super) mod record;
#[cfg_attr(not(feature = "schemas"), path = "records/no_schemas.rs")]
mod schemas;
mod search;
pub(super) mod tail;

pub(super) use self::reader::Permits;
pub(super) use self::schemas::Schemas;
