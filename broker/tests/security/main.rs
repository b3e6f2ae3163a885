//! Logins, permissions, TLS and tenants, and the broker's binary.

#[macro_use]
extern crate headwater_api_tests;

mod command_line;
mod security;
mod tls;

use std::path::Path;

use bytes::Bytes;
use headwater_api_tests::{
    Harness, batch, broker_settings, cluster, earliest, kafka, mirror, offset, reason, record,
    start_broker, tier,
};
use headwater_broker::RunningBroker;
use headwater_broker::config::Settings;
use headwater_proto::v1::cluster_service_client::ClusterServiceClient;
use headwater_proto::v1::consumer_service_client::ConsumerServiceClient;
use headwater_proto::v1::producer_service_client::ProducerServiceClient;
use headwater_proto::v1::tier_service_client::TierServiceClient;
use headwater_proto::v1::topic_service_client::TopicServiceClient;
use headwater_proto::v1::{self};
use headwater_record::{Batch, BatchBuilder, Compression, Record};
use tempfile::TempDir;
use tonic::Status;
use tonic::transport::Channel;
use tonic_types::StatusExt as _;

const PROGRAM: &str = env!("CARGO_BIN_EXE_headwater-broker");
