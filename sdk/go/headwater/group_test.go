package headwater

import (
	"errors"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

func partitionData(partition int32, offsets ...int64) *v1.PartitionData {
	data := &v1.PartitionData{Topic: "default/orders", Partition: partition}
	for _, offset := range offsets {
		data.Records = append(data.Records, &v1.Record{Offset: offset})
		data.NextOffset = offset + 1
	}
	return data
}

// deliver expects a poll with one cursor, and responds with the next.
func (f *fakeCluster) deliver(expected, next string, offsets ...int64) *v1.PollRequest {
	f.Helper()
	response := &v1.PollResponse{Cursor: []byte(next), Partitions: []*v1.PartitionData{partitionData(0, offsets...)}}
	request := respond[v1.PollRequest](f, response)
	equal(f, []any{string(request.Cursor), request.Leave}, []any{expected, false})
	return request
}

func (f *fakeCluster) expectLeave(leave func() error, cursor string) {
	f.Helper()
	result := start(leave)
	request := respond[v1.PollRequest](f, &v1.PollResponse{})
	equal(f, []any{string(request.Cursor), request.Leave}, []any{cursor, true})
	equal(f, <-result, nil)
}

func (f *fakeCluster) group() *Group {
	return f.client.Group("billing", []string{"orders"}, nil)
}

// breakAt iterates until a batch starts at the offset.
func (f *fakeCluster) breakAt(group *Group, offset int64) <-chan error {
	return start(func() error {
		for batch, err := range group.Batches(f.Context()) {
			if err != nil || batch[0].Offset == offset {
				return err
			}
		}
		return nil
	})
}

func TestABatchAfterABreakIsCommittedOnlyExplicitly(t *testing.T) {
	for cursor, leave := range map[string]func(*Group) error{
		"b": func(g *Group) error { return g.client.Close() },
		"c": (*Group).CommitAndClose,
	} {
		withCluster(t, Config{}, func(f *fakeCluster) {
			group := f.group()
			result := f.breakAt(group, 1)
			f.deliver("", "a")
			f.deliver("a", "b", 0)
			f.deliver("b", "c", 1)
			equal(f, <-result, nil)

			result = f.breakAt(group, 1)
			f.deliver("b", "c", 1)
			equal(f, <-result, nil)
			f.expectLeave(func() error { return leave(group) }, cursor)
			equal(f, group.Close(), nil)
		})
	}
}

func TestAFailedHandlerNeverCommitsTheRestOfItsBatch(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		group, failure := f.group(), errors.New("declined")
		result := start(func() error {
			return group.Each(f.Context(), func(record Record) error { return map[int64]error{1: failure}[record.Offset] })
		})
		f.deliver("", "a", 0)
		f.deliver("a", "b", 1, 2)
		equal(f, <-result, failure)
		f.expectLeave(group.CommitAndClose, "a")
	})
}

func TestClosingInterruptsAWaitingPollAndCommitsTheFinishedBatch(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		group, began := f.group(), time.Now()
		result := f.breakAt(group, -1)
		f.deliver("", "a", 0)
		f.receive(&v1.PollRequest{})
		f.expectLeave(group.Close, "a")
		equal(f, <-result, nil)
		equal(f, time.Since(began), 0)
		_, err := group.Poll(f.Context(), 0)
		equal(f, err, ErrClosed)
	})
}

func TestPollCommitsThePreviousBatchAndMayReturnNothing(t *testing.T) {
	withCluster(t, Config{Namespace: "shop"}, func(f *fakeCluster) {
		group := f.client.Group("bank/billing", []string{"orders", "bank/loans"}, &GroupOptions{ProcessingTimeout: time.Second})
		result := start(func() []Record { return must(group.Poll(f.Context(), time.Minute)) })
		first := f.deliver("", "a")
		equal(f, []any{first.Namespace, first.Group, first.Topics}, []any{"bank", "billing", []string{"shop/orders", "bank/loans"}})
		equal(f, []int32{first.GetMaxWaitMs(), first.ProcessingTimeoutMs}, []int32{5000, 1000})
		equal(f, first.MemberId != "" && f.deliver("a", "b", 7).MemberId == first.MemberId, true)
		equal(f, <-result, []Record{{Topic: "default/orders", Offset: 7}})

		result = start(func() []Record { return must(group.Poll(f.Context(), 0)) })
		f.deliver("b", "c")
		equal(f, <-result, nil)
		f.expectLeave(group.Close, "c")
	})
}

func TestWarningsAreLoggedOnceAndAnErrorEndsTheIteration(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		result := f.breakAt(f.group(), -1)
		for range 2 {
			respond[v1.PollRequest](f, &v1.PollResponse{Warnings: []*v1.Error{{Reason: "UNKNOWN_MEMBER"}}})
		}
		respond[v1.PollRequest](f, rejection(codes.PermissionDenied, "DENIED"))
		equal(f, Reason(<-result), "DENIED")
		equal(f, strings.Count(f.log(), "UNKNOWN_MEMBER"), 1)
	})
}

func TestLeavingAFrozenClusterHasAShortBudget(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		group, began := f.group(), time.Now()
		result := f.breakAt(group, 0)
		f.deliver("", "a", 0)
		equal(f, <-result, nil)
		contains(f, group.Close(), "DeadlineExceeded")
		equal(f, time.Since(began) <= leaveRetryTimeout+leaveRequestTimeout, true)
	})
}
