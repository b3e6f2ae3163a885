package headwater

import (
	"fmt"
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

// read runs Client.Read in the background. The result lists each record as partition@offset,
// followed by the reason of the error, if there is one.
func (f *fakeCluster) read(options *ReadOptions) <-chan string {
	return start(func() string {
		var events []string
		for record, err := range f.client.Read(f.Context(), "orders", options) {
			if err != nil {
				events = append(events, Reason(err))
			} else {
				events = append(events, fmt.Sprintf("%d@%d", record.Partition, record.Offset))
			}
		}
		return strings.Join(events, " ")
	})
}

// expectFetch responds to the next fetch with `fetched`, and checks that the request had the given
// positions, such as "0@5 1@0" (partition@offset).
func (f *fakeCluster) expectFetch(positions string, fetched ...*v1.PartitionData) {
	f.Helper()
	var requested []string
	for _, entry := range respond[v1.FetchRequest](f, &v1.FetchResponse{Partitions: fetched}).Partitions {
		equal(f, entry.TopicId, "id")
		requested = append(requested, fmt.Sprintf("%d@%d", entry.Partition, entry.Position.GetOffset()))
	}
	equal(f, strings.Join(requested, " "), positions)
}

func offline(partition int32) *v1.PartitionData {
	return &v1.PartitionData{Partition: partition, Error: &v1.Error{Code: int32(codes.Unavailable), Reason: "PARTITION_OFFLINE", Retriable: true}}
}

func TestAReadRotatesPartitionsRetriesAndStopsAtTheLastStableOffset(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		result := f.read(nil)
		respond[v1.GetTopicRequest](f, topicResponse(3))
		respond[v1.ListOffsetsRequest](f, &v1.ListOffsetsResponse{Offsets: []*v1.PartitionOffset{{Error: offline(0).Error}}})
		respond[v1.ListOffsetsRequest](f, &v1.ListOffsetsResponse{
			Offsets:    []*v1.PartitionOffset{{HighWatermark: 9}, {Partition: 1, Offset: 4, HighWatermark: 9}, {Partition: 2}},
			StableEnds: []int64{2, 5, 0},
		})
		f.expectFetch("0@0 1@4", partitionData(0, 0), partitionData(1))
		f.expectFetch("1@4 0@1", offline(1), partitionData(0, 1, 2))
		f.expectFetch("1@4", offline(1))
		f.expectFetch("1@4", partitionData(1, 4))
		equal(f, <-result, "0@0 0@1 1@4")
	})
}

func TestFollowingReadsAddedPartitionsFromTheirBeginning(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		result := f.read(&ReadOptions{Start: AtTime(time.UnixMilli(8)), Follow: true})
		respond[v1.GetTopicRequest](f, topicResponse(1))
		lookup := respond[v1.ListOffsetsRequest](f, &v1.ListOffsetsResponse{Offsets: []*v1.PartitionOffset{{Offset: 3}}})
		equal(f, lookup.Partitions[0].Position.GetTimestampMs(), 8)
		f.expectFetch("0@3", partitionData(0))

		respond[v1.GetTopicRequest](f, topicResponse(2))
		lookup = respond[v1.ListOffsetsRequest](f, &v1.ListOffsetsResponse{Offsets: []*v1.PartitionOffset{{Partition: 1}}})
		equal(f, []any{lookup.Partitions[0].Partition, lookup.Partitions[0].Position.GetBound()}, []any{int32(1), v1.Bound_BOUND_EARLIEST})
		f.expectFetch("0@3 1@0", partitionData(0), partitionData(1, 0))
		f.expectFetch("0@3 1@1", &v1.PartitionData{Error: &v1.Error{Reason: "TOPIC_REPLACED"}}, offline(1))
		equal(f, <-result, "1@0 TOPIC_REPLACED")
	})
}
