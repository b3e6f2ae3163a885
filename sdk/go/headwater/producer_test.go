package headwater

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

const topicBatchBytesMax = 1000

// store acknowledges the next request with the given cursor, and with offsets from 0.
func (f *fakeCluster) store(cursor string) *v1.ProduceRecordsRequest {
	f.Helper()
	request := &v1.ProduceRecordsRequest{}
	call := f.receive(request)
	response := &v1.ProduceRecordsResponse{Cursor: []byte(cursor), BatchBytesMax: topicBatchBytesMax}
	for offset := range request.Records {
		response.Records = append(response.Records, &v1.RecordMetadata{Partition: 2, Offset: int64(offset)})
	}
	call.result <- response
	return request
}

func (f *fakeCluster) expectOpen(cursor string) {
	f.Helper()
	request := f.store(cursor)
	equal(f, len(request.Cursor)+len(request.Records), 0)
}

func (f *fakeCluster) send(producer *Producer, valueBytes int) *Future {
	return producer.Send(f.Context(), Record{Value: make([]byte, valueBytes)})
}

func TestALostResponseRepeatsTheIdenticalRequest(t *testing.T) {
	withCluster(t, Config{Namespace: "shop"}, func(f *fakeCluster) {
		producer := f.client.Producer("orders", &ProducerOptions{Partition: new(int32(2)), Compression: CompressionZstd})
		key, sentAt := []byte("alice"), time.Now()
		future := producer.Send(f.Context(), Record{Key: key, Headers: []Header{{"empty", []byte{}}}})
		clear(key)
		f.expectOpen("1")
		lost := &v1.ProduceRecordsRequest{}
		f.receive(lost)
		f.send(producer, 1)

		want := &v1.ProduceRecordsRequest{
			Topic: "shop/orders", Cursor: []byte("1"), Partition: new(int32(2)), Compression: CompressionZstd,
			Records: []*v1.Record{{Key: []byte("alice"), Headers: []*v1.Header{{Name: "empty", Value: []byte{}}}, TimestampMs: new(sentAt.UnixMilli())}},
		}
		equal(f, proto.Equal(lost, want) && proto.Equal(f.store("2"), want), true)
		equal(f, must(future.Wait(f.Context())), RecordMetadata{Partition: 2})
		equal(f, string(f.store("3").Cursor), "2")
		equal(f, producer.Close(), nil)
	})
}

func TestRequestsRespectTheSmallerLimitAndALargeRecordIsSentAlone(t *testing.T) {
	// Three records of 281 bytes fill the topic's limit exactly: 61 + 3 * (32 + 281).
	for batchBytes, counts := range map[int][]int{0: {3, 1, 1, 1}, topicBatchBytesMax - 1: {2, 2, 1, 1}} {
		withCluster(t, Config{}, func(f *fakeCluster) {
			producer := f.client.Producer("orders", &ProducerOptions{BatchBytes: batchBytes})
			for _, size := range []int{281, 281, 281, 0, 5000, 0} {
				f.send(producer, size)
			}
			f.expectOpen("1")
			for _, count := range counts {
				equal(f, len(f.store("1").Records), count)
			}
			equal(f, producer.Close(), nil)
		})
	}
}

func TestHeadersCountTowardsTheEntriesOfARequest(t *testing.T) {
	queued := queuedRecord{record: &v1.Record{Headers: make([]*v1.Header, requestEntriesMax/2-1)}}
	equal(t, len((&Producer{batchBytesMax: 1 << 20}).nextBatch([]queuedRecord{queued, queued, queued})), 2)
}

func TestAFailedRequestDropsItsCursorAndIsReportedByOneFlush(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		producer := f.client.Producer("orders", nil)
		failed, next := f.send(producer, 5000), f.send(producer, 1)
		f.expectOpen("1")
		respond[v1.ProduceRecordsRequest](f, rejection(codes.InvalidArgument, "RECORD_TOO_LARGE"))
		f.expectOpen("2")
		equal(f, len(f.store("3").Records[0].Value), 1)

		_, err := failed.Wait(f.Context())
		contains(f, err, "may or may not be stored: RECORD_TOO_LARGE")
		must(next.Wait(f.Context()))
		equal(f, producer.Flush(f.Context()), err)
		equal(f, producer.Close(), nil)
	})
}

func TestAReplacedTopicGetsRecordsOnlyAfterAFirstAttempt(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		producer := f.client.Producer("orders", nil)
		resent := f.send(producer, 1)
		f.expectOpen("old")
		respond[v1.ProduceRecordsRequest](f, rejection(codes.NotFound, "TOPIC_REPLACED"))
		f.expectOpen("new")
		equal(f, len(f.store("next").Records), 1)
		must(resent.Wait(f.Context()))

		f.send(producer, 1)
		f.receive(&v1.ProduceRecordsRequest{})
		respond[v1.ProduceRecordsRequest](f, rejection(codes.NotFound, "TOPIC_REPLACED"))
		equal(f, Reason(producer.Close()), "TOPIC_REPLACED")
	})
}

func TestAFullQueueBlocksUntilAnAcknowledgementOrTheEndOfTheContext(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		producer := f.client.Producer("orders", &ProducerOptions{QueueBytes: 100, Linger: 2 * time.Hour})
		f.send(producer, 0)
		ctx, cancel := context.WithTimeout(f.Context(), time.Second)
		defer cancel()
		_, err := producer.Send(ctx, Record{}).Wait(ctx)
		contains(f, err, "QueueBytes (100)")

		blocked := start(func() *Future { return f.send(producer, 1) })
		f.expectOpen("1")
		equal(f, len(f.store("2").Records), 1)
		equal(f, len(f.store("3").Records), 1)
		must((<-blocked).Wait(f.Context()))
		equal(f, errors.Is(producer.Close(), context.DeadlineExceeded), true)
	})
}

func TestRecordsLingerUntilTheirTimeOrUntilTheClientCloses(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		producer := f.client.Producer("orders", &ProducerOptions{Linger: time.Minute})
		began := time.Now()
		f.send(producer, 1)
		synctest.Wait()
		lingered := f.send(producer, 1)
		f.expectOpen("1")
		equal(f, len(f.store("2").Records), 2)
		must(lingered.Wait(f.Context()))

		f.send(producer, 900)
		f.send(producer, 900)
		closed := start(f.client.Close)
		f.store("3")
		f.store("4")
		equal(f, <-closed, nil)
		equal(f, time.Since(began), time.Minute)
		_, err := f.send(producer, 1).Wait(f.Context())
		equal(f, err, ErrClosed)
	})
}

func TestClosingTheClientReportsAnIgnoredFailure(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		f.send(f.client.Producer("ordres", nil), 1)
		respond[v1.ProduceRecordsRequest](f, rejection(codes.NotFound, "TOPIC_NOT_FOUND"))
		f.client.Producer("orders", nil).Send(f.Context(), Record{Headers: []Header{{Name: "\xff"}}})
		err := f.client.Close()
		contains(f, err, "no record was sent to ordres: TOPIC_NOT_FOUND")
		contains(f, err, "must be UTF-8")
	})
}
