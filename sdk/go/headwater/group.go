package headwater

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"iter"
	"slices"
	"sync"
	"time"
)

const (
	// The broker accepts session timeouts and processing timeouts in this range.
	groupTimeoutMin = time.Second
	groupTimeoutMax = 30 * time.Minute
	// Batches are sized so that the application can handle about this many of them within one
	// processing timeout.
	batchesPerProcessingTimeout = 4
)

var errConcurrentConsumers = errors.New("headwater: only one call may consume from a member at a time; create a member for each goroutine")

// GroupOptions are the settings of a [Group].
type GroupOptions struct {
	// Start applies to partitions without a committed offset. Default: [Earliest].
	Start Position
	// MaxRecords limits a batch. A slow caller gets smaller batches. Default: 500.
	MaxRecords int32
	// MaxBytes limits a batch approximately. Default: 1 MiB.
	MaxBytes int32
	// ProcessingTimeout is the time without progress after which the member gives up its
	// partitions. The application makes progress when it requests the next batch, finishes a record
	// in [Group.Each], or commits. Default: 1 min.
	ProcessingTimeout time.Duration
	// Isolation defaults to [ReadCommitted].
	Isolation Isolation
	// MemberID must be unique among the running members. Default: a random id.
	MemberID string
	// SessionTimeout is the time after which the group replaces a crashed member. Default: 10 s.
	SessionTimeout time.Duration
	// DisableAutoCommit leaves all commits to [Group.Commit], [Group.CommitAll] and [Group.CommitAndClose].
	DisableAutoCommit bool
	// Hooks are notified when partitions move.
	Hooks *GroupHooks
}

// Group is one member of a consumer group. It delivers each record at least once.
//
// Only one goroutine may consume at a time. Any goroutine may call the other methods. Closing
// interrupts a waiting poll.
//
// Keys and values share buffers of about 1 MiB. Clone those that you keep for long.
type Group struct {
	client          *Client
	namespace, name string
	topics          []string // as given
	options         GroupOptions
	hooks           GroupHooks
	log             warningLog
	// Wakes the member's background goroutine when there is something to send.
	wake   wakeup
	closed chan struct{}

	mu sync.Mutex
	// Wakes the application's calls that wait for a change of the fields below.
	changed condition
	membership
	prefetch
	commits

	// The number of records in the last batch, and the time at which the application got it. They
	// give the handling time per record, from which `measurePace` computes `recordsMax`.
	batchRecords int
	batchAt      time.Time
	recordsMax   int

	isPolling, isInEach bool
	// `isHandling` is set while the application's code runs: a handler, the body of a loop over
	// Batches, or a hook. `isInHook` is set only while a hook runs.
	isHandling, isInHook bool
	isClosed             bool
	// The client is closing its producers, so no further record is delivered or counts as finished.
	isHalted bool
}

// Group returns a new member of the group, which joins with its first poll. The name may have the
// form namespace/name. The options may be nil.
func (c *Client) Group(name string, topics []string, options *GroupOptions) *Group {
	g := &Group{
		client:  c,
		topics:  slices.Clone(topics),
		options: valueOrZero(options),
		log:     warningLog{logger: c.caller.log.logger},
		wake:    newWakeup(),
		closed:  make(chan struct{}),
	}
	g.namespace, g.name = c.splitGroup(name)
	g.hooks = valueOrZero(g.options.Hooks)
	g.options.MaxRecords = cmp.Or(g.options.MaxRecords, 500)
	g.options.MaxBytes = cmp.Or(g.options.MaxBytes, 1<<20)
	g.options.ProcessingTimeout = cmp.Or(g.options.ProcessingTimeout, time.Minute)
	g.options.SessionTimeout = cmp.Or(g.options.SessionTimeout, 10*time.Second)
	g.options.MemberID = cmp.Or(g.options.MemberID, rand.Text())
	g.recordsMax = int(g.options.MaxRecords)
	g.partitions = map[partitionKey]*assignedPartition{}
	g.former = map[partitionKey]*assignedPartition{}
	g.paused = map[partitionKey]string{}
	c.groups.add(g)
	return g
}

func (g *Group) validate() error {
	options := g.options
	switch {
	case len(g.topics) == 0:
		return invalidField("a group needs at least one topic")
	case options.MaxRecords < 0 || options.MaxBytes < 0:
		return invalidField("MaxRecords is %d and MaxBytes is %d, but neither may be negative", options.MaxRecords, options.MaxBytes)
	case options.ProcessingTimeout < groupTimeoutMin || options.ProcessingTimeout > groupTimeoutMax:
		return invalidField("ProcessingTimeout is %v, but must be from %v to %v", options.ProcessingTimeout, groupTimeoutMin, groupTimeoutMax)
	case options.SessionTimeout < groupTimeoutMin || options.SessionTimeout > groupTimeoutMax:
		return invalidField("SessionTimeout is %v, but must be from %v to %v", options.SessionTimeout, groupTimeoutMin, groupTimeoutMax)
	}
	return nil
}

