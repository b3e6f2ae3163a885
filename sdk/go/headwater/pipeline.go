package headwater

import (
	"bytes"
	"context"
	"math"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"time"
	"weak"
)

// While a partition has batches that await a response, its next batch is held back until it has
// this size. Records that arrive meanwhile join that batch.
const pipelinedBytesMin = 256 << 10

// pipelineSettings are a topic and the resolved [ProducerOptions].
type pipelineSettings struct {
	topic        string
	hasPartition bool
	partition    int32
	isRackAware  bool
	compression  Compression
	linger       time.Duration
	batchBytes   int
	queueBytes   int
	flushTimeout time.Duration
}

// pipeline collects records into batches, which its [sender] sends. All producers with the same
// topic and options share one pipeline. The caller of a method must hold `mu`, unless the method's
// comment says that it locks `mu`.
type pipeline struct {
	pipelineSettings
	sender *sender
	wake   wakeup
	// A batch that is older than this accepts no more records. A batch's retry timeout counts from
	// its first record, so a record that joined much later would expire too early.
	batchAgeMax time.Duration

	mu    sync.Mutex
	clock time.Time
	// Records that have no partition yet, because they wait for the topic's metadata. Each is in a
	// batch of its own.
	unrouted       []*batch
	unroutedMemory int
	// After this time, the metadata is too old to choose a partition by.
	routableUntil time.Time
	partitions    []*partitionQueue
	// The partitions that have batches.
	active        []*partitionQueue
	batchBytesMax int

	// Records without a key go into `keylessBatch` while it has room. After that, they go to the
	// next partition in `keylessChoices`.
	keylessChoices []int32
	keylessTurn    int
	keylessBatch   *batch

	// Batches are numbered, and `serial` is the latest number. Batches with a number up to
	// `dueSerial` are sent without lingering, for example because a flush waits for them.
	serial, dueSerial uint64
	memory            int
	released          condition
	// Ends the sender's goroutine. Nil while the goroutine is not running.
	abort    context.CancelFunc
	isClosed bool

	hasWarnedOfEmptyFlush bool
}

func newPipeline(caller caller, settings pipelineSettings) *pipeline {
	p := &pipeline{
		pipelineSettings: settings,
		wake:             newWakeup(),
		batchAgeMax:      saturatingSum(settings.linger, min(caller.retryTimeout/10, time.Second)),
		clock:            time.Now(),
		keylessTurn:      rand.IntN(1 << 20),
	}
	p.sender = newSender(p, caller)
	return p
}

// now returns the current time. time.Now reads both the wall clock and the monotonic clock, and
// would be the largest single cost of Send. So this method calls it at most once per millisecond,
// and reads only the monotonic clock in between.
func (p *pipeline) now() time.Time {
	if elapsed := time.Since(p.clock); elapsed < time.Millisecond {
		return p.clock.Add(elapsed)
	}
	p.clock = time.Now()
	return p.clock
}

func (p *pipeline) isRoutable(now time.Time) bool {
	return len(p.unrouted) == 0 && now.Before(p.routableUntil)
}

func (p *pipeline) endLinger() {
	p.dueSerial = p.serial
	p.wake.signal()
}

func (p *pipeline) accept(record *Record, from origin, now time.Time) (future Future) {
	if p.abort == nil {
		var ctx context.Context
		ctx, p.abort = context.WithCancel(context.Background())
		go p.sender.run(ctx)
	}
	if p.isRoutable(now) {
		future = p.route(record, from, now)
	} else {
		future = p.holdUnrouted(record, from, now)
	}
	if p.isFull() {
		p.endLinger()
	}
	return future
}

func (p *pipeline) holdUnrouted(record *Record, from origin, sentAt time.Time) Future {
	single := p.newBatch(noPartition, &p.unroutedMemory, sentAt)
	p.unrouted = append(p.unrouted, single)
	return p.append(single, record, record.sizeBound(), from)
}

