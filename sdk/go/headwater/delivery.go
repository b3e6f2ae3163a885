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
	// The broker keeps no more.
	reasonBytesMax = 256
)

var errHasOutcome = errors.New("headwater: the delivery already has an outcome")

// Delivery is a locked record. It takes one outcome, whose method returns once it is replicated, or
// fails with [ErrLockLost]. Ending the method's context stops the wait, but not the outcome.
type Delivery struct {
	Record
	// DeliveryCount is 1 for the first delivery.
	DeliveryCount int32

	worker  *Worker
	receipt []byte
	ending  sync.Once
	ended   chan struct{}
	outcome *confirmation
	// Ends once the handler has returned and its outcome is confirmed, or with the cause ErrLockLost.
	settled context.Context
	settle  context.CancelCauseFunc
	// Nil while the delivery waits for its turn.
	startedAt atomic.Pointer[time.Time]
}

// Accept marks the record as done. A handler needs this only to wait for the confirmation.
func (d *Delivery) Accept(ctx context.Context) error {
	return d.acknowledge(ctx, &v1.Acknowledgement{Outcome: v1.DeliveryOutcome_DELIVERY_OUTCOME_ACCEPT})
}

// Release fails this delivery like a handler's error, but the delay replaces the queue's backoff. At
// the delivery limit, the record becomes a dead letter with this reason.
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

// end sends the outcome if it is the first, and returns the confirmation of the first.
func (d *Delivery) end(entry *v1.Acknowledgement) *confirmation {
	d.ending.Do(func() {
		entry.Receipt = d.receipt
		// Invalid UTF-8 would fail the whole request.
		entry.Reason = strings.ToValidUTF8(entry.Reason[:min(len(entry.Reason), reasonBytesMax)], "?")
		d.outcome = &confirmation{entry: entry, done: make(chan struct{})}
		close(d.ended)
		d.worker.outcomes.enqueue(d.outcome)
	})
	return d.outcome
}

// awaitUnlock returns once the lock is lost or the outcome has a response, even if the handler continues.
func (d *Delivery) awaitUnlock() {
	select {
	case <-d.settled.Done():
	case <-d.ended:
		<-d.outcome.done
	}
}

// renew returns when the delivery has an outcome, or its lock is lost.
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
	// A renewal also fails if the outcome has overtaken it.
	select {
	case <-d.ended:
		return false
	default:
		return true
	}
}
