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

// GroupHooks run within the consuming call, so never beside its handler. That call returns a hook's
// error. Either hook may be nil.
type GroupHooks struct {
	// OnAssign runs before the first record of new partitions, and may seek. After an error, it runs
	// again with the next consuming call.
	OnAssign func(ctx context.Context, partitions []TopicPartition) error
	// OnRevoke runs before partitions are released, also by Close, and may commit. If isLost is true,
	// another member may have them already, and commits fail.
	OnRevoke func(ctx context.Context, partitions []TopicPartition, isLost bool) error
}

type partitionKey struct {
	topic string // as namespace/name
	index int32
}

// assignedPartition lasts for one uninterrupted ownership of a partition.
type assignedPartition struct {
	partitionKey
	topicName, topicID string

	// The offsets after the last record that is received, delivered and finished.
	fetched, position, processed int64
	// The highest position before the last rewind or seek.
	reached int64
	// The offset to commit, the one that the broker has, and the last that it has refused.
	target, committed, refused int64
	// The value of committed when the ownership began to end.
	committedAtEnd int64
	// The broker also announces offset 0 if it cannot look up the start, so that needs a confirmation.
	hasPosition bool

	chunks []*chunk
	// While this is set, the stream's records are from an earlier position.
	seek *seekRequest
	// The stream sends nothing, because a read has failed.
	isSuspended bool
	// The partition had no leader when it was assigned, so the stream cannot even seek in it.
	isDetached bool

	isReady, isUnfinished bool
	// OnAssign has been called, and has returned nil.
	isIntroduced, isAnnounced bool
	// The broker waits for the release, and the application has finished with the partition.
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

// membership is the state that the application shares with the member's goroutine.
type membership struct {
	// Ends the member's goroutine. Nil while that is not running.
	abort context.CancelFunc
	// The error that ended the goroutine, for the next consuming call.
	memberErr error
	// The current stream has delivered an assignment, or any stream has.
	isJoined, hasJoined bool
	isLeaving           bool
	// The application makes progress while it waits in a call, or the count changes.
	waiters  int
	progress uint64

	// The latest assignment, and the latest whose revocations are complete.
	epoch, appliedEpoch int64
	partitions          map[partitionKey]*assignedPartition
	// The partitions whose hook is due. Revoked ones stay until they are released and committed.
	added, revoked, lost []*assignedPartition
	// The last ownership of each partition, whose progress counts if the partition returns.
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

// assign applies an assignment, and returns the new partitions. For the first one on a stream,
// requested holds the positions at which the member asked to resume.
func (g *Group) assign(assignment *v1.ConsumeAssignment, requested map[partitionKey]int64) (added []*assignedPartition) {
	isFirst := !g.isJoined
	omitted := maps.Clone(g.partitions)
	for _, entry := range assignment.Partitions {
		key := partitionKey{entry.Topic, entry.Partition}
		delete(omitted, key)
		p := g.partitions[key]
		offset, wasRequested := requested[key]
		// The broker resumes elsewhere if the ownership was interrupted.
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
	}
	g.hasNewPauses = g.hasNewPauses || len(g.paused) > 0
	g.isJoined, g.hasJoined = true, true
	g.changed.broadcast()
	return added
}

// withdraw stops the delivery of a partition.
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

// loseAll follows the end of the membership. Other members may be reading the partitions already.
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

// releaseRevoked confirms the assignment once the revoked partitions are released and committed.
func (g *Group) releaseRevoked() {
	isHeld := func(p *assignedPartition) bool { return !p.isReleased || p.needsCommit() }
	if len(g.revoked) == 0 || slices.ContainsFunc(g.revoked, isHeld) {
		return
	}
	for _, p := range g.revoked {
		p.isGone = true
		// If it has returned already, the broker looked up its offset before the last commit.
		if g.partitions[p.partitionKey] == nil {
			delete(g.former, p.partitionKey)
		}
	}
	g.revoked = nil
	g.appliedEpoch = g.epoch
	g.changed.broadcast()
}

// runDueHook handles one change of the assignment. It reports whether there was one.
func (g *Group) runDueHook(ctx context.Context) (bool, error) {
	if len(g.lost) > 0 {
		return true, g.reportLost(ctx)
	}
	if len(g.revoked) > 0 {
		// New partitions wait, because the broker accepts their commits only after the release.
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

// release runs OnRevoke for those of the partitions that have not had it.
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

// inheritProgress continues after the records that the member finished but could not commit, if the
// group's offset is still among them. Otherwise a slow handler would repeat one batch forever.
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
