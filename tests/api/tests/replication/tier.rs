//! Tiered storage in a directory. The program `storage` in `broker/tests` has the tests with a bucket.

mod compaction;
mod same_disk;

use std::path::Path;

use headwater_api_tests::tier::{
    FS, SEGMENT_BYTES, SHORT_INTERVALS, WAIT, files, segment_files, small_segments, value, values,
};
use headwater_api_tests::{Harness, offset, reason};
use headwater_proto::v1;
use headwater_wait::{Wait, observe};
use tempfile::TempDir;
