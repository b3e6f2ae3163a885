//! Transactions: authorises requests and routes them to the coordinator of their transactional id.

use futures::future::try_join_all;
use headwater_boxed::boxed;
use headwater_core::group::{
    self, CommitInTransaction, CommittedOffset, Rejection, TransactionMember, VerifiedTransaction,
};
use headwater_core::ids::PartitionIdx;
use headwater_core::limits::GROUPS_TOPIC_PARTITIONS;
use headwater_core::metadata::{RECOVERY_LEVEL, TRANSACTIONS_LEVEL};
use headwater_core::names::{GroupKey, TransactionalId};
use headwater_core::transaction::limits::EPOCH_MAX;
use headwater_core::transaction::{
    self, Description, EndProtocol, Participant, Phase, Producer, Request, Response, Serial,
    TransactionError, TransactionOutcome, TransactionRef,
};
use headwater_log::PartitionKey;

use super::Broker;
use crate::peer::forward::CoordinatorRequest;
use crate::runtime::auth::{Action, Principal, Resource, ResourceKind};
use crate::runtime::error::BrokerError;
use crate::runtime::limits::TRANSACTIONS_PAGE_MAX;

/// A group's offsets that take effect if the transaction commits. The caller has authorised their topics.
pub struct TransactionOffsets {
    pub group: GroupKey,
    pub member: Option<TransactionMember>,
    pub offsets: Vec<(PartitionKey, CommittedOffset)>,
}

impl Broker {
    /// Parses a transactional id. An empty namespace selects the default one.
    pub fn transactional_id(
        &self,
        namespace: &str,
        name: &str,
    ) -> Result<TransactionalId, BrokerError> {
        let namespace = if namespace.is_empty() {
            self.default_namespace()
        } else {
            namespace
        };
        TransactionalId::new(namespace, name)
            .map_err(|error| BrokerError::invalid("transactional_id", error.to_string()))
    }

    /// Authorises writes under a transactional id.
    pub fn authorize_transaction(
        &self,
        principal: &Principal,
        id: TransactionalId,
        adds: bool,
    ) -> Result<TransactionRef, BrokerError> {
        self.authorize(principal, Action::Write, Resource::Transaction(&id))?;
        Ok(TransactionRef { id, adds })
    }

    /// Fences earlier instances of the producer, aborts their transaction and returns the new identity.
    #[boxed]
    pub async fn init_transactions(
        &self,
        principal: &Principal,
        id: &TransactionalId,
        timeout_ms: u32,
        current: Option<Producer>,
    ) -> Result<Producer, BrokerError> {
        self.authorize(principal, Action::Write, Resource::Transaction(id))?;
        self.prepare_route(transaction::look_up(&self.image(), id)?)
            .await?;
        let request = Request::Init {
            id: id.clone(),
            timeout_ms,
            current,
            fresh_id: self.metadata.allocate_producer_id().await?.0,
        };
        self.transaction_request(principal, id, request)
            .await
            .map(producer_of)
    }

    /// Adds authorised participants to the producer's transaction, or verifies that it has them.
    #[boxed]
    pub async fn add_to_transaction(
        &self,
        principal: &Principal,
        transaction: TransactionRef,
        producer: Producer,
        participants: Vec<Participant>,
    ) -> Result<Serial, BrokerError> {
        let id = transaction.id.clone();
        let request = Request::AddPartitions {
            transaction,
            producer,
            participants,
        };
        match self.transaction_request(principal, &id, request).await? {
            Response::PartitionsAdded(serial, _) => Ok(serial),
            other => unreachable!("unexpected response to AddPartitions: {other:?}"),
        }
    }

    /// Returns the participant that holds the group's pending offsets, if the principal may commit them.
    pub fn offsets_participant(
        &self,
        principal: &Principal,
        group: &GroupKey,
    ) -> Result<Participant, BrokerError> {
        self.authorize(principal, Action::Read, Resource::Group(group))?;
        Ok(Participant::Offsets(
            group.partition(GROUPS_TOPIC_PARTITIONS),
        ))
    }

