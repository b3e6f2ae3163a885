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

// shop returns a client that may read and write orders.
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

func TestAGroupWhoseLoginIsDeniedDescribeFails(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 1)
	group := s.shop().Group("billing", []string{"orders"}, nil)
	s.denyDescribe()
	err := errorOf(group.Poll(s.ctx, 5*time.Second))
	equal(s, headwater.Reason(err), "DENIED")
	contains(s, err, "describe")
}

func TestAGroupWhoseLoginIsDeniedDescribeAfterItHasJoinedFails(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 1)
	group := s.shop().Group("billing", []string{"orders"}, nil)
	s.take(group, 1)
	s.denyDescribe()
	s.broker.Restart()
	s.fill(0, 1)
	equal(s, headwater.Reason(errorOf(group.Poll(s.ctx, 20*time.Second))), "DENIED")
}
