package headwater

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

// producer returns a producer for a topic with this many partitions. The fake cluster hands out
// producer ids from 1 upwards.
func (f *fakeCluster) producer(partitions int32, options ProducerOptions) *Producer {
	f.describe("id", partitions)
	var id int64
	f.automate("InitProducer", func() any {
		id++
		return &v1.InitProducerResponse{Producer: &v1.Producer{Id: id}}
	})
	options.Compression = CompressionNone
	return f.client.Producer("orders", &options)
}

type fakeProduceStream struct {
	*fakeStream
	f *fakeCluster
}

func (f *fakeCluster) openProduce(creditBytes int64) fakeProduceStream {
	f.Helper()
	stream := within(f, f.streams)
	f.next(stream, &v1.ProduceStreamRequest{})
	opened := &v1.ProduceStreamOpened{CreditBytes: creditBytes, BatchBytesMax: 1 << 20}
	equal(f, stream.SendMsg(&v1.ProduceStreamResponse{Message: &v1.ProduceStreamResponse_Opened{Opened: opened}}), nil)
	return fakeProduceStream{stream, f}
}

func (s *fakeStream) header(name string) string {
	return strings.Join(metadata.ValueFromIncomingContext(s.Context(), name), ",")
}

func (s fakeProduceStream) receive() *v1.ProduceStreamBatch {
	s.f.Helper()
	request := &v1.ProduceStreamRequest{}
	s.f.next(s.fakeStream, request)
	return request.GetBatch()
}

// expect receives the next batch and compares it with `want`. For example, "1:5+2" means producer
// id 1, base sequence 5 and two records.
func (s fakeProduceStream) expect(want string) *v1.ProduceStreamBatch {
	s.f.Helper()
	b, order := s.receive(), binary.BigEndian
	equal(s.f, fmt.Sprintf("%d:%d+%d", order.Uint64(b.Batch[producerIDAt:]), order.Uint32(b.Batch[baseSequenceAt:]), order.Uint32(b.Batch[recordCountAt:])), want)
	return b
}

func (s fakeProduceStream) expectNothing() {
	s.f.Helper()
	synctest.Wait()
	equal(s.f, len(s.requests), 0)
}

func (s fakeProduceStream) respond(b *v1.ProduceStreamBatch, ack *v1.PartitionAck) {
	acks := &v1.ProduceStreamAcks{Acks: []*v1.ProduceStreamAck{{RequestSeq: b.RequestSeq, Ack: ack}}}
	equal(s.f, s.SendMsg(&v1.ProduceStreamResponse{Message: &v1.ProduceStreamResponse_Acks{Acks: acks}}), nil)
}

func (s fakeProduceStream) store(b *v1.ProduceStreamBatch, offset int64) {
	s.respond(b, &v1.PartitionAck{BaseOffset: offset})
}

func (s fakeProduceStream) reject(b *v1.ProduceStreamBatch, reason string) {
	isRetriable := reason == "OUTCOME_UNKNOWN" || reason == "PARTITION_OFFLINE"
	s.respond(b, &v1.PartitionAck{Error: &v1.Error{Reason: reason, Retriable: isRetriable}})
}

func (f *fakeCluster) send(producer *Producer, valueBytes int) *Future {
	return producer.Send(f.Context(), Record{Value: make([]byte, valueBytes)})
}

// sendFull sends records that each fill a batch.
func (f *fakeCluster) sendFull(producer *Producer, count int) (futures []*Future) {
	for range count {
		futures = append(futures, f.send(producer, topicBatchBytesMax))
	}
	return futures
}

func (f *fakeCluster) failure(future *Future) error {
	_, err := future.Wait(f.Context())
	return err
}

