package headwater

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

const (
	failedRecordsMax     = 100
	failedRecordBytesMax = 128
	// A producer keeps at most this many failures, so that a flush can report each to the caller
	// that sent its records. Older failures are merged into [flushState.older].
	failuresMax = 4096
	// Once a producer holds this many failures, each further failure lists only its first record,
	// to bound the memory.
	detailedFailuresMax = 16
	causesInMessageMax  = 3
)

// FlushError reports the records of a flush that are not known to be stored. It wraps their errors,
// and the context's error if records are pending. [Producer.FlushAndReport] returns one.
type FlushError struct {
	// Failed is the number of failed records.
	Failed int
	// Records lists at most 100 of them.
	Records []FailedRecord
	// Pending is the number of records without a result at the deadline. Their delivery continues.
	Pending int

	causes  []error
	timeout error
	// The flush ended because the caller's context ended. `timeout` is then that context's error.
	isInterrupted bool
}

// FailedRecord identifies a record in a [FlushError].
type FailedRecord struct {
	Topic string
	// Partition is -1 if the record failed before it had one.
	Partition int32
	// Key and Value are truncated to 128 bytes.
	Key, Value []byte
	Err        error
}

// Error returns the counts and the first causes.
func (e *FlushError) Error() string {
	var parts []string
	if e.Failed > 0 {
		parts = append(parts, fmt.Sprintf("%s failed", countRecords(e.Failed)))
	}
	for _, cause := range e.causes[:min(len(e.causes), causesInMessageMax)] {
		parts = append(parts, strings.TrimPrefix(cause.Error(), "headwater: "))
	}
	if len(e.causes) > causesInMessageMax {
		parts = append(parts, "FlushError.Records has further causes")
	}
	if e.Pending > 0 {
		parts = append(parts, fmt.Sprintf("the flush ended with %s pending: %v", countRecords(e.Pending), e.timeout))
	}
	return "headwater: " + strings.Join(parts, "; ")
}

// Unwrap returns the causes, for [errors.Is], [errors.As] and [Reason].
func (e *FlushError) Unwrap() []error {
	if e.timeout == nil {
		return e.causes
	}
	return append(slices.Clip(e.causes), e.timeout)
}

// flushResult turns the report of a flush into the error that the application gets.
// `reportsFailures` is false if this error omits the failed records, so that a later flush must
// report them.
type flushResult func(*FlushError) (reportsFailures bool, err error)

func (e *FlushError) whole() (bool, error) {
	return true, e
}

// first is the [flushResult] of Flush and Close. It returns the context's error or the first
// record's error without wrapping it, because programs compare these errors with ==.
func (e *FlushError) first() (bool, error) {
	switch {
	case e.isInterrupted:
		return false, e.timeout
	case e.Pending > 0:
		return true, e
	default:
		return true, e.causes[0]
	}
}

func (e *FlushError) add(failed *failure) {
	e.Failed += failed.count
	if len(e.Records) == failedRecordsMax {
		return
	}
	e.Records = append(e.Records, failed.records[:min(len(failed.records), failedRecordsMax-len(e.Records))]...)
	message := failed.err.Error()
	if !slices.ContainsFunc(e.causes, func(cause error) bool { return cause.Error() == message }) {
		e.causes = append(e.causes, failed.err)
	}
}

func countRecords(count int) string {
	if count == 1 {
		return "1 record"
	}
	return fmt.Sprintf("%d records", count)
}

// failure describes records that have the same [origin] and have failed with the same error.
type failure struct {
	origin
	count   int
	err     error
	records []FailedRecord
	// Some flush has returned this failure. It is still kept until the caller that sent the records
	// has flushed too. That caller is identified by the context that it passed to Send.
	isReported bool
}

// flushState tracks the pending and the failed records of one producer, for its flushes.
type flushState struct {
	generation uint64
	pending    int
	running    []*runningFlush
	failures   []*failure
	// The unreported failures that were evicted from the field `failures`, merged into one.
	older *failure
}

