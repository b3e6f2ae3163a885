//! The task that mediates between a member's client and the group's coordinator.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use futures::FutureExt as _;
use headwater_broker_service::facade::Broker;
use headwater_broker_service::group::AssignmentWatch;
use headwater_broker_service::runtime::auth::{Action, Principal, Resource};
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::storage::partition::read::Position;
use headwater_core::group::{Assignment, Caller, GroupEpoch, Join, Rejection, Request, Response};
use headwater_core::ids::{PartitionIdx, TopicId};
use headwater_core::names::GroupKey;
use headwater_core::reason::Reason;
use headwater_log::PartitionKey;
use headwater_proto::framing::Receiving;
use headwater_proto::v1;
use headwater_proto::v1::consume_request::Message as ClientMessage;
use headwater_proto::v1::consume_response::Message;
use headwater_record::Offset;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until};

use super::super::{convert, offsets, status};
use super::event::MemberEvent;
use super::pause::PausedPartitions;
use super::session::{Session, SessionState};

/// A group member that is connected to this broker.
pub(super) struct Member {
    broker: Arc<Broker>,
    principal: Principal,
    group: GroupKey,
    start: Position,
    /// The member's identity at the coordinator, with the epoch of the latest assignment that the
    /// client has confirmed.
    caller: Caller,
    session: Session,
    assignment_watch: AssignmentWatch,
    /// Epoch of the latest assignment sent to the client.
    sent_epoch: GroupEpoch,
    assigned: BTreeSet<PartitionKey>,
    /// The assigned partitions that the member was allowed to read. A pattern can match others.
    authorized: BTreeSet<PartitionKey>,
    events: mpsc::Sender<MemberEvent>,
}

/// A member's initial state after joining.
pub(super) struct InitialAssignment {
    assignment: Assignment,
    /// For a member that rejoins, the offsets at which it resumes the partitions that are still
    /// assigned to it.
    positions: HashMap<PartitionKey, Offset>,
}

impl Member {
    pub(super) async fn join(
        broker: Arc<Broker>,
        principal: Principal,
        group: GroupKey,
        join: Join,
        start: Position,
        mut positions: HashMap<PartitionKey, Offset>,
        events: mpsc::Sender<MemberEvent>,
    ) -> Result<(Member, InitialAssignment), BrokerError> {
        // Register before joining, so that no notification is missed.
        let assignment_watch = broker.watch_assignments(group.clone(), join.member.clone());
        let (member, instance, epoch) = (join.member.clone(), join.instance.clone(), join.epoch);
        let session_timeout_ms = join.session_timeout_ms;
        let joined = broker
            .group_request(&principal, &group, Request::Join(Box::new(join)))
            .await?;
        let Response::Joined {
            join_epoch: joined,
            assignment,
            retained,
        } = joined
        else {
            unreachable!("a join always returns an assignment");
        };
        positions.retain(|partition, _| retained.contains(partition));
        let member = Member {
            caller: Caller {
                member,
                instance,
                join_epoch: joined,
                epoch,
            },
            broker,
            principal,
            group,
            start,
            session: Session::new(session_timeout_ms, Instant::now()),
            assignment_watch,
            sent_epoch: GroupEpoch::default(),
            assigned: BTreeSet::new(),
            authorized: BTreeSet::new(),
            events,
        };
        let first = InitialAssignment {
            assignment,
            positions,
        };
        Ok((member, first))
    }

    /// Processes the client's messages until it leaves or its stream ends.
    pub(super) async fn run(
        mut self,
        initial: InitialAssignment,
        requests: Receiving<v1::ConsumeRequest>,
    ) {
        if let Err(error) = self.serve(initial, requests).await {
            self.emit(MemberEvent::Failed(error)).await;
        }
    }

