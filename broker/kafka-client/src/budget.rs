//! Bounds the memory of one call's results, which can be far larger than the response. A response
//! has each name, such as a topic's, only once. In the results, each offset or ACL gets its own
//! copy of that name.

use std::sync::atomic::{AtomicUsize, Ordering};

use headwater_mirror::source::SourceError;

use crate::limits::RESULT_BYTES_MAX;

#[derive(Default)]
pub(crate) struct Budget {
    used_bytes: AtomicUsize,
}

impl Budget {
    /// Copies text out of a response.
    pub(crate) fn copy(&self, text: &str) -> Result<String, SourceError> {
        let bytes = size_of::<String>() + text.len();
        if self.used_bytes.fetch_add(bytes, Ordering::Relaxed) + bytes > RESULT_BYTES_MAX {
            return Err(SourceError::Failed(format!(
                "the source's groups, settings or ACLs take more than {} MiB; select fewer, or delete unused ones",
                RESULT_BYTES_MAX >> 20
            )));
        }
        Ok(text.to_owned())
    }
}
