package headwater

import (
	"context"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

const (
	// The broker sends a heartbeat after five idle seconds. A frozen one must be noticed soon enough
	// to reach another within the default session timeout.
	silenceMax        = 5500 * time.Millisecond
	closingSilenceMax = time.Second
	checkTimeout      = 2 * time.Second

	// A suspended partition is looked up this often. The interval doubles while new streams do not help.
	suspendedCheckMin = 250 * time.Millisecond
	suspendedCheckMax = 4 * time.Second
)

// sessionChecks is the state of the unary calls that a session makes beside its stream.
type sessionChecks struct {
	// Each call returns a function for the session to run. An error from that ends the session.
	results    chan func() error
	receivedAt time.Time

	isCheckingSilence, isCheckingSuspended bool
	suspendedCheckAt                       time.Time
	// Commits wait for these lookups, which must see the offsets from before the assignment.
	offsetLookups int
}

// check makes one attempt on the stream's connection. A failure selects no other address.
func (s *session) check(ctx context.Context, method string, request, response any, onResult func(*Error) error) {
	caller := s.caller
	caller.requestTimeout = min(caller.requestTimeout, checkTimeout)
	go func() {
		route := s.stream.route
		failure := caller.attempt(caller.withHeaders(ctx, route.authorization), route.conn, method, request, response, &peer.Peer{})
		select {
		case s.checks.results <- func() error { return onResult(failure) }:
		case <-ctx.Done():
		}
	}()
}

func (s *session) onSignOfLife() {
	s.checks.receivedAt = time.Now()
	s.heardAt = s.checks.receivedAt
}

// checkSilence tells a frozen broker from one whose next message is only slow to arrive.
func (s *session) checkSilence(ctx context.Context, now time.Time) {
	limit := silenceMax
	if s.group.isClosed {
		limit = closingSilenceMax
	}
	if s.checks.isCheckingSilence || now.Sub(s.checks.receivedAt) < limit {
		return
	}
	s.checks.isCheckingSilence = true
	request := &v1.GetMetadataRequest{Topics: s.open.Topics[:1]}
	s.check(ctx, v1.ClusterService_GetMetadata_FullMethodName, request, &v1.GetMetadataResponse{}, func(failure *Error) error {
		s.checks.isCheckingSilence = false
		if failure != nil && failure.Reason == "" && failure.retriable && s.checks.receivedAt.Before(now) {
			return failure
		}
		s.onSignOfLife()
		return nil
	})
}

// checkSuspended opens a new stream once a suspended partition responds. A stream never returns to
// such a partition by itself.
func (s *session) checkSuspended(ctx context.Context, now time.Time) {
	g := s.group
	if s.checks.isCheckingSuspended || now.Before(s.checks.suspendedCheckAt) {
		return
	}
	s.checks.suspendedCheckAt = now.Add(suspendedCheckMin)
	request := &v1.FetchRequest{MaxBytes: 1, Encoding: v1.Encoding_ENCODING_BATCHES, AcceptsGaps: true}
	for _, p := range g.partitions {
		if p.isSuspended && len(p.chunks) == 0 {
			request.Partitions = append(request.Partitions, &v1.FetchPartition{Topic: p.topic, Partition: p.index, Position: Latest().encode()})
		}
	}
	if len(request.Partitions) == 0 || now.Before(s.reopenAfter) {
		return
	}
	s.checks.isCheckingSuspended = true
	response := &v1.FetchResponse{}
	s.check(ctx, v1.ConsumerService_Fetch_FullMethodName, request, response, func(failure *Error) error {
		s.checks.isCheckingSuspended = false
		for _, data := range response.Partitions {
			if data.Error == nil || codes.Code(data.Error.Code) == codes.PermissionDenied {
				s.delayNextReopen()
				return errReopen
			}
			g.log.warn("headwater: a partition is unavailable, and the others continue",
				"group", g.name, "topic", data.Topic, "partition", data.Partition, "error", entryError(data.Error))
		}
		// The stream's login may have expired, or one leader may be frozen while the others are back.
		if failure != nil && time.Since(s.openedAt) > suspendedCheckMax {
			return errReopen
		}
		return nil
	})
}

func (m *member) delayNextReopen() {
	now := time.Now()
	if now.Sub(m.reopenAfter) > suspendedCheckMax {
		m.reopenInterval = 0
	}
	m.reopenInterval = min(max(2*m.reopenInterval, suspendedCheckMin), suspendedCheckMax)
	m.reopenAfter = now.Add(m.reopenInterval)
}

// checkStartOffsets warns about committed offsets outside the log, which the broker moves silently.
func (s *session) checkStartOffsets(ctx context.Context, added []*assignedPartition) {
	g := s.group
	request := &v1.FetchOffsetsRequest{Namespace: g.namespace, Group: g.name}
	starts := map[partitionKey]int64{}
	for _, p := range added {
		if former := g.former[p.partitionKey]; !p.isDetached && (former == nil || former.isGone) {
			starts[p.partitionKey] = p.position
			request.Partitions = append(request.Partitions, &v1.TopicPartitions{Topic: p.topic, Partitions: []int32{p.index}})
		}
	}
	if len(starts) == 0 {
		return
	}
	s.checks.offsetLookups++
	response := &v1.FetchOffsetsResponse{}
	s.check(ctx, v1.GroupService_FetchOffsets_FullMethodName, request, response, func(*Error) error {
		s.checks.offsetLookups--
		for _, committed := range response.Offsets {
			key := partitionKey{committed.Topic, committed.Partition}
			p := g.partitions[key]
			if p == nil || p.isSuspended || committed.Offset == starts[key] {
				continue
			}
			g.warnOutOfRange(p, committed.Offset, starts[key])
			if p.hasPosition && !g.options.DisableAutoCommit {
				p.committed = committed.Offset
				g.hasProgress = true
			}
		}
		return nil
	})
}

// checkUnassignedTopics looks for a missing right, for which the broker assigns none of a topic's
// partitions and gives no reason.
func (s *session) checkUnassignedTopics(ctx context.Context, assignment *v1.ConsumeAssignment) {
	assigned := map[string]bool{}
	for _, partition := range assignment.Partitions {
		assigned[partition.Topic] = true
	}
	if len(assigned) >= len(s.open.Topics) {
		return
	}
	request := &v1.GetMetadataRequest{Topics: s.open.Topics}
	s.check(ctx, v1.ClusterService_GetMetadata_FullMethodName, request, &v1.GetMetadataResponse{}, func(failure *Error) error {
		if failure != nil && failure.Reason == "DENIED" {
			s.checkReadRight(ctx, failure)
		}
		return nil
	})
}

// checkReadRight ends the member if its login may not read a topic. One that is only denied describe
// may be waiting for a free partition.
func (s *session) checkReadRight(ctx context.Context, describeFailure *Error) {
	request := &v1.FetchRequest{MaxBytes: 1, Encoding: v1.Encoding_ENCODING_BATCHES, AcceptsGaps: true}
	for _, topic := range s.open.Topics {
		request.Partitions = append(request.Partitions, &v1.FetchPartition{Topic: topic, Position: Latest().encode()})
	}
	response := &v1.FetchResponse{}
	s.check(ctx, v1.ConsumerService_Fetch_FullMethodName, request, response, func(failure *Error) error {
		if failure != nil && failure.Reason == "DENIED" {
			return failure
		}
		for _, data := range response.Partitions {
			if data.Error.GetReason() == "DENIED" {
				return entryError(data.Error)
			}
		}
		s.group.log.logger.Warn("headwater: the member has no partition of a topic; without the right to describe, it needs a broker of version 0.3.0 to get one",
			"group", s.group.name, "error", describeFailure)
		return nil
	})
}
