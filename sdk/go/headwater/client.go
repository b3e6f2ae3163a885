// Package headwater is the Go client for Headwater. It produces records, consumes them with or
// without a group, runs the workers of queues, and manages topics and queues. Calls are retried
// across brokers, and a producer's or consumer's retry neither duplicates nor skips a record.
package headwater

import (
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
)

// Version is the version of this package, which brokers receive with each call.
const Version = "0.2.0"

// Client is a connection to a cluster. It is safe for concurrent use.
type Client struct {
	caller     caller
	namespace  string
	propagator Propagator
	pipelines  pipelineSet
	failures   *clientFailures
	groups     closerSet
	workers    closerSet
}

// NewClient validates the configuration, which may be nil. The first call connects.
func NewClient(config *Config) (*Client, error) {
	resolved, err := resolveConfig(valueOrZero(config))
	if err != nil {
		return nil, err
	}
	pool, err := newPool(resolved)
	if err != nil {
		return nil, err
	}
	return &Client{
		caller:     newCaller(pool, resolved),
		namespace:  resolved.Namespace,
		propagator: resolved.Propagator,
		failures:   &clientFailures{log: failureLog{logger: resolved.Logger}},
	}, nil
}

// Close closes the client's workers, producers, groups and connections, in that order. It returns a
// [FlushError] for the failed records that no flush has reported, and the errors of [Group.Close].
// A program that exits without it loses the records that are still queued.
func (c *Client) Close() error {
	defer c.caller.pool.close()
	workersErr := c.workers.closeAll()
	c.pipelines.closeAll()
	groupsErr := c.groups.closeAll()
	return errors.Join(workersErr, c.failures.close(), groupsErr)
}

func (c *Client) qualify(topic string) string {
	if c.namespace == "" || strings.Contains(topic, "/") {
		return topic
	}
	return c.namespace + "/" + topic
}

// splitGroup returns the namespace and the name of a group or a queue.
func (c *Client) splitGroup(group string) (namespace, name string) {
	if namespace, name, found := strings.Cut(group, "/"); found {
		return namespace, name
	}
	return c.namespace, group
}

type closerSet struct {
	mu   sync.Mutex
	open map[io.Closer]struct{}
}

func (s *closerSet) add(closer io.Closer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open == nil {
		s.open = map[io.Closer]struct{}{}
	}
	s.open[closer] = struct{}{}
}

func (s *closerSet) remove(closer io.Closer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.open, closer)
}

// closeAll works concurrently, so that the timeouts of an unreachable cluster do not add up.
func (s *closerSet) closeAll() error {
	s.mu.Lock()
	closers := slices.Collect(maps.Keys(s.open))
	s.mu.Unlock()

	errs := make([]error, len(closers))
	var closing sync.WaitGroup
	for i, closer := range closers {
		closing.Go(func() { errs[i] = closer.Close() })
	}
	closing.Wait()
	return errors.Join(errs...)
}

func valueOrZero[T any](pointer *T) (value T) {
	if pointer != nil {
		value = *pointer
	}
	return value
}
