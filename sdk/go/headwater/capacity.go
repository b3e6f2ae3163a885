package headwater

import "time"

// A partition takes no more records while it holds more than this multiple of the queue's free space.
// So n stalled partitions leave about 1 / (4n + 1) of the queue to the others.
const partitionShareRatio = 4

// The methods in this file divide a pipeline's queue among its partitions. They need its mutex.

func (p *pipeline) charge(b *batch, bytes int) {
	p.memory += bytes
	*b.share += bytes
}

func (p *pipeline) isFull() bool {
	return p.memory >= p.queueBytes
}

// exceedsShare is false if all records go to one partition.
func (p *pipeline) exceedsShare(memory int) bool {
	return memory/partitionShareRatio > p.queueBytes-p.memory && !p.hasPartition && len(p.partitions) != 1
}

// hasCapacity lets one record exceed the limits, so that small records cannot starve a large one.
func (p *pipeline) hasCapacity(record *Record, now time.Time) bool {
	switch {
	case p.isFull():
		return false
	case !p.exceedsShare(p.memory):
		// No partition holds more than all do, so the key need not be hashed.
		return true
	case !p.isRoutable(now):
		// The unrouted records may all belong to one partition.
		return !p.exceedsShare(p.unroutedMemory)
	default:
		return record.Key == nil || !p.exceedsShare(p.partitions[partitionOf(record.Key, len(p.partitions))].memory)
	}
}

// nextKeylessPartition skips the partitions that exceed their share. If all do, it takes the emptiest.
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
