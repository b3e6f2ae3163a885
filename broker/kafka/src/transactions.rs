//! The requests of a transactional producer, in both versions of the protocol (KIP-890).

use headwater_broker_service::facade::TransactionOffsets;
use headwater_broker_service::runtime::auth::Action;
use headwater_broker_service::runtime::error::BrokerError;
use headwater_core::group::TransactionMember;
use headwater_core::transaction::{
    EndProtocol, Participant, Producer, TransactionError, TransactionOutcome, TransactionRef,
};
use headwater_kafka::ErrorCode;
use headwater_kafka::messages::add_partitions_to_txn::{
    AddPartitionsToTxnPartitionResult, AddPartitionsToTxnTopicResult,
};
use headwater_kafka::messages::txn_offset_commit::{
    TxnOffsetCommitResponsePartition, TxnOffsetCommitResponseTopic,
};
use headwater_kafka::messages::{
    AddOffsetsToTxnRequest, AddOffsetsToTxnResponse, AddPartitionsToTxnRequest,
    AddPartitionsToTxnResponse, EndTxnRequest, EndTxnResponse, InitProducerIdRequest,
    InitProducerIdResponse, TxnOffsetCommitRequest, TxnOffsetCommitResponse,
};

use super::Caller;
use super::commits::{CheckedPartitions, committed_offset, partition_key};
use super::error::coordinator_code;
use super::group_ids::member;
use super::software::Software;
use super::topic_ref::TopicRef;

/// The first versions that know `PRODUCER_FENCED`: of `InitProducerId`, and of the other requests to
/// the transaction's coordinator.
const INIT_FENCED_SINCE: i16 = 4;
const FENCED_SINCE: i16 = 2;
/// The first version of `TxnOffsetCommit` that knows `TRANSACTION_ABORTABLE`.
const COMMIT_ABORTABLE_SINCE: i16 = 4;
/// The first version of `EndTxn` and `TxnOffsetCommit` that uses version 2 of the protocol.
const PROTOCOL_2_SINCE: i16 = 5;
/// The error for a producer that uses version 1 of the transaction protocol and must start afresh.
/// It makes the producer abort its transaction, get a new epoch and restart its sequence numbers
/// (KIP-360). A fencing error or an invalid state would not do, because clients treat those errors
/// as fatal.
const RENEW_EPOCH: ErrorCode = ErrorCode::UnknownProducerId;

impl Caller {
    /// Authorises writes under a transactional id, which is in the default namespace.
    pub(super) fn transaction(&self, id: &str, adds: bool) -> Result<TransactionRef, BrokerError> {
        let id = self.broker.transactional_id("", id)?;
        self.broker.authorize_transaction(&self.principal, id, adds)
    }

    /// Whether `error` says that the transaction has timed out, and this client is allowed to
    /// continue instead of being fenced.
    ///
    /// Only librdkafka may continue. With default settings, it gives up on an unresponsive broker
    /// just when its transaction times out. On Kafka its next request usually still succeeds,
    /// because Kafka checks timeouts only every 10 s, so Headwater lets it succeed too. Other
    /// clients are fenced as in Kafka, because Kafka Streams relies on that error.
    fn outlives_timeout(&self, error: &BrokerError) -> bool {
        self.software == Software::Librdkafka
            && error.transaction_error() == Some(TransactionError::Aborted)
    }

    async fn add_to_transaction(
        &self,
        transaction: TransactionRef,
        producer: Producer,
        participants: Vec<Participant>,
    ) -> Result<(), BrokerError> {
        let serial = self
            .broker
            .add_to_transaction(&self.principal, transaction, producer, participants)
            .await?;
        *self.last_added.lock() = Some((producer, serial));
        Ok(())
    }
}

fn producer(id: i64, epoch: i16) -> Result<Producer, BrokerError> {
    let error = if id < 0 {
        TransactionError::UnknownProducer
    } else {
        TransactionError::Fenced
    };
    Ok(Producer::new(id, epoch.into()).ok_or(error)?)
}

fn error_code(caller: &Caller, error: &BrokerError, knows_fenced: bool) -> i16 {
    match (coordinator_code(caller, error), error.transaction_error()) {
        _ if caller.outlives_timeout(error) => RENEW_EPOCH.into(),
        (_, Some(TransactionError::Fenced | TransactionError::Aborted)) if knows_fenced => {
            ErrorCode::ProducerFenced.into()
        }
        (_, Some(TransactionError::StillEnding)) => ErrorCode::ConcurrentTransactions.into(),
        (code, _) => code,
    }
}

/// Returns the code with which a write outside its transaction lets the producer abort and continue.
/// Older clients do not know it.
pub(super) fn to_abortable(code: i16, is_known: bool) -> i16 {
    if is_known && code == i16::from(ErrorCode::InvalidTxnState) {
        ErrorCode::TransactionAbortable.into()
    } else {
        code
    }
}

