//! Tiered storage: records are uploaded, dropped locally, and read back unchanged.

mod budget;
mod environment;
mod health;
mod loss;
mod outage;
mod positions;
mod progress;
mod queues;
mod reading;
mod replay;
mod restart;
mod retention;
mod successor;
mod topic_settings;
mod transfers;
mod unusable;

use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use headwater_api_tests::tier::{
    FS, SEGMENT_BYTES, SHORT_INTERVALS, WAIT, is_segment, segment_files, small_segments, value,
    values,
};
use headwater_proto::v1;
use headwater_proto::v1::consumer_service_client::ConsumerServiceClient;
use headwater_test_support::s3_server::S3Server;
use headwater_wait::observe;
use tempfile::TempDir;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::task::JoinSet;
use tonic::transport::Channel;

use super::{Harness, earliest, offset, reason};

/// A mock S3 bucket with its credentials.
struct Bucket {
    server: S3Server,
    credentials: TempDir,
}

impl Bucket {
    async fn start() -> Bucket {
        let server = S3Server::start().await;
        let credentials = tempfile::tempdir().unwrap();
        server.write_credentials(credentials.path());
        Bucket {
            server,
            credentials,
        }
    }

    fn settings(&self) -> Vec<(String, String)> {
        let quick = SHORT_INTERVALS.map(|(key, text)| (key.to_owned(), text.to_owned()));
        let dir = self.credentials.path().to_str().unwrap().to_owned();
        let mut settings = vec![
            ("tier.url".to_owned(), self.server.url("p")),
            ("tier.credentials_dir".to_owned(), dir),
        ];
        settings.extend(quick);
        settings
    }

    /// Starts a broker with this bucket, on a new directory.
    async fn broker(&self) -> Harness {
        let settings = self.settings();
        Harness::start_with(&borrowed(&settings)).await
    }

    /// Stops the broker and starts it with this bucket.
    async fn restart(&self, harness: Harness) -> Harness {
        let settings = self.settings();
        harness.restart(&borrowed(&settings)).await
    }

    /// Starts a broker with `records` records in topic `t`. All but the last segment are only in
    /// this bucket, and nothing is cached.
    async fn start_with_cold_topic(&self, records: usize) -> Harness {
        let mut harness = self.broker().await;
        harness.create_with("t", 1, small_segments()).await.unwrap();
        harness.fill("t", 0, 0..records).await;
        harness.settle("t").await;
        self.restart(harness).await
    }

    async fn await_hung_request(&self) {
        WAIT.until("a request hangs", async || {
            !self.server.hung_keys().is_empty()
        })
        .await;
    }

    /// Returns the keys of the segment objects, in order.
    fn segments(&self) -> Vec<String> {
        self.server
            .keys()
            .into_iter()
            .filter(|key| is_segment(key))
            .collect()
    }
}

fn borrowed(settings: &[(String, String)]) -> Vec<(&str, &str)> {
    settings
        .iter()
        .map(|(key, text)| (key.as_str(), text.as_str()))
        .collect()
}

/// Asserts that no two objects have the same base offset, so nothing was uploaded twice.
fn assert_no_duplicates(segments: &[String]) {
    let upload_id_len = "-00000000-0000-0000-0000-000000000000".len();
    let ids = segments.iter().map(|key| &key[..key.len() - upload_id_len]);
    let distinct: HashSet<&str> = ids.collect();
    assert_eq!(distinct.len(), segments.len(), "{segments:#?}");
}
