package headwater

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

const (
	releaseDelayMax = 24 * time.Hour
	// The broker stores at most this many bytes of the reason for a release or a rejection.
	reasonBytesMax = 256
)

var errHasOutcome = errors.New("headwater: the delivery already has an outcome")

// Delivery is a queue's record that the broker has locked for this worker. It gets one outcome,
// through [Delivery.Accept], [Delivery.Release] or [Delivery.Reject]. These methods return once the
// broker has replicated the outcome, or fail with [ErrLockLost]. If a method's context ends, the
// method returns early, but the outcome is still sent.
type Delivery struct {
	Record
	// DeliveryCount is 1 for the first delivery.
	DeliveryCount int32

	worker  *Worker
	receipt []byte
	ending  sync.Once
	ended   chan struct{}
	outcome *confirmation
	// Ends once the handler has returned and the broker has responded to the outcome. If the lock
	// is lost first, it ends at that time, with the cause ErrLockLost.
	settled context.Context
	settle  context.CancelCauseFunc
	// The time at which the handler started, or nil if it has not started yet.
	startedAt atomic.Pointer[time.Time]
}

// Accept marks the record as done. A handler that returns nil accepts the record too, so call
// Accept only to wait for the broker's confirmation.
func (d *Delivery) Accept(ctx context.Context) error {
	return d.acknowledge(ctx, &v1.Acknowledgement{Outcome: v1.DeliveryOutcome_DELIVERY_OUTCOME_ACCEPT})
}

// Release marks this delivery as failed, as a handler's error does. The record is delivered again
// after the given delay instead of the queue's backoff. If the record has reached the queue's
// delivery limit, it becomes a dead letter with the given reason.
func (d *Delivery) Release(ctx context.Context, reason string, delay time.Duration) error {
	if delay < 0 || delay > releaseDelayMax {
		return fmt.Errorf("headwater: the delay is %v, but must be from 0 to %v", delay, releaseDelayMax)
	}
	return d.acknowledge(ctx, &v1.Acknowledgement{
		Outcome: v1.DeliveryOutcome_DELIVERY_OUTCOME_RELEASE,
		Reason:  reason,
		DelayMs: new(milliseconds(delay)),
	})
}

// Reject makes the record a dead letter, without further deliveries.
func (d *Delivery) Reject(ctx context.Context, reason string) error {
	return d.acknowledge(ctx, &v1.Acknowledgement{Outcome: v1.DeliveryOutcome_DELIVERY_OUTCOME_REJECT, Reason: reason})
}

func (d *Delivery) acknowledge(ctx context.Context, entry *v1.Acknowledgement) error {
	outcome := d.end(entry)
	if outcome.entry != entry {
		return errHasOutcome
	}
	select {
	case <-outcome.done:
		return outcome.err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// end sends `entry` as the delivery's outcome, unless an earlier call has sent an outcome. In both
// cases, it returns the confirmation of the outcome that was sent.
func (d *Delivery) end(entry *v1.Acknowledgement) *confirmation {
	d.ending.Do(func() {
		entry.Receipt = d.receipt
		// A protobuf string must be valid UTF-8, or the whole request fails. The reason may be
		// invalid from the start, or the truncation may split a character.
		entry.Reason = strings.ToValidUTF8(entry.Reason[:min(len(entry.Reason), reasonBytesMax)], "?")
		d.outcome = &confirmation{entry: entry, done: make(chan struct{})}
		close(d.ended)
		d.worker.outcomes.enqueue(d.outcome)
	})
	return d.outcome
}

// awaitUnlock waits until the record is no longer locked: the lock is lost, or the broker has
// responded to the outcome. The handler may still be running then.
func (d *Delivery) awaitUnlock() {
	select {
	case <-d.settled.Done():
	case <-d.ended:
		<-d.outcome.done
	}
}

// renew keeps renewing the lock until the delivery has an outcome, or the lock is lost.
func (d *Delivery) renew(lockDuration time.Duration) (isLost bool) {
	due, expiry := time.After(lockDuration/3), time.After(lockDuration)
	renewal := &confirmation{} // Its nil channel blocks while no renewal is in flight.
	for !isLost {
		select {
		case <-d.ended:
			return false
		case <-expiry:
			isLost = true
		case <-due:
			if startedAt := d.startedAt.Load(); startedAt == nil || time.Since(*startedAt) < d.worker.options.MaxProcessingTime {
				entry := &v1.Acknowledgement{Receipt: d.receipt, Outcome: v1.DeliveryOutcome_DELIVERY_OUTCOME_RENEW}
				renewal = d.worker.renewals.send(entry)
			}
		case <-renewal.done:
			if renewal.err == nil {
				lockDuration, expiry = renewal.lockDuration, time.After(renewal.lockDuration)
			} else if isLost = errors.Is(renewal.err, ErrLockLost); !isLost {
				d.worker.log.warn("headwater: renewing a lock failed", "queue", d.worker.queue, "error", renewal.err)
			}
			renewal, due = &confirmation{}, time.After(lockDuration/3)
		}
	}
	// The broker also refuses a renewal that arrives after the delivery's outcome. So the lock
	// counts as lost only if no outcome has been sent.
	select {
	case <-d.ended:
		return false
	default:
		return true
	}
}