    async fn serve(
        &mut self,
        initial: InitialAssignment,
        mut requests: Receiving<v1::ConsumeRequest>,
    ) -> Result<(), BrokerError> {
        let mut security = self.broker.watch_security();
        security.mark_changed();
        self.apply_assignment(initial.assignment, &initial.positions)
            .await?;
        loop {
            self.session.set_polling(self.has_remote_coordinator());
            let request = tokio::select! {
                request = requests.message() => request,
                () = self.assignment_watch.changed() => {
                    self.heartbeat().await?;
                    continue;
                }
                () = sleep_until(self.session.deadline()) => match self.session.check(Instant::now()) {
                    SessionState::Idle if !self.has_remote_coordinator() => continue,
                    SessionState::Idle | SessionState::Active => {
                        self.heartbeat().await?;
                        continue;
                    }
                    // Check once more before expiring: a message may have arrived while this task
                    // waited for the coordinator.
                    SessionState::Expired => match requests.message().now_or_never() {
                        Some(request) => request,
                        None => return Err(self.expire().await),
                    },
                },
                Ok(()) = security.changed() => {
                    self.reauthorize()?;
                    self.start_granted_partitions().await?;
                    continue;
                }
                () = self.events.closed() => return Ok(()),
            };
            // A broken stream does not make the member leave the group.
            let Ok(Some(request)) = request else {
                return Ok(self.broker.check_session(&self.principal)?);
            };
            self.session.on_message(Instant::now());
            match request.message {
                Some(ClientMessage::Heartbeat(heartbeat)) => {
                    self.confirm_assignment(heartbeat.epoch)?;
                    self.heartbeat().await?;
                }
                Some(ClientMessage::Credit(credit)) => {
                    self.emit(MemberEvent::Credit(credit.bytes)).await
                }
                Some(ClientMessage::Commit(commit)) => self.commit(commit).await?,
                Some(ClientMessage::Seek(seek)) => self.seek(seek).await,
                Some(ClientMessage::Pause(pause)) => {
                    let paused = PausedPartitions::parse(&self.broker, pause)?;
                    self.emit(MemberEvent::Pause(paused)).await;
                }
                Some(ClientMessage::Leave(_)) => {
                    self.call_coordinator(Request::Leave(self.caller.clone()))
                        .await?;
                    return Ok(());
                }
                Some(ClientMessage::Open(_)) => {
                    let message = "it is only allowed as the first message of a stream";
                    return Err(BrokerError::invalid("open", message));
                }
                None => {
                    let message = "it is empty, or of a kind that this broker does not know";
                    return Err(BrokerError::invalid("message", message));
                }
            }
        }
    }

    /// Frees the partitions of a silent client, and returns the error that ends its stream.
    async fn expire(&self) -> BrokerError {
        match self
            .call_coordinator(Request::Leave(self.caller.clone()))
            .await
        {
            Err(error) if error.reason() == Reason::MemberReplaced => error,
            // Report the member as removed even if the `Leave` request has failed. The coordinator
            // then removes the member when its session times out.
            _ => BrokerError::from(Rejection::UnknownMember {
                group: self.group.clone(),
                member: self.caller.member.clone(),
            }),
        }
    }

    /// Fails if a rule no longer allows the group or a partition, which another member can then take.
    fn reauthorize(&self) -> Result<(), BrokerError> {
        let (broker, principal) = (&self.broker, &self.principal);
        broker.check_session(principal)?;
        broker.authorize(principal, Action::Read, Resource::Group(&self.group))?;
        let mut partitions = self.authorized.iter();
        partitions.try_for_each(|key| broker.reauthorize(principal, Action::Read, *key))
    }

    /// Repeats the assignment if a new rule allows partitions that it has omitted.
    async fn start_granted_partitions(&mut self) -> Result<(), BrokerError> {
        let is_readable = |key: &PartitionKey| {
            self.broker
                .reauthorize(&self.principal, Action::Read, *key)
                .is_ok()
        };
        if !self.assigned.difference(&self.authorized).any(is_readable) {
            return Ok(());
        }
        let assignment = Assignment {
            epoch: self.sent_epoch,
            partitions: self.assigned.iter().copied().collect(),
        };
        self.apply_assignment(assignment, &HashMap::new()).await
    }

    /// Whether another broker coordinates the group. If so, this broker is not notified of new
    /// assignments.
    fn has_remote_coordinator(&self) -> bool {
        let coordinator = self.broker.coordinator_of(&self.group);
        coordinator.is_some_and(|coordinator| coordinator != self.broker.id())
    }

    async fn call_coordinator(&self, request: Request) -> Result<Response, BrokerError> {
        self.broker
            .group_request(&self.principal, &self.group, request)
            .await
    }

    /// Sends an event to the response stream. A closed channel is detected in `serve`.
    async fn emit(&self, event: MemberEvent) {
        drop(self.events.send(event).await);
    }

    /// Records that the client has applied the assignment of `epoch` and released the revoked
    /// partitions.
    fn confirm_assignment(&mut self, epoch: i64) -> Result<(), BrokerError> {
        let epoch = GroupEpoch(u64::try_from(epoch).unwrap_or_default());
        if epoch > self.sent_epoch {
            let message = format!(
                "{epoch} was never sent on this stream; the latest is {}",
                self.sent_epoch
            );
            return Err(BrokerError::invalid("heartbeat.epoch", message));
        }
        self.caller.epoch = self.caller.epoch.max(epoch);
        Ok(())
    }

