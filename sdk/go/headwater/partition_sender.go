package headwater

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"google.golang.org/grpc/codes"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

const (
	// The broker detects duplicates among a producer's last 16 batches.
	outstandingBatchesMax = 5
	// The room that a request has beyond the largest batch.
	requestOverheadBytes = 64 << 10
)

// partitionQueue holds the batches of one partition, in the order of their sequence numbers.
//
// After a rejection, the broker rejects all later batches of the same window. The sender therefore
// waits for all responses, decides about the first batch, and continues in a higher window. A batch
// gets its sequence number when it is sent, so removing an earlier one leaves no gap.
type partitionQueue struct {
	index int32

	// The pipeline's mutex guards these. Only the last waiting batch takes records.
	waiting  []*batch
	isActive bool
	// The memory of the waiting and the in-flight batches.
	memory int
	// The size of the last batch that was sealed.
	sealedBytes int

	// Only the sender uses the rest. In an intact window, the outstanding batches are the first.
	inFlight         []*batch
	outstanding      int
	outstandingBytes int
	identity         *v1.Producer
	// The sequence number of inFlight[0].
	sequence int32
	window   uint32
	isBroken bool
	// The response to inFlight[0] that broke the window.
	rejection *Error
	// One batch at a time is sent, from a failure until the next stored batch.
	isProbing bool
	backoff   retryBackoff
	sendAfter time.Time
	// Nothing is sent until the sender has metadata from after this time.
	suspectedAt time.Time
	// The next attempt has requested such metadata. See [partitionQueue.needsTopicCheck].
	isTopicChecked bool

	// The last transient failure, and the time of the first. A stored batch clears them.
	failure      *timedFailure
	failingSince time.Time
	// The time of the last stored or refused batch.
	progressAt time.Time
}

func (q *partitionQueue) popWaiting() *batch {
	b := popFront(&q.waiting)
	q.seal(b)
	return b
}

func (q *partitionQueue) seal(b *batch) {
	if !b.isSealed {
		b.isSealed = true
		q.sealedBytes = len(b.buffer)
	}
}

func (q *partitionQueue) needsIdentity() bool {
	return q.identity == nil
}

func (q *partitionQueue) awaitsView(viewAt time.Time) bool {
	return viewAt.Before(q.suspectedAt)
}

// needsTopicCheck reports whether a new topic of the same name would store the next batch, whose keys
// may belong to other partitions there. It rejects any sequence number but 0 with UNKNOWN_PRODUCER.
func (q *partitionQueue) needsTopicCheck() bool {
	return q.sequence == 0 && q.outstanding == 0 && !q.isTopicChecked
}

func (q *partitionQueue) onResponse(b *batch) {
	q.outstanding--
	q.outstandingBytes -= b.encoding.chargedBytes
}

func (q *partitionQueue) onLostResponse(b *batch, failure *timedFailure) {
	q.onResponse(b)
	// The broker stores nothing after a batch that it has rejected.
	isAfterRejection := q.rejection != nil && !isOutcomeUnknown(q.rejection)
	b.mayBeStored = b.mayBeStored || !isAfterRejection
	q.isBroken = true
	q.failure = failure
}

func isOutcomeUnknown(rejection *Error) bool {
	return rejection.Reason == "OUTCOME_UNKNOWN" || rejection.Reason == "STORAGE_FAILED"
}

func sequenceAfter(sequence int32, b *batch) int32 {
	return int32((int64(sequence) + int64(b.count)) & math.MaxInt32)
}