    /// Stores pending offsets. Returns a result for each, in order.
    #[boxed]
    pub async fn commit_in_transaction(
        &self,
        principal: &Principal,
        transaction: TransactionRef,
        producer: Producer,
        TransactionOffsets {
            group,
            member,
            offsets,
        }: TransactionOffsets,
    ) -> Result<Vec<Result<(), Rejection>>, BrokerError> {
        let participants = vec![self.offsets_participant(principal, &group)?];
        // The two coordinators may be on different brokers.
        let principal = principal.clone().with_direct(false);
        let transaction = VerifiedTransaction {
            id: transaction.id.clone(),
            producer_id: producer.id,
            serial: self
                .add_to_transaction(&principal, transaction, producer, participants)
                .await?,
        };
        let commit = CommitInTransaction {
            transaction,
            member,
            offsets,
        };
        let request = group::Request::CommitInTransaction(Box::new(commit));
        match self.group_request(&principal, &group, request).await? {
            group::Response::Partitions(results) => Ok(results),
            other => unreachable!("unexpected response to a commit: {other:?}"),
        }
    }

    /// Ends the producer's transaction, and returns its identity for the next one.
    #[boxed]
    pub async fn end_transaction(
        &self,
        principal: &Principal,
        id: &TransactionalId,
        producer: Producer,
        outcome: TransactionOutcome,
        mut protocol: EndProtocol,
    ) -> Result<Producer, BrokerError> {
        self.authorize(principal, Action::Write, Resource::Transaction(id))?;
        if let (EndProtocol::V2 { fresh_id }, EPOCH_MAX..) = (&mut protocol, producer.epoch) {
            *fresh_id = Some(self.metadata.allocate_producer_id().await?.0);
        }
        let request = Request::End {
            id: id.clone(),
            producer,
            outcome,
            protocol,
        };
        self.transaction_request(principal, id, request)
            .await
            .map(producer_of)
    }

    /// Aborts the open transaction of an id, as its timeout would.
    #[boxed]
    pub async fn abort_transaction(
        &self,
        principal: &Principal,
        id: &TransactionalId,
    ) -> Result<(), BrokerError> {
        self.authorize(principal, Action::Write, Resource::Transaction(id))?;
        self.transaction_request(principal, id, Request::Abort(id.clone()))
            .await?;
        self.audit_change(principal, &format!("abort the transaction of {id}"));
        Ok(())
    }

    #[boxed]
    pub async fn describe_transaction(
        &self,
        principal: &Principal,
        id: &TransactionalId,
    ) -> Result<Description, BrokerError> {
        self.authorize(principal, Action::Describe, Resource::Transaction(id))?;
        let response = self
            .transaction_request(principal, id, Request::Describe(id.clone()))
            .await?;
        let mut description = descriptions_of(response)
            .pop()
            .expect("the response has one entry");
        description.participants.retain(
            |it| !matches!(it, Participant::Partition(key) if self.is_hidden(principal, *key)),
        );
        Ok(description)
    }

    /// Returns the open transaction of a transactional id, if the transaction has added a group but
    /// has sent no offsets to the group's current coordinator yet. The caller must already have
    /// authorised access to the id.
    #[boxed]
    pub async fn transaction_awaiting_offsets(
        &self,
        principal: &Principal,
        id: &TransactionalId,
    ) -> Result<Option<Serial>, BrokerError> {
        let principal = principal.clone().with_direct(false);
        let described = self.transaction_request(&principal, id, Request::Describe(id.clone()));
        let Some(Description {
            phase: Phase::Open(serial),
            producer,
            participants,
            ..
        }) = descriptions_of(described.await?).pop()
        else {
            return Ok(None);
        };
        for participant in participants {
            let Participant::Offsets(partition) = participant else {
                continue;
            };
            // Skip a coordinator on a broker that is too old to support `HasReceivedOffsets`.
            let level_max = self
                .coordinator(partition)
                .and_then(|id| Some(self.image().broker(id)?.feature_level_max));
            if level_max.is_some_and(|level| level < RECOVERY_LEVEL) {
                continue;
            }
            let request = Request::HasReceivedOffsets(producer.id);
            let response = self.query_transactions(&principal, partition, request);
            if response.await? == Response::HasReceivedOffsets(false) {
                return Ok(Some(serial));
            }
        }
        Ok(None)
    }

