package integration

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	v1 "headwater.dev/sdk/gen/headwater/v1"
	"headwater.dev/sdk/headwater"
)

var firstPartition = headwater.TopicPartition{Topic: "orders"}

// hookLog records the calls of a member's hooks.
type hookLog struct {
	mu     sync.Mutex
	events []string
}

func (l *hookLog) hooks() *headwater.GroupHooks {
	return &headwater.GroupHooks{
		OnAssign: func(_ context.Context, partitions []headwater.TopicPartition) error {
			return l.add("assigned", partitions)
		},
		OnRevoke: func(_ context.Context, partitions []headwater.TopicPartition, isLost bool) error {
			return l.add(map[bool]string{false: "revoked", true: "lost"}[isLost], partitions)
		},
	}
}

func (l *hookLog) add(event string, partitions []headwater.TopicPartition) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.events = append(l.events, fmt.Sprint(event, " ", len(partitions)))
	return nil
}

func (l *hookLog) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Join(l.events, ", ")
}

func (s *site) members() []*v1.GroupMember {
	return must(v1.NewGroupServiceClient(s.stubs()).GetGroup(s.ctx, &v1.GetGroupRequest{Group: "billing"})).Members
}

func TestTopicNameIsTheNameAsGiven(t *testing.T) {
	s := newSite(t, partitions(1), "default_namespace=shop")
	s.fill(0, 1)
	for _, name := range []string{"orders", "shop/orders"} {
		record := s.take(s.client.Group("of "+strings.ReplaceAll(name, "/", " "), []string{name}, nil), 1)[0]
		equal(s, []string{record.Topic, record.TopicName}, []string{"shop/orders", name})
		for record, err := range s.client.Read(s.ctx, name, nil) {
			equal(s, []any{record.TopicName, err}, []any{name, nil})
		}
	}
	for namespace, want := range map[string]string{"": "orders", "shop": "orders", "bank": "shop/orders"} {
		client, queue := s.connect(headwater.Config{Namespace: namespace}), "jobs"+namespace
		must(client.DeclareQueue(s.ctx, queue, []string{"shop/orders"}, nil))
		names := make(chan string, 1)
		go client.Worker(queue, nil).Run(s.ctx, func(_ context.Context, job *headwater.Delivery) error {
			names <- job.TopicName
			return nil
		})
		equal(s, <-names, want)
	}
}

func TestAMistakeFailsTheFirstPoll(t *testing.T) {
	s := newSite(t, partitions(1))
	err := errorOf(s.client.Group("billing", []string{"orders", "ordres"}, nil).Poll(s.ctx, 0))
	equal(s, headwater.Reason(err), "TOPIC_NOT_FOUND")
	for _, options := range []headwater.GroupOptions{{MaxRecords: -1}, {ProcessingTimeout: time.Millisecond}, {SessionTimeout: time.Hour}} {
		equal(s, headwater.Reason(errorOf(s.group(&options).Poll(s.ctx, 0))), "INVALID_FIELD")
	}
	must(s.client.DeclareQueue(s.ctx, "billing", []string{"orders"}, nil))
	equal(s, headwater.Reason(errorOf(s.group(nil).Poll(s.ctx, 0))), "GROUP_TYPE_MISMATCH")
	succeeds(s, s.client.Close())
}

func TestABatchIsCommittedByTheNextOneButNotByABreak(t *testing.T) {
	s := newSite(t, partitions(1))
	for n := range 6 {
		must(s.client.Producer("orders", nil).Send(s.ctx, numbered(n)).Wait(s.ctx))
	}
	options := &headwater.GroupOptions{MaxRecords: 1}
	breakAt := func(group *headwater.Group, offset int64) (seen []headwater.Record) {
		for batch, err := range group.Batches(s.ctx) {
			succeeds(s, err)
			if seen = append(seen, batch...); batch[0].Offset == offset {
				break
			}
		}
		return seen
	}
	group := s.group(options)
	equal(s, numbers(breakAt(group, 1)), []int{0, 1})
	equal(s, numbers(breakAt(group, 2)), []int{1, 2})
	equal(s, s.members()[0].ClientId, "headwater-go")
	succeeds(s, group.Close())
	equal(s, []any{s.committed(), len(s.members())}, []any{int64(2), 0})
	equal(s, errorOf(group.Poll(s.ctx, 0)), headwater.ErrClosed)

	group = s.group(options)
	breakAt(group, 2)
	equal(s, numbers(s.take(group, 1)), []int{3})
	s.until("the poll has committed", func() bool { return s.committed() == 3 })
	succeeds(s, group.CommitAndClose())
	equal(s, s.committed(), 4)
}

