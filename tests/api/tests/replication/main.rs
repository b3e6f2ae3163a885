//! Clusters, replicas, mirrors, and a tier in a directory.

#[macro_use]
extern crate headwater_api_tests;

mod cluster;
mod internal;
mod lifecycle;
mod mirror;
mod monitoring;
mod operations;
mod repair;
mod scrub;
mod tier;

use std::path::Path;

use headwater_api_tests::{Harness, batch, earliest, offset, reason, record, start_broker};
use headwater_broker::config::Settings;
use headwater_proto::v1::{self, CreateTopicRequest};
use tempfile::TempDir;
