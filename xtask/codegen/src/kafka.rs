//! Generates the Rust messages of the Kafka protocol from Kafka's JSON definitions.

mod api;
mod definition;
mod message;

use std::collections::BTreeMap;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, ensure};

use self::definition::{Definition, Versions};

/// Path of Kafka's definitions, relative to the repository root.
const DEFINITIONS: &str = "proto/kafka/definitions";

/// The supported APIs and their version ranges.
const SUPPORTED_APIS: [(&str, i16, i16); 63] = [
    ("Produce", 3, 13),
    ("Fetch", 4, 18),
    ("ListOffsets", 1, 11),
    ("Metadata", 0, 12),
    ("OffsetCommit", 2, 10),
    ("OffsetFetch", 1, 10),
    ("FindCoordinator", 0, 4),
    ("JoinGroup", 0, 9),
    ("Heartbeat", 0, 4),
    ("LeaveGroup", 0, 5),
    ("SyncGroup", 0, 5),
    ("DescribeGroups", 0, 6),
    ("ListGroups", 0, 5),
    ("SaslHandshake", 0, 1),
    ("ApiVersions", 0, 4),
    ("CreateTopics", 2, 7),
    ("DeleteTopics", 1, 6),
    ("DeleteRecords", 0, 2),
    ("InitProducerId", 0, 5),
    ("OffsetForLeaderEpoch", 2, 4),
    ("AddPartitionsToTxn", 0, 3),
    ("AddOffsetsToTxn", 0, 4),
    ("EndTxn", 0, 5),
    ("TxnOffsetCommit", 0, 5),
    ("DescribeAcls", 1, 3),
    ("CreateAcls", 1, 3),
    ("DeleteAcls", 1, 3),
    ("DescribeConfigs", 1, 4),
    ("AlterConfigs", 0, 2),
    ("AlterReplicaLogDirs", 1, 2),
    ("DescribeLogDirs", 1, 4),
    ("SaslAuthenticate", 0, 2),
    ("CreatePartitions", 0, 3),
    ("CreateDelegationToken", 1, 3),
    ("RenewDelegationToken", 1, 2),
    ("ExpireDelegationToken", 1, 2),
    ("DescribeDelegationToken", 1, 3),
    ("DeleteGroups", 0, 2),
    ("ElectLeaders", 0, 2),
    ("IncrementalAlterConfigs", 0, 1),
    ("AlterPartitionReassignments", 0, 1),
    ("ListPartitionReassignments", 0, 0),
    ("OffsetDelete", 0, 0),
    ("DescribeClientQuotas", 0, 1),
    ("AlterClientQuotas", 0, 1),
    ("DescribeUserScramCredentials", 0, 0),
    ("AlterUserScramCredentials", 0, 0),
    ("DescribeQuorum", 0, 2),
    ("DescribeCluster", 0, 2),
    ("DescribeProducers", 0, 0),
    ("DescribeTransactions", 0, 0),
    ("ListTransactions", 0, 2),
    ("ConsumerGroupHeartbeat", 0, 1),
    ("ConsumerGroupDescribe", 0, 1),
    ("ListConfigResources", 0, 1),
    ("DescribeTopicPartitions", 0, 0),
    ("ShareGroupHeartbeat", 1, 1),
    ("ShareGroupDescribe", 1, 1),
    ("ShareFetch", 1, 2),
    ("ShareAcknowledge", 1, 2),
    ("DescribeShareGroupOffsets", 0, 1),
    ("AlterShareGroupOffsets", 0, 0),
    ("DeleteShareGroupOffsets", 0, 0),
];

/// The consumer protocol messages embedded in `JoinGroup` and `SyncGroup`.
const CONSUMER_PROTOCOL: [&str; 2] = ["ConsumerProtocolSubscription", "ConsumerProtocolAssignment"];
const CONSUMER_PROTOCOL_VERSIONS: Versions = Versions { first: 0, last: 3 };

/// A supported API. Its definitions contain only the fields of the supported versions.
struct Api {
    name: &'static str,
    versions: Versions,
    request: Definition,
    response: Definition,
}

impl Api {
    /// Name of the module with its messages.
    fn module(&self) -> String {
        snake_case(self.name)
    }
}

/// Returns the generated files by name.
pub(crate) fn generate(repository: &Path) -> Result<BTreeMap<PathBuf, Vec<u8>>> {
    let read = |name: &str, versions| {
        let path = repository.join(format!("{DEFINITIONS}/{name}.json"));
        Definition::read(&path, versions).with_context(|| path.display().to_string())
    };
    let mut apis = Vec::new();
    for (name, first, last) in SUPPORTED_APIS {
        let versions = Versions { first, last };
        let mut request = read(&format!("{name}Request"), versions)?;
        let response = read(&format!("{name}Response"), versions)?;
        request.rename_structs_shared_with(&response);
        apis.push(Api {
            name,
            versions,
            request,
            response,
        });
    }

    let mut files = BTreeMap::new();
    for api in &apis {
        let text = message::module(api.versions, &[&api.request, &api.response])?;
        files.insert(
            format!("{}.rs", api.module()).into(),
            format(repository, &text)?,
        );
    }
    for name in CONSUMER_PROTOCOL {
        let definition = read(name, CONSUMER_PROTOCOL_VERSIONS)?;
        let text = message::module(CONSUMER_PROTOCOL_VERSIONS, &[&definition])?;
        files.insert(
            format!("{}.rs", snake_case(name)).into(),
            format(repository, &text)?,
        );
    }
    files.insert("mod.rs".into(), format(repository, &api::module(&apis))?);
    files.insert("bodies.rs".into(), format(repository, &api::bodies(&apis))?);
    Ok(files)
}

/// Formats Rust code with rustfmt.
fn format(repository: &Path, code: &str) -> Result<Vec<u8>> {
    let mut rustfmt = Command::new("rustfmt")
        .args(["--edition", "2024"])
        .current_dir(repository)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .context("starting rustfmt, a component of the toolchain")?;
    let mut input = rustfmt.stdin.take().context("rustfmt has no input")?;
    input.write_all(code.as_bytes())?;
    drop(input);
    let output = rustfmt.wait_with_output()?;
    ensure!(output.status.success(), "rustfmt failed on:\n{code}");
    Ok(output.stdout)
}

/// Converts `LeaderEpoch` to `leader_epoch`.
fn snake_case(name: &str) -> String {
    if name == "Match" {
        // A keyword. The kafka-protocol crate, which the tests compare with, has the same name.
        return "_match".to_owned();
    }
    let mut snake = String::new();
    for letter in name.chars() {
        if letter.is_uppercase() && !snake.is_empty() {
            snake.push('_');
        }
        snake.extend(letter.to_lowercase());
    }
    snake
}

/// Wraps text as a doc comment of at most 100 columns.
fn doc_comment(text: &str) -> String {
    const COLUMNS: usize = 90;
    let mut lines = vec![String::new()];
    for word in text.split_whitespace() {
        let line = lines.last_mut().expect("there is always a first line");
        if line.len() + word.len() < COLUMNS {
            line.push(' ');
            line.push_str(word);
        } else {
            lines.push(format!(" {word}"));
        }
    }
    lines.retain(|line| !line.is_empty());
    lines.iter().map(|line| format!("///{line}\n")).collect()
}
