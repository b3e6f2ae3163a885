//! Conversion between text and records.

pub(crate) mod csv;
mod detect;
pub(crate) mod encoding;
pub(crate) mod envelope;
pub(crate) mod filter;
pub(crate) mod format;
mod input;
pub(crate) mod json;
pub(crate) mod omissions;
mod open_transactions;
pub(crate) mod parsed;
pub(crate) mod percent;
pub(crate) mod read;
pub(crate) mod render;
pub(crate) mod schemas;
pub(crate) mod source;
pub(crate) mod table;
pub(crate) mod template;
pub(crate) mod text;