func TestALostResponseRepeatsTheIdenticalBatchOnTheNextAddress(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		producer, key := f.producer(1, ProducerOptions{}), []byte("alice")
		future := producer.Send(f.Context(), Record{Key: key})
		clear(key)
		lost := f.openProduce(1 << 20).expect("1:0+1")
		contains(f, string(lost.Batch), "alice")
		f.send(producer, 1)

		stream := f.openProduce(1 << 20)
		repeated := stream.receive()
		equal(f, []any{repeated.Batch, stream.header(":authority")}, []any{lost.Batch, secondBroker})
		stream.store(repeated, 7)
		equal(f, must(future.Wait(f.Context())), RecordMetadata{Offset: 7})
		stream.store(stream.expect("1:1+1"), 8)
		equal(f, producer.Close(), nil)
	})
}

func TestBatchesRespectTheSmallerLimitAndALargeRecordIsSentAlone(t *testing.T) {
	for batchBytes, batches := range map[int][]string{0: {"1:0+4", "1:4+1", "1:5+1"}, 700: {"1:0+2", "1:2+2", "1:4+1", "1:5+1"}} {
		withCluster(t, Config{}, func(f *fakeCluster) {
			producer := f.producer(1, ProducerOptions{BatchBytes: batchBytes})
			for _, size := range []int{281, 281, 281, 0, 5000, 0} {
				f.send(producer, size)
			}
			stream := f.openProduce(1 << 20)
			for _, want := range batches {
				stream.store(stream.expect(want), 0)
			}
			equal(f, producer.Close(), nil)
		})
	}
}

func TestHeadersCountTowardsTheEntriesOfABatch(t *testing.T) {
	p := &pipeline{batchBytesMax: math.MaxInt}
	record := &Record{Headers: make([]Header, batchEntriesMax/2-1)}
	equal(t, p.fits(&batch{entries: batchEntriesMax / 2}, record, 0, time.Time{}), true)
	equal(t, p.fits(&batch{entries: batchEntriesMax/2 + 1}, record, 0, time.Time{}), false)
}

func TestSequenceNumbersWrapToZero(t *testing.T) {
	equal(t, sequenceAfter(math.MaxInt32-1, &batch{count: 3}), 1)
}

func TestARejectedBatchLeavesNoGapAndALaterOneCannotOvertakeADoubtfulOne(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		futures := f.sendFull(f.producer(1, ProducerOptions{}), 6)
		stream := f.openProduce(1 << 20)
		stream.reject(stream.expect("1:0+1"), "STORAGE_FULL")
		for sequence := 1; sequence < outstandingBatchesMax; sequence++ {
			stream.reject(stream.expect(fmt.Sprintf("1:%d+1", sequence)), "ORDER_BROKEN")
		}
		probe := stream.expect("1:0+1")
		equal(f, probe.Window, 1)
		stream.expectNothing()
		contains(f, f.failure(futures[0]), "was not stored in orders: STORAGE_FULL")
		stream.store(probe, 0)

		stream.reject(stream.expect("1:1+1"), "OUTCOME_UNKNOWN")
		for sequence := range int64(3) {
			stream.store(stream.receive(), 2+sequence)
		}
		for sequence := int64(1); sequence < 5; sequence++ {
			stream.store(stream.expect(fmt.Sprintf("1:%d+1", sequence)), sequence)
			equal(f, must(futures[sequence+1].Wait(f.Context())).Offset, sequence)
		}
	})
}

func TestAForgottenProducerContinuesWithANewIDButNeverRepeatsADoubtfulBatch(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		producer := f.producer(1, ProducerOptions{})
		futures := f.sendFull(producer, 1)
		stream := f.openProduce(1 << 20)
		stream.reject(stream.expect("1:0+1"), "UNKNOWN_PRODUCER")
		stream.reject(stream.expect("2:0+1"), "OUTCOME_UNKNOWN")
		stream.reject(stream.expect("2:0+1"), "UNKNOWN_PRODUCER")
		equal(f, errors.Is(f.failure(futures[0]), ErrMayBeStored), true)
		f.send(producer, 1)
		stream.expect("3:0+1")
	})
}