/// Allocates a producer id and epoch.
pub(super) async fn init_producer_id(
    caller: &Caller,
    version: i16,
    request: InitProducerIdRequest,
) -> InitProducerIdResponse {
    let (broker, principal) = (&caller.broker, &caller.principal);
    let current = Producer::new(request.producer_id, request.producer_epoch.into());
    let initialised = async {
        if (request.producer_id == -1) != (request.producer_epoch == -1) {
            return Err(BrokerError::invalid(
                "producer_id",
                "set both the id and the epoch, or neither",
            ));
        }
        let Some(id) = &request.transactional_id else {
            let (id, epoch) = broker.init_producer(principal, "").await?;
            return Ok(Producer { id: id.0, epoch });
        };
        let timeout_ms = u32::try_from(request.transaction_timeout_ms).unwrap_or(0);
        broker
            .init_transactions(
                principal,
                &broker.transactional_id("", id)?,
                timeout_ms,
                current,
            )
            .await
    };
    match initialised.await {
        Ok(producer) => InitProducerIdResponse {
            producer_id: producer.id,
            producer_epoch: producer.epoch,
            ..Default::default()
        },
        Err(error) => InitProducerIdResponse {
            error_code: error_code(caller, &error, version >= INIT_FENCED_SINCE),
            producer_id: -1,
            producer_epoch: -1,
            ..Default::default()
        },
    }
}

/// Adds all partitions, or none if one of them is unknown or denied.
pub(super) async fn add_partitions(
    caller: &Caller,
    version: i16,
    request: AddPartitionsToTxnRequest,
) -> AddPartitionsToTxnResponse {
    let to_code = |error: BrokerError| error_code(caller, &error, version >= FENCED_SINCE);
    let transaction = caller
        .transaction(&request.v3_and_below_transactional_id, true)
        .map_err(to_code);
    let (image, mut checked) = (caller.broker.image(), CheckedPartitions::default());
    for requested in &request.v3_and_below_topics {
        let topic = TopicRef::Name(requested.name.clone());
        for index in &requested.partitions {
            let key = partition_key(caller, &image, Action::Write, &topic, *index);
            checked.add(caller, &topic, key.map(Participant::Partition));
        }
    }
    let (participants, denied) = (
        std::mem::take(&mut checked.accepted),
        transaction.as_ref().err().copied(),
    );
    let added = async {
        if checked.has_errors() || participants.is_empty() {
            return Err(ErrorCode::OperationNotAttempted.into());
        }
        let producer = producer(
            request.v3_and_below_producer_id,
            request.v3_and_below_producer_epoch,
        );
        caller
            .add_to_transaction(transaction?, producer.map_err(to_code)?, participants)
            .await
            .map_err(to_code)
    };
    let result = added.await.map(|()| Vec::new());
    let mut codes = checked.codes(caller, result);
    let topics = request.v3_and_below_topics.into_iter().map(|topic| {
        let partitions = topic
            .partitions
            .iter()
            .map(|index| AddPartitionsToTxnPartitionResult {
                partition_index: *index,
                partition_error_code: denied.or(codes.next()).unwrap_or_default(),
            });
        AddPartitionsToTxnTopicResult {
            results_by_partition: partitions.collect(),
            name: topic.name,
        }
    });
    AddPartitionsToTxnResponse {
        results_by_topic_v3_and_below: topics.collect(),
        ..Default::default()
    }
}

pub(super) async fn add_offsets(
    caller: &Caller,
    version: i16,
    request: AddOffsetsToTxnRequest,
) -> AddOffsetsToTxnResponse {
    let added = async {
        let transaction = caller.transaction(&request.transactional_id, true)?;
        let participant = caller
            .broker
            .offsets_participant(&caller.principal, &caller.group(&request.group_id)?)?;
        let producer = producer(request.producer_id, request.producer_epoch)?;
        caller
            .add_to_transaction(transaction, producer, vec![participant])
            .await
    };
    let error = added.await.err();
    AddOffsetsToTxnResponse {
        error_code: error.map_or(0, |error| {
            error_code(caller, &error, version >= FENCED_SINCE)
        }),
        ..Default::default()
    }
}