    /// Lists the ids that are visible to the principal and match `filter`, in order. For a client that
    /// connects to each broker directly, covers only those that this broker coordinates.
    #[boxed]
    pub async fn list_transactions(
        &self,
        principal: &Principal,
        filter: &(dyn Fn(&Description) -> bool + Sync),
    ) -> Result<Vec<Description>, BrokerError> {
        let may_describe = self
            .image()
            .security()
            .may_describe_any(&principal.identity(), ResourceKind::Producer);
        if !self.has_transactions() || !may_describe {
            return Ok(Vec::new());
        }
        let list = async |partition: PartitionIdx| {
            let (mut listed, mut after) = (Vec::new(), None);
            loop {
                let request = Request::List {
                    after,
                    max: TRANSACTIONS_PAGE_MAX,
                };
                let page = descriptions_of(
                    self.query_transactions(principal, partition, request)
                        .await?,
                );
                after = page
                    .get(TRANSACTIONS_PAGE_MAX - 1)
                    .map(|last| last.id.clone());
                let is_visible =
                    |it: &Description| self.may_describe(principal, Resource::Transaction(&it.id));
                listed.extend(page.into_iter().filter(|it| is_visible(it) && filter(it)));
                if after.is_none() {
                    return Ok::<_, BrokerError>(listed);
                }
            }
        };
        let mut lists = Vec::new();
        for partition in (0..GROUPS_TOPIC_PARTITIONS).map(PartitionIdx) {
            if !principal.is_direct() || self.coordinator(partition) == Some(self.id()) {
                lists.push(list(partition));
            }
        }
        let mut listed = try_join_all(lists).await?.concat();
        listed.sort_by(|a, b| a.id.cmp(&b.id));
        Ok(listed)
    }

    /// Whether a coordinator may have a transactional id.
    fn has_transactions(&self) -> bool {
        let image = self.image();
        image.feature_level() >= TRANSACTIONS_LEVEL && image.groups_topic().is_some()
    }

    async fn transaction_request(
        &self,
        principal: &Principal,
        id: &TransactionalId,
        request: Request,
    ) -> Result<Response, BrokerError> {
        if !self.has_transactions() {
            self.catch_up().await;
        }
        if !self.has_transactions() {
            return Err(match request {
                Request::Abort(_) | Request::Describe(_) => TransactionError::NotFound.into(),
                _ if self.image().brokers().nth(1).is_some() => {
                    TransactionError::Unavailable.into()
                }
                _ => TransactionError::UnknownProducer.into(),
            });
        }
        self.query_transactions(principal, id.partition(), request)
            .await
    }

    async fn query_transactions(
        &self,
        principal: &Principal,
        partition: PartitionIdx,
        request: Request,
    ) -> Result<Response, BrokerError> {
        let request = CoordinatorRequest::Transaction(request);
        match self
            .query_coordinator(principal, partition, request)
            .await?
        {
            group::Response::Transaction(response) => Ok(response),
            other => unreachable!("unexpected response to a transactional request: {other:?}"),
        }
    }
}

fn producer_of(response: Response) -> Producer {
    match response {
        Response::Producer(producer) => producer,
        other => unreachable!("unexpected response in place of a producer: {other:?}"),
    }
}

fn descriptions_of(response: Response) -> Vec<Description> {
    match response {
        Response::Transactions(descriptions) => descriptions,
        other => unreachable!("unexpected response in place of descriptions: {other:?}"),
    }
}
