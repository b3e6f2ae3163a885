package headwater

import (
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc/codes"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

const (
	// A pipeline with records refreshes its metadata this often.
	metadataRefreshInterval = time.Second
	// Metadata expires after this time, for example while the producer is idle. New records then
	// wait for fresh metadata before they get a partition.
	metadataAgeMax    = 5 * time.Second
	senderIdleTimeout = 30 * time.Second
	// Deadlines are checked this often while records are pending.
	senderTick = 100 * time.Millisecond
)

// sender writes the batches of a pipeline to one stream. Its goroutine runs while there are records,
// and for a while after. Only that goroutine uses these fields.
type sender struct {
	pipeline     *pipeline
	caller       caller
	retryTimeout time.Duration
	codecs       codecs

	view topicView
	// The time at which the sender requested the metadata in `view`.
	viewAt time.Time
	// The producer id that a partition takes when it has no id yet. Nil if the sender must request
	// a new id from the broker.
	identity *v1.Producer

	setups       chan *setup
	isSettingUp  bool
	setupAfter   time.Time
	setupBackoff retryBackoff
	// The last failure of the stream or of a [setup], which is an attempt to get metadata and a
	// stream. It is cleared when such an attempt succeeds.
	failure *timedFailure
	// A finished [setup] whose result affects all batches: a permanent error, a topic that was
	// created again, or a missing right to describe. It is applied once no batch awaits a response.
	deferred *setup

	stream *produceStream
	limits *v1.ProduceStreamOpened
	// No more batches are sent on the stream. It is replaced once all sent batches have a response.
	isDraining       bool
	outstanding      map[int64]outstandingBatch
	outstandingBytes int
	lastRequest      int64
	heardAt          time.Time
	// The partition whose next batch did not fit into the stream's flow-control credit. No other
	// partition sends until that batch has been sent, so small batches cannot starve a large one.
	starved *partitionQueue

	// Set if the user may not describe the topic. Records then go through this cursorSender instead
	// of the stream, until the sender's goroutine stops.
	fallback *cursorSender

	active []*partitionQueue
	wakeAt time.Time
}

type outstandingBatch struct {
	queue *partitionQueue
	batch *batch
}

type timedFailure struct {
	err *Error
	at  time.Time
}

func newSender(pipeline *pipeline, caller caller) *sender {
	return &sender{
		pipeline:     pipeline,
		caller:       caller.once(),
		retryTimeout: caller.retryTimeout,
		setups:       make(chan *setup, 1),
		outstanding:  map[int64]outstandingBatch{},
	}
}

func (s *sender) run(ctx context.Context) {
	timer := time.NewTimer(senderIdleTimeout)
	defer timer.Stop()
	for {
		now := time.Now()
		hasRecords := s.step(ctx, now)
		if !hasRecords {
			s.wakeAt = now.Add(senderIdleTimeout)
		}
		timer.Reset(s.wakeAt.Sub(now))
		var received chan *v1.ProduceStreamResponse
		if s.stream != nil {
			received = s.stream.received
		}
		select {
		case <-s.pipeline.wake:
		case finished := <-s.setups:
			s.onSetup(finished)
		case response, ok := <-received:
			if ok {
				s.onResponse(ctx, response)
			} else {
				s.onStreamFailure(ctx, s.stream.failure())
			}
		case <-timer.C:
			if !hasRecords && !s.isSettingUp && s.stopIfIdle() {
				return
			}
		case <-ctx.Done():
			s.abort()
			return
		case <-s.caller.pool.closed:
			s.abort()
			return
		}
	}
}

// step does the work that is due: it sends batches, fails expired batches, and requests metadata.
// It reports whether records are pending.
func (s *sender) step(ctx context.Context, now time.Time) bool {
	s.wakeAt = now.Add(senderTick)
	if len(s.outstanding) > 0 && now.Sub(s.heardAt) >= s.caller.requestTimeout {
		s.onStreamFailure(ctx, timeoutError("%s acknowledged nothing for %v", s.stream.route.conn.address(), s.caller.requestTimeout))
	}
	if len(s.outstanding) == 0 {
		s.finishDraining()
	}
	if s.fallback != nil {
		s.fallback.sendQueued(ctx)
		return false
	}
	hasUnrouted := s.expireUnrouted(now)
	s.active = s.pipeline.activePartitions(s.active)
	if starved := s.starved; starved != nil {
		s.starved = nil
		s.sendBatches(starved, now)
	}
	for _, queue := range s.active {
		s.expire(queue, now)
		s.sendBatches(queue, now)
	}
	hasRecords := hasUnrouted || len(s.active) > 0
	if hasRecords {
		s.startSetupIfDue(ctx, now, hasUnrouted)
	}
	return hasRecords
}

func (s *sender) wakeBy(deadline time.Time) {
	if !deadline.IsZero() && deadline.Before(s.wakeAt) {
		s.wakeAt = deadline
	}
}

func (s *sender) finishDraining() {
	if s.isDraining {
		s.closeStream()
	}
	if finished := s.deferred; finished != nil {
		s.deferred = nil
		switch finished.err {
		case nil:
			s.replaceTopic(finished)
		case errUndescribed:
			s.fallBack()
		default:
			s.failAll(finished.err)
		}
	}
}

func (s *sender) startSetupIfDue(ctx context.Context, now time.Time, hasUnrouted bool) {
	if s.isSettingUp || s.deferred != nil {
		return
	}
	needsIdentity := s.identity == nil && (s.view.id == "" || slices.ContainsFunc(s.active, (*partitionQueue).needsIdentity))
	isAwaited := slices.ContainsFunc(s.active, func(queue *partitionQueue) bool { return queue.awaitsView(s.viewAt) })
	if s.stream != nil && !needsIdentity && !hasUnrouted && !isAwaited && now.Sub(s.viewAt) < metadataRefreshInterval {
		return
	}
	if now.Before(s.setupAfter) {
		s.wakeBy(s.setupAfter)
		return
	}
	s.isSettingUp = true
	started := &setup{
		caller:        s.caller,
		settings:      s.pipeline.pipelineSettings,
		previous:      s.view,
		needsStream:   s.stream == nil,
		needsIdentity: needsIdentity,
		startedAt:     now,
	}
	go func() {
		started.err = started.run(ctx)
		s.setups <- started
	}()
}

func (s *sender) onSetup(finished *setup) {
	s.isSettingUp = false
	if finished.identity != nil {
		s.identity = finished.identity
	}
	if finished.stream != nil {
		s.stream, s.limits = finished.stream, finished.limits
	}
	if s.stream != nil && !s.caller.pool.isSelected(s.stream.route.conn) {
		s.isDraining = true
	}
	if failure, ok := asRetriable(finished.err); ok {
		s.backOff(failure)
		return
	}
	s.failure = nil
	if finished.err != nil || s.view.id != "" && s.view.id != finished.view.id {
		s.deferred = finished
		return
	}
	if !finished.needsStream {
		s.setupBackoff = retryBackoff{}
	}
	s.pipeline.mu.Lock()
	defer s.pipeline.mu.Unlock()
	s.applyView(finished)
}

func (s *sender) backOff(failure *Error) {
	now := time.Now()
	s.failure = &timedFailure{failure, now}
	s.setupAfter = now.Add(s.setupBackoff.next(failure))
	s.caller.log.warn("headwater: retrying", "topic", s.pipeline.topic, "error", failure)
}

// applyView adopts the metadata that `finished` has loaded, and assigns partitions to the records
// that were waiting for it. The caller must hold the pipeline's mutex.
func (s *sender) applyView(finished *setup) {
	p := s.pipeline
	s.view, s.viewAt = finished.view, finished.startedAt
	for len(p.partitions) < len(s.view.hasLeader) {
		p.partitions = append(p.partitions, &partitionQueue{index: int32(len(p.partitions))})
	}
	// Under a quota, the broker grants only about one second's worth of flow-control credit. Limit
	// a batch to a quarter of the credit, so that one partition cannot use all of it.
	p.batchBytesMax = min(p.batchBytes, s.view.batchBytesMax, int(s.limits.GetCreditBytes()/4))
	p.routableUntil = time.Now().Add(metadataAgeMax)
	p.keylessChoices = s.view.keylessChoices
	if p.keylessBatch != nil && !slices.Contains(p.keylessChoices, p.keylessBatch.partition) {
		p.keylessBatch = nil
	}
	for _, unrouted := range p.unrouted {
		p.reroute(unrouted, p.route)
	}
	p.unrouted = nil
}

// replaceTopic handles a topic that was deleted and created again. Records that the old topic has
// certainly not stored go to the new topic. Records that it may have stored fail, because the new
// topic cannot detect them as duplicates.
func (s *sender) replaceTopic(finished *setup) {
	p := s.pipeline
	p.mu.Lock()
	defer p.mu.Unlock()
	replaced := &Error{Code: codes.NotFound, Reason: "TOPIC_REPLACED", Message: "the topic was deleted and created again"}
	s.withdrawBatches(replaced)
	s.applyView(finished)
}

// withdrawBatches empties all partitions. It fails the batches that may be stored, and moves the
// remaining batches to [pipeline.unrouted]. The caller must hold the pipeline's mutex.
func (s *sender) withdrawBatches(cause error) {
	p := s.pipeline
	var unstored []*batch
	for _, queue := range p.active {
		s.failInDoubt(queue, cause)
		unstored = slices.Concat(unstored, queue.inFlight, queue.waiting)
	}
	p.unrouted = append(unstored, p.unrouted...)
	p.partitions = nil
	p.active = nil
	p.keylessBatch = nil
	s.starved = nil
	// The partitions start again with sequence number 0 and window 0. That needs a new stream, and
	// also a new producer id, because the old id may have written to the new topic already.
	s.identity = nil
	s.closeStream()
}

func (s *sender) onResponse(ctx context.Context, response *v1.ProduceStreamResponse) {
	s.heardAt = time.Now()
	if response.GetDraining() != nil {
		s.isDraining = true
		s.caller.prepareRetry(ctx, s.stream.route, drainingError())
	}
	for _, ack := range response.GetAcks().GetAcks() {
		if sent, ok := s.outstanding[ack.RequestSeq]; ok && ack.Ack != nil {
			delete(s.outstanding, ack.RequestSeq)
			s.outstandingBytes -= sent.batch.encoding.chargedBytes
			s.setupBackoff = retryBackoff{}
			s.onAck(sent.queue, sent.batch, ack.Ack)
		}
	}
}

// onStreamFailure schedules a new stream, even if the failure is not retriable. If the cause is
// permanent, the attempt to reconnect gets the same error, and the records fail at that point.
func (s *sender) onStreamFailure(ctx context.Context, failure *Error) {
	s.caller.prepareRetry(ctx, s.stream.route, failure)
	if len(s.outstanding) > 0 {
		s.backOff(failure)
	} else {
		s.setupAfter = time.Now().Add(s.setupBackoff.next(failure))
	}
	s.disconnect(failure)
}

func (s *sender) disconnect(failure *Error) {
	s.closeStream()
	for _, sent := range s.outstanding {
		sent.queue.onLostResponse(sent.batch, &timedFailure{failure, time.Now()})
	}
	for _, sent := range s.outstanding {
		s.recoverIfSettled(sent.queue)
	}
	clear(s.outstanding)
	s.outstandingBytes = 0
}

func (s *sender) closeStream() {
	if s.stream != nil {
		s.stream.close()
	}
	s.stream = nil
	s.isDraining = false
}

// expireUnrouted fails the records that have waited for metadata beyond the retry timeout. It
// reports whether other records are still waiting for metadata.
func (s *sender) expireUnrouted(now time.Time) bool {
	p := s.pipeline
	p.mu.Lock()
	defer p.mu.Unlock()
	var err error
	for len(p.unrouted) > 0 && s.hasExpired(p.unrouted[0], time.Time{}, s.failure, now) {
		if err == nil {
			err = s.unsentError(s.failure.err)
		}
		p.fail(popFront(&p.unrouted), err)
	}
	return len(p.unrouted) > 0
}

// failAll fails all pending records. No batch may be waiting for a response.
func (s *sender) failAll(cause error) {
	p := s.pipeline
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, queue := range p.active {
		s.failInDoubt(queue, cause)
		for len(queue.inFlight) > 0 {
			s.fail(popFront(&queue.inFlight), cause)
		}
		for len(queue.waiting) > 0 {
			s.fail(queue.popWaiting(), cause)
		}
	}
	err := s.unsentError(cause)
	for _, unrouted := range p.unrouted {
		p.fail(unrouted, err)
	}
	p.unrouted = nil
	p.routableUntil = time.Time{}
}

func (s *sender) unsentError(cause error) error {
	return fmt.Errorf("headwater: no record was sent to %s: %w", s.pipeline.topic, cause)
}

func (s *sender) stopIfIdle() bool {
	s.closeStream()
	p := s.pipeline
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.memory > 0 {
		return false
	}
	s.stop()
	return true
}

// abort fails the records that are pending when the client closes.
func (s *sender) abort() {
	p := s.pipeline
	p.mu.Lock()
	p.isClosed = true
	p.abort()
	p.mu.Unlock()
	cause := fmt.Errorf("%w, and FlushTimeout (%v) has passed", ErrClosed, p.flushTimeout)
	if s.failure != nil {
		cause = fmt.Errorf("%w; the last attempt failed: %w", cause, s.failure.err)
	}
	if s.isSettingUp {
		s.onSetup(<-s.setups)
	}
	s.disconnect(timeoutError("the client was closed"))
	s.failAll(cause)
	p.mu.Lock()
	defer p.mu.Unlock()
	s.stop()
}

// stop marks the sender's goroutine as ended, so that the next record starts a new goroutine. The
// caller must hold the pipeline's mutex.
func (s *sender) stop() {
	s.codecs = codecs{}
	s.fallback = nil
	s.pipeline.abort()
	s.pipeline.abort = nil
	s.pipeline.released.broadcast()
}