func (s *sender) sendBatches(q *partitionQueue, now time.Time) {
	for s.maySend(q, now) {
		if q.outstanding == len(q.inFlight) {
			b, lingersUntil := s.pipeline.take(q, now)
			if b == nil {
				s.wakeBy(lingersUntil)
				return
			}
			q.inFlight = append(q.inFlight, b)
		}
		b := q.inFlight[q.outstanding]
		if rejection := s.encode(b); rejection != nil {
			if q.outstanding > 0 {
				return
			}
			s.isolate(q, rejection)
			continue
		}
		if !s.hasCredit(q, b.encoding.chargedBytes) {
			return
		}
		if q.needsTopicCheck() && !s.pipeline.hasPartition {
			q.isTopicChecked = true
			q.suspectedAt = now
			continue
		}
		q.isTopicChecked = false
		s.send(q, b, now)
	}
}

func (s *sender) maySend(q *partitionQueue, now time.Time) bool {
	if s.stream == nil || s.isDraining || s.deferred != nil || s.starved != nil || q.isBroken || q.awaitsView(s.viewAt) {
		return false
	}
	if now.Before(q.sendAfter) {
		s.wakeBy(q.sendAfter)
		return false
	}
	if q.identity == nil {
		q.identity, q.sequence = s.identity, 0
	}
	return q.identity != nil && q.outstanding < outstandingBatchesMax && (!q.isProbing || q.outstanding == 0)
}

// encode rejects a batch that is so large that it would end the stream.
func (s *sender) encode(b *batch) *Error {
	size, limit := len(b.buffer), int(s.limits.GetBatchBytesMax())
	if b.encoding == nil && size <= limit {
		if err := b.encode(s.view.codec, &s.codecs); err != nil {
			return &Error{Code: codes.Internal, Message: fmt.Sprintf("compression failed: %v", err)}
		}
	}
	if b.encoding != nil {
		size = b.encoding.chargedBytes
	}
	if size <= limit {
		return nil
	}
	message := fmt.Sprintf("the record takes %d bytes, but the topic accepts %d; send a smaller one", size, s.view.batchBytesMax)
	if size > limit+requestOverheadBytes {
		return &Error{Code: codes.ResourceExhausted, Reason: "REQUEST_TOO_LARGE", Message: message}
	}
	return &Error{Code: codes.InvalidArgument, Reason: "RECORD_TOO_LARGE", Message: message}
}

// hasCredit gives a partition one batch or its share, so that a stalled one leaves credit for the others.
func (s *sender) hasCredit(q *partitionQueue, bytes int) bool {
	credit := int(s.limits.GetCreditBytes())
	share := credit
	if !s.pipeline.hasPartition {
		share /= len(s.view.hasLeader)
	}
	if q.outstanding > 0 && q.outstandingBytes+bytes > share {
		return false
	}
	if len(s.outstanding) > 0 && s.outstandingBytes+bytes > credit {
		s.starved = q
		return false
	}
	return true
}

func (s *sender) send(q *partitionQueue, b *batch, now time.Time) {
	sequence := q.sequence
	for _, earlier := range q.inFlight[:q.outstanding] {
		sequence = sequenceAfter(sequence, earlier)
	}
	s.lastRequest++
	message := b.message(q.identity, sequence)
	message.RequestSeq, message.Window = s.lastRequest, q.window
	s.stream.send(&v1.ProduceStreamRequest{Message: &v1.ProduceStreamRequest_Batch{Batch: message}})

	if len(s.outstanding) == 0 {
		s.heardAt = now
	}
	s.outstanding[s.lastRequest] = outstandingBatch{q, b}
	s.outstandingBytes += b.encoding.chargedBytes
	q.outstanding++
	q.outstandingBytes += b.encoding.chargedBytes
	b.sentAt = now
}

func (s *sender) onAck(q *partitionQueue, b *batch, ack *v1.PartitionAck) {
	q.onResponse(b)
	isFirst := b == q.inFlight[0]
	switch {
	case ack.Error != nil:
		rejection := entryError(ack.Error)
		b.mayBeStored = b.mayBeStored || isOutcomeUnknown(rejection)
		q.isBroken = true
		if isFirst {
			q.rejection = rejection
		}
	case !isFirst:
		// An earlier outcome is unknown. Both batches are sent again, and resolve in order.
		b.mayBeStored = true
	default:
		q.sequence = sequenceAfter(q.sequence, b)
		q.isProbing = false
		q.backoff = retryBackoff{}
		q.failure = nil
		q.failingSince = time.Time{}
		q.progressAt = s.heardAt
		s.pipeline.mu.Lock()
		s.pipeline.complete(popFront(&q.inFlight), ack.BaseOffset)
		s.pipeline.mu.Unlock()
	}
	s.recoverIfSettled(q)
}