func TestTheStartIsCommittedAndClosingInterruptsAWaitingCall(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 5)
	var log hookLog
	group := s.group(&headwater.GroupOptions{Start: headwater.Latest(), Hooks: log.hooks()})
	equal(s, must(group.Poll(s.ctx, 0)), nil)
	equal(s, []any{s.committed(), group.Assignment()}, []any{int64(5), []headwater.TopicPartition{firstPartition}})

	consuming := start(func() error { return group.Each(s.ctx, func(headwater.Record) error { return nil }) })
	s.fill(0, 2)
	s.until("the records are committed", func() bool { return s.committed() == 7 })
	contains(s, errorOf(group.Poll(s.ctx, 0)), "only one call may consume")
	succeeds(s, errors.Join(group.Close(), <-consuming))
	equal(s, log.String(), "assigned 1, revoked 1")
}

func TestAHandlerMayCloseItsMember(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 10)
	var log hookLog
	group := s.group(&headwater.GroupOptions{Hooks: log.hooks()})
	succeeds(s, group.Each(s.ctx, func(record headwater.Record) (err error) {
		if record.Offset == 4 {
			err = group.CommitAndClose()
			equal(s, log.String(), "assigned 1")
		}
		return err
	}))
	equal(s, []any{s.committed(), log.String()}, []any{int64(4), "assigned 1, lost 1"})
}

func TestBatchesAreBoundedAndPartitionsTakeTurns(t *testing.T) {
	s := newSite(t, partitions(2))
	for partition := range int32(2) {
		producer := s.client.Producer("orders", &headwater.ProducerOptions{Partition: &partition})
		// The two partitions together get 14 MB, which is more than a member prefetches.
		for range 700 {
			producer.Send(s.ctx, headwater.Record{Value: make([]byte, 10_000)})
		}
		succeeds(s, producer.Close())
	}
	group := s.group(&headwater.GroupOptions{MaxBytes: 50_000})
	var counts [2]int
	for counts[0]+counts[1] < 1400 {
		batch := s.take(group, 1)
		equal(s, len(batch) <= 5, true)
		for _, record := range batch {
			equal(s, record.Offset, int64(counts[record.Partition]))
			counts[record.Partition]++
		}
		equal(s, max(counts[0], counts[1]) < 700 || min(counts[0], counts[1]) > 0, true)
	}
}

func TestASlowCallerGetsSmallerBatches(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 100)
	group := s.group(&headwater.GroupOptions{MaxRecords: 20, ProcessingTimeout: 2 * time.Second})
	first := s.take(group, 1)
	time.Sleep(time.Duration(len(first)) * 50 * time.Millisecond)
	second := s.take(group, 1)
	equal(s, []any{len(second) <= 10, second[0].Offset}, []any{true, int64(len(first))})
}

func TestAHandlerMayOutlastTheSessionTimeout(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 2)
	var log hookLog
	err := s.group(&headwater.GroupOptions{SessionTimeout: 2 * time.Second, Hooks: log.hooks()}).Each(s.ctx, func(record headwater.Record) error {
		if record.Offset == 1 {
			return errStop
		}
		// Block the handler until the session timeout has certainly passed. To detect that, join
		// another group with the same timeout, send no heartbeats, and wait until the broker
		// expires that member.
		stream := must(v1.NewConsumerServiceClient(s.stubs()).Consume(s.ctx))
		open := &v1.ConsumeOpen{Group: "control", Topics: []string{"orders"}, SessionTimeoutMs: 2000}
		err := stream.Send(&v1.ConsumeRequest{Message: &v1.ConsumeRequest_Open{Open: open}})
		for err == nil {
			_, err = stream.Recv()
		}
		contains(s, err, "FailedPrecondition")
		return nil
	})
	equal(s, []any{err, s.committed(), log.String(), s.log()}, []any{errStop, int64(1), "assigned 1", ""})
}

