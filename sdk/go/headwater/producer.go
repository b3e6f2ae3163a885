package headwater

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

const (
	// The broker's limit on the records and headers of one request.
	requestEntriesMax = 100_000
	// The approximate memory of a queued record or header, beside its contents.
	queueOverheadBytes = 320
)

// Compression is the codec of stored batches.
type Compression = v1.Compression

// The codecs. The zero value selects the topic's setting.
const (
	CompressionNone   = v1.Compression_COMPRESSION_NONE
	CompressionGzip   = v1.Compression_COMPRESSION_GZIP
	CompressionSnappy = v1.Compression_COMPRESSION_SNAPPY
	CompressionLZ4    = v1.Compression_COMPRESSION_LZ4
	CompressionZstd   = v1.Compression_COMPRESSION_ZSTD
)

// ProducerOptions are the settings of a [Producer]. A size below 1 selects the default.
type ProducerOptions struct {
	// Partition receives all records. Default: the broker chooses by key, as Kafka's Java client does.
	Partition *int32
	// RackAware sends records without a key only to leaders in [Config.Rack], if it has any.
	RackAware bool
	// Compression is applied by the broker. Default: the topic's setting.
	Compression Compression
	// Linger is the time that a record waits for others to fill its request. Default: 0.
	Linger time.Duration
	// BatchBytes limits a request, as does the topic's own limit. Default: 1 MiB.
	BatchBytes int
	// QueueBytes is the memory of unacknowledged records at which Send blocks. Default: 32 MiB.
	QueueBytes int
}

// Producer appends records to one topic, in order. It is safe for concurrent use.
type Producer struct {
	client  *Client
	topic   string
	options ProducerOptions
	wake    chan struct{} // ends the linger

	// Only the goroutine of run uses these.
	cursor        []byte
	batchBytesMax int

	mu         sync.Mutex
	queue      []queuedRecord // starts with the records in flight
	queueBytes int            // the memory of queue
	batchBytes int            // the size of queue in a batch
	dueCount   int            // the records at the start of queue that must not linger
	dequeued   chan struct{}  // closed and replaced when records leave queue
	unreported error
	isRunning  bool
	isClosed   bool
}

type queuedRecord struct {
	record   *v1.Record
	size     int
	queuedAt time.Time
	future   *Future
}

func (q queuedRecord) entries() int { return 1 + len(q.record.Headers) }
func (q queuedRecord) memory() int  { return q.size + q.entries()*queueOverheadBytes }

// Producer returns a new producer, which the client retains until either is closed. The options may be nil.
func (c *Client) Producer(topic string, options *ProducerOptions) *Producer {
	p := &Producer{
		client:   c,
		topic:    c.qualify(topic),
		options:  valueOrZero(options),
		wake:     make(chan struct{}, 1),
		dequeued: make(chan struct{}),
	}
	if p.options.Partition != nil {
		p.options.Partition = new(*p.options.Partition)
	}
	p.options.BatchBytes = cmp.Or(max(p.options.BatchBytes, 0), 1<<20)
	p.options.QueueBytes = cmp.Or(max(p.options.QueueBytes, 0), 32<<20)
	c.producers.add(p)
	return p
}

// Send queues a copy of the record. It blocks while the queue is full, and ctx limits only that wait.
// Failures are reported by the future, and by the next [Producer.Flush] or [Producer.Close].
func (p *Producer) Send(ctx context.Context, record Record) *Future {
	future := &Future{done: make(chan struct{})}
	encoded, size, err := record.encode()

	p.mu.Lock()
	defer p.mu.Unlock()
	if err == nil {
		err = p.awaitCapacity(ctx)
	}
	if err != nil {
		p.unreported = cmp.Or(p.unreported, err)
		future.complete(RecordMetadata{}, err)
		return future
	}
	queued := queuedRecord{encoded, size, time.Now(), future}
	p.queue = append(p.queue, queued)
	p.queueBytes += queued.memory()
	p.batchBytes += size
	if p.batchBytes >= p.options.BatchBytes || p.queueBytes >= p.options.QueueBytes {
		p.endLinger()
	}
	if !p.isRunning {
		p.isRunning = true
		go p.run()
	}
	return future
}

// Flush waits for the records sent so far. It returns the first failure since the previous Flush.
func (p *Producer) Flush(ctx context.Context) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.queue) > 0 {
		p.endLinger()
		if last := p.queue[len(p.queue)-1].future; !p.awaitUnlocked(ctx, last.done) {
			return ctx.Err()
		}
	}
	err := p.unreported
	p.unreported = nil
	return err
}

// Close rejects further records, and flushes.
func (p *Producer) Close() error {
	defer p.client.producers.remove(p)
	p.mu.Lock()
	p.isClosed = true
	p.mu.Unlock()
	return p.Flush(context.Background())
}

