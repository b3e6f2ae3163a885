//! A broker with a tier, and helpers to drive and inspect it.

use std::path::{Path, PathBuf};

use headwater_client::types::{Finding, PartitionTierStatus};
use headwater_e2e::{Account, Broker, BrokerOptions, SmallDisk, headwater};
use headwater_wait::{Wait, observe};
use tokio::sync::{RwLock, RwLockReadGuard, RwLockWriteGuard};

/// Timeout for uploads to catch up.
const WAIT: Wait = Wait::seconds(120);

/// The minimum segment size.
pub(crate) const SEGMENT_BYTES_MIN: u64 = 64 << 10;

/// Upper bound on the `message_bytes_max` setting. It is lowered further to the segment size, which
/// it must not exceed.
const MESSAGE_BYTES: u64 = 1 << 20;

/// Benchmark tests take this lock exclusively, so that they run alone. All other tests share it and
/// run concurrently.
static TEST_LOCK: RwLock<()> = RwLock::const_new(());

/// Waits until no measurement is running.
pub(crate) async fn lock_shared() -> RwLockReadGuard<'static, ()> {
    TEST_LOCK.read().await
}

/// Waits until no other test is running.
pub(crate) async fn lock_exclusive() -> RwLockWriteGuard<'static, ()> {
    TEST_LOCK.write().await
}

/// A directory of credential files, like a mounted Secret.
pub(crate) struct Credentials(tempfile::TempDir);

impl Credentials {
    /// Writes the files of an S3 account.
    pub(crate) fn new(account: &Account) -> Credentials {
        let credentials = Credentials(tempfile::tempdir().unwrap());
        credentials.replace(account);
        credentials
    }

    /// Writes the given files.
    pub(crate) fn from_files(files: &[(&str, &str)]) -> Credentials {
        let credentials = Credentials(tempfile::tempdir().unwrap());
        for (name, value) in files {
            std::fs::write(credentials.path().join(name), value).unwrap();
        }
        credentials
    }

    /// Overwrites the files with another account.
    pub(crate) fn replace(&self, account: &Account) {
        std::fs::write(self.path().join("access_key_id"), &account.access_key_id).unwrap();
        std::fs::write(
            self.path().join("secret_access_key"),
            &account.secret_access_key,
        )
        .unwrap();
    }

    pub(crate) fn path(&self) -> &Path {
        self.0.path()
    }
}

/// The broker settings for a bucket.
pub(crate) fn bucket_settings(url: &str, credentials: &Credentials) -> [String; 2] {
    let directory = credentials.path().display();
    [
        format!("tier.url={url}"),
        format!("tier.credentials_dir={directory}"),
    ]
}

/// A broker with a tier. By default it deletes local copies as early as possible.
pub(crate) struct TieredBroker {
    pub(crate) broker: Broker,
    segment_bytes: u64,
}

impl TieredBroker {
    /// Starts a broker whose tier is the bucket at `url`.
    pub(crate) fn in_bucket(
        url: &str,
        credentials: &Credentials,
        segment_bytes: u64,
    ) -> TieredBroker {
        TieredBroker::start(segment_bytes, None, &bucket_settings(url, credentials), &[])
    }

    /// Starts a broker that must find its credentials in these environment variables. It logs at
    /// trace level.
    pub(crate) fn in_environment(url: &str, variables: &[(&str, &str)]) -> TieredBroker {
        let settings = [format!("tier.url={url}"), "log.level=trace".to_owned()];
        TieredBroker::start(SEGMENT_BYTES_MIN, None, &settings, variables)
    }

    /// Starts a broker on an existing data directory and the same bucket.
    pub(crate) fn restored(
        data_dir: &Path,
        url: &str,
        credentials: &Credentials,
        segment_bytes: u64,
    ) -> TieredBroker {
        TieredBroker::start(
            segment_bytes,
            Some(data_dir),
            &bucket_settings(url, credentials),
            &[],
        )
    }

    /// Starts a broker whose tier is a directory.
    pub(crate) fn on_directory(directory: &Path, segment_bytes: u64) -> TieredBroker {
        let url = format!("tier.url=fs://{}", directory.display());
        TieredBroker::start(segment_bytes, None, &[url], &[])
    }

    /// Starts a broker on a small disk, which keeps local copies while there is space.
    pub(crate) fn on_small_disk(disk: &SmallDisk, tier: &[String]) -> TieredBroker {
        let mut settings = SmallDisk::settings();
        settings.push("topics.local_retention_time=forever".to_owned());
        settings.push("tier.commit_interval=250ms".to_owned());
        settings.extend_from_slice(tier);
        let broker = Broker::start_with(BrokerOptions {
            data_dir: Some(disk.path().join("data")),
            settings,
            ..BrokerOptions::default()
        });
        TieredBroker {
            broker,
            segment_bytes: SmallDisk::SEGMENT_BYTES,
        }
    }

    fn start(
        segment_bytes: u64,
        data_dir: Option<&Path>,
        extra_settings: &[String],
        variables: &[(&str, &str)],
    ) -> TieredBroker {
        let mut settings = vec![
            format!("topics.segment_bytes={segment_bytes}"),
            format!(
                "topics.message_bytes_max={}",
                segment_bytes.min(MESSAGE_BYTES)
            ),
            "topics.local_retention_time=0s".to_owned(),
            "storage.retention_check_interval=200ms".to_owned(),
            "tier.commit_interval=250ms".to_owned(),
        ];
        settings.extend_from_slice(extra_settings);
        let broker = Broker::start_with(BrokerOptions {
            data_dir: data_dir.map(Path::to_owned),
            settings,
            environment: variables
                .iter()
                .map(|(name, value)| (name.to_string(), value.to_string()))
                .collect(),
            ..BrokerOptions::default()
        });
        TieredBroker {
            broker,
            segment_bytes,
        }
    }

