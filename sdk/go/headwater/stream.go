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

// stream is a bidirectional gRPC call. Background goroutines write and read its messages, so the
// code that uses it never blocks on the network.
type stream[Request, Response any] struct {
	route route
	// The responses. The channel is closed when the call ends, and `err` is valid from then on.
	received chan *Response
	err      error

	cancel  context.CancelFunc
	running sync.WaitGroup
	wake    wakeup
	mu      sync.Mutex
	// The requests that wait to be written. The slice has no limit of its own: the user of the
	// stream obeys the flow-control credit, and closes the stream if the broker stops responding.
	unsent []*Request
}

// openStream starts a call, sends the request `open`, and waits for the first response. It does not
// retry. The stream ends when ctx ends.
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
			// If sending fails, RecvMsg in `run` returns the cause, so the error can be dropped
			// here.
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

// close ends the call and waits for its goroutines. After that, nothing reads the queued requests,
// so the caller may reuse their buffers.
func (s *stream[Request, Response]) close() {
	s.cancel()
	s.running.Wait()
}

// drainingError stands for a broker's notice that it is shutting down.
func drainingError() *Error {
	return &Error{Code: codes.Unavailable, Reason: "DRAINING", Message: "the broker is about to stop", retriable: true}
}
