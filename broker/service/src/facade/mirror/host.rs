//! Gives the mirrors' tasks this broker's clock, metadata, replicas and groups.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::{self, BoxFuture};
use headwater_boxed::boxed;
use headwater_core::group::{CommitMirrored, GroupSummary, MirroredOffset, Request, Response};
use headwater_core::ids::{BrokerId, Revision, TopicId};
use headwater_core::metadata::{
    Applied, ChangeMirror, Command, Image, Mirror, MirrorChange, Rejected,
};
use headwater_core::names::GroupKey;
use headwater_core::reason::Reason;
use headwater_core::replica::{Append, Rejection};
use headwater_kafka_client::KafkaSource;
use headwater_log::{Now, PartitionKey};
use headwater_mirror::source::{Memory, Source};
use headwater_mirror::{BrokerReport, Host, LeaderState, LocalRead, MirrorError, Timers, group_id};
use headwater_record::{Batch, Offset};
use tokio::sync::oneshot;
use uuid::Uuid;

use super::unconfigured::Unconfigured;
use crate::facade::{Broker, FetchEntry, FetchRequest, Payload, ReadFormat, blocking_with_permit};
use crate::peer::mirror_reports::LocalMirrors;
use crate::runtime::auth::Principal;
use crate::runtime::error::BrokerError;
use crate::runtime::findings::Finding;
use crate::runtime::limits::MIRROR_LOCAL_TIMEOUT;
use crate::runtime::net::CloseHandle;
use crate::storage::partition::read::{Isolation, Position};
use crate::storage::partition::reply::{ReplyRoute, ReplyTo};

/// The broker as its mirrors see it. It acts with the broker's own permissions, so it must not be
/// exposed outside the facade.
pub(super) struct MirrorHost<'a>(pub(super) &'a Broker);

impl Broker {
    /// Runs this broker's part of all mirrors, forever.
    pub fn run_mirrors(self: Arc<Broker>) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            self.shared.mirrors.run(&MirrorHost(&self)).await;
        })
    }

    pub(in crate::facade) fn mirror_findings(&self) -> Vec<Finding> {
        self.shared.mirrors.findings(&MirrorHost(self))
    }

    pub(in crate::facade) fn refresh_mirror_metrics(&self) {
        let samples = self.shared.mirrors.metrics(&MirrorHost(self));
        self.metrics.mirrors.update(&samples, self.now().wall_ms);
    }
}

impl LocalMirrors for Broker {
    fn mirror_report(&self, mirror: &str, topics: &[TopicId]) -> BrokerReport {
        self.shared
            .mirrors
            .report(&MirrorHost(self), mirror, topics)
    }
}

