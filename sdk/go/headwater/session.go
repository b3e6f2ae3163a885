package headwater

import (
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/grpc/codes"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

const (
	sessionTick = 250 * time.Millisecond
	// The minimum time between two automatic commits.
	commitInterval = 100 * time.Millisecond
)

// errReopen ends a healthy stream so that the member opens a new one, for example with other
// settings or on another broker.
var errReopen = errors.New("the member needs a new stream")

// session is the state of one Consume stream of a [member]. The caller of a method must hold the
// group's mutex, except for `run`, `onEnd` and `close`.
type session struct {
	*member
	stream *consumeStream
	open   *v1.ConsumeOpen
	// The offset at which the message `open` asked to resume each partition.
	requested map[partitionKey]int64
	openedAt  time.Time
	hasJoined bool
	hasLeft   bool

	heartbeatInterval time.Duration
	heartbeatAt       time.Time
	sentEpoch         int64
	// The seeks without a response, in the order in which they were sent.
	seeks []*seekRequest

	// At most one commit is in flight.
	committing  *sentCommit
	commitAfter time.Time
	// The last commit had a retriable error. Explicit commits are normally sent at once, but now
	// they wait for `commitAfter`, as automatic commits do.
	isCommitRetried bool

	checks sessionChecks
}

type sentCommit struct {
	partitions []*assignedPartition
	offsets    []*v1.GroupOffset
	requests   []*commitRequest
}

func newSession(m *member, stream *consumeStream, open *v1.ConsumeOpen, requested map[partitionKey]int64, opened *v1.ConsumeOpened) *session {
	return &session{
		member:            m,
		stream:            stream,
		open:              open,
		requested:         requested,
		openedAt:          time.Now(),
		heartbeatInterval: max(time.Duration(opened.GetHeartbeatIntervalMs())*time.Millisecond, commitInterval),
		checks:            sessionChecks{results: make(chan func() error), receivedAt: time.Now()},
	}
}

func (s *session) run(ctx context.Context) (err error) {
	g := s.group
	lifetime, cancel := context.WithCancel(ctx)
	defer cancel()
	defer s.close()
	timer := time.NewTimer(sessionTick)
	defer timer.Stop()
	for {
		var event func() error
		select {
		case response, ok := <-s.stream.received:
			if !ok {
				return s.onEnd(ctx)
			}
			event = func() error { return s.onResponse(lifetime, response) }
		case event = <-s.checks.results:
		case <-g.wake:
		case <-timer.C:
		case <-ctx.Done():
			return ctx.Err()
		}
		now := time.Now()
		g.mu.Lock()
		if event != nil {
			err = event()
		}
		if err == nil {
			err = s.step(lifetime, now)
		}
		timer.Reset(s.timeToNextStep(now))
		g.mu.Unlock()
		if failure, ok := asRetriable(err); ok {
			s.caller.prepareRetry(ctx, s.stream.route, failure)
		}
		if err != nil {
			return err
		}
	}
}

// onEnd returns the result of the session once its stream has ended. It runs without the mutex.
func (s *session) onEnd(ctx context.Context) error {
	if s.hasLeft && s.stream.hasEndedCleanly() {
		return nil
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	failure := s.stream.failure()
	s.caller.prepareRetry(ctx, s.stream.route, failure)
	failure.retriable = failure.retriable || endsOnlyTheStream(failure)
	return failure
}

// close ends the stream, and drops the prefetched records and their flow-control credit. The next
// stream resumes after the delivered records, and has new credit. close locks the mutex itself.
func (s *session) close() {
	s.stream.close()
	g := s.group
	g.mu.Lock()
	defer g.mu.Unlock()
	g.isJoined = false
	for _, p := range g.partitions {
		g.dropChunks(p)
	}
	g.credit = 0
	if s.committing != nil {
		s.retryCommit()
	}
}

func (s *session) timeToNextStep(now time.Time) time.Duration {
	g := s.group
	wait := sessionTick
	if untilHeartbeat := s.heartbeatAt.Sub(now); untilHeartbeat > 0 {
		wait = min(wait, untilHeartbeat)
	}
	if untilCommit := s.commitAfter.Sub(now); untilCommit > 0 && (g.hasProgress || len(g.unsent) > 0) {
		wait = min(wait, untilCommit)
	}
	return wait
}

// step sends the heartbeat, pauses, seeks, flow-control credit and commit that are due.
func (s *session) step(ctx context.Context, now time.Time) error {
	g := s.group
	s.checkSilence(ctx, now)
	if !s.hasJoined || s.hasLeft {
		return nil
	}
	s.caller.seekRack()
	if g.needsPlainRecords && s.open.Encoding != v1.Encoding_ENCODING_RECORDS || s.caller.pool.hasMovedFrom(s.stream.route.conn) {
		return errReopen
	}
	if s.committing == nil {
		g.releaseRevoked()
	}
	// A heartbeat confirms the applied assignment. Send it before any commit, because the broker
	// accepts commits for a newly assigned partition only after that confirmation.
	if s.sentEpoch != g.appliedEpoch || !now.Before(s.heartbeatAt) {
		s.sentEpoch = g.appliedEpoch
		s.heartbeatAt = now.Add(s.heartbeatInterval)
		s.stream.send(&v1.ConsumeRequest{Message: &v1.ConsumeRequest_Heartbeat{Heartbeat: &v1.ConsumeHeartbeat{Epoch: s.sentEpoch}}})
	}
	if g.isLeaving || s.checkProgress(now) {
		s.leave()
		return nil
	}
	s.sendPauses()
	s.sendSeeks()
	if g.credit > 0 {
		s.stream.send(&v1.ConsumeRequest{Message: &v1.ConsumeRequest_Credit{Credit: &v1.ConsumeCredit{Bytes: g.credit}}})
		g.credit = 0
	}
	isDue := len(g.unsent) > 0 && !s.isCommitRetried || g.hasProgress && !now.Before(s.commitAfter)
	if isDue && s.committing == nil && s.checks.offsetLookups == 0 {
		s.commitAfter = now.Add(commitInterval)
		s.sendCommit()
	}
	s.checkSuspended(ctx, now)
	return nil
}

// leave sends a last commit and then the leave message. It need not wait for the commit's response,
// because the broker handles the messages in order.
func (s *session) leave() {
	if s.committing != nil {
		s.retryCommit()
	}
	s.sendCommit()
	if s.committing != nil {
		s.retryCommit()
	}
	s.hasLeft = true
	s.stream.send(&v1.ConsumeRequest{Message: &v1.ConsumeRequest_Leave{Leave: &v1.ConsumeLeave{}}})
	s.group.loseAll()
}

func (s *session) sendPauses() {
	g := s.group
	if !g.hasNewPauses {
		return
	}
	g.hasNewPauses = false
	pause := &v1.ConsumePause{}
	for key := range g.paused {
		if g.partitions[key] != nil {
			pause.Partitions = append(pause.Partitions, &v1.TopicPartitions{Topic: key.topic, Partitions: []int32{key.index}})
		}
	}
	s.stream.send(&v1.ConsumeRequest{Message: &v1.ConsumeRequest_Pause{Pause: pause}})
}

func (s *session) sendSeeks() {
	g := s.group
	if !g.hasSeeks {
		return
	}
	g.hasSeeks = false
	for _, p := range g.partitions {
		if p.seek != nil && !p.seek.isSent && !p.isDetached {
			p.seek.isSent = true
			s.seeks = append(s.seeks, p.seek)
			seek := &v1.ConsumeSeek{Topic: p.topic, Partition: p.index, Position: p.seek.position.encode()}
			s.stream.send(&v1.ConsumeRequest{Message: &v1.ConsumeRequest_Seek{Seek: seek}})
		}
	}
}

// sendCommit sends the offsets that have changed. For an explicit commit, it also sends a
// partition's unchanged offset, so that the call fails if the member no longer owns the partition.
func (s *session) sendCommit() {
	g := s.group
	g.failGoneCommits(nil)
	commit := &sentCommit{requests: g.unsent}
	g.unsent = nil
	g.hasProgress = false
	isRequested := map[*assignedPartition]bool{}
	for _, request := range commit.requests {
		for _, p := range request.partitions {
			isRequested[p] = p.target != noTarget
		}
	}
	for _, p := range g.owned() {
		if p.needsCommit() || isRequested[p] {
			commit.partitions = append(commit.partitions, p)
			commit.offsets = append(commit.offsets, &v1.GroupOffset{Topic: p.topic, Partition: p.index, Offset: p.target})
		}
	}
	s.committing = commit
	if len(commit.offsets) == 0 {
		s.onCommitted(nil)
		return
	}
	s.stream.send(&v1.ConsumeRequest{Message: &v1.ConsumeRequest_Commit{Commit: &v1.ConsumeCommit{Offsets: commit.offsets}}})
}

func (s *session) retryCommit() {
	g := s.group
	g.unsent = append(s.committing.requests, g.unsent...)
	g.hasProgress = true
	s.committing = nil
}

// failGoneCommits fails the unsent commits of partitions that the member no longer owns. They fail
// with `cause`, or with NOT_ASSIGNED if `cause` is nil.
func (g *Group) failGoneCommits(cause error) {
	g.unsent = slices.DeleteFunc(g.unsent, func(request *commitRequest) bool {
		for _, p := range request.partitions {
			if p.isGone {
				request.isDone, request.err = true, cause
				if cause == nil {
					request.err = g.notAssigned(TopicPartition{p.topicName, p.index})
				}
				g.changed.broadcast()
			}
		}
		return request.isDone
	})
}

func (s *session) onResponse(ctx context.Context, response *v1.ConsumeResponse) error {
	g := s.group
	s.onSignOfLife()
	if response.GetDraining() != nil {
		return drainingError()
	}
	if s.hasLeft {
		return nil
	}
	switch message := response.Message.(type) {
	case *v1.ConsumeResponse_Assignment:
		s.hasJoined = true
		s.checkStartOffsets(ctx, g.assign(message.Assignment, s.requested))
		s.checkUnassignedTopics(ctx, message.Assignment)
	case *v1.ConsumeResponse_Data:
		s.onData(message.Data, response.ChargedBytes)
	case *v1.ConsumeResponse_Committed:
		if s.committing == nil || len(message.Committed.Offsets) != len(s.committing.offsets) {
			return &Error{Code: codes.Internal, Message: "the response to a commit does not match its request", retriable: true}
		}
		s.onCommitted(message.Committed.Offsets)
	case *v1.ConsumeResponse_Sought:
		key := partitionKey{message.Sought.Topic, message.Sought.Partition}
		if i := slices.IndexFunc(s.seeks, func(seek *seekRequest) bool { return seek.partition.partitionKey == key }); i >= 0 {
			g.onSought(s.seeks[i], message.Sought)
			s.seeks = slices.Delete(s.seeks, i, i+1)
		}
	}
	return nil
}

func (s *session) onCommitted(results []*v1.CommittedOffset) {
	g, commit := s.group, s.committing
	failures := map[*assignedPartition]error{}
	s.isCommitRetried = false
	for i, result := range results {
		p := commit.partitions[i]
		if result.Error.GetRetriable() {
			s.isCommitRetried = true
			g.log.warn("headwater: retrying a commit", "group", g.name, "error", entryError(result.Error))
			continue
		}
		if result.Error == nil {
			p.committed = commit.offsets[i].Offset
		} else {
			p.refused = commit.offsets[i].Offset
			failures[p] = entryError(result.Error)
			g.log.logger.Warn("headwater: a commit failed, so its records may be delivered again",
				"group", g.name, "topic", p.topic, "partition", p.index, "error", failures[p])
		}
	}
	if s.isCommitRetried {
		s.retryCommit()
		return
	}
	for _, request := range commit.requests {
		request.isDone = true
		for _, p := range request.partitions {
			if request.err == nil {
				request.err = failures[p]
			}
		}
	}
	s.committing = nil
	g.changed.broadcast()
}

func (s *session) onData(data *v1.PartitionData, chargedBytes int64) {
	g := s.group
	key := partitionKey{data.Topic, data.Partition}
	p := g.partitions[key]
	if p == nil || p.seek != nil || p.isSuspended {
		g.credit += chargedBytes
		return
	}
	if data.Error != nil {
		s.onReadError(p, entryError(data.Error))
		return
	}
	p.hasPosition = true
	if _, isPaused := g.paused[key]; isPaused {
		g.credit += chargedBytes
		return
	}
	if data.LogStartOffset > p.fetched {
		g.warnOutOfRange(p, p.fetched, data.LogStartOffset)
	}
	p.fetched = data.NextOffset
	p.chunks = append(p.chunks, &chunk{
		batches:        data.Batches,
		plain:          data.Records,
		logStartOffset: data.LogStartOffset,
		nextOffset:     data.NextOffset,
		chargedBytes:   chargedBytes,
		hasSuccessor:   data.NextOffset < data.HighWatermark,
	})
	g.enqueue(p)
}

func (s *session) onReadError(p *assignedPartition, failure *Error) {
	g := s.group
	if g.moveIntoRange(p, failure) {
		return
	}
	p.isSuspended = true
	switch failure.Code {
	case codes.Unavailable, codes.NotFound, codes.ResourceExhausted:
		g.warnUnavailable(p, failure)
	default:
		// Waiting does not fix this error, so pass it to the application. For example, only the
		// application can decide to skip damaged records.
		p.chunks = append(p.chunks, &chunk{err: failure})
		g.enqueue(p)
	}
}
