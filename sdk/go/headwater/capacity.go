package headwater

import "time"

// The partitions of a producer share one queue of QueueBytes. A partition "exceeds its share", and
// takes no more records, while it holds more than this multiple of the queue's free space. So n
// stalled partitions leave about 1 / (4n + 1) of the queue to the healthy partitions.
const partitionShareRatio = 4

// The methods in this file divide a pipeline's queue among its partitions. The caller must hold the
// pipeline's mutex.

func (p *pipeline) charge(b *batch, bytes int) {
	p.memory += bytes
	*b.share += bytes
}

func (p *pipeline) isFull() bool {
	return p.memory >= p.queueBytes
}

// exceedsShare reports whether a partition that holds `memory` bytes has too much of the queue; see
// [partitionShareRatio]. If all records go to one partition, that partition may fill the queue.
func (p *pipeline) exceedsShare(memory int) bool {
	return memory/partitionShareRatio > p.queueBytes-p.memory && !p.hasPartition && len(p.partitions) != 1
}

// hasCapacity reports whether the queue accepts the record now. It ignores the record's size, so
// the last accepted record may exceed a limit. If a record had to fit, a steady flow of small
// records could keep a large record waiting forever.
func (p *pipeline) hasCapacity(record *Record, now time.Time) bool {
	switch {
	case p.isFull():
		return false
	case !p.exceedsShare(p.memory):
		// Even a partition that held all queued records would be within its share. So there is no
		// need to hash the key to find the record's partition.
		return true
	case !p.isRoutable(now):
		// The record has to wait for metadata, so its partition is unknown. Assume the worst case,
		// in which all such records belong to one partition.
		return !p.exceedsShare(p.unroutedMemory)
	default:
		return record.Key == nil || !p.exceedsShare(p.partitions[partitionOf(record.Key, len(p.partitions))].memory)
	}
}

// nextKeylessPartition chooses the partition for records without a key, in round-robin order. It
// skips partitions that exceed their share of the queue. If all exceed it, the emptiest is chosen.
func (p *pipeline) nextKeylessPartition() (chosen *partitionQueue) {
	for range p.keylessChoices {
		p.keylessTurn = (p.keylessTurn + 1) % len(p.keylessChoices)
		queue := p.partitions[p.keylessChoices[p.keylessTurn]]
		if !p.exceedsShare(queue.memory) {
			return queue
		}
		if chosen == nil || queue.memory < chosen.memory {
			chosen = queue
		}
	}
	return chosen
}
