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

	"google.golang.org/protobuf/proto"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

const (
	longPollWait = 5 * time.Second
	// Leaving has a short budget, in which a frozen broker must leave time for another address.
	leaveRequestTimeout = 3 * time.Second
	leaveRetryTimeout   = 10 * time.Second
)

// GroupOptions are the settings of a [Group].
type GroupOptions struct {
	// Start applies to partitions without a committed offset. Default: [Earliest].
	Start Position
	// MaxRecords limits a batch. Default: 500.
	MaxRecords int32
	// MaxBytes limits a batch approximately. Default: 1 MiB.
	MaxBytes int32
	// ProcessingTimeout is the time for one batch, after which the member loses its partitions.
	// Default: 1 min.
	ProcessingTimeout time.Duration
	// Isolation defaults to [ReadCommitted].
	Isolation Isolation
	// MemberID must be unique among the running members. Default: a random id.
	MemberID string
}

// Group is one member of a consumer group. It delivers each record at least once.
//
// Only one goroutine may consume at a time. Any goroutine may close the member, which interrupts a
// waiting poll.
type Group struct {
	client   *Client
	template *v1.PollRequest
	log      warningLog
	lifetime context.Context
	cancel   context.CancelFunc

	// Held during calls, so that leaving follows the poll that it has interrupted.
	mu        sync.Mutex
	processed []byte // the cursor after the last batch that the caller has finished
	received  []byte // the cursor after the last batch that the caller has received
	mustLeave bool
}

// Group returns a new member of the group, which joins with its first poll. The name may have the
// form namespace/name. The options may be nil.
func (c *Client) Group(name string, topics []string, options *GroupOptions) *Group {
	settings := valueOrZero(options)
	template := &v1.PollRequest{
		Start:               settings.Start.encode(),
		MaxRecords:          settings.MaxRecords,
		MaxBytes:            settings.MaxBytes,
		ProcessingTimeoutMs: milliseconds(settings.ProcessingTimeout),
		MemberId:            cmp.Or(settings.MemberID, rand.Text()),
		ClientId:            c.caller.clientID,
		Isolation:           settings.Isolation,
	}
	template.Namespace, template.Group = c.splitGroup(name)
	for _, topic := range topics {
		template.Topics = append(template.Topics, c.qualify(topic))
	}
	g := &Group{client: c, template: template, log: warningLog{logger: c.caller.log.logger}}
	g.lifetime, g.cancel = context.WithCancel(context.Background())
	c.groups.add(g)
	return g
}

// Batches yields non-empty batches until the member is closed, or ends with an error, such as ctx's.
//
// A batch is committed when the loop continues. After a break or return, it is delivered again,
// unless [Group.CommitAndClose] or [Group.Poll] follows.
func (g *Group) Batches(ctx context.Context) iter.Seq2[[]Record, error] {
	return func(yield func([]Record, error) bool) {
		for {
			batch, cursor, err := g.poll(ctx, longPollWait)
			if err != nil {
				if !errors.Is(err, ErrClosed) {
					yield(nil, err)
				}
				return
			}
			g.markReceived(cursor)
			if len(batch) > 0 && !yield(batch, nil) {
				return
			}
			g.markProcessed()
		}
	}
}

// Each calls handle for every record. It returns nil once the member is closed, or else the error
// of handle, ctx or a poll. A batch is committed only if handle succeeded for all of its records.
func (g *Group) Each(ctx context.Context, handle func(Record) error) error {
	for {
		batch, cursor, err := g.poll(ctx, longPollWait)
		if errors.Is(err, ErrClosed) {
			return nil
		} else if err != nil {
			return err
		}
		for _, record := range batch {
			if g.lifetime.Err() != nil {
				return nil
			}
			if err := handle(record); err != nil {
				return err
			}
		}
		g.markReceived(cursor)
		g.markProcessed()
	}
}

// Poll commits the previous batch and returns the next, which is empty if no record arrives within
// the timeout. Retries can take longer than that; ctx limits them.
func (g *Group) Poll(ctx context.Context, timeout time.Duration) ([]Record, error) {
	g.markProcessed()
	for deadline := time.Now().Add(timeout); ; {
		batch, cursor, err := g.poll(ctx, min(max(time.Until(deadline), 0), longPollWait))
		if err != nil {
			return nil, err
		}
		g.markReceived(cursor)
		if len(batch) > 0 {
			return batch, nil
		}
		g.markProcessed()
		if time.Until(deadline) < time.Millisecond {
			return nil, nil
		}
	}
}

// Close leaves the group. A batch that the caller has not finished is delivered again.
func (g *Group) Close() error {
	return g.leave(&g.processed)
}

// CommitAndClose commits the last batch that the caller has received in full, and leaves the group.
func (g *Group) CommitAndClose() error {
	return g.leave(&g.received)
}

func (g *Group) poll(ctx context.Context, wait time.Duration) (batch []Record, cursor []byte, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(g.lifetime, cancel)()
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.lifetime.Err() != nil {
		return nil, nil, ErrClosed
	}
	g.mustLeave = true
	request := proto.CloneOf(g.template)
	request.Cursor, request.MaxWaitMs = g.processed, new(int32(wait.Milliseconds()))
	response, err := v1.NewConsumerServiceClient(g.client.caller).Poll(ctx, request)
	if g.lifetime.Err() != nil {
		return nil, nil, ErrClosed
	} else if err != nil {
		return nil, nil, err
	}
	if len(response.Warnings) > 0 {
		var warnings []error
		for _, warning := range response.Warnings {
			warnings = append(warnings, entryError(warning))
		}
		g.log.warn("headwater: poll returned warnings", "group", request.Group, "warnings", errors.Join(warnings...))
	}
	for _, data := range response.Partitions {
		batch = slices.Grow(batch, len(data.Records))
		for _, record := range data.Records {
			batch = append(batch, decodeRecord(data.Topic, data.Partition, record))
		}
	}
	return batch, response.Cursor, nil
}

func (g *Group) markReceived(cursor []byte) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.received = cursor
}

func (g *Group) markProcessed() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.processed = g.received
}

// leave takes a pointer, because the cursor may only be read under mu.
func (g *Group) leave(cursor *[]byte) error {
	defer g.client.groups.remove(g)
	g.cancel()
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.mustLeave {
		return nil
	}
	g.mustLeave = false
	caller := g.client.caller
	caller.requestTimeout = min(caller.requestTimeout, leaveRequestTimeout)
	caller.retryTimeout = min(caller.retryTimeout, leaveRetryTimeout)
	request := proto.CloneOf(g.template)
	request.Cursor, request.Leave = *cursor, true
	_, err := v1.NewConsumerServiceClient(caller).Poll(context.Background(), request)
	return err
}
