package headwater

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
)

const (
	backoffMin      = 50 * time.Millisecond
	backoffMax      = time.Second
	warningInterval = 5 * time.Second
)

// caller is the [grpc.ClientConnInterface] of all generated gRPC clients. It adds credentials,
// deadlines and retries to their calls. Copies of a caller share one connection pool.
type caller struct {
	pool           *pool
	credentials    *Credentials
	clientID       string
	rack           string
	requestTimeout time.Duration
	retryTimeout   time.Duration
	log            *warningLog
	// If set, `inspect` examines each successful response. If it returns an error, the attempt
	// counts as failed with that error.
	inspect func(response any) *Error
}

func newCaller(pool *pool, config Config) caller {
	return caller{
		pool:           pool,
		credentials:    config.Credentials,
		clientID:       config.ClientID,
		rack:           config.Rack,
		requestTimeout: config.RequestTimeout,
		retryTimeout:   config.RetryTimeout,
		log:            &warningLog{logger: config.Logger},
	}
}

// once returns a copy of the caller that makes only one attempt per call. Code that has its own
// retry loop uses it.
func (c caller) once() caller {
	c.retryTimeout = 0
	return c
}

// Invoke repeats the identical request until it succeeds, fails for good, or the retry timeout passes.
func (c caller) Invoke(ctx context.Context, method string, request, response any, _ ...grpc.CallOption) error {
	deadline := time.Now().Add(c.retryTimeout)
	wasReceived := false
	var backoff retryBackoff
	for {
		route, err := c.route(ctx)
		if err != nil {
			return err
		}
		var broker peer.Peer
		failure := c.attempt(c.withHeaders(ctx, route.authorization), route.conn, method, request, response, &broker)
		if failure == nil {
			return nil
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		failure.isRepeat = wasReceived
		wasReceived = wasReceived || broker.Addr != nil

		c.prepareRetry(ctx, route, failure)
		delay := backoff.next(failure)
		if !failure.retriable || delay > time.Until(deadline) {
			return failure
		}
		c.log.warn("headwater: retrying", "method", method, "address", route.conn.address(), "error", failure)
		select {
		case <-time.After(delay):
		case <-c.pool.closed:
			return ErrClosed
		case <-ctx.Done():
			return fmt.Errorf("%w; the last attempt failed: %w", ctx.Err(), failure)
		}
	}
}

// NewStream exists only because [grpc.ClientConnInterface] requires it. The SDK opens its streams
// with [openStream].
func (caller) NewStream(context.Context, *grpc.StreamDesc, string, ...grpc.CallOption) (grpc.ClientStream, error) {
	return nil, errors.ErrUnsupported
}

// route is the connection and the authorization header that one attempt uses.
type route struct {
	conn          connection
	authorization string
}

func (c caller) route(ctx context.Context) (route, error) {
	authorization, err := c.authorization(ctx, false)
	if err != nil {
		return route{}, err
	}
	conn, err := c.pool.get()
	return route{conn, authorization}, err
}

// prepareRetry selects the next address after a transient failure. If the broker has rejected the
// credentials, it reads the password or token again, and marks the failure as retriable if that
// secret has changed.
func (c caller) prepareRetry(ctx context.Context, failed route, failure *Error) {
	if failure.retriable {
		c.pool.failOver(failed.conn, failure.Reason == "" || failure.Code == codes.DeadlineExceeded)
	} else if failure.Code == codes.Unauthenticated {
		failure.retriable = c.hasNewCredentials(ctx, failed.authorization)
	}
}

// attempt sends the request once. gRPC fills in `broker` only if the request was sent. After a
// failure, the caller can thus tell whether the attempt may have taken effect.
func (c caller) attempt(ctx context.Context, conn connection, method string, request, response any, broker *peer.Peer) *Error {
	timeout := c.requestTimeout
	if waiting, ok := request.(interface{ GetMaxWaitMs() int32 }); ok {
		timeout += time.Duration(waiting.GetMaxWaitMs()) * time.Millisecond
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if err := conn.Invoke(ctx, method, request, response, grpc.Peer(broker)); err != nil {
		return statusError(err)
	}
	if c.inspect != nil {
		return c.inspect(response)
	}
	return nil
}

// withHeaders sets the gRPC metadata of a call. It drops any outgoing metadata that ctx already
// has, because the application has set that for its own services.
func (c caller) withHeaders(ctx context.Context, authorization string) context.Context {
	headers := metadata.Pairs("headwater-client-id", c.clientID, "headwater-client-version", Version)
	if c.rack != "" {
		headers.Set("headwater-rack", c.rack)
	}
	if authorization != "" {
		headers.Set("authorization", authorization)
	}
	return metadata.NewOutgoingContext(ctx, headers)
}

func (c caller) authorization(ctx context.Context, reread bool) (string, error) {
	if c.credentials == nil {
		return "", nil
	}
	ctx, cancel := context.WithTimeout(ctx, c.requestTimeout)
	defer cancel()
	return c.credentials.header(ctx, reread)
}

func (c caller) hasNewCredentials(ctx context.Context, rejected string) bool {
	current, err := c.authorization(ctx, true)
	return err == nil && current != rejected
}

// retryBackoff produces random retry delays whose range doubles each time, up to `backoffMax`. In
// the zero value, the first delay is at least `backoffMin`.
type retryBackoff struct {
	limit time.Duration
}

// next returns the delay before the next attempt. If the failure carries a retry delay from the
// broker, the result is at least that long.
func (b *retryBackoff) next(failure *Error) time.Duration {
	b.limit = min(2*max(b.limit, backoffMin), backoffMax)
	return max(b.limit/2+rand.N(b.limit/2), failure.retryDelay)
}

// warningLog logs at most one warning per `warningInterval`, and drops the rest.
type warningLog struct {
	logger   *slog.Logger
	mu       sync.Mutex
	loggedAt time.Time
}

func (l *warningLog) warn(message string, attributes ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.loggedAt) >= warningInterval {
		l.loggedAt = time.Now()
		l.logger.Warn(message, attributes...)
	}
}
