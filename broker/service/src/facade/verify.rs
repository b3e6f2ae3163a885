//! Verifies the objects in the tier. The tier is shared and its heads are in the metadata, so one broker checks every
//! partition, whichever broker leads it.

use std::sync::Arc;

use headwater_boxed::boxed;
use headwater_core::ids::PartitionIdx;
use headwater_core::metadata::Topic;
use headwater_log::PartitionKey;
use headwater_tier::{Entry, Head, ObjectProblem, ProblemKind, VerifyDepth};
use tokio::sync::mpsc;

use super::Broker;
use crate::runtime::auth::{Action, Principal, Resource};
use crate::runtime::error::BrokerError;
use crate::runtime::findings::Finding;
use crate::tier::BrokerTier;

/// An event emitted during a verification.
pub enum VerifyEvent {
    /// Total objects and bytes to check. Sent once, when they have been counted; not sent if the
    /// verification finishes before the count.
    Total(u64, u64),
    /// Objects and bytes checked so far.
    Progress(u64, u64),
    /// An object failed the check.
    Problem {
        /// `namespace/name`.
        topic: String,
        partition: u32,
        problem: ObjectProblem,
        /// Whether this broker leads the partition and its disk still has these records.
        held_locally: bool,
    },
}

/// The summary of a verification.
#[derive(Default)]
pub struct VerifySummary {
    /// Partitions with objects in the tier that were checked.
    pub checked_count: u64,
    /// Partitions that were skipped because this broker's metadata was stale.
    pub skipped_count: u64,
    /// Partitions whose checksums all match, formatted as finding subjects.
    pub intact_partitions: Vec<String>,
}

struct Target {
    topic: Arc<str>,
    key: PartitionKey,
}

/// The event receiver was dropped.
struct Cancelled;

struct Verifier<'a> {
    broker: &'a Broker,
    tier: &'a BrokerTier,
    depth: VerifyDepth,
    events: &'a mpsc::Sender<VerifyEvent>,
    checked_objects: u64,
    checked_bytes: u64,
    summary: VerifySummary,
}

impl Broker {
    /// Checks the objects of `topics`, or of all topics if it is empty. Stops early if the receiver
    /// of `events` is dropped.
    #[boxed]
    pub async fn verify_tier(
        &self,
        principal: &Principal,
        topics: &[String],
        depth: VerifyDepth,
        events: mpsc::Sender<VerifyEvent>,
    ) -> Result<VerifySummary, BrokerError> {
        let tier = self.tier()?;
        let image = self.image();
        let topics = self.tier_topics(&image, principal, topics)?;
        for topic in &topics {
            self.authorize(principal, Action::Alter, Resource::Topic(&topic.name))?;
        }
        let targets: Vec<Target> = topics.into_iter().flat_map(targets).collect();
        // Count the objects concurrently with the verification, so that counting does not delay the
        // report of the first problem.
        let counting = async {
            let (objects, bytes) = self.count_objects(tier, &targets).await;
            drop(events.send(VerifyEvent::Total(objects, bytes)).await);
            std::future::pending().await
        };
        let verifier = Verifier {
            broker: self,
            tier,
            depth,
            events: &events,
            checked_objects: 0,
            checked_bytes: 0,
            summary: VerifySummary::default(),
        };
        tokio::select! {
            summary = verifier.run(&targets) => Ok(summary),
            never = counting => never,
        }
    }

    fn current_head(&self, key: PartitionKey) -> Option<Head> {
        self.image().partition(key)?.tier
    }

    /// Counts objects and bytes. A partition with an unreadable manifest counts as empty; the
    /// verification reports it.
    async fn count_objects(&self, tier: &BrokerTier, targets: &[Target]) -> (u64, u64) {
        let (mut objects, mut bytes) = (0, 0);
        for target in targets {
            let Some(head) = self.current_head(target.key) else {
                continue;
            };
            let Ok(manifest) = tier.tier.manifest(target.key, head.number).await else {
                continue;
            };
            let entries = tier.tier.entries(&manifest).await;
            for entry in entries.into_iter().flatten() {
                objects += 1;
                bytes += entry.object_bytes();
            }
        }
        (objects, bytes)
    }
}