#[boxed]
impl Host for MirrorHost<'_> {
    fn now(&self) -> Now {
        self.0.now()
    }

    async fn sleep(&self, duration_ms: u64) {
        tokio::time::sleep(Duration::from_millis(duration_ms)).await;
    }

    fn timers(&self) -> Timers {
        self.0.settings.mirror_timers
    }

    async fn run_blocking(&self, work: Box<dyn FnOnce() + Send>) {
        blocking_with_permit(self.0.shared.decode_permits.0.clone(), work).await;
    }

    fn broker_id(&self) -> BrokerId {
        self.0.id()
    }

    fn cluster_id(&self) -> String {
        self.0.kafka_cluster_id()
    }

    fn default_namespace(&self) -> &str {
        self.0.default_namespace()
    }

    fn is_quorum_leader(&self) -> bool {
        self.0.metadata.leadership().is_quorum_leader
    }

    fn image(&self) -> Arc<Image> {
        self.0.image()
    }

    fn has_tier(&self) -> bool {
        self.0.tier.is_some()
    }

    fn new_topic_id(&self) -> TopicId {
        TopicId(Uuid::new_v4())
    }

    async fn propose(&self, command: Command) -> Result<(), MirrorError> {
        let mut audited = Vec::new();
        match &command {
            Command::ChangeMirror(ChangeMirror { name, change, .. }) => {
                self.check_new_partitions(change)?;
                if let MirrorChange::CopySchemas { changes, .. } = &**change
                    && !changes.is_empty()
                {
                    audited.push(format!(
                        "CopySchemas {} changes (by mirror {name})",
                        changes.len()
                    ));
                }
            }
            Command::ChangeSecurity(command) => {
                let owner = command.owner.as_str();
                audited.extend(
                    command
                        .replace
                        .then(|| format!("replace all entries of {owner}")),
                );
                audited.extend(
                    command
                        .changes
                        .iter()
                        .map(|it| format!("{it} (by {owner})")),
                );
            }
            Command::AlterGroupSettings(alter) => {
                audited.push(format!("AlterGroupSettings {}", alter.group));
            }
            _ => {}
        }
        let proposed = self.0.metadata.propose(command);
        if with_timeout("the metadata quorum", proposed).await?? != Applied::NoChange {
            for change in audited {
                self.0.audit_change(&Principal::local(), &change);
            }
        }
        // Wait until this broker has applied the change to its replicas, for two reasons. The next
        // check of the partition limit counts only open replicas, so new ones must be open by then.
        // And a promoted topic should be writable at once.
        with_timeout("this broker's storage", self.0.metadata.wait_reconciled()).await
    }

    fn connect(&self, mirror: &Mirror) -> Arc<dyn Source> {
        let Some(directory) = &self.0.settings.mirror_sources_dir else {
            return Arc::new(Unconfigured(self.0.id()));
        };
        let file = directory.join(format!("{}.properties", mirror.config.source));
        let budget = self.0.memory.mirrors.clone();
        let reserve = move |bytes| {
            let budget = budget.clone();
            async move { Arc::new(budget.take(bytes).await) as Memory }.boxed()
        };
        let source = KafkaSource::new(file, mirror.source_cluster.clone(), Arc::new(reserve));
        let credentials = self.0.shared.source_credentials.of(&mirror.config.source);
        Arc::new(source.with_credentials(credentials))
    }

    fn leader_state(&self, key: PartitionKey) -> Option<LeaderState> {
        LeaderState::of(&*self.0.registry.get(key)?.published()?)
    }

    fn append(
        &self,
        key: PartitionKey,
        batches: Vec<Batch>,
        memory: Memory,
    ) -> BoxFuture<'static, Result<(), Rejection>> {
        let Some(handle) = self.0.registry.get(key) else {
            return future::err(Rejection::NotLeader).boxed();
        };
        if let Some(max) = self.0.exceeded_storage_quota(key) {
            return future::err(Rejection::StorageQuotaExceeded { max }).boxed();
        }
        let overhead = self.0.memory.mirrors.charge_appends(batches.len());
        let mut outcomes = Vec::with_capacity(batches.len());
        for batch in batches {
            let (sender, outcome) = oneshot::channel();
            self.0.storage.charge(batch.bytes().len());
            handle.append(
                Append::mirrored(batch),
                ReplyTo::new(ReplyRoute::Call(sender), None),
            );
            outcomes.push(outcome);
        }
        // The memory of the source's fetch response must be released when the appends complete. The
        // mirror's fetcher does not poll the returned future while it waits for memory itself. So a
        // separate task awaits the appends and releases the memory.
        let completion = tokio::spawn(async move {
            let mut result = Ok(());
            for outcome in outcomes {
                let outcome = outcome.await.unwrap_or(Err(Rejection::OutcomeUnknown));
                result = result.and(outcome.map(drop));
            }
            drop((memory, overhead));
            result
        });
        Box::pin(async move {
            match tokio::time::timeout(MIRROR_LOCAL_TIMEOUT, completion).await {
                Ok(Ok(result)) => result,
                Ok(Err(_)) | Err(_) => Err(Rejection::OutcomeUnknown),
            }
        })
    }

    fn move_start(&self, key: PartitionKey, start: Offset) {
        if let Some(handle) = self.0.registry.get(key) {
            handle.retain(start);
        }
    }

    async fn read(
        &self,
        key: PartitionKey,
        from: Offset,
        bytes_max: usize,
    ) -> Result<LocalRead, MirrorError> {
        let image = self.0.image();
        let id = TopicId(key.topic);
        let topic = image
            .topic_by_id(id)
            .ok_or(Rejected::TopicNotFound { id })?;
        let route = self.0.route(topic, key.index as i32, false)?;
        let request = FetchRequest {
            entries: vec![Ok(FetchEntry {
                partition: route.with_isolation(Isolation::Committed),
                position: Position::Offset(from.to_i64()),
                leader_epoch: None,
                bytes_max,
            })],
            bytes_min: 1,
            bytes_max,
            wait: Duration::ZERO,
            format: ReadFormat::Stored,
            reader: CloseHandle::default(),
            upcoming: Vec::new(),
        };
        let fetch = self.0.fetch(self.0.memory.mirrors.tenant(), request);
        let (mut fetched, memory) = with_timeout("the partition's leader", fetch).await?;
        let fetched = fetched.pop().expect("each entry has a result");
        let Payload::Batches(batches) = fetched.result? else {
            return Err(MirrorError::Local(
                "the partition's leader has sent decoded records".to_owned(),
            ));
        };
        Ok(LocalRead {
            batches,
            next: fetched.next_offset,
            memory: Arc::new(memory),
        })
    }

    async fn reports(&self, mirror: &str, topics: &[TopicId]) -> Vec<BrokerReport> {
        let mut reports = self.0.remote_brokers().mirror_reports(mirror, topics).await;
        reports.push(self.0.mirror_report(mirror, topics));
        reports
    }

    async fn local_groups(&self) -> Result<Vec<GroupSummary>, MirrorError> {
        let principal = Principal::local();
        let groups = self.0.list_groups(&principal, None, None, usize::MAX);
        Ok(with_timeout("a group coordinator", groups).await??)
    }

    async fn call_group(
        &self,
        group: &GroupKey,
        request: Request,
    ) -> Result<Response, MirrorError> {
        let principal = Principal::local();
        let response = self.0.group_request(&principal, group, request);
        Ok(with_timeout("the group's coordinator", response).await??)
    }

    async fn commit_offsets(
        &self,
        group: &str,
        serial: Revision,
        offsets: &[MirroredOffset],
    ) -> Result<Vec<bool>, MirrorError> {
        let (namespace, name) = group_id::split(group);
        // Kafka allows longer group ids than we do. Report such a group as not committed: an error
        // would block the checkpoints of all other groups for good.
        let Ok(group) = self.0.kafka_group_key(namespace, name) else {
            return Ok(vec![false; offsets.len()]);
        };
        let offsets = offsets.to_vec();
        let request = Request::CommitMirrored(CommitMirrored { serial, offsets });
        let response = self.call_group(&group, request).await?;
        Ok(CommitMirrored::accepted(response).map_err(BrokerError::from)?)
    }

    async fn call_queue(
        &self,
        key: &GroupKey,
        request: Request,
    ) -> Result<Option<Response>, MirrorError> {
        let principal = Principal::local();
        let response = self.0.group_request(&principal, key, request);
        match with_timeout("the queue's coordinator", response).await? {
            Err(error) if error.reason() == Reason::GroupNotFound => Ok(None),
            response => Ok(Some(response?)),
        }
    }

    async fn queue_keys(&self) -> Result<Vec<GroupKey>, MirrorError> {
        with_timeout("a queue's coordinator", self.0.all_queue_keys())
            .await?
            .map_err(Into::into)
    }
}

