package headwater

import (
	"context"
	"fmt"
	"iter"
	"math"
	"slices"
	"time"

	"google.golang.org/grpc/codes"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

const (
	partitionRefreshInterval = 5 * time.Second
	longPollWait             = 5 * time.Second
)

// ReadOptions are the settings of [Client.Read].
type ReadOptions struct {
	// Start applies to each partition. Default: [Earliest].
	Start Position
	// Partition, if set, is the only partition to read. Default: all partitions.
	Partition *int32
	// Follow waits for new records, and reads added partitions from their beginning. Default: the
	// read stops at the end that the partitions had when it started.
	Follow bool
	// Isolation defaults to [ReadCommitted].
	Isolation Isolation
}

// Read yields the records of a topic without a group, in order within each partition. An error ends
// the sequence. The options may be nil.
func (c *Client) Read(ctx context.Context, topic string, options *ReadOptions) iter.Seq2[Record, error] {
	settings := valueOrZero(options)
	return func(yield func(Record, error) bool) {
		r := reader{client: c, options: settings}
		if err := r.run(ctx, topic, yield); err != nil {
			yield(Record{}, err)
		}
	}
}

type reader struct {
	client      *Client
	options     ReadOptions
	topic       *Topic
	refreshedAt time.Time
	// The partitions that still have records to read. The broker fills a response in this order.
	positions []readPosition
}

type readPosition struct {
	partition int32
	next, end int64
}

func (r *reader) run(ctx context.Context, name string, yield func(Record, error) bool) (err error) {
	if r.topic, err = r.client.GetTopic(ctx, name); err != nil {
		return err
	}
	first, end := int32(0), r.topic.Partitions
	if r.options.Partition != nil {
		first, end = *r.options.Partition, *r.options.Partition+1
	}
	if err := r.addPartitions(ctx, first, end, r.options.Start); err != nil {
		return err
	}
	for len(r.positions) > 0 {
		fetched, err := r.fetch(ctx)
		if err != nil {
			return err
		}
		for i, data := range fetched {
			for _, record := range data.Records {
				if record.Offset < r.positions[i].end && !yield(decodeRecord(data.Topic, name, data.Partition, record), nil) {
					return nil
				}
			}
			if data.Error != nil && !data.Error.Retriable {
				return r.partitionError(data.Partition, data.Error)
			}
		}
		r.advance(fetched)
		if err := r.refresh(ctx); err != nil {
			return err
		}
	}
	return nil
}

// addPartitions starts to read the partitions from `first` up to but excluding `end`. It resolves
// `start` to offsets once, because a position such as Latest would move with each retried fetch.
func (r *reader) addPartitions(ctx context.Context, first, end int32, start Position) error {
	request := &v1.ListOffsetsRequest{Topic: r.topic.Name, Isolation: r.options.Isolation}
	for partition := first; partition != end; partition++ {
		request.Partitions = append(request.Partitions, &v1.ListOffsetsPartition{Partition: partition, Position: start.encode()})
	}
	caller := r.client.caller
	caller.inspect = func(response any) *Error {
		for _, resolved := range response.(*v1.ListOffsetsResponse).Offsets {
			if resolved.Error != nil {
				return r.partitionError(resolved.Partition, resolved.Error)
			}
		}
		return nil
	}
	response, err := v1.NewTopicServiceClient(caller).ListOffsets(ctx, request)
	if err != nil {
		return err
	}
	for i, resolved := range response.Offsets {
		position := readPosition{resolved.Partition, resolved.Offset, resolved.HighWatermark}
		if r.options.Follow {
			position.end = math.MaxInt64
		} else if r.options.Isolation != ReadUncommitted && i < len(response.StableEnds) {
			position.end = response.StableEnds[i]
		}
		if position.next < position.end {
			r.positions = append(r.positions, position)
		}
	}
	return nil
}

// fetch requests records for all partitions in `r.positions`, and returns one entry for each, in
// the same order.
func (r *reader) fetch(ctx context.Context) ([]*v1.PartitionData, error) {
	request := &v1.FetchRequest{MaxWaitMs: int32(longPollWait.Milliseconds()), MinBytes: 1, Isolation: r.options.Isolation}
	for _, position := range r.positions {
		request.Partitions = append(request.Partitions, &v1.FetchPartition{
			Topic:     r.topic.Name,
			TopicId:   r.topic.TopicId,
			Partition: position.partition,
			Position:  AtOffset(position.next).encode(),
		})
	}
	caller := r.client.caller
	caller.seekRack()
	caller.inspect = func(response any) *Error { return r.inspectFetch(response.(*v1.FetchResponse).Partitions) }
	response, err := v1.NewConsumerServiceClient(caller).Fetch(ctx, request)
	return response.GetPartitions(), err
}

// inspectFetch turns a partition's retriable error into a failure of the whole attempt, but only if
// no other partition made progress. So an unavailable partition does not block the other
// partitions.
func (r *reader) inspectFetch(fetched []*v1.PartitionData) (failure *Error) {
	if len(fetched) != len(r.positions) {
		message := fmt.Sprintf("the response has %d partitions, but %d were requested", len(fetched), len(r.positions))
		return &Error{Code: codes.Internal, Message: message}
	}
	for i, data := range fetched {
		if data.Error.GetRetriable() {
			failure = r.partitionError(data.Partition, data.Error)
		} else if data.Error != nil || data.NextOffset > r.positions[i].next {
			return nil
		}
	}
	return failure
}

// advance updates the positions after a fetch. The broker fills a response in the order of the
// request, so partitions that made progress move to the back, and no partition starves.
func (r *reader) advance(fetched []*v1.PartitionData) {
	var waiting, served []readPosition
	for i, data := range fetched {
		position := r.positions[i]
		if data.Error != nil || data.NextOffset <= position.next {
			waiting = append(waiting, position)
		} else if position.next = data.NextOffset; position.next < position.end {
			served = append(served, position)
		}
	}
	r.positions = slices.Concat(waiting, served)
}

func (r *reader) refresh(ctx context.Context) error {
	if !r.options.Follow || r.options.Partition != nil || time.Since(r.refreshedAt) < partitionRefreshInterval {
		return nil
	}
	r.refreshedAt = time.Now()
	current, err := r.client.GetTopic(ctx, r.topic.Name)
	// If the topic was deleted and created again, do nothing here: the next fetch fails for it.
	if err != nil || current.TopicId != r.topic.TopicId || current.Partitions <= r.topic.Partitions {
		return err
	}
	known := r.topic.Partitions
	r.topic = current
	return r.addPartitions(ctx, known, current.Partitions, Earliest())
}

func (r *reader) partitionError(partition int32, entry *v1.Error) *Error {
	failure := entryError(entry)
	failure.Message = fmt.Sprintf("partition %d of %s: %s", partition, r.topic.Name, failure.Message)
	return failure
}
