package headwater

import (
	"context"
	"errors"
	"io"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
)

// stream is a bidirectional call whose owner never blocks on the network.
type stream[Request, Response any] struct {
	route route
	// Closed at the end of the call, after which err is set.
	received chan *Response
	err      error

	cancel  context.CancelFunc
	running sync.WaitGroup
	wake    wakeup
	mu      sync.Mutex
	// The owner bounds this, by its credit and by closing a silent stream.
	unsent []*Request
}

// openStream makes one attempt to exchange the first messages. The stream ends with ctx.
func openStream[Request, Response any](ctx context.Context, c caller, method string, open *Request) (*stream[Request, Response], *Response, error) {
	route, err := c.route(ctx)
	if err != nil {
		return nil, nil, err
	}
	s := &stream[Request, Response]{route: route, received: make(chan *Response), wake: newWakeup()}
	lifetime, cancel := context.WithCancel(c.withHeaders(ctx, route.authorization))
	s.cancel = cancel
	s.send(open)
	s.running.Go(func() {
		defer close(s.received)
		s.err = s.run(lifetime, method)
	})

	var failure *Error
	select {
	case opened, ok := <-s.received:
		if ok {
			return s, opened, nil
		}
		failure = s.failure()
	case <-time.After(c.requestTimeout):
		failure = timeoutError("%s did not open a stream within %v", route.conn.address(), c.requestTimeout)
	}
	s.close()
	if ctx.Err() != nil {
		return nil, nil, ctx.Err()
	}
	c.prepareRetry(ctx, route, failure)
	return nil, nil, failure
}

func (s *stream[Request, Response]) run(ctx context.Context, method string) error {
	description := &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}
	call, err := s.route.conn.NewStream(ctx, description, method, grpc.ForceCodecV2(newStreamCodec()))
	if err != nil {
		return err
	}
	s.running.Go(func() { s.write(ctx, call) })
	for {
		response := new(Response)
		if err := call.RecvMsg(response); err != nil {
			return err
		}
		select {
		case s.received <- response:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (s *stream[Request, Response]) write(ctx context.Context, call grpc.ClientStream) {
	for {
		select {
		case <-s.wake:
		case <-ctx.Done():
			return
		}
		s.mu.Lock()
		requests := s.unsent
		s.unsent = nil
		s.mu.Unlock()
		for _, request := range requests {
			// The receiving side reports the cause.
			if call.SendMsg(request) != nil {
				return
			}
		}
	}
}

func (s *stream[Request, Response]) send(request *Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unsent = append(s.unsent, request)
	s.wake.signal()
}

// hasEndedCleanly reports whether the broker ended the call with the status OK.
func (s *stream[Request, Response]) hasEndedCleanly() bool {
	return errors.Is(s.err, io.EOF)
}

func (s *stream[Request, Response]) failure() *Error {
	if s.hasEndedCleanly() {
		return &Error{Code: codes.Unavailable, Message: "the broker ended the stream", retriable: true}
	}
	return statusError(s.err)
}

// close returns once the stream no longer reads its requests, so that their buffers may change.
func (s *stream[Request, Response]) close() {
	s.cancel()
	s.running.Wait()
}

// drainingError stands for a broker's notice that it is shutting down.
func drainingError() *Error {
	return &Error{Code: codes.Unavailable, Reason: "DRAINING", Message: "the broker is about to stop", retriable: true}
}