impl MirrorHost<'_> {
    /// Applies the broker's limits on new partitions to a mirror, as they apply to a client. The
    /// metadata does not enforce these limits.
    fn check_new_partitions(&self, change: &MirrorChange) -> Result<(), BrokerError> {
        let image = self.0.image();
        let (name, added) = match change {
            MirrorChange::CreateTopic { topic, .. } => (&topic.name, topic.partition_count),
            // The command checks the quota itself, once the replaced topic no longer counts.
            MirrorChange::ReplaceTopic(replace) => {
                let added = replace.replacement.shared_ends.len();
                return self.0.check_partition_limit(added);
            }
            MirrorChange::UpdateTopic(update) => {
                match image.topic_by_id(update.id).zip(update.partition_count) {
                    Some((topic, count)) if count as usize > topic.partitions.len() => {
                        (&topic.name, count - topic.partitions.len() as u32)
                    }
                    _ => return Ok(()),
                }
            }
            _ => return Ok(()),
        };
        self.0.check_partition_limit(added as usize)?;
        Ok(image.check_partition_quota(name, added, self.0.default_namespace())?)
    }
}

async fn with_timeout<T>(callee: &str, call: impl Future<Output = T>) -> Result<T, MirrorError> {
    let seconds = MIRROR_LOCAL_TIMEOUT.as_secs();
    tokio::time::timeout(MIRROR_LOCAL_TIMEOUT, call)
        .await
        .map_err(|_| MirrorError::Local(format!("{callee} has not responded within {seconds} s")))
}