// recoverIfSettled decides about the first batch of a broken window, once no response is outstanding.
func (s *sender) recoverIfSettled(q *partitionQueue) {
	if !q.isBroken || q.outstanding > 0 {
		return
	}
	rejection := q.rejection
	q.rejection = nil
	q.isBroken = false
	q.isProbing = true
	q.window++
	if rejection == nil {
		return
	}
	if !q.inFlight[0].mayBeStored {
		// A leader stores a producer's batches only in order.
		for _, later := range q.inFlight {
			later.mayBeStored = false
		}
	}
	switch rejection.Reason {
	case "KEY_REQUIRED", "RECORD_TOO_LARGE", "TIMESTAMP_AHEAD", "TIMESTAMP_BEHIND", "INVALID_BATCH", "INVALID_FIELD":
		s.isolate(q, rejection)
	case "UNKNOWN_PRODUCER", "OUT_OF_ORDER_SEQUENCE", "SEQUENCE_REUSED", "FENCED":
		// The partition has forgotten this producer, or belongs to a new topic of the same name.
		s.pipeline.mu.Lock()
		s.failInDoubt(q, rejection)
		s.pipeline.mu.Unlock()
		s.retireIdentity(q)
		s.retryWithNewView(q, rejection)
	case "TOPIC_NOT_FOUND", "PARTITION_NOT_FOUND":
		s.retryWithNewView(q, rejection)
	default:
		if rejection.retriable || rejection.Reason == "ORDER_BROKEN" {
			s.retryLater(q, rejection)
		} else {
			s.pipeline.mu.Lock()
			s.failFirst(q, rejection)
			s.pipeline.mu.Unlock()
		}
	}
}

func (s *sender) retryWithNewView(q *partitionQueue, rejection *Error) {
	s.scheduleRetry(q, rejection)
	q.suspectedAt = q.sendAfter
	if s.setupAfter.Before(q.sendAfter) {
		s.setupAfter = q.sendAfter
	}
}

func (s *sender) retryLater(q *partitionQueue, rejection *Error) {
	s.scheduleRetry(q, rejection)
	s.caller.log.warn("headwater: retrying", "topic", s.pipeline.topic, "partition", q.index, "error", rejection)
	now := q.failure.at
	hasLeader := int(q.index) < len(s.view.hasLeader) && s.view.hasLeader[q.index]
	if q.failingSince.IsZero() || !hasLeader {
		q.failingSince = now
	} else if now.Sub(q.failingSince) >= s.caller.requestTimeout && s.stream != nil {
		// Another broker may reach the leader.
		q.failingSince = now
		s.caller.pool.failOver(s.stream.route.conn, false)
	}
}

func (s *sender) scheduleRetry(q *partitionQueue, rejection *Error) {
	now := time.Now()
	q.failure = &timedFailure{rejection, now}
	q.sendAfter = now.Add(q.backoff.next(rejection))
}

