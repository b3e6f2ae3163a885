package headwater

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

const (
	concurrencyMax = 10_000
	// If a Pull call is cancelled, the broker may have locked records that the worker never
	// receives. So a stopping worker waits for its last Pull call, and each call waits only briefly
	// for records.
	pullWait        = time.Second
	lastPullTimeout = 3 * time.Second
)

// WorkerOptions are the settings of a [Worker].
type WorkerOptions struct {
	// Concurrency limits the number of running handlers, and thus the number of locked records.
	// Default: 1.
	Concurrency int
	// MaxProcessingTime is the time for which a delivery's lock is renewed. Default: 1 h.
	MaxProcessingTime time.Duration
	// OnError is called if a handler fails, or if the broker does not confirm an outcome, for
	// example with [ErrLockLost]. Calls may be concurrent. By default, the errors are logged.
	OnError func(Record, error)
}

// Handler processes one delivery. If it returns nil, the record is accepted. If it returns an error
// or panics, the record is released. Neither applies if the handler has called Accept, Release or
// Reject itself. If the lock is lost, the context ends with the cause [ErrLockLost].
type Handler func(context.Context, *Delivery) error

// Worker runs a handler for a queue's records. It locks only as many records as it has free
// handlers.
type Worker struct {
	client           *Client
	namespace, queue string
	// The client's namespace and a slash. [Record.TopicName] is the topic without this prefix.
	topicPrefix string
	options     WorkerOptions
	log         warningLog
	lifetime    context.Context
	stop        context.CancelFunc
	hasRun      atomic.Bool
	finished    chan struct{} // closed at the end of Run
	// Outcomes and lock renewals use separate requests, so that a renewal never waits behind
	// outcomes.
	outcomes, renewals *acknowledger
}

// Worker returns a worker of a declared queue, whose name may have the form namespace/name. The
// options may be nil.
func (c *Client) Worker(queue string, options *WorkerOptions) *Worker {
	w := &Worker{client: c, options: valueOrZero(options), log: warningLog{logger: c.caller.log.logger}}
	w.namespace, w.queue = c.splitGroup(queue)
	w.options.Concurrency = cmp.Or(w.options.Concurrency, 1)
	w.options.MaxProcessingTime = cmp.Or(w.options.MaxProcessingTime, time.Hour)
	if w.options.OnError == nil {
		w.options.OnError = w.logError
	}
	w.lifetime, w.stop = context.WithCancel(context.Background())
	w.finished = make(chan struct{})
	c.workers.add(w)
	return w
}

// Run handles each delivery on a goroutine of its own. It returns nil once the worker is closed, or
// an error if ctx ends or pulling records fails. Before Run returns, the running handlers finish,
// and all other deliveries return to the queue. The handlers' contexts have the values of ctx, but
// do not end with it.
//
// A worker runs only once.
func (w *Worker) Run(ctx context.Context, handle Handler) error {
	if w.hasRun.Swap(true) {
		return errors.New("headwater: a worker runs only once; create another, or raise its Concurrency")
	}
	defer w.Close()
	defer close(w.finished)
	if err := w.options.validate(); err != nil {
		return err
	}
	defer context.AfterFunc(ctx, w.stop)()

	calls, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	w.outcomes = &acknowledger{lifetime: calls, service: w.client.queues(), namespace: w.namespace, queue: w.queue}
	w.renewals = &acknowledger{lifetime: calls, service: w.client.queues(), namespace: w.namespace, queue: w.queue}
	return cmp.Or(w.dispatch(calls, handle), ctx.Err())
}

// Close stops the worker, and waits for [Worker.Run] to return. Run waits for the handlers, so a
// handler must not call Close. To stop the worker from a handler, cancel the context of Run.
func (w *Worker) Close() error {
	w.stop()
	if w.hasRun.Load() {
		<-w.finished
	}
	w.client.workers.remove(w)
	return nil
}

