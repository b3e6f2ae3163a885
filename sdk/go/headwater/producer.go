package headwater

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"
)

// ProducerOptions are the settings of a [Producer]. A size or a timeout below 1 selects the default.
type ProducerOptions struct {
	// Partition, if set, receives all records. By default, a record's key selects its partition, as
	// in Kafka's Java client.
	Partition *int32
	// RackAware sends records without a key only to partitions whose leader is in [Config.Rack]. If
	// that rack has no leader, the option has no effect.
	RackAware bool
	// Compression is the codec of the batches. Default: the topic's setting.
	Compression Compression
	// Linger is the time that a record waits for others to fill its batch. Default: 0.
	Linger time.Duration
	// BatchBytes limits a batch before compression, as does the topic's own limit. Default: 1 MiB.
	BatchBytes int
	// QueueBytes limits the memory of unacknowledged records. Send blocks at this limit. If records
	// go to several partitions, one partition may use at most four fifths of the memory that the
	// other partitions leave unused. Default: 32 MiB.
	QueueBytes int
	// FlushTimeout limits Flush and Close. Default: [Config.RetryTimeout] plus [Config.RequestTimeout].
	FlushTimeout time.Duration
}

// Producer appends records to one topic, in order within each partition. It is safe for concurrent use.
type Producer struct {
	client   *Client
	pipeline *pipeline

	// The pipeline's mutex guards the following fields.
	flushes  flushState
	hasSent  bool
	isClosed bool
}

// Producer returns a producer for the topic. It is cheap to create and needs no Close. Producers
// with the same topic and options share one queue, so the records of a key stay in order across
// them. The options may be nil.
func (c *Client) Producer(topic string, options *ProducerOptions) *Producer {
	given := valueOrZero(options)
	settings := pipelineSettings{
		topic:        c.qualify(topic),
		hasPartition: given.Partition != nil,
		partition:    valueOrZero(given.Partition),
		isRackAware:  given.RackAware,
		compression:  given.Compression,
		linger:       max(given.Linger, 0),
		batchBytes:   cmp.Or(max(given.BatchBytes, 0), 1<<20),
		queueBytes:   cmp.Or(max(given.QueueBytes, 0), 32<<20),
		flushTimeout: cmp.Or(max(given.FlushTimeout, 0), saturatingSum(c.caller.retryTimeout, c.caller.requestTimeout)),
	}
	return &Producer{client: c, pipeline: c.pipelines.get(c.caller, settings)}
}

// Send queues a copy of the record. It blocks while the queue is full, or while the record's
// partition holds too much of the queue; see [ProducerOptions.QueueBytes]. The context limits only
// that wait. A failure is logged, and is reported by the future and by [Producer.Flush].
//
// The record can be lost if the program exits without waiting for the future, a flush or
// [Client.Close].
func (p *Producer) Send(ctx context.Context, record Record) *Future {
	// The compiler inlines this small method. So if the caller ignores the future, the future is
	// never allocated on the heap.
	future := p.send(ctx, &record, nil)
	return &future
}

// SendJSON is like [Producer.Send], but encodes its last argument as JSON and uses that as the
// record's Value. The given record must have no Value. A nil argument becomes the JSON null, not a
// tombstone.
func (p *Producer) SendJSON(ctx context.Context, record Record, value any) *Future {
	err := errors.New("the record already has a Value")
	if record.Value == nil {
		record.Value, err = json.Marshal(value)
	}
	if err != nil {
		err = fmt.Errorf("headwater: cannot send JSON to %s: %w", p.pipeline.topic, err)
	}
	return new(p.send(ctx, &record, err))
}

