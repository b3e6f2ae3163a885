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
	// A cancelled pull could leave records locked. So a stopping worker waits for its last pull, which
	// must be short.
	pullWait        = time.Second
	lastPullTimeout = 3 * time.Second
)

// WorkerOptions are the settings of a [Worker].
type WorkerOptions struct {
	// Concurrency limits the running handlers, and so the locked records. Default: 1.
	Concurrency int
	// MaxProcessingTime is the time for which a delivery's lock is renewed. Default: 1 h.
	MaxProcessingTime time.Duration
	// OnError receives a handler's error or an outcome's failure, such as [ErrLockLost]. Calls may be
	// concurrent. By default, the errors are logged.
	OnError func(Record, error)
}

// Handler processes one delivery. Unless it has chosen an outcome, nil accepts the record, and an
// error or a panic releases it. If the lock is lost, the context ends with the cause [ErrLockLost].
type Handler func(context.Context, *Delivery) error

// Worker runs a handler for a queue's records, and locks only as many as it can start.
type Worker struct {
	client           *Client
	namespace, queue string
	// The client's own namespace with a slash, which TopicName omits.
	topicPrefix string
	options     WorkerOptions
	log         warningLog
	lifetime    context.Context
	stop        context.CancelFunc
	hasRun      atomic.Bool
	finished    chan struct{} // closed at the end of Run
	// Separate, so that a renewal is not queued behind outcomes.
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
// else the error of ctx or a pull. Before that, the running handlers finish, and all other deliveries
// return to the queue. The handlers' contexts have the values of ctx, but do not end with it.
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

// Close stops the worker, and waits for [Worker.Run]. A handler must end Run's context instead.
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
	// The started jobs that still have their locks. A handler that hangs leaves this when its lock ends.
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
			// This record may crash the process, which would count as a failure of all locked jobs.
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

// resolveTopicPrefix requests the name of the cluster's default namespace, if the client uses that.
func (w *Worker) resolveTopicPrefix(ctx context.Context) error {
	namespace := w.client.namespace
	if namespace == "" && w.namespace == "" {
		queue, err := w.client.GetQueue(ctx, w.queue)
		// The first pull reports a permanent error.
		if _, isOutage := asRetriable(err); isOutage {
			return err
		}
		namespace = queue.GetNamespace()
	}
	w.topicPrefix = cmp.Or(namespace, "default") + "/"
	return nil
}

// hold renews the delivery's lock until it has an outcome.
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
