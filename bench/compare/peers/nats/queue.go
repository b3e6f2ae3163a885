package main

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// Kafka and Headwater allow 2,000 unacknowledged jobs per partition by default. NATS gets the same
// limit as their three partitions together.
const unacknowledgedMax = 6000

// createQueue creates a stream and a durable consumer with its name. Like a topic, the stream keeps acknowledged jobs.
func (l *load) createQueue() {
	create := func() error {
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
		defer cancel()
		stream, err := l.js.CreateStream(ctx, jetstream.StreamConfig{Name: l.stream, Replicas: l.replicas})
		if err == nil {
			_, err = stream.CreateConsumer(ctx, jetstream.ConsumerConfig{Durable: l.stream, MaxAckPending: unacknowledgedMax})
		}
		return err
	}
	// Retry, because a new cluster rejects requests until it has elected a leader.
	err := create()
	for start := time.Now(); err != nil && time.Since(start) < time.Minute; err = create() {
		time.Sleep(200 * time.Millisecond)
	}
	must(err)
}

func (l *load) fillQueue() {
	job := value(1, origin, l.recordBytes)
	for range l.records {
		_, err := l.js.PublishAsync(l.stream, job, jetstream.WithStallWait(receiveTimeout))
		must(err)
	}
	<-l.js.PublishAsyncComplete()
}

// workQueue acknowledges all jobs. A worker waits only for the confirmation of its batch's last job.
func (l *load) workQueue(server string) {
	ctx := context.Background()
	consumers := make([]jetstream.Consumer, l.readers)
	for index := range consumers {
		connection := connect(server)
		defer connection.Close()
		consumer, err := jetStream(connection).Consumer(ctx, l.stream, l.stream)
		must(err)
		consumers[index] = consumer
	}
	var mutex sync.Mutex
	var workers sync.WaitGroup
	var elapsed time.Duration
	accepted, start := make(map[uint64]bool, l.records), time.Now()
	for _, consumer := range consumers {
		workers.Go(func() {
			for isOver := false; !isOver; {
				sequences := l.workBatch(ctx, consumer)
				mutex.Lock()
				for _, sequence := range sequences {
					accepted[sequence] = true
				}
				if len(sequences) > 0 {
					elapsed = time.Since(start)
				}
				isOver = len(accepted) >= l.records
				mutex.Unlock()
			}
		})
	}
	workers.Wait()
	fmt.Printf("{\"records\":%d,\"seconds\":%.6f}\n", len(accepted), elapsed.Seconds())
}

// workBatch returns the sequence numbers of the jobs that it has acknowledged.
func (l *load) workBatch(ctx context.Context, consumer jetstream.Consumer) (sequences []uint64) {
	batch, err := consumer.FetchNoWait(l.batch)
	must(err)
	var last jetstream.Msg
	for job := range batch.Messages() {
		if last != nil {
			must(last.Ack())
		}
		metadata, err := job.Metadata()
		must(err)
		sequences, last = append(sequences, metadata.Sequence.Stream), job
	}
	must(batch.Error())
	if last == nil {
		time.Sleep(10 * time.Millisecond)
	} else {
		must(last.DoubleAck(ctx))
	}
	return sequences
}
