package headwater

import (
	"context"
	"time"

	"google.golang.org/grpc/codes"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

const (
	// A member prefetches this many bytes of records. The last message may exceed the limit.
	prefetchBytes = 8 << 20
	// The longest rebalance timeout that the broker accepts.
	rebalanceTimeoutMax = time.Hour
)

type consumeStream = stream[v1.ConsumeRequest, v1.ConsumeResponse]

// member is the background goroutine that keeps a [Group] in its consumer group. It opens a new
// [session] whenever a stream fails. It ends when it leaves the group, or after a permanent error.
type member struct {
	group  *Group
	caller caller

	// `progress` is the value of [membership.progress] at the last check. `progressAt` is the time
	// at which the application last made progress.
	progress   uint64
	progressAt time.Time
	// The last time at which a stream showed that the membership is alive.
	heardAt time.Time
	// The processing timeout has passed, so the member gives up its partitions. The application's
	// next consuming call rejoins the group.
	isIdle bool
	// The member opens a new stream to retry a failed partition. If the partition keeps failing,
	// these fields make the member wait longer before each new stream.
	reopenAfter    time.Time
	reopenInterval time.Duration
}

// startMember starts the member's goroutine unless it is running. If the previous goroutine ended
// with an error, startMember returns that error once instead.
func (g *Group) startMember() error {
	if g.abort != nil {
		return nil
	}
	if err := g.memberErr; err != nil {
		g.memberErr = nil
		return err
	}
	if err := g.validate(); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	g.abort = cancel
	m := &member{group: g, caller: g.client.caller.once(), progressAt: time.Now()}
	go func() {
		defer cancel()
		err := m.run(ctx)
		g.mu.Lock()
		defer g.mu.Unlock()
		g.loseAll()
		g.failGoneCommits(err)
		g.abort = nil
		g.memberErr = err
	}()
	return nil
}

func (g *Group) stopMember() {
	g.isLeaving = true
	for g.abort != nil {
		g.abort()
		g.wait(context.Background())
	}
}

func (m *member) run(ctx context.Context) error {
	g := m.group
	var backoff retryBackoff
	failingSince := time.Now()
	for {
		startedAt := time.Now()
		hasJoined, err := m.runSession(ctx)
		if err == nil || m.isIdle {
			return nil
		}
		if hasJoined {
			failingSince = time.Now()
		}
		if hasJoined && time.Since(startedAt) > backoffMax {
			backoff = retryBackoff{}
		}
		var delay time.Duration
		if err != errReopen {
			failure, ok := asRetriable(err)
			if !ok {
				return err
			}
			delay = backoff.next(failure)
			if !hasJoined && delay > g.client.caller.retryTimeout-time.Since(failingSince) {
				return err
			}
			g.log.warn("headwater: retrying", "group", g.name, "error", failure)
		}
		if !m.shouldReconnect(err) {
			return nil
		}
		select {
		case <-time.After(delay):
		case <-ctx.Done():
			return ctx.Err()
		case <-m.caller.pool.closed:
			return ErrClosed
		}
	}
}

func (m *member) shouldReconnect(err error) bool {
	g := m.group
	g.mu.Lock()
	defer g.mu.Unlock()
	isRemoved := Reason(err) == "UNKNOWN_MEMBER"
	if len(g.owned()) > 0 && (isRemoved || time.Since(m.heardAt) >= g.options.SessionTimeout) {
		g.log.logger.Warn("headwater: the member has lost its partitions, so uncommitted records may be delivered again",
			"group", g.name, "error", err)
		g.loseAll()
		g.failGoneCommits(nil)
	}
	if g.isLeaving {
		return g.hasJoined && !isRemoved
	}
	return !m.checkProgress(time.Now())
}

// checkProgress reports whether the processing timeout has passed. The caller must hold the group's
// mutex.
func (m *member) checkProgress(now time.Time) bool {
	g := m.group
	if g.progress != m.progress || g.waiters > 0 {
		m.progress, m.progressAt = g.progress, now
	}
	if now.Sub(m.progressAt) < g.options.ProcessingTimeout {
		return false
	}
	m.isIdle = true
	g.log.logger.Warn("headwater: the application made no progress, so the member leaves its group until the next poll",
		"group", g.name, "ProcessingTimeout", g.options.ProcessingTimeout,
		"remedy", "use Each, lower MaxRecords, or raise ProcessingTimeout; Close a member that is no longer used")
	return true
}

// runSession opens one stream and serves it until it ends. The error is nil only if the member has
// left the group.
func (m *member) runSession(ctx context.Context) (hasJoined bool, err error) {
	g := m.group
	g.mu.Lock()
	open, positions := m.openMessage()
	isFirst := !g.hasJoined
	caller := m.caller
	if g.isClosed {
		caller.requestTimeout = min(caller.requestTimeout, leaveRequestTimeout)
	}
	g.mu.Unlock()

	if isFirst {
		if err := m.checkTopics(ctx, open); err != nil {
			return false, err
		}
	}
	request := &v1.ConsumeRequest{Message: &v1.ConsumeRequest_Open{Open: open}}
	stream, response, err := openStream[v1.ConsumeRequest, v1.ConsumeResponse](ctx, caller, v1.ConsumerService_Consume_FullMethodName, request)
	if err != nil {
		return false, err
	}
	if missing := response.GetOpened().GetMissingTopics(); len(missing) > 0 {
		g.log.warn("headwater: subscribed topics do not exist", "group", g.name, "topics", missing)
	}
	s := newSession(m, stream, open, positions, response.GetOpened())
	err = s.run(ctx)
	return s.hasJoined, err
}

func (m *member) openMessage() (*v1.ConsumeOpen, map[partitionKey]int64) {
	g := m.group
	open := &v1.ConsumeOpen{
		Namespace:        g.namespace,
		Group:            g.name,
		MemberId:         g.options.MemberID,
		ClientId:         m.caller.clientID,
		Start:            g.options.Start.encode(),
		SessionTimeoutMs: milliseconds(g.options.SessionTimeout),
		// Before the member releases a revoked partition, the application finishes its batch and
		// then runs OnRevoke. Allow one processing timeout for each.
		RebalanceTimeoutMs: milliseconds(min(2*g.options.ProcessingTimeout, rebalanceTimeoutMax)),
		Encoding:           v1.Encoding_ENCODING_BATCHES,
		AcceptsGaps:        true,
		CreditBytes:        max(prefetchBytes, int64(g.options.MaxBytes)),
		Epoch:              g.appliedEpoch,
		Isolation:          g.options.Isolation,
	}
	if g.needsPlainRecords {
		open.Encoding = v1.Encoding_ENCODING_RECORDS
	}
	for _, topic := range g.topics {
		open.Topics = append(open.Topics, g.client.qualify(topic))
	}
	positions := map[partitionKey]int64{}
	for key, p := range g.partitions {
		if p.hasPosition {
			positions[key] = p.position
			open.Positions = append(open.Positions, &v1.GroupOffset{Topic: key.topic, Partition: key.index, Offset: p.position})
		}
	}
	return open, positions
}

// checkTopics fails if a subscribed topic does not exist, because its name is probably misspelt.
// The Consume stream would not fail, but wait for the topic to be created.
func (m *member) checkTopics(ctx context.Context, open *v1.ConsumeOpen) error {
	response, err := v1.NewClusterServiceClient(m.caller).GetMetadata(ctx, &v1.GetMetadataRequest{Topics: open.Topics})
	if Reason(err) != "DENIED" && len(response.GetMetadata().GetMissingTopics()) == 0 {
		return err
	}
	// A topic seems to be missing, or the user may not describe it. Poll gives a definite result:
	// it confirms the broker's metadata with the quorum, suggests similar names, and needs no right
	// to describe. If Poll succeeds, it joins the group, and the stream then takes over that
	// membership.
	_, err = v1.NewConsumerServiceClient(m.caller).Poll(ctx, &v1.PollRequest{
		Namespace:           open.Namespace,
		Group:               open.Group,
		Topics:              open.Topics,
		MemberId:            open.MemberId,
		ClientId:            open.ClientId,
		Start:               open.Start,
		Isolation:           open.Isolation,
		ProcessingTimeoutMs: open.SessionTimeoutMs,
		MaxRecords:          1,
		MaxWaitMs:           new(int32(0)),
	})
	return err
}

// endsOnlyTheStream reports whether a new stream can succeed although the error is not retriable.
func endsOnlyTheStream(failure *Error) bool {
	return failure.Reason == "UNKNOWN_MEMBER" || failure.Reason == "MEMBER_REPLACED" || failure.Code == codes.NotFound
}