// Each calls handle for every record, and commits the records for which handle returned nil. It
// returns nil once the member is closed. It returns an error if handle, a hook or the broker fails,
// or if ctx ends. It never returns while handle is running.
//
// If handle fails or panics, its record is the next one delivered from that partition. To skip the
// record, pass it to [Group.Commit].
func (g *Group) Each(ctx context.Context, handle func(Record) error) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.isPolling || g.isInEach {
		return errConcurrentConsumers
	}
	g.isInEach = true
	g.rewind()
	defer func() {
		g.isInEach = false
		g.rewind()
		g.commitFinished()
	}()

	var record Record
	take := func() (bool, error) { return g.readInTurn(&record) }
	for {
		if err := g.await(ctx, nil, take); err != nil {
			return ignoreClosed(err)
		}
		var err error
		g.runUnlocked(func() { err = handle(record) })
		if err != nil {
			return err
		}
		g.finish()
	}
}

// EachContext is like [Group.Each]. The handler gets ctx, with the record's trace context if
// [Config.Propagator] is set.
func (g *Group) EachContext(ctx context.Context, handle func(context.Context, Record) error) error {
	return g.Each(ctx, func(record Record) error {
		return handle(g.client.extractTrace(ctx, record.Headers), record)
	})
}

// Batches yields non-empty batches until the member is closed. If a call fails or ctx ends, it
// yields the error and stops.
//
// When the loop continues, the previous batch is committed, even if the application failed to
// process some of its records. After a break or a return, the batch is delivered again, unless
// [Group.CommitAndClose] or [Group.Poll] follows.
func (g *Group) Batches(ctx context.Context) iter.Seq2[[]Record, error] {
	return func(yield func([]Record, error) bool) {
		if err := g.batches(ctx, yield); err != nil {
			yield(nil, err)
		}
	}
}

func (g *Group) batches(ctx context.Context, yield func([]Record, error) bool) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.isPolling || g.isInEach {
		return errConcurrentConsumers
	}
	g.rewind()
	for {
		batch, err := g.nextBatch(ctx, nil)
		if err != nil {
			return ignoreClosed(err)
		}
		var continues bool
		g.runUnlocked(func() { continues = yield(batch, nil) })
		if !continues {
			return nil
		}
		g.finish()
	}
}

// Poll commits the previous batch, even if the application failed to process some of its records,
// and returns the next batch. The batch is empty if no record arrives within the timeout. Joining
// the group and retrying can take longer than the timeout; ctx limits them.
func (g *Group) Poll(ctx context.Context, timeout time.Duration) ([]Record, error) {
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.isPolling || g.isInEach {
		return nil, errConcurrentConsumers
	}
	if !g.isClosed {
		g.finish()
	}
	return g.nextBatch(ctx, limited)
}

func (g *Group) nextBatch(ctx, limited context.Context) (batch []Record, err error) {
	g.measurePace()
	g.isPolling = true
	defer func() { g.isPolling = false }()
	err = g.await(ctx, limited, func() (hasRecords bool, err error) {
		batch, err = g.readBatch(g.recordsMax, int(g.options.MaxBytes))
		return len(batch) > 0, err
	})
	g.batchRecords, g.batchAt = len(batch), time.Now()
	return batch, err
}

func (g *Group) measurePace() {
	if g.batchRecords == 0 {
		return
	}
	perRecord := max(time.Since(g.batchAt)/time.Duration(g.batchRecords), 1)
	affordable := g.options.ProcessingTimeout / batchesPerProcessingTimeout / perRecord
	g.recordsMax = int(min(max(int64(affordable), 1), int64(g.options.MaxRecords)))
}

// await runs the hooks that are due and calls `take`, until `take` reports records or an error.
// `limited` is a context with the timeout of Poll, or nil. Once `limited` has ended, await returns
// without records, but only if the member has joined its group.
func (g *Group) await(ctx, limited context.Context, take func() (bool, error)) error {
	for {
		g.progress++
		if g.isClosed || g.isHalted {
			return g.awaitClosed(ctx)
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		if hasRun, err := g.runDueHook(ctx); err != nil {
			return err
		} else if hasRun {
			continue
		}
		if err := g.startMember(); err != nil {
			return err
		}
		if hasRecords, err := take(); hasRecords || err != nil {
			return err
		}
		// `take` found no record, but it may have moved the positions past offsets without records,
		// such as transaction markers. Mark those offsets as processed too.
		g.finish()
		switch {
		case limited == nil || !g.isJoined:
			g.wait(ctx)
		case limited.Err() == nil:
			g.wait(limited)
		case time.Now().Before(g.expectedUntil):
			extended, cancel := context.WithDeadline(ctx, g.expectedUntil)
			g.wait(extended)
			cancel()
		default:
			return nil
		}
	}
}

// wait blocks until the group's state changes, and returns false if ctx ends first. The time that
// it blocks does not count towards the processing timeout.
func (g *Group) wait(ctx context.Context) bool {
	g.waiters++
	defer func() {
		g.waiters--
		g.progress++
	}()
	return g.changed.wait(ctx, &g.mu)
}

// runUnlocked runs the application's code without the mutex, because that code may call methods of
// the Group. It locks the mutex again even if the code panics.
func (g *Group) runUnlocked(run func()) {
	wasHandling := g.isHandling
	g.isHandling = true
	g.mu.Unlock()
	defer func() {
		g.mu.Lock()
		g.isHandling = wasHandling
	}()
	run()
}

func ignoreClosed(err error) error {
	if err == ErrClosed {
		return nil
	}
	return err
}
