package headwater

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

// TopicPartition names a partition of a subscribed topic.
type TopicPartition struct {
	// Topic is the name that was passed to [Client.Group], as in [Record.TopicName]. Methods also
	// accept the form namespace/name.
	Topic     string
	Partition int32
}

// GroupHooks are called when the member gains or loses partitions. A hook runs within the consuming
// call, such as [Group.Each] or [Group.Poll], so it never runs concurrently with the record
// handler. If a hook fails, the consuming call returns the hook's error. Either hook may be nil.
type GroupHooks struct {
	// OnAssign runs before the first record of newly assigned partitions is delivered, and may
	// seek. If it returns an error, the next consuming call runs it again.
	OnAssign func(ctx context.Context, partitions []TopicPartition) error
	// OnRevoke runs before the member gives up partitions, which includes closing the member. It
	// may commit. If isLost is true, another member may own the partitions already, and commits
	// fail.
	OnRevoke func(ctx context.Context, partitions []TopicPartition, isLost bool) error
}

type partitionKey struct {
	topic string // as namespace/name
	index int32
}

// assignedPartition is the state of a partition while this member owns it. If the member loses the
// partition and is assigned it again, a new assignedPartition is created.
type assignedPartition struct {
	partitionKey
	topicName, topicID string

	// `fetched` is the offset after the last record received from the broker. `position` is the
	// offset after the last record given to the application. `processed` is the offset after the
	// last record that the application has finished.
	fetched, position, processed int64
	// The highest value that `position` had before a rewind or a seek. Commit accepts the records
	// below this offset, because the application has received them.
	reached int64
	// `target` is the offset to commit, `committed` is the offset that the broker has stored, and
	// `refused` is the last offset whose commit the broker has refused.
	target, committed, refused int64
	// The value of `committed` at the time when the partition was revoked or lost.
	committedAtEnd int64
	// Whether `position` is reliable. If the broker cannot look up a partition's start offset, it
	// assigns the partition at offset 0. So a start at 0 counts as reliable only after a successful
	// read or seek.
	hasPosition bool

	chunks []*chunk
	// The pending seek, or nil. Until the broker confirms the seek, the records that arrive for
	// this partition are from the old position, and are dropped.
	seek *seekRequest
	// A read of this partition has failed, so the member gets no more of its records on this
	// stream.
	isSuspended bool
	// The partition had no leader when it was assigned. The current stream then neither sends its
	// records nor accepts a seek in it.
	isDetached bool

	isReady, isUnfinished bool
	// `isIntroduced` is set before OnAssign is called for the partition, and `isAnnounced` once
	// OnAssign has returned nil.
	isIntroduced, isAnnounced bool
	// `isRevoked` means that the broker has asked the member to give up the partition. `isReleased`
	// means that the application has finished with the partition, including OnRevoke.
	isRevoked, isReleased bool
	isGone                bool
}

func (p *assignedPartition) startAt(offset int64) {
	p.fetched = offset
	p.position = offset
	p.processed = offset
	p.target = offset
	p.committed = offset
	p.refused = noTarget
	p.hasPosition = offset > 0
}

func (p *assignedPartition) matches(name TopicPartition) bool {
	return p.index == name.Partition && (p.topicName == name.Topic || p.topic == name.Topic)
}

// membership is the part of a [Group] that both the application's calls and the background
// goroutine of the [member] use.
type membership struct {
	// Ends the member's goroutine. Nil while the goroutine is not running.
	abort context.CancelFunc
	// The error that ended the member's goroutine. The next consuming call returns it.
	memberErr error
	// `isJoined` means that the current stream has delivered an assignment. `hasJoined` means that
	// the current stream or an earlier one has delivered an assignment.
	isJoined, hasJoined bool
	isLeaving           bool
	// `waiters` counts the application's calls that are blocked in the SDK, and each poll or commit
	// increments `progress`. The processing timeout restarts if a call is blocked or `progress`
	// changes.
	waiters  int
	progress uint64

	// `epoch` numbers the latest assignment. `appliedEpoch` catches up with it once the member has
	// released all revoked partitions.
	epoch, appliedEpoch int64
	partitions          map[partitionKey]*assignedPartition
	// The partitions that wait for OnAssign (`added`) or OnRevoke (`revoked` and `lost`). A
	// partition stays in `revoked` until the application has released it and its offset is
	// committed.
	added, revoked, lost []*assignedPartition
	// The last state of each partition that was revoked or lost. If the member is assigned the
	// partition again, [Group.inheritProgress] uses this state to skip the finished records.
	former map[partitionKey]*assignedPartition

	// The topic name of each paused partition.
	paused                 map[partitionKey]string
	hasNewPauses, hasSeeks bool
}