    /// Sends a heartbeat, and applies the new assignment if there is one.
    async fn heartbeat(&mut self) -> Result<(), BrokerError> {
        self.session.on_heartbeat(Instant::now());
        let heartbeat = self
            .call_coordinator(Request::Heartbeat(self.caller.clone()))
            .await;
        let result = match heartbeat {
            Ok(Response::Heartbeat(Some(assignment))) if assignment.epoch > self.sent_epoch => {
                self.apply_assignment(assignment, &HashMap::new()).await
            }
            heartbeat => heartbeat.map(drop),
        };
        match result {
            // If the coordinator has moved to another broker, end the stream. If it is only
            // temporarily unavailable, ignore the error; the next heartbeat retries.
            Err(error @ BrokerError::NotCoordinator { .. }) => Err(error),
            Err(error) if error.reason() == Reason::NotCoordinator => Ok(()),
            result => result,
        }
    }

    async fn apply_assignment(
        &mut self,
        assignment: Assignment,
        positions: &HashMap<PartitionKey, Offset>,
    ) -> Result<(), BrokerError> {
        let Assignment { epoch, partitions } = assignment;
        let partitions: BTreeSet<_> = partitions.into_iter().collect();
        let added_partitions: Vec<_> = partitions.difference(&self.authorized).copied().collect();
        let (broker, principal) = (&self.broker, &self.principal);
        let member = Caller {
            epoch,
            ..self.caller.clone()
        };
        let mut start_positions = broker
            .start_positions(
                principal,
                &self.group,
                &member,
                added_partitions,
                self.start,
            )
            .await?;
        for (partition, offset) in &mut start_positions.proxied {
            match (offset, positions.get(&partition.key())) {
                (Ok(offset), Some(position)) => *offset = *position,
                (Err(failed), Some(position)) => {
                    failed.position = Position::Offset(position.to_i64())
                }
                (_, None) => {}
            }
        }
        for partition in &mut start_positions.remote {
            if let Some(position) = positions.get(&partition.key) {
                partition.position = Position::Offset(position.to_i64());
            }
        }
        self.sent_epoch = epoch;
        self.assigned.clone_from(&partitions);
        self.authorized.retain(|key| partitions.contains(key));
        let proxied = start_positions.proxied.iter().map(|(it, _)| it.key());
        let remote = start_positions.remote.iter().map(|it| it.key);
        self.authorized.extend(proxied.chain(remote));
        self.emit(MemberEvent::Assigned {
            epoch,
            partitions,
            start_positions,
        })
        .await;
        Ok(())
    }

    async fn commit(&mut self, commit: v1::ConsumeCommit) -> Result<(), BrokerError> {
        let caller = Some(self.caller.clone());
        let committed = offsets::commit(
            &self.broker,
            &self.principal,
            &self.group,
            caller,
            commit.offsets,
        );
        let committed = v1::ConsumeCommitted {
            request_seq: commit.request_seq,
            offsets: committed.await?,
        };
        self.emit(MemberEvent::Send(Message::Committed(committed)))
            .await;
        Ok(())
    }

    async fn seek(&mut self, seek: v1::ConsumeSeek) {
        match self.resolve_seek(&seek).await {
            Ok((partition, offset)) => self.emit(MemberEvent::Seek(partition, offset)).await,
            Err(error) => {
                let response = v1::ConsumeSought {
                    topic: seek.topic,
                    partition: seek.partition,
                    next_offset: 0,
                    error: Some(status::entry_error(&error)),
                };
                self.emit(MemberEvent::Send(Message::Sought(response)))
                    .await;
            }
        }
    }

    async fn resolve_seek(
        &self,
        seek: &v1::ConsumeSeek,
    ) -> Result<(PartitionKey, Offset), BrokerError> {
        let position = convert::position(seek.position)?;
        let (principal, topic) = (&self.principal, &seek.topic);
        let partition =
            self.broker
                .authorized_route(principal, Action::Read, topic, seek.partition)?;
        let key = partition.key();
        if !self.assigned.contains(&key) {
            let image = self.broker.image();
            let topic = image.topic_by_id(TopicId(key.topic));
            let rejection = topic.map(|topic| Rejection::NotAssigned {
                topic: topic.name.clone(),
                partition: PartitionIdx(key.index),
                member: self.caller.member.clone(),
            });
            return Err(rejection
                .unwrap_or(Rejection::UnknownPartition { partition: key })
                .into());
        }
        let resolved = self
            .broker
            .resolve(vec![Ok((partition, position))])
            .await
            .into_iter()
            .next()
            .expect("one result per query");
        Ok((key, resolved?.offset))
    }
}
