//! Tests the object store clients against third-party servers.

mod contract;