// route appends the record to the last batch of its partition.
func (p *pipeline) route(record *Record, from origin, sentAt time.Time) Future {
	size := record.sizeBound()
	isKeyless := !p.hasPartition && record.Key == nil
	var queue *partitionQueue
	switch {
	case p.hasPartition:
		queue = p.partitions[p.partition]
	case !isKeyless:
		queue = p.partitions[partitionOf(record.Key, len(p.partitions))]
	case p.keylessBatch != nil && p.fits(p.keylessBatch, record, size, sentAt):
		queue = p.partitions[p.keylessBatch.partition]
	default:
		queue = p.nextKeylessPartition()
	}
	if len(queue.waiting) == 0 || !p.fits(queue.waiting[len(queue.waiting)-1], record, size, sentAt) {
		p.startBatch(queue, sentAt)
	}
	last := queue.waiting[len(queue.waiting)-1]
	if isKeyless {
		p.keylessBatch = last
	}
	return p.append(last, record, size, from)
}

func (p *pipeline) fits(b *batch, record *Record, size int, sentAt time.Time) bool {
	return !b.isSealed && len(b.buffer)+size <= p.batchBytesMax &&
		b.entries+len(record.Headers) < batchEntriesMax && sentAt.Sub(b.createdAt) <= p.batchAgeMax
}

func (p *pipeline) startBatch(queue *partitionQueue, createdAt time.Time) {
	if len(queue.waiting) > 0 {
		queue.seal(queue.waiting[len(queue.waiting)-1])
	}
	started := p.newBatch(queue.index, &queue.memory, createdAt)
	// Preallocate the size of the partition's previous batch. Unused capacity does not count
	// against QueueBytes, so cap it: all partitions together preallocate at most QueueBytes.
	started.expectedBytes = min(queue.sealedBytes, p.batchBytesMax, p.queueBytes/len(p.partitions))
	queue.waiting = append(queue.waiting, started)
	if !queue.isActive {
		queue.isActive = true
		p.active = append(p.active, queue)
	}
}

func (p *pipeline) newBatch(partition int32, share *int, createdAt time.Time) *batch {
	p.serial++
	b := &batch{partition: partition, serial: p.serial, createdAt: createdAt, share: share, result: newBatchResult()}
	p.charge(b, b.memory())
	if partition != noPartition || len(p.unrouted) == 0 {
		p.wake.signal()
	}
	return b
}

func (p *pipeline) append(b *batch, record *Record, size int, from origin) Future {
	memory, wasSmall := b.memory(), len(b.buffer) < pipelinedBytesMin
	b.append(record, size, from)
	b.result.unresolved++
	p.charge(b, b.memory()-memory)
	if wasSmall && len(b.buffer) >= pipelinedBytesMin {
		p.wake.signal()
	}
	return Future{b.result, b.count - 1}
}

// reroute moves each record of `b` into the batch that the function `place` chooses, and frees `b`.
// The broker must not have stored `b`.
func (p *pipeline) reroute(b *batch, place func(*Record, origin, time.Time) Future) {
	for record, from := range b.records() {
		moved := place(record, from, b.createdAt)
		original := Future{b.result, b.first + int(record.Offset)}
		moved.result.moved = append(moved.result.moved, movedRecord{moved.index, original})
	}
	if b.serial <= p.dueSerial {
		p.dueSerial = p.serial
	}
	p.release(b)
}

// take seals, removes and returns the partition's first waiting batch, if it should be sent now. If
// the batch is still lingering, take returns nil and the time at which the linger ends. It locks
// `mu`.
func (p *pipeline) take(queue *partitionQueue, now time.Time) (*batch, time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(queue.waiting) == 0 {
		return nil, time.Time{}
	}
	b := queue.waiting[0]
	if !b.isSealed && b.serial > p.dueSerial && len(b.buffer) < p.batchBytesMax && !p.exceedsShare(queue.memory) {
		if lingersUntil := b.createdAt.Add(p.linger); now.Before(lingersUntil) && p.linger > 0 {
			return nil, lingersUntil
		}
		if queue.outstanding > 0 && len(b.buffer) < pipelinedBytesMin {
			return nil, time.Time{}
		}
	}
	return queue.popWaiting(), time.Time{}
}

func (p *pipeline) complete(b *batch, baseOffset int64) {
	b.result.resolve(resultRange{first: b.first, location: RecordMetadata{b.partition, baseOffset}}, b.count)
	for _, run := range b.origins {
		run.producer.settle(run.generation, run.count, nil)
	}
	p.release(b)
}

