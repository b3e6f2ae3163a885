package integration

import (
	"context"
	"runtime"
	"testing"

	"headwater.dev/sdk/headwater"
)

func (s *site) replaceTopic(records int) {
	s.Helper()
	succeeds(s, s.client.DeleteTopic(s.ctx, "orders"))
	must(s.client.CreateTopic(s.ctx, "orders", &headwater.TopicOptions{Partitions: 1}))
	s.fill(0, records)
}

func TestARecordOfAReplacedTopicIsNotCommittedInItsSuccessor(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 10)
	group := s.group(&headwater.GroupOptions{DisableAutoCommit: true, MaxRecords: 1})
	old := s.take(group, 10)
	s.replaceTopic(20)
	s.take(group, 1)
	equal(s, headwater.Reason(group.Commit(s.ctx, old[9])), "NOT_ASSIGNED")
	equal(s, s.committed(), 0)
}

func TestCommittingTheRecordThatFailedItsHandlerSkipsIt(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 10)
	group := s.group(nil)
	var failed headwater.Record
	for offset := range int64(3) {
		err := group.Each(s.ctx, func(record headwater.Record) error {
			failed = record
			return errStop
		})
		equal(s, []any{err, failed.Offset}, []any{errStop, offset})
		succeeds(s, group.Commit(s.ctx, failed))
		equal(s, s.committed(), offset+1)
	}
}

func TestClosingTheClientCommitsNoRecordWhoseOutputItRejected(t *testing.T) {
	s := newSite(t, partitions(1))
	must(s.client.CreateTopic(s.ctx, "invoices", nil))
	s.fill(0, 5000)
	client := s.connect(headwater.Config{})
	invoices := client.Producer("invoices", nil)
	var closing <-chan error
	succeeds(s, client.Group("billing", []string{"orders"}, nil).Each(s.ctx, func(record headwater.Record) error {
		invoices.Send(s.ctx, record)
		if record.Offset == 10 {
			closing = start(client.Close)
		}
		runtime.Gosched()
		return nil
	}))
	// The closing client may have rejected the Send of a running handler. The check below verifies
	// that the input record of such a Send is not committed.
	<-closing
	var stored int64
	for _, err := range s.client.Read(s.ctx, "invoices", nil) {
		succeeds(s, err)
		stored++
	}
	if committed := s.committed(); committed < 10 || committed > stored {
		t.Fatalf("%d records are committed, and %d outputs are stored", committed, stored)
	}
}

func TestOnRevokeMayProduceWhileTheClientCloses(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 1)
	client := s.connect(headwater.Config{})
	hooks := &headwater.GroupHooks{OnRevoke: func(ctx context.Context, _ []headwater.TopicPartition, _ bool) error {
		return errorOf(client.Producer("orders", nil).Send(ctx, numbered(1)).Wait(ctx))
	}}
	s.take(client.Group("billing", []string{"orders"}, &headwater.GroupOptions{Hooks: hooks}), 1)
	succeeds(s, client.Close())
	equal(s, numbers(s.stored()), sequence(0, 2))
}

func TestAHookCommitsNoUnfinishedBatchDuringClose(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 10)
	var group *headwater.Group
	hooks := &headwater.GroupHooks{OnRevoke: func(ctx context.Context, _ []headwater.TopicPartition, _ bool) error {
		return group.CommitAll(ctx)
	}}
	group = s.group(&headwater.GroupOptions{DisableAutoCommit: true, MaxRecords: 1, Hooks: hooks})
	s.take(group, 3)
	succeeds(s, group.Close())
	equal(s, s.committed(), 2)
}

func TestACommitAfterCloseSucceedsOnlyIfTheDeliveredRecordsAreCommitted(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 1)
	group := s.group(nil)
	record := s.take(group, 1)[0]
	succeeds(s, group.Close())
	for _, err := range []error{group.Commit(s.ctx, record), group.CommitAll(s.ctx), group.CommitAndClose()} {
		equal(s, err, error(headwater.ErrClosed))
	}
	group = s.group(nil)
	s.take(group, 1)
	succeeds(s, group.CommitAndClose())
	succeeds(s, group.CommitAndClose())
	equal(s, s.committed(), 1)
}

func TestAMemberThatPausesADeletedTopicContinuesInItsSuccessor(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 10)
	group := s.group(nil)
	s.take(group, 10)
	assigned := group.Assignment()
	succeeds(s, s.client.DeleteTopic(s.ctx, "orders"))
	// The broker may revoke the deleted topic's partition before Pause runs. Pause then fails with
	// NOT_ASSIGNED, which is correct too.
	if err := group.Pause(assigned...); headwater.Reason(err) != "NOT_ASSIGNED" {
		succeeds(s, err)
	}
	s.until("the partition is revoked", func() bool {
		must(group.Poll(s.ctx, 0))
		return len(group.Assignment()) == 0
	})
	must(s.client.CreateTopic(s.ctx, "orders", &headwater.TopicOptions{Partitions: 1}))
	group.Resume(assigned...)
	s.fill(0, 20)
	equal(s, numbers(s.take(group, 20)), sequence(0, 20))
}
