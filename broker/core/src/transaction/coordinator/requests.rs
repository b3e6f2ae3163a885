//! Starts producers, and opens and decides their transactions.

use headwater_log::planted::{self, Bug};
use headwater_log::tenant_limit;
use headwater_record::LeaderEpoch;

use super::change::{Change, IdState, Participants};
use super::ids::PARTICIPANT_BYTES;
use super::{Output, Rejection, TransactionCoordinator};
use crate::names::TransactionalId;
use crate::step::Ticket;
use crate::transaction::limits::{EPOCH_MAX, ID_IDLE_MS_MIN, MARKERS_WAIT_MS};
use crate::transaction::{
    Decision, EndProtocol, Participant, Phase, Producer, Request, Response, Serial,
    TransactionError, TransactionOutcome, TransactionRef,
};

/// The result of an attempt to handle a request.
pub(super) enum Attempt {
    Done(Response),
    /// Try again once the id's markers are written. If that takes too long, this is the result.
    Blocked(Result<Response, TransactionError>),
}

const STILL_ENDING: Attempt = Attempt::Blocked(Err(TransactionError::StillEnding));

impl IdState {
    fn check_producer(&self, producer: Producer) -> Result<(), TransactionError> {
        if producer == self.producer {
            Ok(())
        } else if self.previous == Some(producer)
            && self.outcome() == Some(TransactionOutcome::Abort)
        {
            Err(TransactionError::Aborted)
        } else if producer.id == self.producer.id || self.previous == Some(producer) {
            Err(TransactionError::Fenced)
        } else {
            Err(TransactionError::UnknownProducer)
        }
    }

    /// Returns the decision of the last transaction, unless another is open.
    fn outcome(&self) -> Option<TransactionOutcome> {
        match self.phase {
            Phase::Idle { last } => last,
            Phase::Open(_) => None,
            Phase::Ending(decision) => Some(decision.outcome),
        }
    }
}

/// Returns the next epoch, or a new producer id if the epochs have run out.
fn successor(producer: Producer, fresh_id: Option<i64>) -> Result<Producer, TransactionError> {
    if producer.epoch < EPOCH_MAX {
        return Ok(fenced(producer));
    }
    fresh_id
        .map(|id| Producer { id, epoch: 0 })
        .ok_or(TransactionError::InvalidState)
}

/// Returns the identity for markers that fence `producer`.
fn fenced(producer: Producer) -> Producer {
    Producer {
        epoch: producer.epoch.saturating_add(1),
        ..producer
    }
}

