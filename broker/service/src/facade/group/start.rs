//! Determines where a member starts reading its assigned partitions.

use headwater_boxed::boxed;
use headwater_core::group::{Caller, CommitCondition, CommittedOffset, Progress, Request};
use headwater_core::ids::TopicId;
use headwater_core::names::GroupKey;
use headwater_core::reason::Reason;
use headwater_core::transaction::TransactionError;
use headwater_log::PartitionKey;
use headwater_record::Offset;
use tokio::time::{Instant, sleep};

use crate::facade::{Broker, Route};
use crate::peer::forward::ASSIGNMENT_POLL_INTERVAL;
use crate::runtime::auth::{Action, Principal};
use crate::runtime::error::BrokerError;
use crate::runtime::limits::{PENDING_OFFSETS_POLL, PENDING_OFFSETS_WAIT};
use crate::storage::partition::read::{Position, ResolvedPosition};

/// The start positions of a member's newly assigned partitions.
#[derive(Default)]
pub struct StartPositions {
    /// Partitions that this broker reads for the member, with their start offsets.
    pub proxied: Vec<(Route, Result<Offset, FailedLookup>)>,
    /// Partitions that the member reads directly from their leaders.
    pub remote: Vec<RemoteRead>,
    /// Partitions that neither this broker nor the member can read until their leader is back.
    pub offline: Vec<PartitionKey>,
}

/// A partition's start position that could not be resolved to an offset in the log.
pub struct FailedLookup {
    /// The committed offset, or else the position that was to be resolved.
    pub position: Position,
    pub error: BrokerError,
}

/// An assigned partition that another broker leads.
pub struct RemoteRead {
    pub key: PartitionKey,
    pub topic: String,
    /// The leader's client address; empty if there is no leader or the address is unknown.
    pub leader_address: String,
    /// The position to resume at: an offset, or a position that only the leader can resolve.
    pub position: Position,
}

impl Broker {
    /// Returns the group's positions in the partitions assigned to a member. Partitions of deleted
    /// topics are omitted.
    ///
    /// A partition without a committed offset starts at `start`, and the resolved offset is
    /// committed immediately. Without that commit, a member that takes over the partition would
    /// resolve `start` again, possibly to a later offset, and skip the records in between.
    #[boxed]
    pub async fn start_positions(
        &self,
        principal: &Principal,
        group: &GroupKey,
        member: &Caller,
        mut partitions: Vec<PartitionKey>,
        start: Position,
    ) -> Result<StartPositions, BrokerError> {
        // A subscription by pattern can match topics that the member may not read, so drop those.
        // Check only the `read` permission: a rule may deny `describe` on a topic that the member
        // may still read.
        partitions.retain(|key| self.reauthorize(principal, Action::Read, *key).is_ok());
        let progress = self.stable_offsets(principal, group, partitions).await?;
        let mut positions = StartPositions::default();
        let mut initial_offsets = Vec::new();
        // A member in another rack follows the nearest replica by itself, even if this broker leads.
        // This choice lasts until the next assignment, so it ignores which replicas are in sync now.
        let reads_by_itself = principal.is_direct()
            && self.is_in_other_rack(principal)
            && self.image().brokers().count() > 1;
        for (key, progress) in progress {
            let progress = progress.without_sentinel();
            let resume_at = match &progress {
                Progress::Committed(committed) => Position::Offset(committed.offset.to_i64()),
                Progress::NewPartition => Position::Earliest,
                Progress::NoOffset | Progress::Pending => start,
            };
            let route = self
                .route_by_key(principal, key)
                .filter(|_| !reads_by_itself);
            let Some(partition) = route else {
                self.add_unreachable(&mut positions, principal, key, resume_at);
                continue;
            };
            let position = match progress {
                Progress::NoOffset | Progress::Pending => start,
                Progress::Committed(_) | Progress::NewPartition => Position::Earliest,
            };
            let resolved = self.resolve_at(&partition, position).await;
            if matches!(&resolved, Err(error) if self.is_failover(error)) {
                self.add_unreachable(&mut positions, principal, key, resume_at);
                continue;
            }
            let offset = match progress {
                Progress::Committed(committed) => {
                    resolved.map(|ResolvedPosition { bounds, .. }| {
                        // The committed offset may be outside the log, because retention has
                        // deleted its records or they have not been restored yet.
                        let readable = bounds.log_start..=bounds.high_watermark;
                        committed.offset.clamp(*readable.start(), *readable.end())
                    })
                }
                Progress::NewPartition => resolved.map(|resolved| resolved.offset),
                Progress::NoOffset | Progress::Pending => {
                    let offset = resolved.map(|resolved| resolved.offset);
                    if let Ok(offset) = &offset {
                        initial_offsets.push((key, *offset));
                    }
                    offset
                }
            };
            let offset = offset.map_err(|error| FailedLookup {
                position: resume_at,
                error,
            });
            positions.proxied.push((partition, offset));
        }
        if !initial_offsets.is_empty() {
            let commit = |(key, offset)| (key, CommittedOffset::at(offset));
            let commit = Request::Commit {
                caller: Some(member.clone()),
                offsets: initial_offsets.into_iter().map(commit).collect(),
                condition: CommitCondition::Always,
            };
            // The commit is rejected for a partition that has since been revoked; the next
            // assignment is then already pending.
            self.group_request(principal, group, commit).await?;
        }
        Ok(positions)
    }

