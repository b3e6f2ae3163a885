package headwater

import (
	"context"
	"sync"
	"time"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

// The most acknowledgements in one request. Even if each has a reason of the maximum length, the
// request stays near 1 MiB.
const acknowledgementsMax = 1000

// acknowledger sends the acknowledgements of a queue worker, one request at a time.
// Acknowledgements that arrive while a request is in flight go into the next request together.
type acknowledger struct {
	lifetime         context.Context
	service          v1.QueueServiceClient
	namespace, queue string

	mu        sync.Mutex
	pending   []*confirmation
	isSending bool
}

// confirmation holds one acknowledgement and the broker's response to it. The fields `lockDuration`
// and `err` are valid once `done` is closed.
type confirmation struct {
	entry        *v1.Acknowledgement
	done         chan struct{}
	lockDuration time.Duration
	err          error
}

func (a *acknowledger) send(entry *v1.Acknowledgement) *confirmation {
	result := &confirmation{entry: entry, done: make(chan struct{})}
	a.enqueue(result)
	return result
}

func (a *acknowledger) enqueue(result *confirmation) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.pending = append(a.pending, result)
	if !a.isSending {
		a.isSending = true
		go func() {
			for batch := a.nextBatch(); len(batch) > 0; batch = a.nextBatch() {
				a.sendBatch(batch)
			}
		}()
	}
}

func (a *acknowledger) nextBatch() (batch []*confirmation) {
	a.mu.Lock()
	defer a.mu.Unlock()
	count := min(len(a.pending), acknowledgementsMax)
	batch, a.pending, a.isSending = a.pending[:count], a.pending[count:], count > 0
	return batch
}

func (a *acknowledger) sendBatch(batch []*confirmation) {
	request := &v1.AcknowledgeRequest{Namespace: a.namespace, Queue: a.queue}
	for _, result := range batch {
		request.Acknowledgements = append(request.Acknowledgements, result.entry)
	}
	response, err := a.service.Acknowledge(a.lifetime, request)
	failures := map[int]*v1.Error{}
	for _, failure := range response.GetFailures() {
		failures[int(failure.Index)] = failure.Error
	}
	for i, result := range batch {
		result.lockDuration, result.err = time.Duration(response.GetLockDurationMs())*time.Millisecond, err
		if failure := failures[i]; failure != nil {
			result.err = entryError(failure)
		}
		close(result.done)
	}
}