// awaitCapacity lets one record exceed the limit, so that small records cannot starve a large one.
func (p *Producer) awaitCapacity(ctx context.Context) error {
	for !p.isClosed {
		if p.queueBytes < p.options.QueueBytes {
			return nil
		}
		if !p.awaitUnlocked(ctx, p.dequeued) {
			return fmt.Errorf("headwater: the record was not sent, because the queue for %s stayed at QueueBytes (%d): %w",
				p.topic, p.options.QueueBytes, ctx.Err())
		}
	}
	return ErrClosed
}

// awaitUnlocked releases mu while it waits. It returns false if ctx ends first.
func (p *Producer) awaitUnlocked(ctx context.Context, event <-chan struct{}) bool {
	p.mu.Unlock()
	defer p.mu.Lock()
	select {
	case <-event:
		return true
	case <-ctx.Done():
		return false
	}
}

func (p *Producer) endLinger() {
	p.dueCount = len(p.queue)
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// run sends one request at a time until the queue is empty.
func (p *Producer) run() {
	mayResend := true
	for queue := p.awaitDue(); len(queue) > 0; queue = p.awaitDue() {
		if p.cursor == nil {
			if _, err := p.produce(nil); err != nil {
				p.dequeue(len(queue), nil, fmt.Errorf("headwater: no record was sent to %s: %w", p.topic, err))
			}
			continue
		}
		records := p.nextBatch(queue)
		stored, err := p.produce(records)
		// A new cursor cannot detect duplicates, so only records that are known to be rejected get one.
		if mayResend && Reason(err) == "TOPIC_REPLACED" && !isRepeat(err) {
			mayResend = false
			continue
		}
		mayResend = true
		if err != nil {
			err = fmt.Errorf("headwater: a request to %s failed, and its records may or may not be stored: %w", p.topic, err)
		}
		p.dequeue(len(records), stored, err)
	}
}

// awaitDue returns the queue once its first record has lingered. If it is empty, run must end.
func (p *Producer) awaitDue() []queuedRecord {
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(p.queue) > 0 && p.dueCount == 0 && time.Since(p.queue[0].queuedAt) < p.options.Linger {
		ctx, cancel := context.WithDeadline(context.Background(), p.queue[0].queuedAt.Add(p.options.Linger))
		p.awaitUnlocked(ctx, p.wake)
		cancel()
	}
	p.isRunning = len(p.queue) > 0
	return p.queue
}

// nextBatch always includes the first record, so that an oversized one fails alone.
func (p *Producer) nextBatch(queue []queuedRecord) (records []*v1.Record) {
	size, entries := batchOverheadBytes, 0
	for _, queued := range queue {
		size, entries = size+queued.size, entries+queued.entries()
		if len(records) > 0 && (size > p.batchBytesMax || entries > requestEntriesMax) {
			break
		}
		records = append(records, queued.record)
	}
	return records
}

// produce opens a cursor if there is none, and drops the cursor after a failure.
func (p *Producer) produce(records []*v1.Record) ([]*v1.RecordMetadata, error) {
	request := &v1.ProduceRecordsRequest{
		Topic:       p.topic,
		Cursor:      p.cursor,
		Partition:   p.options.Partition,
		RackAware:   p.options.RackAware,
		Compression: p.options.Compression,
		Records:     records,
	}
	p.cursor = nil
	response, err := v1.NewProducerServiceClient(p.client.caller).ProduceRecords(context.Background(), request)
	if err != nil {
		return nil, err
	}
	if len(response.Records) != len(records) || len(response.Cursor) == 0 {
		return nil, fmt.Errorf("the response needs a cursor and %d offsets, and has %d", len(records), len(response.Records))
	}
	p.cursor, p.batchBytesMax = response.Cursor, int(min(int64(p.options.BatchBytes), response.BatchBytesMax))
	if response.NearestAddress != "" {
		p.client.caller.prefer(response.NearestAddress, &v1.ProduceRecordsRequest{Topic: p.topic, Cursor: p.cursor})
	}
	return response.Records, nil
}

func (p *Producer) dequeue(count int, stored []*v1.RecordMetadata, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.unreported = cmp.Or(p.unreported, err)
	for i, queued := range p.queue[:count] {
		var metadata RecordMetadata
		if err == nil {
			metadata = RecordMetadata{stored[i].Partition, stored[i].Offset}
		}
		queued.future.complete(metadata, err)
		p.queueBytes -= queued.memory()
		p.batchBytes -= queued.size
	}
	clear(p.queue[:count])
	p.queue, p.dueCount = p.queue[count:], max(p.dueCount-count, 0)
	close(p.dequeued)
	p.dequeued = make(chan struct{})
}