func TestAReplacedTopicGetsOnlyTheRecordsThatCannotBeDuplicates(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		producer := f.producer(1, ProducerOptions{})
		doubtful := f.send(producer, 1)
		stream := f.openProduce(1 << 20)
		lost := stream.receive()
		moved := f.send(producer, 1)
		f.describe("new id", 1)
		time.Sleep(2 * metadataRefreshInterval)
		stream.reject(lost, "OUTCOME_UNKNOWN")
		err := f.failure(doubtful)
		equal(f, []any{Reason(err), errors.Is(err, ErrMayBeStored)}, []any{"TOPIC_REPLACED", true})
		stream = f.openProduce(1 << 20)
		stream.store(stream.expect("2:0+1"), 0)
		equal(f, f.failure(moved), nil)
	})
}

func TestAStalledPartitionLeavesCreditAndExpiresAlone(t *testing.T) {
	withCluster(t, Config{Endpoint: firstBroker, RetryTimeout: 30 * time.Second}, func(f *fakeCluster) {
		producer, began := f.producer(2, ProducerOptions{}), time.Now()
		equal(f, partitionOf(stalledKey, 2) != partitionOf(healthyKey, 2), true)
		var last *Future
		for range 10 {
			last = producer.Send(f.Context(), Record{Key: stalledKey, Value: make([]byte, 900)})
		}
		stream := f.openProduce(4000)
		first, second := stream.receive(), stream.receive()
		stream.expectNothing()
		other := producer.Send(f.Context(), Record{Key: healthyKey, Value: make([]byte, 900)})
		stream.store(stream.receive(), 0)
		equal(f, f.failure(other), nil)

		stream.reject(first, "PARTITION_OFFLINE")
		stream.reject(second, "PARTITION_OFFLINE")
		for result := start(func() error { return f.failure(last) }); len(result) == 0; {
			time.Sleep(100 * time.Millisecond)
			if synctest.Wait(); len(stream.requests) > 0 {
				stream.reject(stream.receive(), "PARTITION_OFFLINE")
				synctest.Wait()
			}
		}
		contains(f, f.failure(last), "was not stored in orders: PARTITION_OFFLINE")
		equal(f, time.Since(began).Truncate(time.Second), 30*time.Second)
	})
}

func TestAStreamThatEndsIsReopenedAfterTheBrokersDelay(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		f.send(f.producer(1, ProducerOptions{}), 1)
		stream := f.openProduce(1 << 20)
		stream.receive()
		began := time.Now()
		stream.end <- withRetryInfo(rejection(codes.ResourceExhausted, "THROTTLED"), 7*time.Second)
		f.openProduce(1 << 20).expect("1:0+1")
		equal(f, time.Since(began), 7*time.Second)
	})
}

func TestADrainingBrokerGetsNoFurtherBatch(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		producer := f.producer(1, ProducerOptions{})
		f.sendFull(producer, 1)
		stream := f.openProduce(1 << 20)
		sent := stream.receive()
		equal(f, stream.SendMsg(&v1.ProduceStreamResponse{Message: &v1.ProduceStreamResponse_Draining{Draining: &v1.ProduceStreamDraining{}}}), nil)
		synctest.Wait()
		f.sendFull(producer, 1)
		stream.expectNothing()
		stream.store(sent, 0)
		stream = f.openProduce(1 << 20)
		stream.expect("1:1+1")
		equal(f, stream.header(":authority"), secondBroker)
	})
}

func TestAFullQueueBlocksUntilAnAcknowledgementOrTheEndOfTheContext(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		producer := f.producer(1, ProducerOptions{QueueBytes: 100, Linger: 2 * time.Hour})
		f.send(producer, 0)
		ctx, cancel := context.WithTimeout(f.Context(), time.Second)
		defer cancel()
		contains(f, f.failure(producer.Send(ctx, Record{})), "QueueBytes (100)")

		blocked := start(func() *Future { return f.send(producer, 1) })
		stream := f.openProduce(1 << 20)
		stream.store(stream.expect("1:0+1"), 0)
		stream.store(stream.expect("1:1+1"), 1)
		equal(f, f.failure(<-blocked), nil)
		equal(f, errors.Is(producer.Close(), context.DeadlineExceeded), true)
	})
}