// isolate splits the first batch, which the broker rejects for its content, or fails its bad records.
//
// If a lost attempt has stored the batch after all, the pieces collide with its sequence numbers.
// They are then rejected, and fail as records that may be stored.
func (s *sender) isolate(q *partitionQueue, rejection *Error) {
	b := popFront(&q.inFlight)
	q.progressAt = time.Now()
	needsKey := rejection.Reason == "KEY_REQUIRED"
	pieces := []*batch{b}
	if needsKey {
		pieces = b.split(func(record *Record) bool { return record.Key == nil })
	} else if b.count > 1 {
		pieces = b.split(func(record *Record) bool { return record.Offset < int64(b.count/2) })
	}

	p := s.pipeline
	p.mu.Lock()
	defer p.mu.Unlock()
	if pieces[0] != b {
		for _, piece := range pieces {
			p.charge(piece, piece.memory())
		}
		p.release(b)
	}
	var resent []*batch
	for _, piece := range pieces {
		if len(pieces) == 1 || needsKey && !piece.startsWithKey() {
			s.fail(piece, rejection)
		} else {
			resent = append(resent, piece)
		}
	}
	q.inFlight = append(resent, q.inFlight...)
}

// expire fails the batches that have been retried for the retry timeout.
func (s *sender) expire(q *partitionQueue, now time.Time) {
	if q.outstanding > 0 {
		first := q.inFlight[0]
		// An attempt that has started gets its full time. Only a new stream can withdraw it.
		if now.Sub(first.sentAt) < s.caller.requestTimeout || !s.isOverdue(first, q.progressAt, now) {
			return
		}
		s.disconnect(timeoutError("partition %d acknowledged nothing for %v", q.index, s.caller.requestTimeout))
	}
	failure := cmp.Or(q.failure, s.failure)
	if failure == nil {
		return
	}
	if s.failure != nil && s.failure.at.After(failure.at) {
		failure = s.failure
	}
	s.pipeline.mu.Lock()
	defer s.pipeline.mu.Unlock()
	for len(q.inFlight) > 0 && s.hasExpired(q.inFlight[0], q.progressAt, failure, now) {
		s.failFirst(q, failure.err)
	}
	for len(q.inFlight) == 0 && len(q.waiting) > 0 && s.hasExpired(q.waiting[0], q.progressAt, failure, now) {
		s.fail(q.popWaiting(), failure.err)
	}
}

// hasExpired needs a failure during the batch's life, so that even a short timeout allows one attempt.
func (s *sender) hasExpired(b *batch, progressAt time.Time, failure *timedFailure, now time.Time) bool {
	return failure != nil && !failure.at.Before(b.createdAt) && s.isOverdue(b, progressAt, now)
}

// isOverdue does not count the time in which a batch has waited behind others that were stored.
func (s *sender) isOverdue(b *batch, progressAt, now time.Time) bool {
	return now.Sub(b.createdAt)-s.pipeline.linger >= s.retryTimeout && now.Sub(progressAt) >= s.retryTimeout
}

// The remaining methods need the pipeline's mutex, and a partition without outstanding batches.

func (s *sender) failFirst(q *partitionQueue, cause error) {
	if q.inFlight[0].mayBeStored {
		s.failInDoubt(q, cause)
	} else {
		s.fail(popFront(&q.inFlight), cause)
	}
}

// failInDoubt fails all batches that may be stored. The next sequence number is then unknown, so the
// partition continues with another producer id.
func (s *sender) failInDoubt(q *partitionQueue, cause error) {
	q.inFlight = slices.DeleteFunc(q.inFlight, func(b *batch) bool {
		if !b.mayBeStored {
			return false
		}
		s.fail(b, cause)
		s.retireIdentity(q)
		return true
	})
}

func (s *sender) retireIdentity(q *partitionQueue) {
	if s.identity == q.identity {
		s.identity = nil
	}
	q.identity = nil
}

func (s *sender) fail(b *batch, cause error) {
	topic := s.pipeline.topic
	if b.mayBeStored {
		s.pipeline.fail(b, &mayBeStoredError{topic, cause})
		return
	}
	if failure, ok := cause.(*Error); ok && isOutcomeUnknown(failure) {
		cause = timeoutError("an earlier batch of partition %d was never acknowledged", b.partition)
	}
	s.pipeline.fail(b, fmt.Errorf("headwater: the record was not stored in %s: %w", topic, cause))
}
