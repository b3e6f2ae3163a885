package headwater

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc/codes"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

// If records are probably on their way, for example just after a seek, Poll waits up to this long
// for them, even beyond its timeout. Without this wait, a loop that ends at the first empty batch
// would stop before the end of the topic.
const arrivalTime = 500 * time.Millisecond

// prefetch holds the records that have arrived from the broker, until the application takes them.
type prefetch struct {
	// The partitions that have prefetched records. They take turns, and ready[0] is read next.
	ready []*assignedPartition
	// The number of records that Each has taken from ready[0] since that partition's turn began.
	turnRecords int
	// The partitions whose position has advanced since the last call of `finish` or `rewind`.
	unfinished []*assignedPartition
	// The bytes of chunks that were consumed or dropped. The session returns them to the broker as
	// flow-control credit.
	credit int64
	// More records probably arrive before this time, because the stream has just started to read a
	// partition, or the last chunk ended before the end of the log. See [arrivalTime].
	expectedUntil time.Time
	// The capacity to allocate for the next batch of records. It is the length of the previous
	// batch.
	batchCapacity int
	codecs        codecs
	// The SDK has met a batch that it cannot decode, so it asks the broker for decoded records.
	needsPlainRecords bool
}

// chunk holds the records that one message of the stream has brought for one partition. They are
// decoded as the application reads them.
type chunk struct {
	batches        []byte
	reader         recordReader
	plain          []*v1.Record
	logStartOffset int64
	nextOffset     int64
	chargedBytes   int64
	// The chunk ends below the high watermark, so another chunk will follow.
	hasSuccessor bool
	// A read error or a decoding error. The application gets it in place of further records.
	err error
}

// read decodes the next record. It returns false at the end of the chunk, or if `c.err` is set.
func (c *chunk) read(record *Record, p *assignedPartition, codecs *codecs) bool {
	for c.err == nil {
		switch {
		case c.reader.remaining > 0:
			c.err = c.reader.read(record)
			record.Topic, record.TopicName, record.Partition = p.topic, p.topicName, p.index
		case len(c.batches) > 0:
			c.reader, c.batches, c.err = openBatch(c.batches, p.position, codecs)
			continue
		case len(c.plain) > 0:
			*record = decodeRecord(p.topic, p.topicName, p.index, popFront(&c.plain))
		default:
			return false
		}
		// The broker sends whole batches. So skip the records of the first batch that lie before
		// the position, or that were deleted by raising the log start offset.
		if c.err == nil && record.Offset >= max(p.position, c.logStartOffset) {
			return true
		}
	}
	return false
}

func (g *Group) enqueue(p *assignedPartition) {
	if p.isAnnounced && !p.isReady && len(p.chunks) > 0 {
		p.isReady = true
		g.ready = append(g.ready, p)
		g.changed.broadcast()
	}
}

func (g *Group) expectRecords() {
	g.expectedUntil = time.Now().Add(arrivalTime)
}

func (g *Group) endTurn() {
	g.turnRecords = 0
	if len(g.ready) > 0 {
		p := popFront(&g.ready)
		p.isReady = false
		g.enqueue(p)
	}
}

func (g *Group) dropChunks(p *assignedPartition) {
	for len(p.chunks) > 0 {
		g.dropChunk(p)
	}
}

func (g *Group) dropChunk(p *assignedPartition) {
	g.credit += popFront(&p.chunks).chargedBytes
	g.wake.signal()
}

// read decodes the next prefetched record into `record`. It returns false if no partition has a
// record, or if the next chunk has an error.
func (g *Group) read(record *Record) bool {
	for len(g.ready) > 0 {
		p := g.ready[0]
		if len(p.chunks) == 0 {
			g.endTurn()
			continue
		}
		if !p.isUnfinished {
			p.isUnfinished = true
			g.unfinished = append(g.unfinished, p)
		}
		current := p.chunks[0]
		if current.read(record, p, &g.codecs) {
			p.position = record.Offset + 1
			return true
		}
		if current.err != nil {
			return false
		}
		p.position = max(p.position, current.nextOffset)
		if current.hasSuccessor {
			g.expectRecords()
		}
		g.dropChunk(p)
	}
	return false
}

func (g *Group) readInTurn(record *Record) (bool, error) {
	if g.turnRecords >= int(g.options.MaxRecords) {
		g.endTurn()
	}
	if !g.read(record) {
		return false, g.takeReadError()
	}
	g.turnRecords++
	return true, nil
}

// readBatch returns the next batch. If an error occurs after some records, it returns those
// records, and the next call returns the error.
func (g *Group) readBatch(recordsMax, bytesMax int) ([]Record, error) {
	var first Record
	if !g.read(&first) {
		return nil, g.takeReadError()
	}
	batch := append(make([]Record, 0, max(min(g.batchCapacity, recordsMax), 1)), first)
	for size := first.sizeBound(); len(batch) < recordsMax && size < bytesMax; {
		last := len(batch)
		batch = slices.Grow(batch, 1)[:last+1]
		if !g.read(&batch[last]) {
			batch = batch[:last]
			break
		}
		size += batch[last].sizeBound()
	}
	g.batchCapacity = len(batch)
	g.endTurn()
	return batch, nil
}

// takeReadError is called when `read` has returned false, and returns the error that stopped it, if
// any. It suspends the failed partition without moving its position, so no record is skipped. The
// member retries the partition later.
func (g *Group) takeReadError() error {
	if len(g.ready) == 0 {
		return nil
	}
	p := g.ready[0]
	err := p.chunks[0].err
	g.dropChunks(p)
	p.isSuspended = true
	if errors.Is(err, errNeedsBroker) {
		g.needsPlainRecords = true
		g.log.logger.Warn("headwater: the broker decodes this member's records from now on, which is slower",
			"group", g.name, "topic", p.topic, "partition", p.index, "cause", err)
		return nil
	}
	if failure, ok := err.(*Error); ok {
		return failure
	}
	message := fmt.Sprintf("cannot decode partition %d of %s at offset %d: %v; Seek skips records", p.index, p.topic, p.position, err)
	return &Error{Code: codes.DataLoss, Reason: "DATA_LOSS", Message: message}
}

// finish marks all delivered records as processed.
func (g *Group) finish() {
	if g.isHalted {
		return
	}
	for _, p := range g.unfinished {
		p.isUnfinished = false
		p.processed = p.position
		if !g.options.DisableAutoCommit {
			g.raiseTarget(p, p.position)
		}
	}
	g.unfinished = g.unfinished[:0]
}

// rewind moves the positions back to the first record that is neither finished nor committed, so
// that the records from there on are delivered again.
func (g *Group) rewind() {
	for _, p := range g.unfinished {
		p.isUnfinished = false
		if resumed := max(p.processed, p.target); resumed < p.position {
			p.reached = max(p.reached, p.position)
			p.position = resumed
			g.refetch(p)
		}
		p.processed = p.position
	}
	g.unfinished = g.unfinished[:0]
}
