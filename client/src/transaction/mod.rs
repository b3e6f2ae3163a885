//! Transactions: atomic writes to several partitions, together with a group's offsets.

mod calls;
mod writer;

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_proto::v1;
use headwater_record::Compression;

use self::calls::Calls;
use self::writer::{Topics, Writer};
use crate::brokers::Brokers;
use crate::consumer::ConsumerBatch;
use crate::error::Error;
use crate::group::GroupConsumer;
use crate::rack;
use crate::record::ProducerRecord;
use crate::wire::{partition_number, wire_offset};

/// Settings of a [`TransactionalProducer`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct TransactionConfig {
    /// The transactional id, `name` or `namespace/name`. It must be unique among running producers,
    /// and should be the same after a restart, which then ends the previous transaction at once.
    pub id: String,
    /// The broker aborts a transaction that is open for longer. Requests are also retried for this
    /// long. Default: 60 s.
    pub timeout: Duration,
    /// Default: none.
    pub compression: Compression,
    /// As in [`ProducerConfig`](crate::ProducerConfig#structfield.rack_aware). Default: `false`.
    pub rack_aware: bool,
}

impl TransactionConfig {
    /// Returns the default settings for a transactional id.
    pub fn new(id: impl Into<String>) -> TransactionConfig {
        TransactionConfig {
            id: id.into(),
            timeout: Duration::from_secs(60),
            compression: Compression::None,
            rack_aware: false,
        }
    }

    /// Sets [`rack_aware`](TransactionConfig#structfield.rack_aware).
    pub fn rack_aware(mut self, rack_aware: bool) -> TransactionConfig {
        self.rack_aware = rack_aware;
        self
    }

    /// Sets [`timeout`](TransactionConfig#structfield.timeout).
    pub fn timeout(mut self, timeout: Duration) -> TransactionConfig {
        self.timeout = timeout;
        self
    }

    /// Sets [`compression`](TransactionConfig#structfield.compression).
    pub fn compression(mut self, compression: Compression) -> TransactionConfig {
        self.compression = compression;
        self
    }
}

/// The result of [`Transaction::commit`].
#[derive(Clone, Debug)]
#[must_use]
pub enum CommitOutcome {
    /// All records are visible, and all offsets apply.
    Committed,
    /// None are, and none ever will be. It is safe to repeat the work in a new transaction.
    Aborted(Error),
    /// Either all are or none are. If the transaction had a group's offsets, those tell which.
    Unknown(Error),
}

impl CommitOutcome {
    /// Returns the error of an aborted or unknown outcome.
    ///
    /// # Errors
    ///
    /// Fails unless the transaction is known to be committed.
    pub fn into_result(self) -> Result<(), Error> {
        match self {
            CommitOutcome::Committed => Ok(()),
            CommitOutcome::Aborted(error) | CommitOutcome::Unknown(error) => Err(error),
        }
    }
}

/// A producer that writes in transactions, one at a time.
///
/// Created by [`Client::transactional_producer`](crate::Client::transactional_producer).
///
/// # Examples
///
/// ```no_run
/// use headwater_client::{ProducerRecord, TransactionConfig};
///
/// # async fn example(client: headwater_client::Client) -> Result<(), headwater_client::Error> {
/// let mut producer = client.transactional_producer(TransactionConfig::new("till-1")).await?;
/// let mut transaction = producer.begin().await?;
/// transaction.send(ProducerRecord::new("orders", "4711")).await?;
/// transaction.send(ProducerRecord::new("payments", "4711: 20 EUR")).await?;
/// transaction.commit().await.into_result()?;
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct TransactionalProducer {
    calls: Calls,
    topics: Topics,
    identity: v1::Producer,
    /// Whether the broker may have a transaction of `identity`, or has replaced that.
    needs_recovery: bool,
}

impl TransactionalProducer {
    pub(crate) async fn start(brokers: Brokers, config: TransactionConfig) -> Result<Self, Error> {
        rack::validate(brokers.config(), config.rack_aware)?;
        let calls = Calls::new(brokers, config);
        Ok(TransactionalProducer {
            identity: calls.init(None).await?,
            calls,
            topics: Topics::default(),
            needs_recovery: false,
        })
    }

    /// Starts a transaction. It calls the broker only if the previous one has not ended cleanly.
    ///
    /// # Errors
    ///
    /// Fails with the reason `FENCED` if another producer has taken over the id. Close this one then.
    pub async fn begin(&mut self) -> Result<Transaction<'_>, Error> {
        if self.needs_recovery {
            self.identity = self.calls.init(Some(self.identity)).await?;
            self.needs_recovery = false;
        }
        self.topics.rotate();
        Ok(Transaction {
            writer: Writer::new(self.calls.clone(), self.identity),
            producer: self,
            offsets: BTreeMap::new(),
            failure: None,
            is_ending: false,
        })
    }
}