func TestRecordsLingerUntilTheirTimeOrUntilTheClientCloses(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		producer, began := f.producer(1, ProducerOptions{Linger: time.Minute}), time.Now()
		f.send(producer, 1)
		stream := f.openProduce(1 << 20)
		time.Sleep(time.Second)
		f.send(producer, 1)
		stream.store(stream.expect("1:0+2"), 0)

		f.send(producer, 1)
		closed := start(f.client.Close)
		stream.store(stream.expect("1:2+1"), 2)
		equal(f, <-closed, nil)
		equal(f, time.Since(began), time.Minute)
		equal(f, f.failure(f.send(producer, 1)), ErrClosed)
		equal(f, f.failure(f.send(f.client.Producer("other", nil), 1)), ErrClosed)
	})
}

func TestAnIdleProducerClosesItsStreamAndKeepsItsSequence(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		producer := f.producer(1, ProducerOptions{})
		for sequence := range 2 {
			f.send(producer, 1)
			stream := f.openProduce(1 << 20)
			stream.store(stream.expect(fmt.Sprintf("1:%d+1", sequence)), 0)
			within(f, stream.Context().Done())
		}
	})
}

func failedCount(err error) int {
	if failure, ok := errors.AsType[*FlushError](err); ok {
		return failure.Failed
	}
	return 0
}

func TestAFailureReachesEveryFlushThatCoversItAndItsSender(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		producer := f.producer(1, ProducerOptions{})
		flush := func(ctx context.Context) <-chan error {
			defer synctest.Wait()
			return start(func() error { return producer.FlushAndReport(ctx) })
		}
		sender, cancel := context.WithCancel(f.Context())
		defer cancel()
		f.send(producer, 1)
		stream := f.openProduce(1 << 20)
		good := stream.receive()
		before := flush(f.Context())
		producer.Send(sender, Record{})
		first, second := flush(f.Context()), flush(f.Context())
		stream.store(good, 0)
		equal(f, <-before, nil)
		stream.reject(stream.receive(), "TIMESTAMP_AHEAD")
		equal(f, []int{failedCount(<-first), failedCount(<-second)}, []int{1, 1})

		equal(f, <-flush(f.Context()), nil)
		equal(f, Reason(<-flush(sender)), "TIMESTAMP_AHEAD")
		equal(f, errors.Join(<-flush(sender), f.client.Close()), nil)
	})
}

func TestFlushingANewHandleWarnsOnceThatItCoversNoPendingRecord(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		used := f.producer(1, ProducerOptions{})
		f.send(used, 1)
		stream := f.openProduce(1 << 20)
		stream.store(stream.receive(), 0)
		equal(f, errors.Join(used.Flush(f.Context()), f.producer(1, ProducerOptions{}).Flush(f.Context())), nil)
		f.send(f.producer(1, ProducerOptions{}), 1)
		equal(f, []any{used.Flush(f.Context()), f.log()}, []any{nil, ""})
		for range 2 {
			equal(f, f.producer(1, ProducerOptions{}).Flush(f.Context()), nil)
		}
		equal(f, strings.Count(f.log(), "Flush covers no record"), 1)
	})
}

// uncomparableContext is a context that causes a panic when it is compared with ==.
type uncomparableContext struct {
	context.Context
	_ []byte
}

func TestFailuresBeyondTheListsRemainInTheCounts(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		reported, ignored := f.producer(1, ProducerOptions{}), f.producer(1, ProducerOptions{})
		ctx := uncomparableContext{Context: f.Context()}
		for _, producer := range []*Producer{reported, ignored} {
			for range failuresMax + 10 {
				producer.Send(ctx, Record{Headers: []Header{{Name: "\xff"}}})
			}
		}
		failure, _ := errors.AsType[*FlushError](reported.FlushAndReport(ctx))
		equal(f, []int{failure.Failed, len(failure.Records)}, []int{failuresMax + 10, failedRecordsMax})
		equal(f, reported.Flush(ctx), nil)
		contains(f, f.client.Close(), "4106 records failed; the header name")
	})
}
