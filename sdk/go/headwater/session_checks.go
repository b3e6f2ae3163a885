package headwater

import (
	"context"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

const (
	// After this much silence on the stream, the member checks whether the broker hangs. A healthy
	// broker sends a heartbeat after five idle seconds. The limit is only slightly higher, so that
	// the member can reach another broker within the default session timeout.
	silenceMax        = 5500 * time.Millisecond
	closingSilenceMax = time.Second
	checkTimeout      = 2 * time.Second

	// After a read of a partition has failed, the member checks this often whether the partition is
	// back, and then opens a new stream. If the partition fails again, the wait doubles up to the
	// maximum.
	suspendedCheckMin = 250 * time.Millisecond
	suspendedCheckMax = 4 * time.Second
)

// sessionChecks is the state of the unary calls that a session makes beside its stream.
type sessionChecks struct {
	// When a call ends, it sends its result handler to this channel. The session runs the handler,
	// and ends if the handler returns an error.
	results    chan func() error
	receivedAt time.Time

	isCheckingSilence, isCheckingSuspended bool
	suspendedCheckAt                       time.Time
	// The number of running FetchOffsets calls of `checkStartOffsets`. No commit is sent meanwhile,
	// because these calls must see the offsets that were committed before the assignment.
	offsetLookups int
}

// check makes a unary call in the background, on the stream's connection, and passes the result to
// `onResult`. If the call fails, check neither retries it nor switches to another broker.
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

// checkSilence requests metadata if the stream has been silent for too long. If the broker does not
// respond to that either, the session ends. If it responds, the stream is merely slow.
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

// checkSuspended fetches from the partitions that are suspended after a failed read. Once such a
// partition responds, the member opens a new stream, because the old stream never retries the
// partition.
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
		// The whole fetch has failed, which has two likely causes: the stream's credentials have
		// expired, or one leader hangs while other partitions are available again. A new stream
		// helps in both cases.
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

// checkStartOffsets warns if a newly assigned partition does not start at its committed offset.
// This happens if the committed offset is outside the log: the broker then starts at another offset
// without telling the member.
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

// checkUnassignedTopics checks the user's rights if a subscribed topic has no partition in the
// assignment. If a right is missing, the broker assigns no partition of the topic, and gives no
// reason.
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

// checkReadRight is called if the user may not describe a topic. It ends the member if the user may
// not read the topic either. If the user may read, it only warns, because the member may just be
// waiting for a partition to become free.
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
