package integration

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"headwater.dev/sdk/headwater"
)

// shop returns a client that may read and write the topic "orders".
func (s *site) shop() *headwater.Client {
	passwordFile := filepath.Join(s.TempDir(), "password")
	succeeds(s, os.WriteFile(passwordFile, []byte("a long password"), 0o600))
	s.administer("user", "create", "shop", "--action", "read,write", "--topic", "orders", "--new-password-file", passwordFile)
	s.administer("user", "allow", "shop", "--action", "read", "--group", "billing")
	return s.connect(headwater.Config{Credentials: headwater.PasswordFile("shop", passwordFile), RetryTimeout: 20 * time.Second})
}

func (s *site) denyDescribe() {
	s.administer("user", "deny", "shop", "--action", "describe", "--topic", "orders")
}

func TestALoginThatIsDeniedDescribeStoresRecordsOnceAndInOrderAcrossACrash(t *testing.T) {
	s := newSite(t, partitions(3))
	producer := s.shop().Producer("orders", &headwater.ProducerOptions{BatchBytes: 1000})
	futures := []*headwater.Future{producer.Send(s.ctx, numbered(0))}
	succeeds(s, producer.Flush(s.ctx))
	s.denyDescribe()
	s.broker.Restart()
	for n := 1; n < 500; n++ {
		futures = append(futures, producer.Send(s.ctx, numbered(n)))
	}
	succeeds(s, errorOf(futures[100].Wait(s.ctx)))
	s.broker.Restart()
	succeeds(s, producer.Flush(s.ctx))
	stored := s.stored()
	equal(s, len(stored), 500)
	byPartition := map[int32][]int{}
	for i, n := range numbers(stored) {
		equal(s, must(futures[n].Wait(s.ctx)), headwater.RecordMetadata{Partition: stored[i].Partition, Offset: stored[i].Offset})
		byPartition[stored[i].Partition] = append(byPartition[stored[i].Partition], n)
	}
	for _, values := range byPartition {
		equal(s, slices.IsSorted(values), true)
	}
}

func TestALoginThatIsDeniedDescribeLosesOnlyABadRecordAndFollowsAReplacedTopic(t *testing.T) {
	s := newSite(t, headwater.TopicOptions{Partitions: 1, Config: &headwater.TopicConfig{MessageBytesMax: new(int32(4096))}})
	producer := s.shop().Producer("orders", nil)
	s.denyDescribe()
	producer.Send(s.ctx, numbered(0))
	bad := producer.Send(s.ctx, headwater.Record{Value: []byte("1"), Timestamp: time.Now().AddDate(1, 0, 0)})
	succeeds(s, errorOf(producer.Send(s.ctx, numbered(2)).Wait(s.ctx)))
	err := errorOf(bad.Wait(s.ctx))
	equal(s, []any{headwater.Reason(err), errors.Is(err, headwater.ErrMayBeStored)}, []any{"TIMESTAMP_AHEAD", false})
	equal(s, numbers(s.stored()), []int{0, 2})
	s.replaceTopic(0)
	equal(s, must(producer.Send(s.ctx, numbered(3)).Wait(s.ctx)).Offset, 0)
}

func TestAGroupWhoseLoginIsDeniedDescribeConsumesSeeksAndCommits(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 10)
	shop := s.shop()
	s.denyDescribe()
	group := shop.Group("billing", []string{"orders"}, nil)
	equal(s, numbers(s.take(group, 10)), sequence(0, 10))
	succeeds(s, group.Seek(s.ctx, group.Assignment()[0], headwater.Earliest()))
	equal(s, numbers(s.take(group, 10)), sequence(0, 10))
	succeeds(s, group.CommitAndClose())
	equal(s, s.committed(), 10)

	s.fill(0, 1)
	equal(s, s.take(shop.Group("billing", []string{"orders"}, nil), 1)[0].Offset, 10)
}

func TestAGroupWhoseLoginIsDeniedDescribeAfterItHasJoinedContinues(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 1)
	group := s.shop().Group("billing", []string{"orders"}, nil)
	s.take(group, 1)
	succeeds(s, group.CommitAll(s.ctx))
	s.denyDescribe()
	s.broker.Restart()
	s.fill(0, 1)
	equal(s, s.take(group, 1)[0].Offset, 1)
}

func TestAStandbyMemberWhoseLoginIsDeniedDescribeTakesOver(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 1)
	shop, active := s.shop(), s.group(nil)
	s.denyDescribe()
	s.take(active, 1)
	standby := shop.Group("billing", []string{"orders"}, nil)
	must(standby.Poll(s.ctx, 0))
	s.untilLogged("version 0.3.0")
	succeeds(s, active.Close())
	equal(s, numbers(s.take(standby, 1)), []int{0})
}

func TestAGroupWhoseLoginIsDeniedDescribeFailsForAMissingOrUnreadableTopic(t *testing.T) {
	s := newSite(t, partitions(1))
	shop := s.shop()
	s.denyDescribe()
	succeeds(s, s.client.DeleteTopic(s.ctx, "orders"))
	for topic, reason := range map[string]string{"orders": "TOPIC_NOT_FOUND", "invoices": "DENIED"} {
		equal(s, headwater.Reason(errorOf(shop.Group("billing", []string{topic}, nil).Poll(s.ctx, 0))), reason)
	}
}