    /// Runs the CLI, asserts success, and returns stdout.
    #[track_caller]
    pub(crate) fn run(&self, arguments: &[&str]) -> String {
        let (success, stdout, stderr) = self.try_run(arguments);
        assert!(success, "headwater {arguments:?} has failed: {stderr}");
        stdout
    }

    /// Runs the CLI, asserts failure, and returns the exit code and all output.
    #[track_caller]
    pub(crate) fn run_failing(&self, arguments: &[&str]) -> (i32, String) {
        let output = headwater(&self.broker.endpoint(), arguments);
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let combined = text(&output.stdout) + &text(&output.stderr);
        assert!(
            !output.status.success(),
            "headwater {arguments:?}: {combined}"
        );
        (output.status.code().unwrap(), combined)
    }

    fn try_run(&self, arguments: &[&str]) -> (bool, String, String) {
        let output = headwater(&self.broker.endpoint(), arguments);
        (
            output.status.success(),
            String::from_utf8(output.stdout).unwrap(),
            String::from_utf8_lossy(&output.stderr).into_owned(),
        )
    }

    /// The tier status of a topic's partitions.
    pub(crate) async fn status(&self, topic: &str) -> Vec<PartitionTierStatus> {
        let admin = self.broker.client().await.admin();
        admin.tier_status(&[topic]).await.unwrap().partitions
    }

    /// Waits until only the active segments of a topic remain on disk.
    pub(crate) async fn await_only_active_segments_local(
        &self,
        topic: &str,
    ) -> Vec<PartitionTierStatus> {
        self.await_status(topic, |partition| {
            self.has_only_active_segment_local(partition)
        })
        .await
    }

    /// Waits until all sealed segments of a topic are uploaded, whether or not local copies remain.
    pub(crate) async fn await_uploaded(&self, topic: &str) -> Vec<PartitionTierStatus> {
        self.await_status(topic, is_uploaded).await
    }

    async fn await_status(
        &self,
        topic: &str,
        condition: impl Fn(&PartitionTierStatus) -> bool,
    ) -> Vec<PartitionTierStatus> {
        WAIT.until(&format!("a tier status of {topic}"), async || {
            observe(self.status(topic).await, |status| {
                status.iter().all(&condition)
            })
        })
        .await
    }

    fn has_only_active_segment_local(&self, partition: &PartitionTierStatus) -> bool {
        is_uploaded(partition)
            && partition.local_bytes <= self.segment_bytes as i64
            && partition.local_start_offset >= partition.tier_end_offset.unwrap_or_default()
    }

    /// The broker's health findings.
    pub(crate) async fn findings(&self) -> Vec<Finding> {
        let admin = self.broker.client().await.admin();
        admin.health().await.unwrap().findings
    }

    /// Waits until a finding is raised or, if `wanted` is false, cleared.
    pub(crate) async fn await_finding(&self, reason: &str, wanted: bool) -> Option<Finding> {
        let has_reason = |finding: &Finding| finding.reason == reason;
        WAIT.every_ms(200)
            .until(&format!("{reason} is raised: {wanted}"), async || {
                observe(self.findings().await, |all| {
                    all.iter().any(has_reason) == wanted
                })
            })
            .await
            .into_iter()
            .find(has_reason)
    }

    /// The sum of a metric's values.
    pub(crate) fn metric(&self, name: &str) -> f64 {
        self.broker.metric(name)
    }

    /// Everything the broker exposes: log, metrics, findings and tier status.
    pub(crate) async fn diagnostics(&self) -> String {
        let metrics = self.broker.http_get("/metrics").unwrap();
        let findings = self.findings().await;
        let status = self.run(&["tier", "status"]);
        format!("{}{metrics}{findings:#?}{status}", self.broker.log())
    }

    /// Waits until the disk holds `wanted` segment files. They are deleted one at a time.
    pub(crate) async fn await_local_segments(&self, wanted: usize) {
        WAIT.until(&format!("{wanted} local segments"), async || {
            observe(self.local_segments(), |count| *count == wanted)
        })
        .await;
    }

    fn local_segments(&self) -> usize {
        let topics = files(&self.broker.data_dir().join("topics"));
        topics
            .iter()
            .filter(|path| path.extension().is_some_and(|extension| extension == "log"))
            .count()
    }

    /// Asserts that both the quick and the full `tier verify` pass.
    #[track_caller]
    pub(crate) fn verify(&self) -> String {
        let quick = self.run(&["tier", "verify", "--quick"]);
        let full = self.run(&["tier", "verify"]);
        format!("{quick}{full}")
    }
}

fn is_uploaded(partition: &PartitionTierStatus) -> bool {
    !partition.unreported && partition.backlog_segments == 0 && partition.uploading_segments == 0
}

/// All files below a directory.
pub(crate) fn files(directory: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut directories = vec![directory.to_owned()];
    while let Some(directory) = directories.pop() {
        for entry in std::fs::read_dir(directory).into_iter().flatten().flatten() {
            match entry.file_type() {
                Ok(kind) if kind.is_dir() => directories.push(entry.path()),
                _ => found.push(entry.path()),
            }
        }
    }
    found.sort();
    found
}

/// The segment objects: all objects of partitions except pages and manifests.
pub(crate) fn segment_objects(bucket: &Path) -> Vec<PathBuf> {
    let mut objects = files(bucket);
    objects.retain(|path| {
        let name = path.file_name().unwrap().to_str().unwrap();
        // <base offset>-<leader epoch>-<upload>
        name.len() == 20 + 1 + 10 + 1 + 36 && name.as_bytes()[20] == b'-'
    });
    objects
}
