package headwater

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc/codes"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

var errUndescribed = errors.New("the login may no longer describe the topic")

// cursorSender is the fallback for a user who may write to a topic but not describe it. Such a user
// cannot learn the topic's partitions. So the records stay in [pipeline.unrouted] and are sent with
// ProduceRecords, where the broker chooses the partitions. One request is in flight at a time, on
// the goroutine of the [sender].
type cursorSender struct {
	sender *sender
	caller caller
	// The cursor from the last response, with which the broker detects a repeated request. Nil
	// before the first request and after a failure.
	cursor   []byte
	bytesMax int
	// The most records in one request. If the broker rejects a request as invalid or too large, the
	// limit drops to half of the request's records. This repeats until the bad record is sent
	// alone.
	recordsMax int
}

// fallBack switches from the stream to a [cursorSender]. No batch may be waiting for a response.
func (s *sender) fallBack() {
	p := s.pipeline
	p.mu.Lock()
	defer p.mu.Unlock()
	s.withdrawBatches(errUndescribed)
	withdrawn := p.unrouted
	p.unrouted = nil
	for _, b := range withdrawn {
		p.reroute(b, p.holdUnrouted)
	}
	p.routableUntil = time.Time{}
	s.view = topicView{}
	s.fallback = &cursorSender{sender: s, caller: s.caller, recordsMax: batchEntriesMax}
	s.fallback.caller.retryTimeout = s.retryTimeout
}

// sendQueued sends the queued records until none is left, or ctx has ended.
func (c *cursorSender) sendQueued(ctx context.Context) {
	p := c.sender.pipeline
	for ctx.Err() == nil {
		p.mu.Lock()
		count := len(p.unrouted)
		p.mu.Unlock()
		if count == 0 {
			return
		}
		if c.cursor == nil {
			c.open(ctx, count)
		} else {
			c.send(ctx, c.take())
		}
	}
}

// open gets a cursor with an empty request. If the request fails, open fails the first `waiting`
// records, which were queued before the request started.
func (c *cursorSender) open(ctx context.Context, waiting int) {
	_, err := c.produce(ctx, nil)
	if err == nil || ctx.Err() != nil {
		return
	}
	p := c.sender.pipeline
	p.mu.Lock()
	defer p.mu.Unlock()
	err = c.sender.unsentError(err)
	for range waiting {
		p.fail(popFront(&p.unrouted), err)
	}
}

func (c *cursorSender) take() (taken []*batch) {
	p := c.sender.pipeline
	p.mu.Lock()
	defer p.mu.Unlock()
	size, entries := batchHeaderBytes, 0
	for len(p.unrouted) > 0 && len(taken) < c.recordsMax {
		for record := range p.unrouted[0].records() {
			size += record.sizeBound()
		}
		entries += p.unrouted[0].entries
		if len(taken) > 0 && (size > c.bytesMax || entries > batchEntriesMax) {
			break
		}
		taken = append(taken, popFront(&p.unrouted))
	}
	return taken
}

func (c *cursorSender) send(ctx context.Context, singles []*batch) {
	var records []*v1.Record
	for _, single := range singles {
		for record := range single.records() {
			records = append(records, record.plain())
		}
	}
	locations, err := c.produce(ctx, records)

	p := c.sender.pipeline
	p.mu.Lock()
	defer p.mu.Unlock()
	rejection, isUnstored := asCleanRejection(err)
	switch {
	case err == nil:
		c.recordsMax = min(2*c.recordsMax, batchEntriesMax)
		for i, single := range singles {
			single.partition = locations[i].Partition
			p.complete(single, locations[i].Offset)
		}
	case isUnstored && rejection.Reason == "TOPIC_REPLACED":
		p.unrouted = slices.Concat(singles, p.unrouted)
	case isUnstored && len(singles) > 1 && (rejection.Code == codes.InvalidArgument || rejection.Reason == "REQUEST_TOO_LARGE"):
		c.recordsMax = len(singles) / 2
		p.unrouted = slices.Concat(singles, p.unrouted)
	default:
		if ctx.Err() != nil {
			err = fmt.Errorf("%w, and FlushTimeout (%v) has passed", ErrClosed, p.flushTimeout)
		}
		for _, single := range singles {
			single.mayBeStored = !isUnstored
			c.sender.fail(single, err)
		}
	}
}

func (c *cursorSender) produce(ctx context.Context, records []*v1.Record) ([]*v1.RecordMetadata, error) {
	p := c.sender.pipeline
	request := &v1.ProduceRecordsRequest{Topic: p.topic, Cursor: c.cursor, Compression: p.compression, RackAware: p.isRackAware, Records: records}
	if p.hasPartition {
		request.Partition = new(p.partition)
	}
	c.cursor = nil
	response, err := v1.NewProducerServiceClient(c.caller).ProduceRecords(ctx, request)
	if err != nil {
		return nil, err
	}
	if len(response.Records) != len(records) || len(response.Cursor) == 0 {
		return nil, &Error{Code: codes.Internal, Message: "the response of ProduceRecords does not match its request"}
	}
	c.cursor = response.Cursor
	c.bytesMax = min(p.batchBytes, int(response.BatchBytesMax))
	if response.NearestAddress != "" {
		c.caller.prefer(response.NearestAddress, producerProbe(p.topic, response.Cursor))
	}
	return response.Records, nil
}

// asCleanRejection returns the [Error] in `err` and true if the failed request has certainly stored
// no record.
func asCleanRejection(err error) (*Error, bool) {
	failure, ok := errors.AsType[*Error](err)
	if !ok || failure.retriable || failure.isRepeat || failure.Code == codes.Internal || isOutcomeUnknown(failure) {
		return nil, false
	}
	_, isPartial := failure.Metadata["stored_partitions"]
	return failure, !isPartial
}