func TestALateCommitFailsButClosingRegainsTheFinishedBatch(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 10)
	var log hookLog
	group := s.group(&headwater.GroupOptions{ProcessingTimeout: time.Second, Hooks: log.hooks()})
	batch := s.take(group, 10)
	s.until("the member has left", func() bool { return len(s.members()) == 0 })
	equal(s, headwater.Reason(group.Commit(s.ctx, batch[9])), "NOT_ASSIGNED")
	equal(s, headwater.Reason(group.CommitAll(s.ctx)), "NOT_ASSIGNED")
	succeeds(s, group.CommitAndClose())
	equal(s, []any{s.committed(), log.String(), len(s.members())}, []any{int64(10), "assigned 1, lost 1", 0})
}

func TestALateBatchDoesNotUndoAnotherMembersProgress(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 30)
	slow := s.group(&headwater.GroupOptions{MaxRecords: 10, ProcessingTimeout: time.Second})
	s.take(slow, 1)
	other := s.group(nil)
	equal(s, other.Each(s.ctx, func(record headwater.Record) error { return map[int64]error{25: errStop}[record.Offset] }), errStop)
	succeeds(s, other.Close())
	equal(s, s.take(slow, 1)[0].Offset, 25)
}

func TestManualCommits(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 10)
	options := &headwater.GroupOptions{DisableAutoCommit: true, MaxRecords: 1}
	group := s.group(options)
	records := s.take(group, 6)
	succeeds(s, errors.Join(group.Commit(s.ctx, records[3]), group.Commit(s.ctx, records[1])))
	equal(s, s.committed(), 4)
	equal(s, headwater.Reason(group.Commit(s.ctx, headwater.Record{Topic: "orders", Partition: 1})), "NOT_ASSIGNED")
	succeeds(s, group.Close())
	equal(s, []any{s.committed(), group.Commit(s.ctx, records[5])}, []any{int64(4), headwater.ErrClosed})

	group = s.group(options)
	equal(s, numbers(s.take(group, 3)), sequence(4, 7))
	succeeds(s, group.CommitAll(s.ctx))
	equal(s, s.committed(), 7)
	succeeds(s, group.Seek(s.ctx, firstPartition, headwater.Earliest()))
	equal(s, s.committed(), 7)
	succeeds(s, group.Commit(s.ctx, s.take(group, 1)[0]))
	equal(s, s.committed(), 1)
}

func TestARevokedPartitionIsCommittedBeforeItsNextOwnerReads(t *testing.T) {
	s := newSite(t, partitions(2))
	s.fill(0, 2000)
	s.fill(1, 2000)
	for _, isManual := range []bool{false, true} {
		var mu sync.Mutex
		seen, owners := map[string]int{}, map[int]bool{}
		var groups []*headwater.Group
		var results []<-chan error
		for member := range 2 {
			var group *headwater.Group
			hooks := &headwater.GroupHooks{OnRevoke: func(ctx context.Context, _ []headwater.TopicPartition, _ bool) error {
				return group.CommitAll(ctx)
			}}
			options := &headwater.GroupOptions{DisableAutoCommit: isManual, Hooks: map[bool]*headwater.GroupHooks{true: hooks}[isManual], MaxRecords: 5}
			group = s.client.Group(fmt.Sprint(isManual), []string{"orders"}, options)
			groups = append(groups, group)
			results = append(results, start(func() error {
				return group.Each(s.ctx, func(record headwater.Record) error {
					mu.Lock()
					seen[fmt.Sprint(record.Partition, record.Offset)]++
					owners[member] = true
					isAlone := len(owners) == 1
					mu.Unlock()
					// Slow the first member down while it is alone, so that it still has prefetched
					// records when the second member joins.
					if isAlone {
						time.Sleep(20 * time.Millisecond)
					}
					return nil
				})
			}))
			s.until("the member has records", func() bool {
				mu.Lock()
				defer mu.Unlock()
				return owners[member] && len(seen) >= []int{12, 4000}[member]
			})
		}
		succeeds(s, errors.Join(groups[0].Close(), groups[1].Close(), <-results[0], <-results[1]))
		for record, count := range seen {
			equal(s, []any{record, count}, []any{record, 1})
		}
	}
}

