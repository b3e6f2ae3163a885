//! `TransactionService`.

use std::collections::BTreeMap;

use headwater_boxed::boxed;
use headwater_broker_service::facade::{Broker, TransactionOffsets};
use headwater_broker_service::runtime::auth::{Action, Principal};
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::runtime::limits::TRANSACTIONS_PAGE_MAX;
use headwater_core::group::{CommittedOffset, GroupEpoch, MemberId, TransactionMember};
use headwater_core::names::TransactionalId;
use headwater_core::reason::Reason;
use headwater_core::transaction::{
    Description, EndProtocol, Participant, Phase, Producer, TransactionOutcome, TransactionRef,
};
use headwater_log::PartitionKey;
use headwater_proto::v1;
use headwater_proto::v1::transaction_service_server::TransactionService;
use headwater_record::Offset;
use tonic::{Request, Response, Status};

use super::{Service, convert};

/// Kafka's default.
const TIMEOUT_MS_DEFAULT: usize = 60_000;

fn transactional_id(broker: &Broker, text: &str) -> Result<TransactionalId, BrokerError> {
    let (namespace, name) = text.split_once('/').unwrap_or(("", text));
    broker.transactional_id(namespace, name)
}

/// Authorises the transactional id of a produce request, unless it is empty.
pub(super) fn produced_in(
    broker: &Broker,
    principal: &Principal,
    id: &str,
) -> Result<Option<TransactionRef>, BrokerError> {
    let authorize = || broker.authorize_transaction(principal, transactional_id(broker, id)?, true);
    (!id.is_empty()).then(authorize).transpose()
}

fn producer(wire: Option<v1::Producer>) -> Result<Producer, BrokerError> {
    let message = "set it to the identity from InitTransactions or from the last EndTransaction";
    wire.and_then(|it| Producer::new(it.id, it.epoch))
        .ok_or_else(|| BrokerError::invalid("producer", message))
}

fn producer_to_wire(producer: Producer) -> Option<v1::Producer> {
    Some(v1::Producer {
        id: producer.id,
        epoch: producer.epoch.into(),
    })
}

fn member(
    request: &v1::AddTransactionOffsetsRequest,
) -> Result<Option<TransactionMember>, BrokerError> {
    if request.member_id.is_empty() {
        return Ok(None);
    }
    let id = MemberId::new(&request.member_id)
        .map_err(|error| BrokerError::invalid("member_id", error.to_string()))?;
    let epoch = u64::try_from(request.member_epoch)
        .map_err(|_| BrokerError::invalid("member_epoch", "it must not be negative"))?;
    Ok(Some(TransactionMember::Grpc {
        id,
        epoch: GroupEpoch(epoch),
    }))
}

impl Service {
    fn transaction_offset(
        &self,
        principal: &Principal,
        wire: &v1::TransactionOffset,
    ) -> Result<(PartitionKey, CommittedOffset), BrokerError> {
        let key =
            self.broker
                .partition_key(principal, Action::Read, &wire.topic, wire.partition)?;
        if !wire.topic_id.is_empty() && wire.topic_id != key.topic.to_string() {
            return Err(BrokerError::TopicReplaced {
                topic: wire.topic.clone(),
                id: key.topic,
            });
        }
        let offset = Offset::from_i64(wire.offset)
            .ok_or_else(|| BrokerError::invalid("offsets.offset", "it must not be negative"))?;
        Ok((key, CommittedOffset::at(offset)))
    }

    fn transaction_to_wire(&self, description: &Description) -> v1::Transaction {
        let mut topics: BTreeMap<String, Vec<i32>> = BTreeMap::new();
        for participant in &description.participants {
            if let Participant::Partition(key) = participant
                && let Some(topic) = self.broker.topic_of(*key)
            {
                topics
                    .entry(topic)
                    .or_default()
                    .push(key.index.cast_signed());
            }
        }
        let state = match description.phase {
            Phase::Idle { .. } => v1::TransactionState::Idle,
            Phase::Open(_) => v1::TransactionState::Open,
            Phase::Ending(it) if it.outcome == TransactionOutcome::Commit => {
                v1::TransactionState::Committing
            }
            Phase::Ending(_) => v1::TransactionState::Aborting,
        };
        let partitions = topics
            .into_iter()
            .map(|(topic, partitions)| v1::TopicPartitions { topic, partitions });
        v1::Transaction {
            transactional_id: description.id.to_string(),
            producer: producer_to_wire(description.producer),
            state: state.into(),
            timeout_ms: description.timeout_ms.try_into().unwrap_or(i32::MAX),
            since_ms: description.since_ms,
            partitions: partitions.collect(),
            has_offsets: description
                .participants
                .iter()
                .any(|it| matches!(it, Participant::Offsets(_))),
        }
    }
}