/// An open transaction. Dropping it aborts it in the background.
#[derive(Debug)]
pub struct Transaction<'p> {
    producer: &'p mut TransactionalProducer,
    writer: Writer,
    /// One request per member and assignment epoch.
    offsets: BTreeMap<(String, i64), v1::AddTransactionOffsetsRequest>,
    /// The first error. It dooms the transaction, so that an ignored error cannot lose a record.
    failure: Option<Error>,
    /// Set once the broker may have received a commit or an abort.
    is_ending: bool,
}

impl Transaction<'_> {
    /// Adds a record. It is sent when its batch is full or at the commit, and this waits only while
    /// too many batches are in flight.
    ///
    /// # Errors
    ///
    /// Fails if the record is invalid or an earlier batch was rejected. After an error, or if this
    /// call is cancelled, the transaction can only abort.
    pub async fn send(&mut self, record: ProducerRecord) -> Result<(), Error> {
        let cancelled = Error::invalid_config("a call of Transaction::send was cancelled");
        if let Some(failure) = &self.failure {
            return Err(failure.clone());
        }
        self.failure = Some(cancelled);
        self.producer.needs_recovery = true;
        let sent = self.writer.push(&mut self.producer.topics, record).await;
        self.failure = sent.clone().err();
        sent
    }

    /// Adds the offset after `batch`, which must be the last one that `consumer` has returned. The
    /// transaction aborts if the consumer loses the partition before the commit.
    ///
    /// Unless the transaction commits, drop the consumer and build another, which starts at the
    /// group's offsets.
    ///
    /// # Errors
    ///
    /// Fails unless the consumer's [`auto_commit`](crate::GroupBuilder::auto_commit) is off. The
    /// transaction can then only abort.
    pub fn consumed(
        &mut self,
        consumer: &GroupConsumer,
        batch: &ConsumerBatch,
    ) -> Result<(), Error> {
        let request = consumer.transaction_request();
        let request = request.inspect_err(|error| self.failure = Some(error.clone()))?;
        self.producer.needs_recovery = true;
        let key = (request.member_id.clone(), request.member_epoch);
        let offsets = &mut self.offsets.entry(key).or_insert(request).offsets;
        let partition = partition_number(batch.partition);
        offsets.retain(|it| it.partition != partition || *it.topic != *batch.topic);
        offsets.push(v1::TransactionOffset {
            topic: batch.topic.to_string(),
            partition,
            offset: wire_offset(batch.next_offset),
            topic_id: String::new(),
        });
        Ok(())
    }

    /// Waits until all records are stored, and commits. A read that starts afterwards sees them,
    /// unless an older transaction of another producer is still open.
    pub async fn commit(mut self) -> CommitOutcome {
        if let Err(error) = self.prepare().await {
            // Without a commit, the timeout aborts the transaction even if this fails.
            drop(self.abort().await);
            return CommitOutcome::Aborted(error);
        }
        if !self.producer.needs_recovery {
            return CommitOutcome::Committed;
        }
        self.is_ending = true;
        let (ended, attempts) = self
            .producer
            .calls
            .end(self.producer.identity, v1::TransactionOutcome::Committed)
            .await;
        match ended {
            Ok((outcome, next)) => {
                (self.producer.identity, self.producer.needs_recovery) = (next, false);
                match outcome {
                    v1::TransactionOutcome::Committed => CommitOutcome::Committed,
                    _ => CommitOutcome::Aborted(Error::transaction_aborted()),
                }
            }
            Err(error) if attempts == 1 && error.reason() == "FENCED" => {
                CommitOutcome::Aborted(error)
            }
            Err(error) => CommitOutcome::Unknown(error),
        }
    }

    async fn prepare(&mut self) -> Result<(), Error> {
        self.failure.take().map_or(Ok(()), Err)?;
        let (calls, identity) = (&self.producer.calls, self.producer.identity);
        let offsets = async {
            // In order, because a later epoch may have a later offset of the same partition.
            for request in self.offsets.values() {
                calls.add_offsets(identity, request).await?;
            }
            Ok(())
        };
        futures::try_join!(self.writer.flush(), offsets).map(drop)
    }

    /// Aborts, and waits until readers can pass the transaction.
    ///
    /// # Errors
    ///
    /// Fails if the broker does not confirm the abort. The transaction never commits all the same.
    pub async fn abort(mut self) -> Result<(), Error> {
        self.is_ending = true;
        self.writer.cancel();
        let producer = &mut *self.producer;
        if producer.needs_recovery {
            let (ended, _) = producer
                .calls
                .end(producer.identity, v1::TransactionOutcome::Aborted)
                .await;
            (producer.identity, producer.needs_recovery) = (ended?.1, false);
        }
        Ok(())
    }
}

impl Drop for Transaction<'_> {
    fn drop(&mut self) {
        if let Ok(runtime) = tokio::runtime::Handle::try_current()
            && self.producer.needs_recovery
            && !self.is_ending
        {
            let (calls, identity) = (self.producer.calls.clone(), self.producer.identity);
            runtime
                .spawn(async move { calls.end(identity, v1::TransactionOutcome::Aborted).await });
        }
    }
}
