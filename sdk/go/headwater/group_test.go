package headwater

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

type fakeConsumeStream struct {
	*fakeStream
	f    *fakeCluster
	open *v1.ConsumeOpen
}

func (f *fakeCluster) group(options *GroupOptions) *Group {
	f.describe("id", 1)
	f.automate("FetchOffsets", func() any { return &v1.FetchOffsetsResponse{} })
	f.automate("Fetch", func() any { return &v1.FetchResponse{Partitions: []*v1.PartitionData{{}}} })
	return f.client.Group("billing", []string{"orders"}, options)
}

func (f *fakeCluster) poll(group *Group) <-chan any {
	return start(func() any {
		batch, err := group.Poll(f.Context(), time.Hour)
		if err != nil {
			return err
		}
		return batch[0].Offset
	})
}

// join accepts the next stream, and assigns partition 0 at the offset.
func (f *fakeCluster) join(epoch, offset int64) fakeConsumeStream {
	f.Helper()
	stream, request := within(f, f.streams), &v1.ConsumeRequest{}
	f.next(stream, request)
	s := fakeConsumeStream{stream, f, request.GetOpen()}
	s.send(&v1.ConsumeResponse{Message: &v1.ConsumeResponse_Opened{Opened: &v1.ConsumeOpened{HeartbeatIntervalMs: 3000}}})
	s.assign(epoch, &v1.AssignedPartition{Topic: "default/orders", NextOffset: offset})
	return s
}

func (s fakeConsumeStream) send(response *v1.ConsumeResponse) {
	equal(s.f, s.SendMsg(response), nil)
}

func (s fakeConsumeStream) assign(epoch int64, partitions ...*v1.AssignedPartition) {
	s.send(&v1.ConsumeResponse{Message: &v1.ConsumeResponse_Assignment{Assignment: &v1.ConsumeAssignment{Epoch: epoch, Partitions: partitions}}})
}

func (s fakeConsumeStream) deliver(data *v1.PartitionData) {
	s.send(&v1.ConsumeResponse{Message: &v1.ConsumeResponse_Data{Data: data}})
}

// commit reads requests up to the next commit, and responds with `failure`, which may be nil. It
// returns the commit's offset, and the highest epoch among the heartbeats before the commit.
func (s fakeConsumeStream) commit(failure *v1.Error) (offset, epoch int64) {
	s.f.Helper()
	request := &v1.ConsumeRequest{}
	for request.GetCommit() == nil {
		s.f.next(s.fakeStream, request)
		epoch = max(epoch, request.GetHeartbeat().GetEpoch())
	}
	committed := &v1.ConsumeCommitted{Offsets: []*v1.CommittedOffset{{Error: failure}}}
	s.send(&v1.ConsumeResponse{Message: &v1.ConsumeResponse_Committed{Committed: committed}})
	return request.GetCommit().Offsets[0].Offset, epoch
}

func TestTheOptionsReachTheBrokerAndANewStreamResumesAfterTheDeliveredRecords(t *testing.T) {
	withCluster(t, Config{Namespace: "default"}, func(f *fakeCluster) {
		f.group(nil)
		group := f.client.Group("bank/billing", []string{"orders", "bank/loans"}, &GroupOptions{MaxRecords: 1, DisableAutoCommit: true})
		result := f.poll(group)
		first := f.join(3, 0)
		open := first.open
		equal(f, []any{open.Namespace, open.Group, open.Topics}, []any{"bank", "billing", []string{"default/orders", "bank/loans"}})
		equal(f, []any{open.SessionTimeoutMs, open.Start.GetBound(), open.AcceptsGaps}, []any{int32(10_000), v1.Bound_BOUND_EARLIEST, true})
		first.deliver(partitionData(0, 0, 1))
		equal(f, <-result, any(int64(0)))

		first.end <- rejection(codes.Unavailable, "NOT_COORDINATOR")
		open = f.join(4, 1).open
		equal(f, []any{open.MemberId, open.Epoch, open.Positions[0].Offset}, []any{first.open.MemberId, int64(3), int64(1)})
	})
}

func TestARevocationIsConfirmedOnlyAfterItsCommitHasSucceeded(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		group := f.group(&GroupOptions{MaxRecords: 1})
		result := f.poll(group)
		stream := f.join(1, 0)
		stream.deliver(partitionData(0, 0, 1))
		<-result
		stream.assign(2)
		time.Sleep(5 * time.Second)

		f.poll(group)
		for _, failure := range []*v1.Error{{Reason: "NOT_COORDINATOR", Retriable: true}, nil} {
			offset, epoch := stream.commit(failure)
			equal(f, []any{offset, epoch < 2}, []any{int64(1), true})
		}
		request := &v1.ConsumeRequest{}
		f.next(stream.fakeStream, request)
		equal(f, request.GetHeartbeat().GetEpoch(), 2)
	})
}

