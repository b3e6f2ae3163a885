package headwater

import (
	"context"
	"fmt"
	"maps"
	"strconv"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

// seekRequest asks the broker to continue a partition at another position on the Consume stream.
type seekRequest struct {
	partition *assignedPartition
	position  Position
	// If set, the seek also changes the offset of the next record that the application gets. If
	// not, the seek only makes the stream send again from that offset.
	isJump         bool
	isSent, isDone bool
	err            error
}

// Seek makes the delivery from an assigned partition continue at the given position, and waits for
// the broker. Unless DisableAutoCommit is set, that position is also committed. An offset outside
// the log is an error.
func (g *Group) Seek(ctx context.Context, partition TopicPartition, position Position) error {
	limited, cancel := context.WithTimeout(ctx, g.client.caller.retryTimeout)
	defer cancel()
	g.mu.Lock()
	defer g.mu.Unlock()
	p, err := g.find(partition)
	if err != nil {
		return err
	}
	request := g.startSeek(p, position, true)
	for !request.isDone && g.wait(limited) {
	}
	if !request.isDone {
		g.endSeek(p, fmt.Errorf("headwater: the seek in partition %d of %s has no response: %w", p.index, p.topic, limited.Err()))
		g.refetch(p)
	}
	return request.err
}

// Pause stops the delivery from assigned partitions until [Group.Resume]. A partition stays paused
// even if it is revoked and assigned again. Keep consuming meanwhile, or the processing timeout
// ends the membership.
func (g *Group) Pause(partitions ...TopicPartition) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	var found []*assignedPartition
	for _, name := range partitions {
		p, err := g.find(name)
		if err != nil {
			return err
		}
		found = append(found, p)
	}
	for _, p := range found {
		g.paused[p.partitionKey] = p.topicName
		// Prefetched records use up the stream's flow-control credit, which the other partitions
		// need. Drop the records; Resume fetches them again.
		g.dropChunks(p)
	}
	g.hasNewPauses = true
	g.wake.signal()
	return nil
}

// Resume continues after the last delivered record. It ignores partitions that are not paused.
func (g *Group) Resume(partitions ...TopicPartition) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, name := range partitions {
		maps.DeleteFunc(g.paused, func(key partitionKey, topicName string) bool {
			isResumed := key.index == name.Partition && (key.topic == name.Topic || topicName == name.Topic)
			if p := g.partitions[key]; isResumed && p != nil {
				g.refetch(p)
			}
			return isResumed
		})
	}
	g.hasNewPauses = true
	g.wake.signal()
}

// refetch drops the partition's prefetched records, and makes the stream send again from
// `p.position`.
func (g *Group) refetch(p *assignedPartition) {
	isJumping := p.seek != nil && p.seek.isJump
	isUnresolved := p.isSuspended && !p.hasPosition
	if g.partitions[p.partitionKey] == p && !isJumping && !isUnresolved {
		g.startSeek(p, AtOffset(p.position), false)
	}
}

func (g *Group) startSeek(p *assignedPartition, position Position, isJump bool) *seekRequest {
	g.endSeek(p, fmt.Errorf("headwater: a later seek in partition %d of %s has replaced this one", p.index, p.topic))
	g.dropChunks(p)
	p.seek = &seekRequest{partition: p, position: position, isJump: isJump}
	g.hasSeeks = true
	g.expectRecords()
	g.wake.signal()
	return p.seek
}

func (g *Group) endSeek(p *assignedPartition, err error) {
	if p.seek != nil {
		p.seek.isDone, p.seek.err = true, err
		p.seek = nil
		g.changed.broadcast()
	}
}

// resumeStream is called when a stream starts to read the partition at `offset`. It repeats the
// application's pending seek, if any. Otherwise it seeks to `p.position` if `offset` differs.
func (g *Group) resumeStream(p *assignedPartition, offset int64) {
	p.fetched = offset
	g.expectRecords()
	if p.seek != nil && p.seek.isJump {
		p.seek.isSent = false
		g.hasSeeks = true
		return
	}
	g.endSeek(p, nil)
	if offset != p.position {
		g.refetch(p)
	}
}

func (g *Group) onSought(request *seekRequest, sought *v1.ConsumeSought) {
	p := request.partition
	if p.seek != request {
		return
	}
	if sought.Error != nil {
		failure := entryError(sought.Error)
		switch {
		case !request.isJump && g.moveIntoRange(p, failure):
		case !request.isJump || failure.retriable:
			// Suspend the partition. Once it is available again, the member opens a new stream, and
			// repeats the application's pending seek on that stream.
			p.isSuspended = true
			g.warnUnavailable(p, failure)
		default:
			g.endSeek(p, failure)
			g.refetch(p)
		}
		return
	}
	g.endSeek(p, nil)
	p.fetched = sought.NextOffset
	p.isSuspended = false
	if request.isJump {
		g.jump(p, sought.NextOffset)
	}
}

func (g *Group) jump(p *assignedPartition, offset int64) {
	p.reached = max(p.reached, p.position)
	p.position = offset
	p.processed = offset
	p.hasPosition = true
	p.target = noTarget
	if !g.options.DisableAutoCommit {
		g.raiseTarget(p, offset)
	}
}

// moveIntoRange handles OFFSET_OUT_OF_RANGE by seeking to the nearest valid offset. It returns
// false if it has not handled the failure, for example because the failure has another reason.
func (g *Group) moveIntoRange(p *assignedPartition, failure *Error) bool {
	start, startErr := strconv.ParseInt(failure.Metadata["log_start_offset"], 10, 64)
	end, endErr := strconv.ParseInt(failure.Metadata["high_watermark"], 10, 64)
	isUnresolved := !p.hasPosition && p.seek == nil
	if failure.Reason != "OFFSET_OUT_OF_RANGE" || startErr != nil || endErr != nil || isUnresolved {
		return false
	}
	nearest := max(min(p.position, end), start)
	g.warnOutOfRange(p, p.position, nearest)
	// The last argument, `isJump`, makes the seek also set the offset to commit. Pass true only
	// when moving backwards. Moving that offset forwards would commit delivered records that the
	// application has not finished.
	g.startSeek(p, AtOffset(nearest), nearest < p.position)
	return true
}

func (g *Group) warnOutOfRange(p *assignedPartition, from, to int64) {
	g.log.logger.Warn("headwater: OFFSET_OUT_OF_RANGE: the position was outside the log, and moves to the nearest offset",
		"group", g.name, "topic", p.topic, "partition", p.index, "from", from, "to", to)
}

func (g *Group) warnUnavailable(p *assignedPartition, failure *Error) {
	g.log.warn("headwater: a partition is unavailable, and the others continue",
		"group", g.name, "topic", p.topic, "partition", p.index, "error", failure)
}
