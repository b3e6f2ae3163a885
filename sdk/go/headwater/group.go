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
	// The broker's range for the timeouts of a member.
	groupTimeoutMin = time.Second
	groupTimeoutMax = 30 * time.Minute
	// A batch should take about this fraction of the processing timeout.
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
	// ProcessingTimeout is the time without progress after which the member gives up its partitions.
	// Progress is the next batch, the next record of Each, or a commit. Default: 1 min.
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
	// Signals the member's goroutine.
	wake   wakeup
	closed chan struct{}

	mu sync.Mutex
	// Signals the application's goroutines.
	changed condition
	membership
	prefetch
	commits

	// The size and the start of the application's current batch, which determine recordsMax.
	batchRecords int
	batchAt      time.Time
	recordsMax   int

	isPolling, isInEach bool
	// A handler, the body of a loop over Batches, or a hook is running.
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

// Each calls handle for every record, and commits those for which it returned nil. It returns nil once
// the member is closed, or else the error of handle, ctx, a hook or the broker. It stops between records.
//
// After an error or a panic, that record is the next one delivered from its partition, unless
// [Group.Commit] skips it.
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

// Batches yields non-empty batches until the member is closed, or ends with an error, such as ctx's.
//
// A batch is committed when the loop continues, whatever became of its records. After a break or
// return, it is delivered again, unless [Group.CommitAndClose] or [Group.Poll] follows.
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

// Poll commits the previous batch, whatever became of its records, and returns the next. That is empty
// if no record arrives within the timeout. Joining and retries can take longer; ctx limits them.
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

// await runs the hooks that are due, until take has records. It also returns once limited has ended,
// if that is not nil and the member is in its group.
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
		// The positions may have passed offsets that hold no records.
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

// wait does not count towards the processing timeout. It returns false if ctx ends first.
func (g *Group) wait(ctx context.Context) bool {
	g.waiters++
	defer func() {
		g.waiters--
		g.progress++
	}()
	return g.changed.wait(ctx, &g.mu)
}

// runUnlocked runs the application's code, which may panic or call other methods.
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