impl TransactionCoordinator<'_> {
    /// Handles any request but those for a [`Participant::Offsets`].
    pub(crate) fn handle(&mut self, ticket: Ticket, request: Request) {
        self.attempt_until(
            ticket,
            request,
            self.context.now.monotonic_ms + MARKERS_WAIT_MS,
        );
    }

    /// Responds to a request, or lets it wait for markers until the deadline.
    pub(super) fn attempt_until(&mut self, ticket: Ticket, request: Request, deadline_ms: u64) {
        let id = match &request {
            Request::Init { id, .. }
            | Request::End { id, .. }
            | Request::Abort(id)
            | Request::Describe(id) => Some(id.clone()),
            Request::AddPartitions { transaction, .. } => Some(transaction.id.clone()),
            Request::List { .. }
            | Request::FindOwner { .. }
            | Request::EndOffsets(_)
            | Request::HasReceivedOffsets(_) => None,
        };
        let result = match (self.attempt(&request), &id) {
            (Ok(Attempt::Blocked(_)), Some(id)) if self.context.now.monotonic_ms < deadline_ms => {
                return self.await_markers(id, ticket, request, deadline_ms);
            }
            (Ok(Attempt::Blocked(result)), _) => result.map_err(Rejection::from),
            (Ok(Attempt::Done(response)), _) => Ok(response),
            (Err(rejection), _) => Err(rejection),
        };
        let entry = id.and_then(|id| self.state.ids.get(&id));
        let after = entry.map_or(self.outbox.end(), |entry| entry.written_end);
        self.outbox
            .release_after(after, Output::Response(ticket, result));
    }

    fn attempt(&mut self, request: &Request) -> Result<Attempt, Rejection> {
        let response = match request {
            Request::Init {
                id,
                timeout_ms,
                current,
                fresh_id,
            } => return self.init(id, *timeout_ms, *current, *fresh_id),
            Request::AddPartitions {
                transaction,
                producer,
                participants,
            } => return self.add_partitions(transaction, *producer, participants),
            Request::End {
                id,
                producer,
                outcome,
                protocol,
            } => return self.end(id, *producer, *outcome, *protocol),
            Request::Abort(id) => return self.abort(id),
            Request::Describe(id) => Response::Transactions(vec![self.describe(id)?]),
            Request::List { after, max } => Response::Transactions(self.list(after.as_ref(), *max)),
            &Request::FindOwner {
                producer_id,
                participant,
                confirms,
            } => {
                let ids = &self.state.ids;
                let state = ids.active_id(producer_id).and_then(|id| ids.state(id));
                let is_owned = state.is_some_and(|it| it.participants.contains_key(&participant));
                if confirms && !is_owned {
                    self.check_storage()?;
                    self.write(Change::Barrier);
                }
                Response::Owned(is_owned, self.state.receipts.get(producer_id, participant))
            }
            Request::EndOffsets(_) | Request::HasReceivedOffsets(_) => {
                unreachable!("the groups receive their own requests")
            }
        };
        Ok(Attempt::Done(response))
    }

    fn init(
        &mut self,
        id: &TransactionalId,
        timeout_ms: u32,
        current: Option<Producer>,
        fresh_id: i64,
    ) -> Result<Attempt, Rejection> {
        let max_ms = self.config.timeout_ms_max;
        if !(1..=max_ms).contains(&timeout_ms) {
            return Err(TransactionError::InvalidTimeout {
                got_ms: timeout_ms,
                max_ms,
            }
            .into());
        }
        self.check_storage()?;
        let producer = match self.state.ids.state(id) {
            None => {
                self.admit_id(id)?;
                Producer {
                    id: fresh_id,
                    epoch: 0,
                }
            }
            Some(state) => {
                let is_repeated = current.is_some() && current == state.previous;
                if current.is_some_and(|it| it != state.producer) && !is_repeated {
                    return Err(TransactionError::Fenced.into());
                }
                match state.phase {
                    Phase::Ending(_) => return Ok(STILL_ENDING),
                    _ if is_repeated && state.producer.epoch <= EPOCH_MAX => {
                        return Ok(Attempt::Done(Response::Producer(state.producer)));
                    }
                    Phase::Open(_) => {
                        self.abort_and_fence(id, current.is_some());
                        return Ok(STILL_ENDING);
                    }
                    Phase::Idle { .. } => successor(state.producer, Some(fresh_id))?,
                }
            }
        };
        let state = IdState {
            producer,
            previous: current,
            timeout_ms,
            phase: Phase::Idle { last: None },
            since_ms: self.context.now.wall_ms,
            participants: Participants::new(),
            has_lost_records: false,
        };
        self.set_state(id, state);
        Ok(Attempt::Done(Response::Producer(producer)))
    }

    /// Returns the state of an id that a producer claims to hold.
    fn producer_state(&self, id: &TransactionalId) -> Result<&IdState, TransactionError> {
        let state = self.state.ids.state(id);
        state.ok_or(TransactionError::UnknownProducer)
    }

    fn add_partitions(
        &mut self,
        TransactionRef { id, adds }: &TransactionRef,
        producer: Producer,
        participants: &[Participant],
    ) -> Result<Attempt, Rejection> {
        let state = self.producer_state(id)?;
        state.check_producer(producer)?;
        let receipt = participants
            .first()
            .and_then(|first| self.state.receipts.get(producer.id, *first));
        let missing = participants
            .iter()
            .filter(|it| !state.participants.contains_key(it));
        let with_loss_epoch = |it: &Participant| (*it, self.losses.loss_epoch(*it));
        let missing: Participants = missing.map(with_loss_epoch).collect();
        let open = match state.phase {
            Phase::Open(serial) if missing.is_empty() => {
                return Ok(Attempt::Done(Response::PartitionsAdded(serial, receipt)));
            }
            _ if !adds || producer.epoch > EPOCH_MAX => {
                return Err(TransactionError::PartitionNotAdded.into());
            }
            Phase::Ending(_) => return Ok(STILL_ENDING),
            Phase::Open(serial) => Some(serial),
            Phase::Idle { .. } => None,
        };
        let (previous, timeout_ms) = (state.previous, state.timeout_ms);
        self.check_storage()?;
        // Transactions may use twice the memory at which new ids are rejected.
        self.check_memory(id, missing.len() * PARTICIPANT_BYTES, 2)?;
        let serial = open.unwrap_or(Serial(self.outbox.end().get()));
        if open.is_some() {
            self.write(Change::PartitionsAdded(id.clone(), missing));
        } else {
            let state = IdState {
                producer,
                previous,
                timeout_ms,
                phase: Phase::Open(serial),
                since_ms: self.context.now.wall_ms,
                participants: missing,
                has_lost_records: false,
            };
            self.set_state(id, state);
        }
        Ok(Attempt::Done(Response::PartitionsAdded(serial, receipt)))
    }

    fn end(
        &mut self,
        id: &TransactionalId,
        producer: Producer,
        outcome: TransactionOutcome,
        protocol: EndProtocol,
    ) -> Result<Attempt, Rejection> {
        let state = self.producer_state(id)?;
        let ended_by = match protocol {
            EndProtocol::V1 { .. } => Some(state.producer),
            EndProtocol::V2 { .. } => state.previous,
        };
        let is_commit = outcome == TransactionOutcome::Commit;
        if ended_by == Some(producer) && state.outcome() == Some(outcome) {
            return self.repeat_end(id, protocol);
        }
        if ended_by == Some(producer) && is_commit && state.has_lost_records {
            return Err(TransactionError::RecordsLost.into());
        }
        state.check_producer(producer)?;
        self.check_storage()?;
        let has_lost_records = is_commit && self.has_participant_lost_records(state);
        if is_commit && !has_lost_records && self.awaits_election(state) {
            return Err(TransactionError::StillEnding.into());
        }
        let mut state = IdState {
            has_lost_records,
            ..state.clone()
        };
        let marked = match (state.phase, protocol) {
            (Phase::Open(open), EndProtocol::V1 { serial })
                if serial.is_some_and(|it| it != open) =>
            {
                return Err(TransactionError::StaleEnd.into());
            }
            (Phase::Open(_), EndProtocol::V1 { .. }) => producer,
            (_, EndProtocol::V1 { .. }) => return Err(TransactionError::InvalidState.into()),
            (Phase::Ending(_), _) => return Ok(STILL_ENDING),
            (Phase::Idle { .. }, _) if is_commit => {
                return Err(TransactionError::InvalidState.into());
            }
            (_, EndProtocol::V2 { fresh_id }) => {
                (state.producer, state.previous) = (successor(producer, fresh_id)?, Some(producer));
                fenced(producer)
            }
        };
        if let Phase::Open(serial) = state.phase {
            state.phase = Phase::Ending(Decision {
                producer: marked,
                serial,
                outcome: if has_lost_records {
                    TransactionOutcome::Abort
                } else {
                    outcome
                },
            });
        } else {
            (state.phase, state.since_ms) = (
                Phase::Idle {
                    last: Some(outcome),
                },
                self.context.now.wall_ms,
            );
        }
        self.set_state(id, state);
        if has_lost_records {
            tracing::warn!(%id, "aborting a transaction, because a participant has lost records");
            return Err(TransactionError::RecordsLost.into());
        }
        self.repeat_end(id, protocol)
    }

    /// Whether a participant has lost committed records since it was added to the transaction. The
    /// lost records may include a part of the transaction.
    fn has_participant_lost_records(&self, state: &IdState) -> bool {
        let has_lost = state.participants.iter().any(|(participant, when_added)| {
            when_added.is_some() && self.losses.loss_epoch(*participant) > *when_added
        });
        planted::substitute(Bug::CommitIgnoresLoss, has_lost, false)
    }

    /// Whether a participant of the open transaction has no leader. Only its next election shows
    /// whether it has lost records, and a decision to commit cannot be taken back by then.
    fn awaits_election(&self, state: &IdState) -> bool {
        let is_unknown = |(participant, when_added): (&Participant, &Option<LeaderEpoch>)| {
            when_added.is_some() && self.losses.is_leaderless(*participant)
        };
        matches!(state.phase, Phase::Open(_)) && state.participants.iter().any(is_unknown)
    }

    /// Responds to the end of a transaction whose decision is written.
    fn repeat_end(
        &mut self,
        id: &TransactionalId,
        protocol: EndProtocol,
    ) -> Result<Attempt, Rejection> {
        let state = self.producer_state(id)?;
        let mut producer = state.producer;
        let is_ending = matches!(state.phase, Phase::Ending(_));
        // A timeout has used the last epoch.
        if let (EndProtocol::V2 { fresh_id }, true) = (protocol, producer.epoch > EPOCH_MAX) {
            if is_ending {
                return Ok(STILL_ENDING);
            }
            self.check_storage()?;
            producer = successor(producer, fresh_id)?;
            self.set_state(
                id,
                IdState {
                    producer,
                    ..state.clone()
                },
            );
        }
        let response = Response::Producer(producer);
        Ok(if is_ending {
            Attempt::Blocked(Ok(response))
        } else {
            Attempt::Done(response)
        })
    }

    fn abort(&mut self, id: &TransactionalId) -> Result<Attempt, Rejection> {
        let state = self.state.ids.state(id).ok_or(TransactionError::NotFound)?;
        if !matches!(state.phase, Phase::Open(_)) {
            return Err(TransactionError::InvalidState.into());
        }
        self.check_storage()?;
        self.abort_and_fence(id, true);
        Ok(Attempt::Done(Response::Done))
    }

    /// Aborts an open transaction without its producer, and raises the epoch so that the producer's
    /// later requests fail.
    pub(super) fn abort_and_fence(&mut self, id: &TransactionalId, may_recover: bool) {
        let Some(
            state @ &IdState {
                phase: Phase::Open(serial),
                ..
            },
        ) = self.state.ids.state(id)
        else {
            return;
        };
        let (producer, outcome) = (fenced(state.producer), TransactionOutcome::Abort);
        let state = IdState {
            producer,
            previous: may_recover.then_some(state.producer),
            phase: Phase::Ending(Decision {
                producer,
                serial,
                outcome,
            }),
            ..state.clone()
        };
        self.set_state(id, state);
    }

    /// Aborts the open transaction, if any, and marks the producer's epochs as used up. That fences
    /// all instances of the producer, and the next instance gets a new producer id, which no
    /// participant has seen.
    pub(super) fn retire_producer(&mut self, id: &TransactionalId) {
        let Some(mut state) = self.state.ids.state(id).cloned() else {
            return;
        };
        if let Phase::Open(serial) = state.phase {
            state.phase = Phase::Ending(Decision {
                producer: fenced(state.producer),
                serial,
                outcome: TransactionOutcome::Abort,
            });
        }
        state.producer.epoch = EPOCH_MAX + 1;
        state.previous = None;
        self.set_state(id, state);
    }

    /// Makes space for a new id by forgetting idle ones of its tenant, if necessary.
    fn admit_id(&mut self, id: &TransactionalId) -> Result<(), TransactionError> {
        let idle_since_ms = self.context.now.wall_ms.saturating_sub(ID_IDLE_MS_MIN);
        let tenants = self.tenants.get();
        let bytes = id.as_str().len();
        let is_own =
            |it: &&TransactionalId| tenants.owner(it.as_str()) == tenants.owner(id.as_str());
        while self.check_memory(id, bytes, 1).is_err() && !self.context.wall_clock_suspect {
            let Some(idle) = self
                .state
                .ids
                .idle_since(idle_since_ms)
                .find(is_own)
                .cloned()
            else {
                break;
            };
            self.write(Change::Forgotten(idle));
        }
        self.check_memory(id, bytes, 1)
    }

    /// Checks that the id's tenant may use `added_bytes` more. `halves` says how much of the
    /// tenant's limit may be used: 1 (half of it) when adding an id, and 2 (all of it) when adding
    /// participants.
    fn check_memory(
        &self,
        id: &TransactionalId,
        added_bytes: usize,
        halves: usize,
    ) -> Result<(), TransactionError> {
        let ledger = &self.state.ids.ledger;
        let half = self.config.bytes_max;
        if ledger.total() + added_bytes <= half * halves {
            return Ok(());
        }
        let tenants = self.tenants.get();
        let others = ledger.bytes_of_others(&tenants, tenants.owner(id.as_str()));
        let bytes_max = tenant_limit(2 * half, others) / 2 * halves;
        if ledger.total() - others + added_bytes > bytes_max {
            return Err(TransactionError::MemoryLimitExceeded { bytes_max });
        }
        Ok(())
    }
}
