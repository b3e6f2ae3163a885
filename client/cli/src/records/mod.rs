//! Conversion between text and records.

pub(crate) mod described;
mod doubt;
pub(crate) mod encoding;
pub(crate) mod form;
mod input;
pub(crate) mod json;
pub(crate) mod parsed;
pub(crate) mod read;
pub(crate) mod render;
pub(crate) mod source;
pub(crate) mod template;
pub(crate) mod text;