func (w *Worker) dispatch(ctx context.Context, handle Handler) error {
	pulls, abandon := context.WithCancel(ctx)
	defer abandon()
	defer context.AfterFunc(w.lifetime, func() { time.AfterFunc(lastPullTimeout, abandon) })()
	var processing sync.WaitGroup
	defer processing.Wait()
	// Counts the started jobs that still hold their locks. If a handler hangs, its job stops
	// counting when the lock expires.
	var locked sync.WaitGroup

	if err := w.resolveTopicPrefix(pulls); err != nil && pulls.Err() == nil {
		return err
	}
	held := make(chan struct{}, w.options.Concurrency)
	for w.lifetime.Err() == nil {
		response, err := w.client.queues().Pull(pulls, &v1.PullRequest{
			Namespace:  w.namespace,
			Queue:      w.queue,
			MaxRecords: int32(cap(held) - len(held)),
			MaxWaitMs:  new(milliseconds(pullWait)),
		})
		if err != nil && pulls.Err() == nil {
			return err
		}
		for _, warning := range response.GetWarnings() {
			w.log.warn("headwater: pull returned a warning", "queue", w.queue, "warning", entryError(warning))
		}
		lockDuration := time.Duration(response.GetLockDurationMs()) * time.Millisecond
		var deliveries []*Delivery
		for _, message := range response.GetDeliveries() {
			deliveries = append(deliveries, w.hold(ctx, message, lockDuration))
		}
		for _, delivery := range deliveries {
			// RunAlone means that this record has failed so often that it may crash the process. A
			// crash would count as a failure of every locked job, so wait for the other jobs first.
			if response.RunAlone {
				locked.Wait()
			}
			held <- struct{}{}
			locked.Go(delivery.awaitUnlock)
			processing.Go(func() {
				defer func() { <-held }()
				w.process(handle, delivery)
			})
		}
		if response.GetRunAlone() {
			locked.Wait()
		}
		// Waits until a handler is free.
		held <- struct{}{}
		<-held
	}
	return nil
}

// resolveTopicPrefix sets `topicPrefix`. If neither the client nor the queue's name has a
// namespace, it asks the broker for the name of the default namespace.
func (w *Worker) resolveTopicPrefix(ctx context.Context) error {
	namespace := w.client.namespace
	if namespace == "" && w.namespace == "" {
		queue, err := w.client.GetQueue(ctx, w.queue)
		// Ignore a permanent error here, because the first Pull call will report it.
		if _, isOutage := asRetriable(err); isOutage {
			return err
		}
		namespace = queue.GetNamespace()
	}
	w.topicPrefix = cmp.Or(namespace, "default") + "/"
	return nil
}

// hold creates the Delivery for `message`, and renews its lock in the background until the delivery
// has an outcome.
func (w *Worker) hold(ctx context.Context, message *v1.Delivery, lockDuration time.Duration) *Delivery {
	record := cmp.Or(message.Record, &v1.Record{})
	delivery := &Delivery{
		Record:        decodeRecord(message.Topic, strings.TrimPrefix(message.Topic, w.topicPrefix), record.Partition, record),
		DeliveryCount: message.DeliveryCount,
		worker:        w,
		receipt:       message.Receipt,
		ended:         make(chan struct{}),
	}
	delivery.settled, delivery.settle = context.WithCancelCause(ctx)
	go func() {
		if isLost := delivery.renew(lockDuration); isLost {
			delivery.settle(ErrLockLost)
		}
	}()
	return delivery
}

func (w *Worker) process(handle Handler, delivery *Delivery) {
	var failure error
	entry := &v1.Acknowledgement{Outcome: v1.DeliveryOutcome_DELIVERY_OUTCOME_ACCEPT}
	if w.lifetime.Err() != nil || delivery.settled.Err() != nil {
		entry.Outcome = v1.DeliveryOutcome_DELIVERY_OUTCOME_RETURN
	} else if failure = w.invoke(handle, delivery); failure != nil {
		entry.Outcome, entry.Reason = v1.DeliveryOutcome_DELIVERY_OUTCOME_RELEASE, failure.Error()
	}
	outcome := delivery.end(entry)
	<-outcome.done
	delivery.settle(nil)
	if outcome.err != nil && !errors.Is(failure, outcome.err) {
		failure = errors.Join(failure, outcome.err)
	}
	if failure != nil {
		w.options.OnError(delivery.Record, failure)
	}
}

func (w *Worker) invoke(handle Handler, delivery *Delivery) (err error) {
	delivery.startedAt.Store(new(time.Now()))
	ctx, cancel := context.WithCancel(delivery.settled)
	defer cancel()
	defer func() {
		if value := recover(); value != nil {
			w.log.logger.Error("headwater: a handler panicked", "queue", w.queue, "stack", string(debug.Stack()))
			err = fmt.Errorf("panic: %v", value)
		}
	}()
	return handle(w.client.extractTrace(ctx, delivery.Headers), delivery)
}

func (w *Worker) logError(record Record, err error) {
	w.log.logger.Warn("headwater: a delivery failed",
		"queue", w.queue, "topic", record.Topic, "partition", record.Partition, "offset", record.Offset, "error", err)
}

func (o WorkerOptions) validate() error {
	if o.Concurrency < 1 || o.Concurrency > concurrencyMax {
		return fmt.Errorf("headwater: Concurrency is %d, but must be from 1 to %d", o.Concurrency, concurrencyMax)
	}
	if o.MaxProcessingTime < 0 {
		return fmt.Errorf("headwater: MaxProcessingTime is %v, but must be positive", o.MaxProcessingTime)
	}
	return nil
}
