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
	// Partition receives all records. Default: chosen by key, as Kafka's Java client does.
	Partition *int32
	// RackAware sends records without a key only to leaders in [Config.Rack], if it has any.
	RackAware bool
	// Compression is the codec of the batches. Default: the topic's setting.
	Compression Compression
	// Linger is the time that a record waits for others to fill its batch. Default: 0.
	Linger time.Duration
	// BatchBytes limits a batch before compression, as does the topic's own limit. Default: 1 MiB.
	BatchBytes int
	// QueueBytes is the memory of unacknowledged records at which Send blocks. One of several partitions
	// gets at most four fifths of what the others leave. Default: 32 MiB.
	QueueBytes int
	// FlushTimeout limits Flush and Close. Default: [Config.RetryTimeout] plus [Config.RequestTimeout].
	FlushTimeout time.Duration
}

// Producer appends records to one topic, in order within each partition. It is safe for concurrent use.
type Producer struct {
	client   *Client
	pipeline *pipeline

	// The pipeline's mutex guards these.
	flushes  flushState
	hasSent  bool
	isClosed bool
}

// Producer returns a handle that is cheap to create and needs no Close. Handles with the same topic
// and options share one queue, and so keep a key's order. The options may be nil.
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

// Send queues a copy of the record. It blocks while the queue or its partition's share is full, and ctx
// limits only that wait. A failure is logged, and is reported by the future and by [Producer.Flush].
//
// The record is lost if the program exits before its future, a flush or [Client.Close] has ended.
func (p *Producer) Send(ctx context.Context, record Record) *Future {
	// This method is inlined, so a future that the caller drops is never allocated.
	future := p.send(ctx, &record, nil)
	return &future
}

// SendJSON is like [Producer.Send], with the JSON of value as the record's Value, which must be nil.
// A nil value becomes the JSON null, not a tombstone.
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

// send only reports the record if err is set.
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

// awaitCapacity returns the time at which the record may be accepted.
func (p *Producer) awaitCapacity(ctx context.Context, record *Record) (time.Time, error) {
	pipeline := p.pipeline
	// A partition that exceeds its share must stop lingering.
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

// Flush waits for the records that were sent through this handle before the call. It returns the error
// of the first failed one, which is the same value as its future's. If records are still pending, it
// returns ctx.Err() when ctx ends, and a [FlushError] when FlushTimeout does.
//
// A failure is reported by all flushes that are running when it occurs or start before one of them
// returns, and else by the next one. It is also reported by the next Flush that has the same ctx as
// the record's Send. Concurrent callers should therefore pass their own context to both.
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

// warnIfNeverUsed catches client.Producer(topic, nil).Flush(ctx), which looks as if it flushed the topic.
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

// Close rejects further records through this handle, and is then like [Producer.Flush]. Other handles
// keep working.
func (p *Producer) Close() error {
	p.pipeline.mu.Lock()
	p.isClosed = true
	p.pipeline.released.broadcast()
	p.pipeline.mu.Unlock()
	return p.flush(context.Background(), nil, (*FlushError).first)
}
