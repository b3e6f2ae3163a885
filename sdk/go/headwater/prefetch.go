package headwater

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc/codes"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

// A poll waits this long beyond its timeout for records that are probably on their way. Otherwise a
// loop that ends at the first empty batch would stop before the end of the topic.
const arrivalTime = 500 * time.Millisecond

// prefetch holds the records that the stream has delivered and the application has not.
type prefetch struct {
	// The partitions that have chunks, in the order of their turns.
	ready []*assignedPartition
	// The records that Each has taken from ready[0] in this turn.
	turnRecords int
	// The partitions whose position has moved since the application last finished.
	unfinished []*assignedPartition
	// The charged bytes of used chunks, which the broker gets back as credit.
	credit int64
	// A read has started, or has left records in the log, shortly before this time.
	expectedUntil time.Time
	// The capacity to allocate for a batch, which is the length of the last one.
	batchCapacity int
	codecs        codecs
	// The broker decodes the batches, because the SDK has met one that it cannot.
	needsPlainRecords bool
}

// chunk is one message of a partition, which is decoded as the application reads it.
type chunk struct {
	batches        []byte
	reader         recordReader
	plain          []*v1.Record
	logStartOffset int64
	nextOffset     int64
	chargedBytes   int64
	// The log had further records.
	hasSuccessor bool
	// The application gets this in place of further records.
	err error
}

// read returns false at the end of the chunk, or if it sets err.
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
		// The first batch may start before the position, and may hold deleted records.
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

// read returns false if no partition has a record, or if the next chunk has an error.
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

// readBatch returns the records before an error first, and the error with the next call.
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

// takeReadError follows a read without a record. It suspends the failed partition at its position, so
// that nothing is skipped, and the member tries it again later.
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

// rewind delivers the records again that are neither finished nor committed.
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
