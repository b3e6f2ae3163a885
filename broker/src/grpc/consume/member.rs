//! The task that mediates between a member's client and the group's coordinator.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use headwater_core::group::{
    Assignment, Caller, GroupEpoch, GroupKey, Join, Rejection, Request, Response,
};
use headwater_core::ids::{PartitionIdx, TopicId};
use headwater_core::reason::Reason;
use headwater_log::PartitionKey;
use headwater_proto::framing::Receiving;
use headwater_proto::v1;
use headwater_proto::v1::consume_request::Message as ClientMessage;
use headwater_proto::v1::consume_response::Message;
use headwater_record::Offset;
use tokio::sync::mpsc;
use tokio::time::sleep;

use super::super::{convert, offsets, status};
use super::news::News;
use crate::auth::{Action, Principal};
use crate::error::BrokerError;
use crate::facade::Broker;
use crate::group::Attendance;
use crate::partition::read::Position;
use crate::peer::forward::LOOK_INTERVAL;

/// A group member that is connected to this broker.
pub(super) struct Member {
    broker: Arc<Broker>,
    principal: Principal,
    group: GroupKey,
    start: Position,
    /// The member's identity at the coordinator, with the epoch of the latest assignment that the
    /// client has confirmed.
    caller: Caller,
    attendance: Attendance,
    /// Epoch of the latest assignment sent to the client.
    told: GroupEpoch,
    reads: BTreeSet<PartitionKey>,
    say: mpsc::Sender<News>,
}