func TestARefusedCommitIsLoggedAndFailsTheCallThatWaitsForIt(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		group := f.group(nil)
		result := f.poll(group)
		stream := f.join(1, 0)
		stream.deliver(partitionData(0, 0))
		<-result
		// The broker refuses the first commit. The second CommitAll must send the offset again, and
		// not treat it as committed.
		for range 2 {
			committed := start(func() error { return group.CommitAll(f.Context()) })
			stream.commit(&v1.Error{Reason: "STALE_ASSIGNMENT"})
			equal(f, Reason(<-committed), "STALE_ASSIGNMENT")
		}
		contains(f, f.log(), "a commit failed")
	})
}

func TestAStartThatTheBrokerCouldNotLookUpIsNotTakenForOffsetZero(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		result := f.poll(f.group(nil))
		unavailable := offline(0)
		unavailable.Topic = "default/orders"
		f.join(1, 0).deliver(unavailable)
		stream := f.join(2, 40)
		equal(f, len(stream.open.Positions), 0)
		stream.deliver(partitionData(0, 40))
		equal(f, <-result, any(int64(40)))
		equal(f, strings.Count(f.log(), "PARTITION_OFFLINE"), 1)
	})
}

func TestAnUnknownCodecMakesTheBrokerDecode(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		result := f.poll(f.group(nil))
		f.join(1, 1).deliver(&v1.PartitionData{Topic: "default/orders", Batches: encodedBatch(CompressionZstd+1, 0, 1), NextOffset: 2})
		stream := f.join(2, 1)
		equal(f, []any{stream.open.Encoding, stream.open.Positions[0].Offset}, []any{v1.Encoding_ENCODING_RECORDS, int64(1)})
		stream.deliver(partitionData(0, 1))
		equal(f, <-result, any(int64(1)))
	})
}

func TestAPartitionsErrorFollowsItsRecordsAndAPermanentOneEndsTheIteration(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		group := f.group(&GroupOptions{DisableAutoCommit: true})
		result := f.poll(group)
		stream := f.join(1, 0)
		stream.deliver(partitionData(0, 0))
		stream.deliver(&v1.PartitionData{Topic: "default/orders", Error: &v1.Error{Code: int32(codes.DataLoss), Reason: "DATA_LOSS"}})
		equal(f, <-result, any(int64(0)))
		synctest.Wait()
		contains(f, <-f.poll(group), "DATA_LOSS")

		f.join(2, 1).end <- rejection(codes.PermissionDenied, "DENIED")
		var errs []error
		for _, err := range group.Batches(f.Context()) {
			errs = append(errs, err)
		}
		equal(f, Reason(errors.Join(errs...)), "DENIED")
	})
}

func TestAMemberWithoutPartitionsFailsOnlyIfItsLoginMayNotRead(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		result := f.poll(f.group(nil))
		stream := f.join(1, 0)
		f.automate("GetMetadata", func() any { return rejection(codes.PermissionDenied, "DENIED") })
		stream.assign(2)
		synctest.Wait()
		equal(f, len(result), 0)
		contains(f, f.log(), "version 0.3.0")

		denied := &v1.PartitionData{Error: &v1.Error{Code: int32(codes.PermissionDenied), Reason: "DENIED"}}
		f.automate("Fetch", func() any { return &v1.FetchResponse{Partitions: []*v1.PartitionData{denied}} })
		stream.assign(3)
		contains(f, <-result, "DENIED")
	})
}

func TestClosingRejoinsEvenIfTheLeaveAfterAProcessingTimeoutIsUnconfirmed(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		group := f.group(&GroupOptions{ProcessingTimeout: time.Second})
		result := f.poll(group)
		first := f.join(1, 0)
		first.deliver(partitionData(0, 0))
		<-result
		time.Sleep(2 * time.Second)
		closed := start(group.CommitAndClose)
		synctest.Wait()
		first.end <- nil

		second := f.join(2, 0)
		offset, _ := second.commit(nil)
		synctest.Wait()
		second.end <- nil
		equal(f, []any{offset, <-closed}, []any{int64(1), nil})
	})
}

func TestAPollWithoutATimeoutWaitsBrieflyForRecordsThatAreOnTheirWay(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		group := f.group(&GroupOptions{DisableAutoCommit: true})
		drained := start(func() (count int) {
			for len(must(group.Poll(f.Context(), 0))) > 0 {
				count++
			}
			return count
		})
		stream := f.join(1, 0)
		for offset := range int64(3) {
			time.Sleep(arrivalTime * 3 / 4)
			data := partitionData(0, offset)
			data.HighWatermark = 3
			stream.deliver(data)
		}
		equal(f, <-drained, 3)
	})
}

func TestLeavingAFrozenClusterHasAShortBudget(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		group := f.group(nil)
		result := f.poll(group)
		f.join(1, 0).deliver(partitionData(0, 0))
		<-result
		f.automate("GetMetadata", nil)
		began := time.Now()
		contains(f, group.CommitAndClose(), "DeadlineExceeded")
		equal(f, time.Since(began) <= leaveRetryTimeout+leaveRequestTimeout, true)
	})
}