#[boxed]
impl TransactionService for Service {
    async fn init_transactions(
        &self,
        request: Request<v1::InitTransactionsRequest>,
    ) -> Result<Response<v1::InitTransactionsResponse>, Status> {
        let (principal, request) = (self.proxied_principal(&request), request.into_inner());
        let id = transactional_id(&self.broker, &request.transactional_id)?;
        let timeout_ms =
            convert::non_negative_or("timeout_ms", request.timeout_ms, TIMEOUT_MS_DEFAULT)?;
        let current = request.producer.map(|it| producer(Some(it))).transpose()?;
        let producer = self
            .broker
            .init_transactions(&principal, &id, timeout_ms as u32, current)
            .await?;
        Ok(Response::new(v1::InitTransactionsResponse {
            producer: producer_to_wire(producer),
        }))
    }

    async fn add_transaction_offsets(
        &self,
        request: Request<v1::AddTransactionOffsetsRequest>,
    ) -> Result<Response<v1::AddTransactionOffsetsResponse>, Status> {
        let (principal, request) = (self.proxied_principal(&request), request.into_inner());
        convert::check_count("offsets", request.offsets.len())?;
        let id = transactional_id(&self.broker, &request.transactional_id)?;
        let transaction = self.broker.authorize_transaction(&principal, id, true)?;
        let offsets = request
            .offsets
            .iter()
            .map(|it| self.transaction_offset(&principal, it));
        let offsets = TransactionOffsets {
            group: self.broker.group_key(&request.namespace, &request.group)?,
            member: member(&request)?,
            offsets: offsets.collect::<Result<_, _>>()?,
        };
        let results = self
            .broker
            .commit_in_transaction(
                &principal,
                transaction,
                producer(request.producer)?,
                offsets,
            )
            .await?;
        results
            .into_iter()
            .collect::<Result<(), _>>()
            .map_err(BrokerError::from)?;
        Ok(Response::new(v1::AddTransactionOffsetsResponse {}))
    }

    async fn end_transaction(
        &self,
        request: Request<v1::EndTransactionRequest>,
    ) -> Result<Response<v1::EndTransactionResponse>, Status> {
        let (principal, request) = (self.proxied_principal(&request), request.into_inner());
        let (id, producer) = (
            transactional_id(&self.broker, &request.transactional_id)?,
            producer(request.producer)?,
        );
        let end = |outcome| {
            self.broker.end_transaction(
                &principal,
                &id,
                producer,
                outcome,
                EndProtocol::V2 { fresh_id: None },
            )
        };
        let (outcome, next) = match request.outcome() {
            v1::TransactionOutcome::Unspecified => {
                return Err(BrokerError::invalid("outcome", "choose committed or aborted").into());
            }
            v1::TransactionOutcome::Aborted => (
                v1::TransactionOutcome::Aborted,
                end(TransactionOutcome::Abort).await?,
            ),
            v1::TransactionOutcome::Committed => match end(TransactionOutcome::Commit).await {
                Err(error) if error.reason() == Reason::TransactionAborted => (
                    v1::TransactionOutcome::Aborted,
                    end(TransactionOutcome::Abort).await?,
                ),
                next => (v1::TransactionOutcome::Committed, next?),
            },
        };
        Ok(Response::new(v1::EndTransactionResponse {
            outcome: outcome.into(),
            producer: producer_to_wire(next),
        }))
    }

    async fn list_transactions(
        &self,
        request: Request<v1::ListTransactionsRequest>,
    ) -> Result<Response<v1::ListTransactionsResponse>, Status> {
        let (principal, request) = (self.proxied_principal(&request), request.into_inner());
        let page_size =
            convert::non_negative_or("page_size", request.page_size, TRANSACTIONS_PAGE_MAX)?
                .min(TRANSACTIONS_PAGE_MAX);
        let matches = |it: &Description| {
            it.id.as_str() > request.page_token.as_str()
                && (request.namespace.is_empty() || it.id.namespace() == request.namespace)
                && (request.includes_idle || !matches!(it.phase, Phase::Idle { .. }))
        };
        let listed = self.broker.list_transactions(&principal, &matches).await?;
        let last = listed
            .get(page_size - 1)
            .filter(|_| listed.len() > page_size);
        Ok(Response::new(v1::ListTransactionsResponse {
            transactions: listed
                .iter()
                .take(page_size)
                .map(|it| self.transaction_to_wire(it))
                .collect(),
            next_page_token: last.map(|it| it.id.to_string()).unwrap_or_default(),
        }))
    }

    async fn describe_transaction(
        &self,
        request: Request<v1::DescribeTransactionRequest>,
    ) -> Result<Response<v1::DescribeTransactionResponse>, Status> {
        let (principal, request) = (self.proxied_principal(&request), request.into_inner());
        let id = transactional_id(&self.broker, &request.transactional_id)?;
        let description = self.broker.describe_transaction(&principal, &id).await?;
        let transaction = Some(self.transaction_to_wire(&description));
        Ok(Response::new(v1::DescribeTransactionResponse {
            transaction,
        }))
    }

    async fn abort_transaction(
        &self,
        request: Request<v1::AbortTransactionRequest>,
    ) -> Result<Response<v1::AbortTransactionResponse>, Status> {
        let (principal, request) = (self.proxied_principal(&request), request.into_inner());
        let id = transactional_id(&self.broker, &request.transactional_id)?;
        self.broker.abort_transaction(&principal, &id).await?;
        Ok(Response::new(v1::AbortTransactionResponse {}))
    }
}
