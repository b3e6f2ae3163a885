package headwater

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"
)

const (
	// Leaving has a short budget, in which a frozen broker must leave time for another address.
	leaveRequestTimeout = 3 * time.Second
	leaveRetryTimeout   = 10 * time.Second

	noTarget = -1
)

// commits holds what the member's goroutine has yet to send.
type commits struct {
	// A target has changed.
	hasProgress bool
	unsent      []*commitRequest
	// The offsets after the delivered records, when closing began. Nil before that.
	finalPositions map[*assignedPartition]int64
}

// commitRequest waits until the broker has the targets that its partitions had when it was made.
type commitRequest struct {
	partitions []*assignedPartition
	isDone     bool
	err        error
}

func (p *assignedPartition) isCommitted() bool {
	return p.target == noTarget || p.target == p.committed
}

// needsCommit is false for a refused offset, which only a call of the application sends again.
func (p *assignedPartition) needsCommit() bool {
	return !p.isCommitted() && p.target != p.refused
}

func (g *Group) raiseTarget(p *assignedPartition, offset int64) {
	if offset <= p.target {
		return
	}
	p.target = offset
	if !g.hasProgress {
		g.hasProgress = true
		g.wake.signal()
	}
}

// owned returns the partitions for which the broker accepts this member's commits.
func (g *Group) owned() []*assignedPartition {
	return slices.AppendSeq(slices.Clone(g.revoked), maps.Values(g.partitions))
}

// Commit marks the record and all earlier ones of its partition as processed, and waits for the
// broker. It never lowers the offset, except after a seek. It fails with NOT_ASSIGNED if the member no
// longer owns the partition, or has not read that far since it got the partition back.
func (g *Group) Commit(ctx context.Context, record Record) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	name := TopicPartition{record.Topic, record.Partition}
	for _, p := range g.owned() {
		// A later record is from an earlier ownership, possibly of a topic that was replaced.
		if p.isIntroduced && p.matches(name) && record.Offset < max(p.position, p.reached) {
			if record.Offset == p.position {
				// The record is due again, for example after its handler's error.
				p.position++
				p.processed = p.position
				g.refetch(p)
			}
			g.raiseTarget(p, record.Offset+1)
			return g.commit(ctx, []*assignedPartition{p})
		}
	}
	return g.notAssigned(name)
}

// CommitAll is like [Group.Commit] for all records delivered so far, including the current one of Each.
func (g *Group) CommitAll(ctx context.Context) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.isLeaving || g.hasDroppedRecords() {
		return ErrClosed
	}
	var errs []error
	for _, p := range g.lost {
		if p.position > p.committed {
			errs = append(errs, g.notAssigned(TopicPartition{p.topicName, p.index}))
		}
	}
	for _, p := range g.owned() {
		g.raiseTarget(p, p.position)
	}
	return errors.Join(append(errs, g.commitTargets(ctx))...)
}

func (g *Group) commitTargets(ctx context.Context) error {
	return g.commit(ctx, slices.DeleteFunc(g.owned(), (*assignedPartition).isCommitted))
}

func (g *Group) commit(ctx context.Context, partitions []*assignedPartition) error {
	g.progress++
	if len(partitions) == 0 {
		return nil
	}
	caller := g.client.caller
	limited, cancel := context.WithTimeout(ctx, saturatingSum(caller.retryTimeout, caller.requestTimeout))
	defer cancel()
	request := &commitRequest{partitions: partitions}
	g.unsent = append(g.unsent, request)
	g.wake.signal()
	for !request.isDone && g.wait(limited) {
	}
	if !request.isDone {
		g.unsent = slices.DeleteFunc(g.unsent, func(other *commitRequest) bool { return other == request })
		failure := timeoutError("a commit of group %s has no response, so its records may be delivered again: %v", g.name, limited.Err())
		failure.related = limited.Err()
		return failure
	}
	return request.err
}

// commitFinished is the last step of Each. It only logs a failure, because Close tries again.
func (g *Group) commitFinished() {
	if g.isClosed {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), leaveRetryTimeout)
	defer cancel()
	if err := g.commitTargets(ctx); err != nil {
		g.log.logger.Warn("headwater: the last commit of Each failed", "group", g.name, "error", err)
	}
}

// Close commits the finished records and leaves the group. A batch that the caller has not finished
// is delivered again.
//
// Close does not wait for a handler that is running. OnRevoke then runs after that handler, and
// reports the partitions as lost.
func (g *Group) Close() error {
	return g.leave(false)
}