/// Stores pending offsets. Each partition has its own result.
pub(super) async fn commit_offsets(
    caller: &Caller,
    version: i16,
    request: TxnOffsetCommitRequest,
) -> TxnOffsetCommitResponse {
    let (broker, principal) = (&caller.broker, &caller.principal);
    let to_code = |error: BrokerError| match coordinator_code(caller, &error) {
        _ if caller.outlives_timeout(&error) => RENEW_EPOCH.into(),
        code => code,
    };
    let authorized = caller
        .transaction(&request.transactional_id, version >= PROTOCOL_2_SINCE)
        .and_then(|transaction| {
            let group = caller.non_empty_group(&request.group_id)?;
            broker.offsets_participant(principal, &group)?;
            Ok((transaction, group))
        });
    let authorized = authorized.map_err(to_code);
    let (image, mut checked) = (broker.image(), CheckedPartitions::default());
    for requested in &request.topics {
        let topic = TopicRef::Name(requested.name.clone());
        for it in &requested.partitions {
            let key = partition_key(caller, &image, Action::Read, &topic, it.partition_index);
            let offset = committed_offset(
                it.committed_offset,
                it.committed_leader_epoch,
                it.committed_metadata.as_deref(),
            );
            checked.add(caller, &topic, key.map(|key| (key, offset)));
        }
    }
    let (offsets, denied) = (
        std::mem::take(&mut checked.accepted),
        authorized.as_ref().err().copied(),
    );
    let instance = request.group_instance_id.as_deref();
    let is_member = request.generation_id_or_member_epoch >= 0
        || !request.member_id.is_empty()
        || instance.is_some();
    let member = is_member.then(|| {
        TransactionMember::Kafka(member(
            &request.member_id,
            instance,
            request.generation_id_or_member_epoch,
        ))
    });
    let committed = async {
        let (transaction, group) = authorized?;
        if offsets.is_empty() {
            return Ok(Vec::new());
        }
        let producer = producer(request.producer_id, request.producer_epoch).map_err(to_code)?;
        let offsets = TransactionOffsets {
            group,
            member,
            offsets,
        };
        broker
            .commit_in_transaction(principal, transaction, producer, offsets)
            .await
            .map_err(to_code)
    };
    // The Java producer takes `STALE_MEMBER_EPOCH` as fatal.
    let without_stale_epoch = |code: i16| {
        if code == i16::from(ErrorCode::StaleMemberEpoch) {
            ErrorCode::IllegalGeneration.into()
        } else {
            code
        }
    };
    let mut codes = checked
        .codes(caller, committed.await)
        .map(without_stale_epoch)
        .map(|code| to_abortable(code, version >= COMMIT_ABORTABLE_SINCE));
    let topics = request
        .topics
        .into_iter()
        .filter(|it| !it.partitions.is_empty())
        .map(|topic| {
            let partitions = topic
                .partitions
                .iter()
                .map(|it| TxnOffsetCommitResponsePartition {
                    partition_index: it.partition_index,
                    error_code: denied.or(codes.next()).unwrap_or_default(),
                });
            TxnOffsetCommitResponseTopic {
                partitions: partitions.collect(),
                name: topic.name,
            }
        });
    TxnOffsetCommitResponse {
        topics: topics.collect(),
        ..Default::default()
    }
}

/// Returns `None` for a delayed request of version 1 that would end a later transaction. The
/// connection is then closed, and a live client retries on a new one.
pub(super) async fn end(
    caller: &Caller,
    version: i16,
    request: EndTxnRequest,
) -> Option<EndTxnResponse> {
    let ended = async {
        let id = caller.transaction(&request.transactional_id, false)?.id;
        let producer = producer(request.producer_id, request.producer_epoch)?;
        let last_added = caller
            .last_added
            .lock()
            .filter(|(last, _)| *last == producer);
        let protocol = match version {
            PROTOCOL_2_SINCE.. => EndProtocol::V2 { fresh_id: None },
            _ => EndProtocol::V1 {
                serial: last_added.map(|(_, serial)| serial),
            },
        };
        let outcome = if request.committed {
            TransactionOutcome::Commit
        } else {
            TransactionOutcome::Abort
        };
        caller
            .broker
            .end_transaction(&caller.principal, &id, producer, outcome, protocol)
            .await
    };
    match ended.await {
        Ok(next) => Some(EndTxnResponse {
            producer_id: next.id,
            producer_epoch: next.epoch,
            ..Default::default()
        }),
        Err(error) if error.transaction_error() == Some(TransactionError::StaleEnd) => None,
        // The client asks to abort a transaction that a timeout has already aborted, so report
        // success. The producer keeps its old epoch, so its next transaction fails with
        // `RENEW_EPOCH`, which makes it get a new epoch.
        Err(error) if !request.committed && caller.outlives_timeout(&error) => {
            Some(EndTxnResponse::default())
        }
        Err(error) if error.transaction_error() == Some(TransactionError::RecordsLost) => {
            let code = match version {
                PROTOCOL_2_SINCE.. => ErrorCode::TransactionAbortable,
                _ => RENEW_EPOCH,
            };
            Some(EndTxnResponse {
                error_code: code.into(),
                ..Default::default()
            })
        }
        Err(error) => Some(EndTxnResponse {
            error_code: error_code(caller, &error, version >= FENCED_SINCE),
            ..Default::default()
        }),
    }
}
