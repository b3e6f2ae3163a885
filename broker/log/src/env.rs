//! Resources shared by all logs of a data directory.

use crate::{Disk, FileCache, Journal, MarkStore};
use std::sync::Arc;

/// The disk, sync marks, journals and file cache shared by all partitions of a data directory.
#[derive(Clone)]
pub struct LogEnv {
    pub disk: Arc<dyn Disk>,
    pub marks: Arc<MarkStore>,
    pub journal: Arc<Journal>,
    pub files: Arc<FileCache>,
}