fn targets(topic: &Topic) -> impl Iterator<Item = Target> + use<> {
    let (name, id): (Arc<str>, _) = (topic.name.as_str().into(), topic.id);
    (0..topic.partitions.len() as u32).map(move |index| Target {
        topic: name.clone(),
        key: id.partition(PartitionIdx(index)),
    })
}

impl Verifier<'_> {
    async fn run(mut self, targets: &[Target]) -> VerifySummary {
        for target in targets {
            if self.verify_partition(target).await.is_err() {
                break;
            }
        }
        self.summary
    }

    async fn verify_partition(&mut self, target: &Target) -> Result<(), Cancelled> {
        // A stale head lacks new objects, and may reference objects that were legitimately deleted.
        if self.is_stale() {
            self.summary.skipped_count += 1;
            return Ok(());
        }
        let Some(head) = self.broker.current_head(target.key) else {
            return Ok(());
        };
        let tier = &self.tier.tier;
        let (entries, mut is_intact) = match tier.entries_to_verify(target.key, head).await {
            Ok(entries) => (entries, true),
            Err(problem) => {
                self.report(target, problem).await?;
                (Vec::new(), false)
            }
        };
        for entry in &entries {
            if let Some(problem) = tier.verify_entry(target.key, entry, self.depth).await {
                if self.is_stale() {
                    self.summary.skipped_count += 1;
                    return Ok(());
                }
                if self.is_referenced(target, entry).await {
                    is_intact = false;
                    self.report(target, problem).await?;
                }
            }
            self.checked_objects += 1;
            self.checked_bytes += entry.object_bytes();
            self.send(VerifyEvent::Progress(
                self.checked_objects,
                self.checked_bytes,
            ))
            .await?;
        }
        self.summary.checked_count += 1;
        if is_intact && self.depth == VerifyDepth::Checksum {
            let subject = format!("{}/{}", target.topic, target.key.index);
            self.summary.intact_partitions.push(subject);
        }
        Ok(())
    }

    /// Whether the current head still needs an entry's object. Retention or compaction may have
    /// removed it since the manifest was read.
    async fn is_referenced(&self, target: &Target, entry: &Entry) -> bool {
        let head = self.broker.current_head(target.key);
        let Some(head) = head.filter(|head| head.start < entry.end) else {
            return false;
        };
        let tier = &self.tier.tier;
        let entries = async {
            tier.entries(&*tier.manifest(target.key, head.number).await?)
                .await
        };
        entries.await.map_or(true, |entries| {
            entries.iter().any(|it| it.upload_id == entry.upload_id)
        })
    }

    fn is_stale(&self) -> bool {
        let now_ms = self.broker.clock.now().monotonic_ms;
        self.broker.session.is_expired(now_ms)
    }

    async fn report(&self, target: &Target, problem: ObjectProblem) -> Result<(), Cancelled> {
        let (broker, partition) = (self.broker, target.key.index);
        if problem.kind != ProblemKind::Unreadable {
            broker.metrics.tier_problems.inc();
            let ObjectProblem { range, object, .. } = &problem;
            let lost = Finding::lost_object(&target.topic, partition, range, object);
            broker.findings.add(lost);
        }
        let leader = broker
            .image()
            .partition(target.key)
            .and_then(|it| it.leader);
        let replica = broker
            .registry
            .get(target.key)
            .filter(|_| leader == Some(broker.identity.broker_id));
        let local_start = replica.and_then(|it| Some(it.published()?.view.local_start()));
        let event = VerifyEvent::Problem {
            topic: target.topic.to_string(),
            partition,
            held_locally: local_start.is_some_and(|start| start <= problem.range.start),
            problem,
        };
        self.send(event).await
    }

    async fn send(&self, event: VerifyEvent) -> Result<(), Cancelled> {
        self.events.send(event).await.map_err(|_| Cancelled)
    }
}