// runningFlush is a flush that waits for the records sent before it started. Those records have an
// [origin] with at most this `generation`.
type runningFlush struct {
	generation uint64
	report     FlushError
	done       chan struct{} // closed once report.Pending is 0
}

// flush waits for the pending records, and reports the failures that no flush has reported yet. It
// also reports the failures of records that were sent with the context `caller`, even if another
// flush has reported them. `caller` may be nil.
func (p *Producer) flush(ctx, caller context.Context, result flushResult) error {
	pipeline, state := p.pipeline, &p.flushes
	pipeline.mu.Lock()
	defer pipeline.mu.Unlock()
	flush := &runningFlush{generation: state.generation, report: FlushError{Pending: state.pending}}
	state.generation++
	if state.older != nil {
		flush.report.add(state.older)
	}
	for _, failed := range state.failures {
		if !failed.isReported || isSameCaller(failed.caller, caller) {
			flush.report.add(failed)
		}
	}
	if state.pending > 0 {
		p.await(ctx, flush)
	}
	if flush.report.Failed == 0 && flush.report.Pending == 0 {
		return nil
	}
	reportsFailures, err := result(&flush.report)
	if reportsFailures && flush.report.Failed > 0 {
		p.markReported(flush.generation, caller)
	}
	return err
}

func (p *Producer) await(ctx context.Context, flush *runningFlush) {
	pipeline, state := p.pipeline, &p.flushes
	limited, cancel := context.WithTimeout(ctx, pipeline.flushTimeout)
	defer cancel()
	flush.done = make(chan struct{})
	state.running = append(state.running, flush)
	pipeline.endLinger()
	awaitUnlocked(limited, &pipeline.mu, flush.done)
	state.running = slices.DeleteFunc(state.running, func(other *runningFlush) bool { return other == flush })
	if flush.report.Pending == 0 {
		return
	}
	flush.report.timeout = ctx.Err()
	flush.report.isInterrupted = flush.report.timeout != nil
	if !flush.report.isInterrupted {
		flush.report.timeout = fmt.Errorf("FlushTimeout is %v: %w", pipeline.flushTimeout, limited.Err())
	}
}

func (p *Producer) markReported(generation uint64, caller context.Context) {
	state, count := &p.flushes, 0
	if state.older != nil && state.older.generation <= generation {
		count += state.older.count
		state.older = nil
	}
	state.failures = slices.DeleteFunc(state.failures, func(failed *failure) bool {
		if failed.generation > generation {
			return false
		}
		if !failed.isReported {
			count += failed.count
			failed.isReported = true
		}
		return isSameCaller(failed.caller, caller)
	})
	p.client.failures.remove(p, generation, count)
}

// settle notes that `count` pending records have a result, and updates the running flushes.
// `failed` is nil if the records are stored.
func (p *Producer) settle(generation uint64, count int, failed *failure) {
	p.flushes.pending -= count
	for _, flush := range p.flushes.running {
		if generation > flush.generation {
			continue
		}
		if failed != nil {
			flush.report.add(failed)
		}
		if flush.report.Pending -= count; flush.report.Pending == 0 {
			close(flush.done)
		}
	}
}

func (p *Producer) fail(failed *failure) {
	state := &p.flushes
	if len(state.failures) == failuresMax {
		state.evictOldest()
	}
	state.failures = append(state.failures, failed)
	p.client.failures.add(p.pipeline.topic, failed)
	p.settle(failed.generation, failed.count, failed)
}

func (s *flushState) evictOldest() {
	oldest := s.failures[0]
	s.failures[0] = nil
	s.failures = s.failures[1:]
	if oldest.isReported {
		return
	}
	if s.older == nil {
		s.older = &failure{err: oldest.err, records: oldest.records}
	}
	s.older.count += oldest.count
	s.older.generation = max(s.older.generation, oldest.generation)
}

// recordsToList returns how many of its records the next failure may keep for [FlushError.Records].
func (s *flushState) recordsToList() int {
	if len(s.failures) >= detailedFailuresMax {
		return 1
	}
	return failedRecordsMax
}
