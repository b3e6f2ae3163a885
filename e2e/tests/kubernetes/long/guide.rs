//! Runs the commands of docs/operations/disaster-recovery.md, as the page has them.

use headwater_client::{Client, ConsumerRecord};
use headwater_e2e::kubernetes::{Kubernetes, ObjectStorage, shell};
use headwater_e2e::{read_all, repository};
use serde_json::{Value, json};
use tempfile::TempDir;

const PAGE: &str = "docs/operations/disaster-recovery.md";
const EXAMPLE: &str = "examples/kubernetes/restore.yaml";

/// The working directory of someone who follows the guide. It has the chart, and the test's
/// manifest in place of the guide's example.
pub(super) struct Guide {
    directory: TempDir,
    namespace: String,
}

impl Guide {
    pub(super) fn new(namespace: &str) -> Guide {
        let directory = tempfile::tempdir().unwrap();
        std::os::unix::fs::symlink(repository().join("charts"), directory.path().join("charts"))
            .unwrap();
        std::fs::create_dir_all(directory.path().join("examples/kubernetes")).unwrap();
        Guide {
            directory,
            namespace: namespace.to_owned(),
        }
    }

    pub(super) fn save_manifest(&self, manifest: &str) {
        std::fs::write(self.directory.path().join(EXAMPLE), manifest).unwrap();
    }

    /// Runs the commands under a heading, with the test's namespace and a shorter timeout.
    pub(super) fn run(&self, heading: &str) -> String {
        let page = std::fs::read_to_string(repository().join(PAGE)).unwrap();
        let (_, section) = page.split_once(&format!("\n### {heading}\n")).unwrap();
        let section = section.split("\n##").next().unwrap();
        let blocks = section.split("```sh\n").skip(1);
        let script: String = blocks
            .map(|block| block.split_once("```").unwrap().0)
            .collect();
        assert!(!script.is_empty(), "{heading} has no commands");
        let script = script
            .replace("-n shop", &format!("-n {}", self.namespace))
            .replace("namespace shop", &format!("namespace {}", self.namespace))
            .replace("--timeout=1h", "--timeout=5m");
        shell(self.directory.path(), &script).expect_success()
    }
}

/// Returns the example's Cluster with the test's bucket.
pub(super) fn example(storage: &ObjectStorage, prefix: &str, recovery_point_seconds: u64) -> Value {
    let text = std::fs::read_to_string(repository().join(EXAMPLE)).unwrap();
    let mut cluster: Value = serde_yaml::from_str(&text).unwrap();
    let spec = &mut cluster["spec"];
    spec["tier"] = serde_yaml::from_str(&storage.tier(prefix, "tier-key")).unwrap();
    spec["tier"]["recoveryPoint"] = json!(format!("{recovery_point_seconds}s"));
    spec["storage"]["size"] = json!("1Gi");
    cluster
}

/// Waits until the tier has all records of a topic. Its producers must have stopped.
pub(super) async fn await_tiered(kube: &Kubernetes, client: &Client, topic: &str) {
    let records = read_all(client, topic).await;
    let is_tiered = async || {
        let status = client.admin().tier_status(&[topic]).await.ok()?;
        let has = |record: &ConsumerRecord| {
            status.partitions.iter().any(|partition| {
                partition.partition == record.partition as i32
                    && partition.tier_end_offset > Some(record.offset as i64)
            })
        };
        records.iter().all(has).then_some(())
    };
    kube.eventually("the records are in the tier", is_tiered)
        .await;
}
