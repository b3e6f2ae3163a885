package headwater

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"
)

// clientFailures tracks the failed records that no flush has reported, across all producers, so
// that [Client.Close] can report them. It counts all of them, but keeps only a bounded number of
// samples, because each sample keeps its producer in memory.
type clientFailures struct {
	log failureLog

	mu      sync.Mutex
	count   int
	samples []*failure
	// The error of the latest failure. Close reports it as the cause if unreported failures remain
	// but `samples` is empty.
	lastErr error
}

func (c *clientFailures) add(topic string, failed *failure) {
	c.log.add(topic, failed.count, failed.err)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.count += failed.count
	c.lastErr = failed.err
	if len(c.samples) < failedRecordsMax {
		c.samples = append(c.samples, failed)
	}
}

// remove forgets the failures that a flush of `producer` has reported. `generation` identifies the
// flush (see [origin]), and `count` is the number of failed records.
func (c *clientFailures) remove(producer *Producer, generation uint64, count int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.count = max(c.count-count, 0)
	c.samples = slices.DeleteFunc(c.samples, func(failed *failure) bool {
		return failed.producer == producer && failed.generation <= generation
	})
}

func (c *clientFailures) close() error {
	c.log.write()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.count == 0 {
		return nil
	}
	report := &FlushError{}
	for _, failed := range c.samples {
		report.add(failed)
	}
	if len(c.samples) == 0 {
		report.causes = []error{c.lastErr}
	}
	report.Failed = c.count
	c.count = 0
	c.samples = nil
	return report
}

// failureLog logs failed records. At most once per `warningInterval`, it writes one line for each
// topic and reason, with the number of records that have failed since the previous line.
//
// A timer's goroutine writes the lines. Writing them at once could deadlock: records fail while the
// pipeline's mutex is held, and the application's logger may itself call Send.
type failureLog struct {
	logger *slog.Logger
	// Held while lines are written, so that Client.Close waits for a write that the timer has
	// started.
	writing sync.Mutex

	mu        sync.Mutex
	unwritten map[failureKind]*failureLine
	timer     *time.Timer
	writtenAt time.Time
}

type failureKind struct {
	topic, reason string
	mayBeStored   bool
}

type failureLine struct {
	count int
	first error
}

func (l *failureLog) add(topic string, count int, err error) {
	kind := failureKind{topic, Reason(err), errors.Is(err, ErrMayBeStored)}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.unwritten == nil {
		l.unwritten = map[failureKind]*failureLine{}
		l.timer = time.AfterFunc(time.Until(l.writtenAt.Add(warningInterval)), l.write)
	}
	if l.unwritten[kind] == nil {
		l.unwritten[kind] = &failureLine{first: err}
	}
	l.unwritten[kind].count += count
}

func (l *failureLog) write() {
	l.writing.Lock()
	defer l.writing.Unlock()
	l.mu.Lock()
	lines := l.unwritten
	if lines != nil {
		l.unwritten = nil
		l.writtenAt = time.Now()
		l.timer.Stop()
	}
	l.mu.Unlock()

	for kind, line := range lines {
		remedy := "remove the cause and send the records again; Future.Wait and FlushAndReport tell which they are"
		if kind.mayBeStored {
			remedy = "read the topic before sending the records again, unless duplicates are harmless"
		}
		l.logger.Log(context.Background(), slog.LevelError, "headwater: records failed",
			"topic", kind.topic, "count", line.count, "reason", kind.reason, "error", line.first, "remedy", remedy)
	}
}