func TestPauseResumeAndSeekDropPrefetchedRecords(t *testing.T) {
	s := newSite(t, partitions(2))
	s.fill(0, 10)
	group := s.group(&headwater.GroupOptions{MaxRecords: 1})
	equal(s, numbers(s.take(group, 2)), sequence(0, 2))
	succeeds(s, group.Pause(firstPartition))
	equal(s, headwater.Reason(group.Pause(headwater.TopicPartition{Topic: "orders", Partition: 2})), "NOT_ASSIGNED")
	for range 2 {
		s.fill(1, 3)
		for _, record := range s.take(group, 3) {
			equal(s, record.Partition, 1)
		}
		s.broker.Restart()
	}
	group.Resume(firstPartition)
	equal(s, numbers(s.take(group, 2)), sequence(2, 4))
	succeeds(s, group.Seek(s.ctx, firstPartition, headwater.AtOffset(8)))
	equal(s, numbers(s.take(group, 1)), []int{8})
	succeeds(s, group.Seek(s.ctx, headwater.TopicPartition{Topic: "default/orders"}, headwater.Earliest()))
	equal(s, numbers(s.take(group, 3)), sequence(0, 3))
	equal(s, headwater.Reason(group.Seek(s.ctx, firstPartition, headwater.AtOffset(99))), "OFFSET_OUT_OF_RANGE")
	equal(s, numbers(s.take(group, 1)), []int{3})
}

func TestOnAssignMaySeekAndRunsAgainAfterAnError(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 10)
	var group *headwater.Group
	calls := 0
	group = s.group(&headwater.GroupOptions{Hooks: &headwater.GroupHooks{OnAssign: func(ctx context.Context, assigned []headwater.TopicPartition) error {
		if calls++; calls == 1 {
			return errStop
		}
		return group.Seek(ctx, assigned[0], headwater.AtOffset(7))
	}}})
	equal(s, errorOf(group.Poll(s.ctx, time.Minute)), errStop)
	equal(s, numbers(s.take(group, 3)), sequence(7, 10))
}

func TestAPositionOutsideTheLogMovesWithAWarning(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 10)
	commit := &v1.CommitOffsetsRequest{Group: "billing", Offsets: []*v1.GroupOffset{{Topic: "orders", Offset: 500}}}
	must(v1.NewGroupServiceClient(s.stubs()).CommitOffsets(s.ctx, commit))
	group := s.group(nil)
	equal(s, must(group.Poll(s.ctx, 0)), nil)
	s.untilLogged("from=500 to=10")
	s.until("the new position is committed", func() bool { return s.committed() == 10 })

	succeeds(s, group.Pause(firstPartition))
	s.fill(0, 10)
	deletion := &v1.DeleteRecordsRequest{Topic: "orders", Partitions: []*v1.DeleteRecordsPartition{{BeforeOffset: 15}}}
	must(v1.NewTopicServiceClient(s.stubs()).DeleteRecords(s.ctx, deletion))
	group.Resume(firstPartition)
	equal(s, s.take(group, 5)[0].Offset, 15)
	contains(s, s.log(), "from=10 to=15")
}

func TestAMemberFollowsAReplacedTopicFromItsBeginning(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 10)
	group := s.group(nil)
	s.take(group, 10)
	succeeds(s, s.client.DeleteTopic(s.ctx, "orders"))
	must(s.client.CreateTopic(s.ctx, "orders", &headwater.TopicOptions{Partitions: 1}))
	s.fill(0, 20)
	equal(s, numbers(s.take(group, 20)), sequence(0, 20))
	succeeds(s, group.CommitAndClose())
	equal(s, s.committed(), 20)
}

func TestAMemberLeavesAFrozenAddressAndKeepsItsPosition(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 5)
	link := s.proxy()
	client := s.connect(headwater.Config{Endpoint: link.address + "," + s.broker.Endpoint})
	var log hookLog
	options := &headwater.GroupOptions{DisableAutoCommit: true, SessionTimeout: time.Minute, Hooks: log.hooks()}
	group := client.Group("billing", []string{"orders"}, options)
	s.take(group, 5)
	link.drop(true, true)
	s.fill(0, 1)
	equal(s, []any{s.take(group, 1)[0].Offset, log.String()}, []any{int64(5), "assigned 1"})
}

func TestAnOutageLongerThanTheRetryTimeoutFailsAPollButNotTheNext(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 5)
	group := s.connect(headwater.Config{RetryTimeout: 500 * time.Millisecond}).Group("billing", []string{"orders"}, nil)
	s.take(group, 5)
	s.broker.Stop()
	contains(s, errorOf(group.Poll(s.ctx, time.Minute)), "Unavailable")
	s.broker.Restart()
	s.fill(0, 1)
	equal(s, s.take(group, 1)[0].Offset, 5)
}
