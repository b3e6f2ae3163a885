package headwater

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

// In a topic with two partitions, these two keys belong to different partitions.
var stalledKey, healthyKey = []byte("a"), []byte("d")

const sharedQueueBytes = 64 << 10

func (f *fakeCluster) sendWithoutWaiting(producer *Producer, key []byte) *Future {
	ended, cancel := context.WithCancel(f.Context())
	cancel()
	return producer.Send(ended, Record{Key: key, Value: make([]byte, 900)})
}

// fill sends records with the key until the queue refuses one, and returns the number accepted.
func (f *fakeCluster) fill(producer *Producer, key []byte) (accepted int) {
	for ; ; accepted++ {
		select {
		case <-f.sendWithoutWaiting(producer, key).Done():
			return accepted
		default:
		}
	}
}

// storeHealthy acknowledges the batches that have arrived, except those of the stalled partition.
func (s fakeProduceStream) storeHealthy() {
	for synctest.Wait(); len(s.requests) > 0; synctest.Wait() {
		if b := s.receive(); int(b.Partition) != partitionOf(stalledKey, 2) {
			s.store(b, 0)
		}
	}
}

func TestAStalledPartitionLeavesQueueCapacityToTheOthers(t *testing.T) {
	for _, hasMetadata := range []bool{true, false} {
		withCluster(t, Config{}, func(f *fakeCluster) {
			producer := f.producer(2, ProducerOptions{QueueBytes: sharedQueueBytes})
			f.sendWithoutWaiting(producer, stalledKey)
			if !hasMetadata {
				f.fill(producer, stalledKey)
			}
			stream := f.openProduce(1 << 20)
			stream.storeHealthy()
			f.fill(producer, stalledKey)

			// The loop sends more bytes than the queue holds. It therefore succeeds only if the
			// records without a key avoid the stalled partition.
			for range sharedQueueBytes / 900 {
				futures := []*Future{f.sendWithoutWaiting(producer, healthyKey), f.sendWithoutWaiting(producer, nil)}
				stream.storeHealthy()
				equal(f, errors.Join(f.failure(futures[0]), f.failure(futures[1])), nil)
			}
		})
	}
}

func TestAPartitionAtItsShareStopsLingeringAndThenAcceptsMore(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		producer, began := f.producer(2, ProducerOptions{QueueBytes: 2000, Linger: time.Minute}), time.Now()
		producer.Send(f.Context(), Record{Key: healthyKey, Value: make([]byte, 700)})
		stream := f.openProduce(1 << 20)
		blocked := start(func() *Future { return producer.Send(f.Context(), Record{Key: healthyKey}) })
		stream.store(stream.expect("1:0+1"), 0)
		<-blocked
		equal(f, time.Since(began), 0)
	})
}

func TestTheOnlyPartitionOfAProducerUsesTheWholeQueue(t *testing.T) {
	for partitions, partition := range map[int32]*int32{1: nil, 2: new(int32(0))} {
		withCluster(t, Config{}, func(f *fakeCluster) {
			producer := f.producer(partitions, ProducerOptions{QueueBytes: sharedQueueBytes, Partition: partition})
			f.sendWithoutWaiting(producer, stalledKey)
			f.openProduce(1 << 20).receive()
			f.fill(producer, stalledKey)
			producer.pipeline.mu.Lock()
			defer producer.pipeline.mu.Unlock()
			equal(f, producer.pipeline.isFull(), true)
		})
	}
}
