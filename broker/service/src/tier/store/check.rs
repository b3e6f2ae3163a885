//! Tries a store with every operation that a broker needs, for `headwater tier check`.

mod billing;
mod operation;

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::ensure;
use bytes::Bytes;
use futures::future::join_all;
use headwater_log::crc32c_append;
use headwater_tier::{ObjectWriter, Store, StoreError, StoreErrorKind};
use serde::Serialize;
use tokio::time::timeout;
use uuid::Uuid;

pub(super) use self::billing::Billing;
use self::operation::Operation;
use super::credentials::Credentials;
use super::probe::{check_condition, check_contents, check_missing};
use super::url::StoreUrl;
use super::{StoreMetrics, StoreOptions, clouds, open, redacted, with_remedy};

/// Error codes with which S3 and Azure reject the credentials themselves. Granting a permission
/// would not help.
const BAD_CREDENTIALS: [&str; 4] = [
    "SignatureDoesNotMatch",
    "InvalidAccessKeyId",
    "ExpiredToken",
    "AuthenticationFailed",
];

/// The number of objects that the throughput is measured with.
const STREAMS: usize = 8;
/// A large test object consists of `BLOCKS` copies of a block of this size, so that its upload has
/// several parts.
const BLOCK_BYTES: usize = 4 << 20;
const BLOCKS: usize = 4;

/// The result of a check.
#[derive(Debug, Default, Serialize)]
pub struct CheckReport {
    pub url: String,
    pub operations: Vec<OperationReport>,
    /// Whether the store reports checksums, so that a broker need not read its uploads back.
    pub has_checksums: Option<bool>,
    /// Keys below the URL's prefix that could not be deleted.
    pub left_behind: Vec<String>,
    /// The bucket's settings that can cost more than they save, or the reason why they are unknown.
    pub warnings: Vec<String>,
}

#[derive(Debug, Default, Serialize)]
pub struct OperationReport {
    pub name: &'static str,
    /// `None` if the operation has failed or was skipped.
    pub time_ms: Option<u64>,
    pub bytes_per_second: Option<u64>,
    pub error: Option<String>,
    /// The permissions that the operation needs, if it was denied.
    pub permission: Option<String>,
}

struct Check {
    store: Arc<dyn Store>,
    /// The prefix of the check's objects. It is not a UUID, so that a restore does not take it for
    /// a cluster.
    prefix: String,
    block: Bytes,
    /// The objects that may exist.
    written: Vec<String>,
    report: CheckReport,
}

/// Tries each operation on the store, and then deletes the objects that it has written. Once `stop`
/// is set, it skips the remaining operations.
///
/// # Errors
/// If the URL is invalid. A failed operation is part of the report.
pub async fn check(
    url: &str,
    credentials_dir: Option<&Path>,
    stop: &AtomicBool,
) -> anyhow::Result<CheckReport> {
    let store_url = StoreUrl::parse(url)?;
    ensure!(
        store_url != StoreUrl::Fs { dir: None },
        "fs: is inside a broker's data directory; write fs:///PATH"
    );
    let options = StoreOptions {
        retries_max: 2,
        ..StoreOptions::default()
    };
    let mut check = Check {
        store: open(
            url,
            credentials_dir,
            Path::new(""),
            &options,
            &StoreMetrics::default(),
        )?,
        prefix: format!("check-{}-", Uuid::new_v4()),
        block: rand::random::<[u8; 32]>().repeat(BLOCK_BYTES / 32).into(),
        written: Vec::new(),
        report: CheckReport {
            url: redacted(url),
            ..CheckReport::default()
        },
    };
    let mut passed = Vec::new();
    let mut is_reachable = true;
    for operation in Operation::ALL {
        let mut report = OperationReport {
            name: operation.name(),
            ..OperationReport::default()
        };
        let is_possible = is_reachable
            && operation
                .prerequisites()
                .iter()
                .all(|it| passed.contains(it));
        if is_possible && !stop.load(Ordering::Relaxed) {
            let started = Instant::now();
            match check.run(operation).await {
                Ok(bytes) => {
                    report.set_time(started.elapsed(), bytes);
                    passed.push(operation);
                }
                Err(error) => {
                    let is_denied = error.kind == StoreErrorKind::Denied
                        && !BAD_CREDENTIALS.iter().any(|it| error.detail.contains(it));
                    is_reachable = is_denied || !passed.is_empty();
                    report.permission = operation.permission(&store_url).filter(|_| is_denied);
                    report.error = Some(with_remedy(&error));
                }
            }
        }
        check.report.operations.push(report);
    }
    let is_cloud = !matches!(store_url, StoreUrl::Fs { .. } | StoreUrl::Memory);
    let can_clean_up = passed.contains(&Operation::Write) && passed.contains(&Operation::Delete);
    if is_cloud && can_clean_up && !stop.load(Ordering::Relaxed) {
        let time_limit = options.attempt_timeout;
        check.inspect(&store_url, credentials_dir, time_limit).await;
    }
    Ok(check.clean_up().await)
}

