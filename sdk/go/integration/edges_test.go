package integration

import (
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
