package headwater

import (
	"cmp"
	"context"
	"slices"
	"sort"
)

// RecordMetadata is the location of a stored record.
type RecordMetadata struct {
	Partition int32
	Offset    int64
}

// Future is the result of [Producer.Send].
type Future struct {
	result *batchResult
	index  int
}

// Done is closed once the record is stored or has failed.
func (f *Future) Done() <-chan struct{} {
	return f.result.done
}

// Wait returns the record's location or its failure. Ending ctx stops the wait, but not the delivery.
func (f *Future) Wait(ctx context.Context) (RecordMetadata, error) {
	// If the result is ready and ctx has ended too, return the result. A single select would choose
	// between them at random.
	select {
	case <-f.result.done:
		return f.result.of(f.index)
	default:
	}
	select {
	case <-f.result.done:
		return f.result.of(f.index)
	case <-ctx.Done():
		return RecordMetadata{}, ctx.Err()
	}
}

// batchResult holds the outcomes of a batch's records, and all their futures point to it. The
// pipeline's mutex guards it until the channel `done` is closed.
type batchResult struct {
	done       chan struct{}
	unresolved int
	// The outcomes of the batch's records. There is a single range, unless the batch was split or
	// its records have moved to other batches.
	ranges []resultRange
	// The records that have moved into this batch from another batch. Their futures still point to
	// the other batch's result, so `resolve` forwards their outcomes there.
	moved []movedRecord
}

// resultRange holds the outcome of consecutive records. It starts at the record with the index
// `first`, and ends where the next range starts.
type resultRange struct {
	first    int
	location RecordMetadata
	err      error
}

type movedRecord struct {
	index int
	// The future that the application holds.
	original Future
}

func newBatchResult() *batchResult {
	return &batchResult{done: make(chan struct{})}
}

func failedFuture(err error) Future {
	result := newBatchResult()
	result.unresolved = 1
	result.resolve(resultRange{err: err}, 1)
	return Future{result: result}
}

func (r *batchResult) resolve(outcome resultRange, count int) {
	r.ranges = append(r.ranges, outcome)
	if r.unresolved -= count; r.unresolved > 0 {
		return
	}
	slices.SortFunc(r.ranges, func(a, b resultRange) int { return cmp.Compare(a.first, b.first) })
	for _, moved := range r.moved {
		location, err := r.of(moved.index)
		moved.original.result.resolve(resultRange{moved.original.index, location, err}, 1)
	}
	r.moved = nil
	close(r.done)
}

func (r *batchResult) of(index int) (RecordMetadata, error) {
	next := sort.Search(len(r.ranges), func(i int) bool { return r.ranges[i].first > index })
	outcome := &r.ranges[next-1]
	if outcome.err != nil {
		return RecordMetadata{}, outcome.err
	}
	return RecordMetadata{outcome.location.Partition, outcome.location.Offset + int64(index-outcome.first)}, nil
}
