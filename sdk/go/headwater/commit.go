package headwater

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"
)

const (
	// The timeouts of one attempt and of all attempts to leave the group. One attempt is much
	// shorter, so that there is time to try another address if a broker hangs.
	leaveRequestTimeout = 3 * time.Second
	leaveRetryTimeout   = 10 * time.Second

	noTarget = -1
)

// commits is the part of a [Group] that tracks the commits that the member's goroutine has yet to
// send.
type commits struct {
	// The offset to commit has changed for some partition since the last commit was sent.
	hasProgress bool
	unsent      []*commitRequest
	// For each partition, the offset after the last delivered record at the time when closing
	// began. Nil until then.
	finalPositions map[*assignedPartition]int64
}

// commitRequest is a commit that a call waits for. It succeeds once the broker has stored the
// offsets that were due for `partitions` when the call was made.
type commitRequest struct {
	partitions []*assignedPartition
	isDone     bool
	err        error
}

func (p *assignedPartition) isCommitted() bool {
	return p.target == noTarget || p.target == p.committed
}

// needsCommit reports whether an automatic commit is due. If the broker has refused the offset,
// only an explicit commit sends it again.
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
// broker. It never lowers the committed offset, except after a seek.
//
// It fails with NOT_ASSIGNED in two cases: the member no longer owns the partition, or the member
// has lost and regained the partition and has not yet read up to the record again.
func (g *Group) Commit(ctx context.Context, record Record) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	name := TopicPartition{record.Topic, record.Partition}
	for _, p := range g.owned() {
		// Commit the record only if it was delivered since the partition was last assigned. A
		// record beyond the member's highest position is from an earlier assignment, and the topic
		// may have been deleted and created again since.
		if p.isIntroduced && p.matches(name) && record.Offset < max(p.position, p.reached) {
			if record.Offset == p.position {
				// The record was about to be delivered again, for example because its handler
				// failed. Committing it means that the application wants to skip it.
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

// CommitAll is like [Group.Commit] for all records delivered so far. If the handler of [Group.Each]
// calls it, the record that is being handled is included.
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

// commitFinished commits the finished records before Each returns. If the commit fails, it only
// logs the error, because Close tries again.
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

// CommitAndClose commits all records of the last batch that the caller has received, and leaves the
// group. It returns [ErrClosed] if an earlier Close has left that batch uncommitted.
func (g *Group) CommitAndClose() error {
	return g.leave(true)
}

func (g *Group) leave(commitsDelivered bool) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.isClosed {
		// Another call is closing the member, so wait for it. Do not wait while a hook runs: this
		// call may come from the hook, and the other call waits for the hook to return.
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

// halt stops the delivery of records before the client closes its producers. A closed producer
// rejects Send. If handlers kept running, their input records could be committed although their
// output was rejected. halt locks the mutex itself.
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

// hasDroppedRecords reports whether closing has left delivered records uncommitted. Within a hook
// it returns false, because a hook may still commit the finished records.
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
		// OnRevoke may call CommitAll, which commits up to the current positions. Move the
		// positions back first, so that unfinished records are not committed.
		g.rewind()
	}
	lostErr := g.reportLost(context.Background())
	_, err := g.release(context.Background(), g.owned())
	return errors.Join(lostErr, err)
}

// regainProgress runs while the member closes. If the member has finished records of partitions
// that it has lost, it rejoins the group to commit them. If it does not get such a partition back,
// it returns an error if `isExplicit` is set, and logs a warning otherwise.
func (g *Group) regainProgress(ctx context.Context, isExplicit bool) error {
	uncommitted := slices.DeleteFunc(slices.Collect(maps.Values(g.former)), func(p *assignedPartition) bool {
		return !p.isGone || !p.needsCommit()
	})
	if len(uncommitted) == 0 {
		return nil
	}
	// The member's previous goroutine may still be running, in which case startMember does nothing.
	// So repeat the call until the member has joined.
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

// awaitClosed blocks a consuming call until Close has finished its last commit. The program may
// exit as soon as the consuming call returns, which would cut that commit off.
func (g *Group) awaitClosed(ctx context.Context) error {
	if !awaitUnlocked(ctx, &g.mu, g.closed) {
		return ErrClosed
	}
	if err := g.reportLost(ctx); err != nil {
		return err
	}
	return ErrClosed
}
