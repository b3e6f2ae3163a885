package headwater

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"
)

// clientFailures holds the failed records of all producers that no flush has reported. It retains a
// bounded number of the producers.
type clientFailures struct {
	log failureLog

	mu      sync.Mutex
	count   int
	samples []*failure
	// Stands in for the samples if flushes have reported all of those.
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

// remove forgets the count records that a flush of this generation has reported.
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

// failureLog writes one line for each topic and reason, at most every warningInterval. Each failed
// record is in the count of one line. A timer writes them, so that the logger may itself produce.
type failureLog struct {
	logger *slog.Logger
	// Held while writing, so that closing the client waits for the timer's lines.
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