/// A member's initial state after joining.
pub(super) struct First {
    assignment: Assignment,
    /// The offsets at which a returning member resumes the partitions it has kept.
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
        say: mpsc::Sender<News>,
    ) -> Result<(Member, First), BrokerError> {
        // Register before joining, so that no notification is missed.
        let attendance = broker.attend_group(group.clone(), join.member.clone());
        let (member, instance, epoch) = (join.member.clone(), join.instance.clone(), join.epoch);
        let joined = broker
            .ask_group(&principal, &group, Request::Join(Box::new(join)))
            .await?;
        let Response::Joined {
            join_epoch: joined,
            assignment,
            retained: kept,
        } = joined
        else {
            unreachable!("a join always returns an assignment");
        };
        positions.retain(|partition, _| kept.contains(partition));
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
            attendance,
            told: GroupEpoch::default(),
            reads: BTreeSet::new(),
            say,
        };
        let first = First {
            assignment,
            positions,
        };
        Ok((member, first))
    }

    /// Processes the client's messages until it leaves or its stream ends.
    pub(super) async fn run(mut self, first: First, requests: Receiving<v1::ConsumeRequest>) {
        if let Err(error) = self.serve(first, requests).await {
            self.say(News::Failed(error)).await;
        }
    }

    async fn serve(
        &mut self,
        first: First,
        mut requests: Receiving<v1::ConsumeRequest>,
    ) -> Result<(), BrokerError> {
        self.follow(first.assignment, &first.positions).await?;
        loop {
            let request = tokio::select! {
                request = requests.message() => request,
                () = self.attendance.news() => {
                    self.beat().await?;
                    continue;
                }
                () = sleep(LOOK_INTERVAL), if self.is_coordinated_elsewhere() => {
                    self.beat().await?;
                    continue;
                }
                () = self.say.closed() => return Ok(()),
            };
            // A broken stream does not make the member leave the group.
            let Ok(Some(request)) = request else {
                return Ok(());
            };
            match request.message {
                Some(ClientMessage::Heartbeat(heartbeat)) => {
                    self.confirm(heartbeat.epoch)?;
                    self.beat().await?;
                }
                Some(ClientMessage::Credit(credit)) => self.say(News::Credit(credit.bytes)).await,
                Some(ClientMessage::Commit(commit)) => self.commit(commit).await?,
                Some(ClientMessage::Seek(seek)) => self.seek(seek).await,
                Some(ClientMessage::Pause(pause)) => {
                    let (broker, principal) = (&self.broker, &self.principal);
                    let asked = &pause.partitions;
                    let paused = offsets::partitions(broker, principal, Action::Consume, asked)?;
                    self.say(News::Pause(paused.into_iter().collect())).await;
                }
                Some(ClientMessage::Leave(_)) => {
                    self.ask(Request::Leave(self.caller.clone())).await?;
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

    /// Whether another broker coordinates the group. If so, this broker is not notified of new
    /// assignments.
    fn is_coordinated_elsewhere(&self) -> bool {
        let coordinator = self.broker.coordinator_of(&self.group);
        coordinator.is_some_and(|coordinator| coordinator != self.broker.id())
    }

    async fn ask(&self, request: Request) -> Result<Response, BrokerError> {
        self.broker
            .ask_group(&self.principal, &self.group, request)
            .await
    }

    /// Sends an event to the response stream. A closed channel is detected in `serve`.
    async fn say(&self, news: News) {
        drop(self.say.send(news).await);
    }

    /// Records that the client has applied the assignment of `epoch` and released the revoked
    /// partitions.
    fn confirm(&mut self, epoch: i64) -> Result<(), BrokerError> {
        let epoch = GroupEpoch(u64::try_from(epoch).unwrap_or_default());
        if epoch > self.told {
            let message = format!(
                "{epoch} was never sent on this stream; the latest is {}",
                self.told
            );
            return Err(BrokerError::invalid("heartbeat.epoch", message));
        }
        self.caller.epoch = self.caller.epoch.max(epoch);
        Ok(())
    }

    /// Sends a heartbeat, and applies the new assignment if there is one.
    async fn beat(&mut self) -> Result<(), BrokerError> {
        let heartbeat = self.ask(Request::Heartbeat(self.caller.clone())).await;
        let followed = match heartbeat {
            Ok(Response::Heartbeat(Some(assignment))) if assignment.epoch > self.told => {
                self.follow(assignment, &HashMap::new()).await
            }
            heartbeat => heartbeat.map(drop),
        };
        match followed {
            // The next heartbeat retries, unless the coordinator has moved to another broker.
            Err(error @ BrokerError::CoordinatedElsewhere { .. }) => Err(error),
            Err(error) if error.reason() == Reason::NotCoordinator => Ok(()),
            followed => followed,
        }
    }

    async fn follow(
        &mut self,
        assignment: Assignment,
        positions: &HashMap<PartitionKey, Offset>,
    ) -> Result<(), BrokerError> {
        let Assignment { epoch, partitions } = assignment;
        let partitions: BTreeSet<_> = partitions.into_iter().collect();
        let new: Vec<_> = partitions.difference(&self.reads).copied().collect();
        let (broker, principal) = (&self.broker, &self.principal);
        let member = Caller {
            epoch,
            ..self.caller.clone()
        };
        let beginning = broker.begin(principal, &self.group, &member, new, self.start);
        let mut beginning = beginning.await?;
        for (partition, offset) in &mut beginning.read {
            if let (Ok(offset), Some(position)) = (offset, positions.get(&partition.key())) {
                *offset = *position;
            }
        }
        for partition in &mut beginning.elsewhere {
            if let Some(position) = positions.get(&partition.key) {
                partition.place = Position::Offset(position.to_i64());
            }
        }
        self.told = epoch;
        self.reads.clone_from(&partitions);
        self.say(News::Assigned {
            epoch,
            partitions,
            beginning,
        })
        .await;
        Ok(())
    }

    async fn commit(&mut self, commit: v1::ConsumeCommit) -> Result<(), BrokerError> {
        let by = Some(self.caller.clone());
        let committed = offsets::commit(
            &self.broker,
            &self.principal,
            &self.group,
            by,
            commit.offsets,
        );
        let committed = v1::ConsumeCommitted {
            request_seq: commit.request_seq,
            offsets: committed.await?,
        };
        self.say(News::Tell(Message::Committed(committed))).await;
        Ok(())
    }

    async fn seek(&mut self, seek: v1::ConsumeSeek) {
        match self.find(&seek).await {
            Ok((partition, offset)) => self.say(News::Seek(partition, offset)).await,
            Err(error) => {
                let sought = v1::ConsumeSought {
                    topic: seek.topic,
                    partition: seek.partition,
                    next_offset: 0,
                    error: Some(status::entry(&error)),
                };
                self.say(News::Tell(Message::Sought(sought))).await;
            }
        }
    }

    async fn find(&self, seek: &v1::ConsumeSeek) -> Result<(PartitionKey, Offset), BrokerError> {
        let position = convert::position(seek.position)?;
        let (principal, topic) = (&self.principal, &seek.topic);
        let partition = self
            .broker
            .way(principal, Action::Consume, topic, seek.partition)?;
        let key = partition.key();
        if !self.reads.contains(&key) {
            let image = self.broker.image();
            let topic = image.topic_by_id(TopicId(key.topic));
            let refusal = topic.map(|topic| Rejection::NotAssigned {
                topic: topic.name.clone(),
                partition: PartitionIdx(key.index),
                member: self.caller.member.clone(),
            });
            return Err(refusal
                .unwrap_or(Rejection::UnknownPartition { partition: key })
                .into());
        }
        let resolved = self.broker.resolve(vec![Ok((partition, position))]).await;
        let resolved = resolved.into_iter().next().expect("one result per query");
        Ok((key, resolved?.offset))
    }
}