// send queues the record. If `err` is not nil, it reports the record as failed with `err` instead.
func (p *Producer) send(ctx context.Context, record *Record, err error) Future {
	if p.client.propagator != nil {
		record.Headers = p.client.propagator.Inject(ctx, record.Headers)
	}
	if err == nil && len(record.Headers) > 0 {
		err = record.validate()
	}

	pipeline := p.pipeline
	pipeline.mu.Lock()
	defer pipeline.mu.Unlock()
	now := pipeline.now()
	if record.Timestamp.IsZero() {
		record.Timestamp = now
	}
	if err == nil && (p.isClosed || pipeline.isClosed || !pipeline.hasCapacity(record, now)) {
		now, err = p.awaitCapacity(ctx, record)
	}
	from := origin{p, ctx, p.flushes.generation}
	p.hasSent = true
	p.flushes.pending++
	if err != nil {
		p.fail(&failure{origin: from, count: 1, err: err, records: []FailedRecord{pipeline.describe(record, noPartition, err)}})
		return failedFuture(err)
	}
	return pipeline.accept(record, from, now)
}

// awaitCapacity blocks until the queue has room for the record, and returns the current time.
func (p *Producer) awaitCapacity(ctx context.Context, record *Record) (time.Time, error) {
	pipeline := p.pipeline
	// If the record's partition has used up its share of the queue, the sender must send its batch
	// without lingering. Wake the sender so that it notices.
	pipeline.wake.signal()
	for !p.isClosed && !pipeline.isClosed {
		if now := pipeline.now(); pipeline.hasCapacity(record, now) {
			return now, nil
		}
		if !pipeline.released.wait(ctx, &pipeline.mu) {
			return time.Time{}, fmt.Errorf(
				"headwater: the record was not sent, because the queue for %s stayed at QueueBytes (%d), or its partition at its share of that: %w",
				pipeline.topic, pipeline.queueBytes, ctx.Err())
		}
	}
	return time.Time{}, ErrClosed
}

// Flush waits for the records that were sent through this Producer before the call. If any have
// failed, it returns the error of the first, which is the same value that the record's future
// returns. If ctx ends while records are pending, Flush returns ctx.Err(). If FlushTimeout passes
// first, it returns a [FlushError].
//
// Concurrent callers should each pass their own context to both Send and Flush, because a failed
// record is always reported by the next Flush with the same ctx as its Send. It is also reported by
// every flush that waits for the record, and by every flush that starts before the failure has been
// reported once.
func (p *Producer) Flush(ctx context.Context) error {
	p.warnIfNeverUsed()
	return p.flush(ctx, ctx, (*FlushError).first)
}

// FlushAndReport is like [Producer.Flush], but any error is a [FlushError], which counts the failed and
// the pending records, and lists failed ones.
func (p *Producer) FlushAndReport(ctx context.Context) error {
	p.warnIfNeverUsed()
	return p.flush(ctx, ctx, (*FlushError).whole)
}

// warnIfNeverUsed warns of a flush on a Producer that has sent nothing while other producers of its
// pipeline have pending records. For example, client.Producer(topic, nil).Flush(ctx) looks as if it
// flushed the topic, but waits for no record.
func (p *Producer) warnIfNeverUsed() {
	pipeline := p.pipeline
	pipeline.mu.Lock()
	isMisleading := !p.hasSent && pipeline.memory > 0 && !pipeline.hasWarnedOfEmptyFlush
	pipeline.hasWarnedOfEmptyFlush = pipeline.hasWarnedOfEmptyFlush || isMisleading
	pipeline.mu.Unlock()
	if isMisleading {
		p.client.caller.log.logger.Warn("headwater: Flush covers no record, because the pending ones were sent through other handles",
			"topic", pipeline.topic, "remedy", "flush the handle that has sent the records, or close the client")
	}
}

// Close makes this Producer reject further records, and then flushes like [Producer.Flush]. Other
// producers of the same topic keep working.
func (p *Producer) Close() error {
	p.pipeline.mu.Lock()
	p.isClosed = true
	p.pipeline.released.broadcast()
	p.pipeline.mu.Unlock()
	return p.flush(context.Background(), nil, (*FlushError).first)
}