impl OperationReport {
    fn set_time(&mut self, elapsed: Duration, bytes: usize) {
        self.time_ms = Some(elapsed.as_millis() as u64);
        self.bytes_per_second = (bytes > 0).then(|| (bytes as f64 / elapsed.as_secs_f64()) as u64);
    }
}

impl Check {
    /// Returns the transferred bytes of an operation that measures throughput, and otherwise 0.
    async fn run(&mut self, operation: Operation) -> Result<usize, StoreError> {
        let store = &*self.store;
        let key = |name: &str| format!("{}{name}", self.prefix);
        let small = key("small");
        let contents = self.block.slice(..1_024);
        let large: Vec<String> = (0..STREAMS).map(|it| key(&it.to_string())).collect();
        match operation {
            Operation::List => drop(store.list(&self.prefix, None, 1).await?),
            Operation::Write => {
                let put = store.put_if_absent(&small, contents).await;
                let kind = put.as_ref().err().map(|error| error.kind);
                self.written
                    .extend((kind != Some(StoreErrorKind::Denied)).then_some(small));
                // The object may already exist, if an earlier attempt succeeded but its response
                // was lost.
                if kind != Some(StoreErrorKind::Exists) {
                    put?;
                }
            }
            Operation::Read => check_contents(store, &small, 0, &contents).await?,
            Operation::Stat => drop(store.stat(&small).await?),
            Operation::ReadMissing => check_missing(store, &key("missing")).await?,
            Operation::ConditionalWrite => check_condition(store, &small).await?,
            Operation::Delete => {
                store.delete(&small).await?;
                self.written.clear();
            }
            Operation::MultipartUpload => {
                self.written.push(key("large"));
                let checksum = self.upload(&key("large")).await?;
                let expected = (0..BLOCKS).fold(0, |crc, _| crc32c_append(crc, &self.block));
                self.report.has_checksums = Some(checksum == Some(expected));
                return Ok(BLOCKS * BLOCK_BYTES);
            }
            Operation::AbortUpload => {
                let aborted = self.write_blocks(&key("aborted")).await?.abort().await;
                self.report
                    .left_behind
                    .extend(aborted.is_err().then(|| key("aborted")));
                aborted?;
            }
            Operation::ParallelUploads => {
                self.written.extend(large.clone());
                let uploads = join_all(large.iter().map(|key| self.upload(key))).await;
                return uploads
                    .into_iter()
                    .map(|it| it.map(|_| BLOCKS * BLOCK_BYTES))
                    .sum();
            }
            Operation::ParallelReads => {
                let reads = join_all(large.iter().map(|key| self.read_blocks(key))).await;
                return reads.into_iter().sum();
            }
        }
        Ok(0)
    }

    /// Adds the warnings about the bucket's settings to the report.
    async fn inspect(&mut self, url: &StoreUrl, credentials_dir: Option<&Path>, limit: Duration) {
        let key = format!("{}billing", self.prefix);
        let read = async {
            let credentials = credentials_dir.map(|dir| Credentials::read(dir, url));
            let credentials = credentials.transpose()?;
            timeout(limit, clouds::read_billing(url, credentials.as_ref(), &key)).await?
        };
        match read.await {
            Ok(billing) => self.report.warnings = billing.warnings(),
            Err(error) => {
                self.written.push(key);
                self.report.warnings = vec![format!(
                    "The bucket's versioning, soft deletion and storage class are unknown: {error:#}"
                )];
            }
        }
    }

    async fn upload(&self, key: &str) -> Result<Option<u32>, StoreError> {
        self.write_blocks(key).await?.close().await
    }

    async fn write_blocks(&self, key: &str) -> Result<Box<dyn ObjectWriter>, StoreError> {
        let mut writer = self.store.create(key).await?;
        for _ in 0..BLOCKS {
            if let Err(error) = writer.write(self.block.clone()).await {
                drop(writer.abort().await);
                return Err(error);
            }
        }
        Ok(writer)
    }

    async fn read_blocks(&self, key: &str) -> Result<usize, StoreError> {
        for index in 0..BLOCKS {
            check_contents(&*self.store, key, (index * BLOCK_BYTES) as u64, &self.block).await?;
        }
        Ok(BLOCKS * BLOCK_BYTES)
    }

    async fn clean_up(mut self) -> CheckReport {
        let deletions = join_all(self.written.iter().map(|key| self.store.delete(key))).await;
        let failed = self
            .written
            .into_iter()
            .zip(deletions)
            .filter(|(_, it)| it.is_err());
        self.report.left_behind.extend(failed.map(|(key, _)| key));
        self.report
    }
}