// CommitAndClose commits the last batch that the caller has received in full, and leaves the group.
// It returns [ErrClosed] if an earlier Close has left that batch uncommitted.
func (g *Group) CommitAndClose() error {
	return g.leave(true)
}

func (g *Group) leave(commitsDelivered bool) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.isClosed {
		// The first call may be waiting for the hook that makes this one.
		if !g.isInHook {
			awaitUnlocked(context.Background(), &g.mu, g.closed)
		}
		if commitsDelivered && g.hasDroppedRecords() {
			return ErrClosed
		}
		return nil
	}
	g.isClosed = true
	g.changed.broadcast()
	defer g.client.groups.remove(g)
	defer close(g.closed)
	defer g.stopMember()

	if commitsDelivered {
		for _, p := range slices.AppendSeq(g.owned(), maps.Values(g.former)) {
			if g.isInEach {
				g.raiseTarget(p, p.processed)
			} else {
				g.raiseTarget(p, p.position)
			}
		}
	}
	errs := []error{g.runLastHooks()}

	caller := g.client.caller
	budget := min(caller.retryTimeout, leaveRetryTimeout) + min(caller.requestTimeout, leaveRequestTimeout)
	ctx, cancel := context.WithTimeout(context.Background(), budget)
	defer cancel()
	g.memberErr = nil
	errs = append(errs, g.regainProgress(ctx, commitsDelivered))
	errs = append(errs, g.commitTargets(ctx))
	if commitsDelivered && g.isHalted && g.hasDroppedRecords() {
		errs = append(errs, ErrClosed)
	}
	g.isLeaving = true
	g.wake.signal()
	for g.abort != nil && g.wait(ctx) {
	}
	cause := g.memberErr
	if g.abort != nil && g.hasJoined {
		cause = timeoutError("group %s did not confirm the leave within %v", g.name, budget)
	}
	return mergeErrors(append([]error{cause}, errs...))
}

// halt locks the mutex. Handlers whose Send is rejected could otherwise have their records committed.
func (g *Group) halt() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.isClosed {
		return nil
	}
	g.isHalted = true
	g.changed.broadcast()
	return g.runLastHooks()
}

// hasDroppedRecords is false within a hook, whose commits leave out the unfinished records.
func (g *Group) hasDroppedRecords() bool {
	for p, position := range g.finalPositions {
		if p.committed < position {
			return !g.isInHook
		}
	}
	return false
}

func (g *Group) runLastHooks() error {
	if g.finalPositions == nil {
		g.finalPositions = map[*assignedPartition]int64{}
		for _, p := range append(g.owned(), g.lost...) {
			g.finalPositions[p] = p.position
		}
	}
	if g.isHandling {
		return nil
	}
	if g.hooks.OnRevoke != nil {
		// Its CommitAll must not cover the unfinished records.
		g.rewind()
	}
	lostErr := g.reportLost(context.Background())
	_, err := g.release(context.Background(), g.owned())
	return errors.Join(lostErr, err)
}

// regainProgress rejoins if the member has finished records after it lost their partitions. If
// another member has those by now, it logs that, or fails if the commit was explicit.
func (g *Group) regainProgress(ctx context.Context, isExplicit bool) error {
	uncommitted := slices.DeleteFunc(slices.Collect(maps.Values(g.former)), func(p *assignedPartition) bool {
		return !p.isGone || !p.needsCommit()
	})
	if len(uncommitted) == 0 {
		return nil
	}
	// The goroutine that gave up the partitions may still be running.
	for !g.isJoined && ctx.Err() == nil {
		if err := g.startMember(); err != nil {
			return err
		}
		g.wait(ctx)
	}
	var errs []error
	for _, former := range uncommitted {
		p := g.partitions[former.partitionKey]
		if p != nil {
			g.inheritProgress(p)
		}
		if p == nil || p.target < former.target {
			errs = append(errs, g.notAssigned(TopicPartition{former.topicName, former.index}))
		}
	}
	err := mergeErrors(errs)
	if err != nil && !isExplicit {
		g.log.logger.Warn("headwater: finished records are delivered again", "group", g.name, "error", err)
		return nil
	}
	return err
}

// awaitClosed ends a consuming call only after the last commit, because the program may exit next.
func (g *Group) awaitClosed(ctx context.Context) error {
	if !awaitUnlocked(ctx, &g.mu, g.closed) {
		return ErrClosed
	}
	if err := g.reportLost(ctx); err != nil {
		return err
	}
	return ErrClosed
}