// Assignment returns the member's partitions in order, including the paused ones.
func (g *Group) Assignment() []TopicPartition {
	g.mu.Lock()
	defer g.mu.Unlock()
	return names(slices.Collect(maps.Values(g.partitions)))
}

func names(partitions []*assignedPartition) (names []TopicPartition) {
	for _, p := range partitions {
		names = append(names, TopicPartition{p.topicName, p.index})
	}
	slices.SortFunc(names, func(a, b TopicPartition) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	return names
}

func (g *Group) find(name TopicPartition) (*assignedPartition, error) {
	for _, p := range g.partitions {
		if p.matches(name) {
			return p, nil
		}
	}
	return nil, g.notAssigned(name)
}

func (g *Group) notAssigned(name TopicPartition) error {
	if g.isLeaving {
		return ErrClosed
	}
	message := fmt.Sprintf("partition %d of %s is not assigned to this member; its owner continues at the committed offset", name.Partition, name.Topic)
	return &Error{Code: codes.FailedPrecondition, Reason: "NOT_ASSIGNED", Message: message}
}

// topicName returns the name by which the application has subscribed to a topic.
func (g *Group) topicName(topic string) string {
	_, name, _ := strings.Cut(topic, "/")
	for _, wanted := range []string{topic, name} {
		for _, given := range g.topics {
			if g.client.qualify(given) == wanted {
				return given
			}
		}
	}
	return topic
}

// assign applies an assignment, and returns the newly assigned partitions. `requested` holds the
// offsets at which the member asked to resume when it opened the stream. They matter only for the
// stream's first assignment.
func (g *Group) assign(assignment *v1.ConsumeAssignment, requested map[partitionKey]int64) (added []*assignedPartition) {
	isFirst := !g.isJoined
	omitted := maps.Clone(g.partitions)
	for _, entry := range assignment.Partitions {
		key := partitionKey{entry.Topic, entry.Partition}
		delete(omitted, key)
		p := g.partitions[key]
		offset, wasRequested := requested[key]
		// The ownership was interrupted if the topic has a new id, or if the broker does not resume
		// at the requested offset. The partition then counts as lost and newly assigned.
		if p != nil && (p.topicID != entry.TopicId || isFirst && wasRequested && offset != entry.NextOffset) {
			g.lose(p)
			p = nil
		}
		switch {
		case p == nil:
			p = &assignedPartition{partitionKey: key, topicName: g.topicName(key.topic), topicID: entry.TopicId}
			p.startAt(entry.NextOffset)
			g.partitions[key] = p
			added = append(added, p)
		case !isFirst:
			continue
		case !p.hasPosition:
			p.startAt(entry.NextOffset)
		}
		p.isDetached = entry.LeaderAddress != nil
		p.isSuspended = p.isDetached
		g.resumeStream(p, entry.NextOffset)
	}
	for _, p := range omitted {
		g.withdraw(p)
		p.isRevoked = true
		p.isReleased = !p.isIntroduced
		g.revoked = append(g.revoked, p)
	}
	g.added = append(g.added, added...)
	g.epoch = assignment.Epoch
	if len(g.revoked) == 0 {
		g.appliedEpoch = g.epoch
	} else if g.epoch < g.appliedEpoch {
		// A group's epochs start lower if its coordinator has lost records, or it was created again.
		g.appliedEpoch = 0
	}
	g.hasNewPauses = g.hasNewPauses || len(g.paused) > 0
	g.isJoined, g.hasJoined = true, true
	g.changed.broadcast()
	return added
}

// withdraw removes a partition from the assignment, and drops its prefetched records.
func (g *Group) withdraw(p *assignedPartition) {
	delete(g.partitions, p.partitionKey)
	g.added = slices.DeleteFunc(g.added, func(other *assignedPartition) bool { return other == p })
	g.dropChunks(p)
	g.endSeek(p, g.notAssigned(TopicPartition{p.topicName, p.index}))
	p.committedAtEnd = p.committed
	if p.isIntroduced {
		g.former[p.partitionKey] = p
	}
}

func (g *Group) lose(p *assignedPartition) {
	if !p.isRevoked {
		g.withdraw(p)
	}
	p.isGone = true
	if p.isIntroduced && !p.isReleased {
		g.lost = append(g.lost, p)
	}
}

// loseAll marks all partitions as lost when the membership has ended. Other members may be reading
// the partitions already.
func (g *Group) loseAll() {
	g.added = nil
	for _, p := range slices.AppendSeq(g.revoked, maps.Values(g.partitions)) {
		g.lose(p)
	}
	g.revoked = nil
	g.epoch, g.appliedEpoch = 0, 0
	g.isJoined = false
	g.changed.broadcast()
}

// releaseRevoked advances `appliedEpoch` once all revoked partitions are released and committed.
// The next heartbeat then tells the broker that the member has given them up.
func (g *Group) releaseRevoked() {
	isHeld := func(p *assignedPartition) bool { return !p.isReleased || p.needsCommit() }
	if len(g.revoked) == 0 || slices.ContainsFunc(g.revoked, isHeld) {
		return
	}
	for _, p := range g.revoked {
		p.isGone = true
		// Keep the entry in `former` if the partition has already been assigned to this member
		// again. The broker then chose its start offset before the last commit, so the member needs
		// the entry to skip the records that it has finished.
		if g.partitions[p.partitionKey] == nil {
			delete(g.former, p.partitionKey)
		}
	}
	g.revoked = nil
	g.appliedEpoch = g.epoch
	g.changed.broadcast()
}

// runDueHook runs at most one hook: for the lost, the revoked or the added partitions, in that
// order of priority. It reports whether it has handled any partitions.
func (g *Group) runDueHook(ctx context.Context) (bool, error) {
	if len(g.lost) > 0 {
		return true, g.reportLost(ctx)
	}
	if len(g.revoked) > 0 {
		// OnAssign must wait, because the broker accepts commits for the added partitions only
		// after the member has released the revoked ones.
		return g.release(ctx, g.revoked)
	}
	if len(g.added) > 0 {
		return true, g.announce(ctx)
	}
	return false, nil
}

func (g *Group) reportLost(ctx context.Context) error {
	lost := g.lost
	g.lost = nil
	if len(lost) == 0 || g.hooks.OnRevoke == nil {
		return nil
	}
	return g.runHook(func() error { return g.hooks.OnRevoke(ctx, names(lost), true) })
}

// release runs OnRevoke and marks the partitions as released. It skips a partition that is released
// already, or that OnAssign was never called for.
func (g *Group) release(ctx context.Context, partitions []*assignedPartition) (hasRun bool, err error) {
	var held []*assignedPartition
	for _, p := range partitions {
		if p.isIntroduced && !p.isReleased {
			held = append(held, p)
		}
	}
	if len(held) == 0 {
		return false, nil
	}
	defer func() {
		for _, p := range held {
			p.isReleased = true
		}
		g.lost = slices.DeleteFunc(g.lost, func(p *assignedPartition) bool { return p.isReleased })
		g.wake.signal()
	}()
	if g.hooks.OnRevoke == nil {
		return true, nil
	}
	return true, g.runHook(func() error { return g.hooks.OnRevoke(ctx, names(held), false) })
}

func (g *Group) announce(ctx context.Context) error {
	added := slices.Clone(g.added)
	for _, p := range added {
		g.inheritProgress(p)
		p.isIntroduced = true
	}
	if g.hooks.OnAssign != nil {
		if err := g.runHook(func() error { return g.hooks.OnAssign(ctx, names(added)) }); err != nil {
			return err
		}
	}
	for _, p := range added {
		p.isAnnounced = true
		g.enqueue(p)
	}
	g.added = slices.DeleteFunc(g.added, func(p *assignedPartition) bool { return p.isAnnounced })
	return nil
}

// inheritProgress handles a partition that the member has lost and is assigned again. The member
// may have finished records that it could not commit. If the group's offset lies among those
// records, the member continues after them. Without this, a handler that always exceeds the
// processing timeout would repeat one batch forever.
func (g *Group) inheritProgress(p *assignedPartition) {
	former := g.former[p.partitionKey]
	delete(g.former, p.partitionKey)
	if former == nil || former.topicID != p.topicID {
		return
	}
	p.reached = max(former.reached, former.position)
	if p.position < former.committedAtEnd || p.position >= former.target {
		return
	}
	p.position = former.target
	p.processed = former.target
	p.hasPosition = true
	g.raiseTarget(p, former.target)
	g.refetch(p)
}

func (g *Group) runHook(hook func() error) (err error) {
	g.isInHook = true
	defer func() { g.isInHook = false }()
	g.runUnlocked(func() { err = hook() })
	return err
}