func (p *pipeline) fail(b *batch, err error) {
	var failed *failure
	runs, listedMax, remaining := b.origins, 0, 0
	for record := range b.records() {
		if remaining == 0 {
			failed = &failure{origin: runs[0].origin, count: runs[0].count, err: err}
			listedMax = failed.producer.flushes.recordsToList()
			remaining = failed.count
			runs = runs[1:]
		}
		if len(failed.records) < listedMax {
			failed.records = append(failed.records, p.describe(record, b.partition, err))
		}
		if remaining--; remaining == 0 {
			failed.producer.fail(failed)
		}
	}
	b.result.resolve(resultRange{first: b.first, err: err}, b.count)
	p.release(b)
}

func (p *pipeline) describe(record *Record, partition int32, err error) FailedRecord {
	prefix := func(field []byte) []byte { return bytes.Clone(field[:min(len(field), failedRecordBytesMax)]) }
	return FailedRecord{Topic: p.topic, Partition: partition, Key: prefix(record.Key), Value: prefix(record.Value), Err: err}
}

// release returns the batch's buffer to the pool, and its memory to the queue. No stream may still
// be reading the buffer.
func (p *pipeline) release(b *batch) {
	p.charge(b, -b.memory())
	putBuffer(b.buffer)
	*b = batch{isSealed: true}
	p.released.broadcast()
}

// close rejects further records, and waits for the pending records. It fails those that are still
// pending after the flush timeout. It locks `mu`.
func (p *pipeline) close() {
	ctx, cancel := context.WithTimeout(context.Background(), p.flushTimeout)
	defer cancel()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.isClosed = true
	p.released.broadcast()
	p.endLinger()
	for p.memory > 0 && p.released.wait(ctx, &p.mu) {
	}
	for p.abort != nil {
		p.abort()
		p.released.wait(context.Background(), &p.mu)
	}
}

// pipelineSet holds the client's pipelines through weak pointers. A pipeline is garbage collected
// once no [Producer] refers to it and its sender's goroutine has ended.
type pipelineSet struct {
	mu       sync.Mutex
	open     map[pipelineSettings]weak.Pointer[pipeline]
	isClosed bool
}

func (s *pipelineSet) get(caller caller, settings pipelineSettings) *pipeline {
	s.mu.Lock()
	defer s.mu.Unlock()
	if existing := s.open[settings].Value(); existing != nil {
		return existing
	}
	if s.open == nil {
		s.open = map[pipelineSettings]weak.Pointer[pipeline]{}
	}
	created := newPipeline(caller, settings)
	created.isClosed = s.isClosed
	s.open[settings] = weak.Make(created)
	runtime.AddCleanup(created, s.forget, settings)
	return created
}

func (s *pipelineSet) forget(settings pipelineSettings) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open[settings].Value() == nil {
		delete(s.open, settings)
	}
}

// closeAll closes the pipelines concurrently. If the cluster is unreachable, each pipeline waits
// for its flush timeout, and closing them one by one would add these timeouts up.
func (s *pipelineSet) closeAll() {
	var closing sync.WaitGroup
	defer closing.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isClosed = true
	for _, pointer := range s.open {
		if open := pointer.Value(); open != nil {
			closing.Go(open.close)
		}
	}
}

// saturatingSum adds two non-negative durations without overflow. Applications may pass the maximum
// duration as a timeout, to mean "forever".
func saturatingSum(a, b time.Duration) time.Duration {
	return min(a, math.MaxInt64-b) + b
}

// popFront removes the first element, and lets the garbage collector free it.
func popFront[T any](queue *[]*T) *T {
	first := (*queue)[0]
	(*queue)[0] = nil
	*queue = (*queue)[1:]
	return first
}

// activePartitions returns the partitions that have batches, and overwrites the slice `reused` for
// the result. It also removes the empty partitions from the field `active`. It locks `mu`.
func (p *pipeline) activePartitions(reused []*partitionQueue) []*partitionQueue {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.active = slices.DeleteFunc(p.active, func(queue *partitionQueue) bool {
		queue.isActive = len(queue.waiting)+len(queue.inFlight) > 0
		return !queue.isActive
	})
	return append(reused[:0], p.active...)
}