    /// Waits briefly for the transactions of the partitions' previous owners to end. After the error,
    /// the member reconnects.
    async fn stable_offsets(
        &self,
        principal: &Principal,
        group: &GroupKey,
        partitions: Vec<PartitionKey>,
    ) -> Result<Vec<(PartitionKey, Progress)>, BrokerError> {
        let deadline = Instant::now() + PENDING_OFFSETS_WAIT;
        loop {
            let offsets = self
                .unfiltered_offsets(principal, group, Some(partitions.clone()), true)
                .await?;
            if offsets
                .iter()
                .all(|(_, progress)| *progress != Progress::Pending)
            {
                return Ok(offsets);
            }
            if Instant::now() >= deadline {
                return Err(TransactionError::StillEnding.into());
            }
            sleep(PENDING_OFFSETS_POLL).await;
        }
    }

    /// Whether another broker may serve the partition after this error.
    pub fn is_failover(&self, error: &BrokerError) -> bool {
        matches!(error.reason(), Reason::NotLeader | Reason::PartitionOffline)
            && self.image().brokers().count() > 1
    }

    /// Adds a partition that this broker cannot read now. The partition counts as offline, unless
    /// the member can read it without this broker by connecting to its leader directly.
    fn add_unreachable(
        &self,
        positions: &mut StartPositions,
        principal: &Principal,
        key: PartitionKey,
        resume_at: Position,
    ) {
        let remote = self.remote_read(key, resume_at);
        if remote.is_none() || !principal.is_direct() {
            positions.offline.push(key);
        }
        positions.remote.extend(remote);
    }

    /// Waits until the leader of one of the partitions responds to this broker.
    #[boxed]
    pub async fn wait_until_readable(&self, principal: &Principal, partitions: &[PartitionKey]) {
        loop {
            sleep(ASSIGNMENT_POLL_INTERVAL).await;
            let routes = partitions
                .iter()
                .filter_map(|key| self.route_by_key(principal, *key));
            let queries = routes.map(|route| Ok((route, Position::Latest))).collect();
            if self.resolve(queries).await.iter().any(Result::is_ok) {
                return;
            }
        }
    }

    /// Describes an existing partition that the member must read from another broker. Returns
    /// `None` in a single-broker cluster, where no other broker can lead it.
    fn remote_read(&self, key: PartitionKey, position: Position) -> Option<RemoteRead> {
        let image = self.image();
        let topic = image.topic_by_id(TopicId(key.topic))?;
        let leader = topic.partitions.get(key.index as usize)?.leader;
        if image.brokers().count() < 2 {
            return None;
        }
        Some(RemoteRead {
            key,
            topic: topic.name.to_string(),
            leader_address: leader.map_or_else(String::new, |leader| self.client_address(leader)),
            position,
        })
    }

    /// Returns the route to a partition, if the principal may read it.
    pub fn route_by_key(&self, principal: &Principal, key: PartitionKey) -> Option<Route> {
        let image = self.image();
        let topic = image.topic_by_id(TopicId(key.topic))?;
        let index = i32::try_from(key.index).ok()?;
        let partition = self.authorized_route(principal, Action::Read, topic.name.as_str(), index);
        partition.ok().filter(|partition| partition.key() == key)
    }
}
