package headwater

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"path"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/emptypb"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

const (
	firstBroker  = "127.0.0.1:1"
	secondBroker = "127.0.0.1:2"
	downBroker   = "127.0.0.1:3"

	topicBatchBytesMax = 1000
)

// fakeCluster serves all addresses in memory. The test receives each call, and decides its result.
type fakeCluster struct {
	*testing.T
	client  *Client
	calls   chan *fakeCall
	streams chan *fakeStream

	mu     sync.Mutex
	dialed []string
	logged strings.Builder
	// Functions that respond to a method without involving the test. The key is the method's name
	// without its service, such as "GetMetadata".
	automatic map[string]func() any
}

type fakeCall struct {
	method  string
	headers metadata.MD
	body    []byte
	result  chan any // a message or an error
}

// withCluster runs the test on a virtual clock, which advances only while all goroutines wait.
func withCluster(t *testing.T, config Config, test func(*fakeCluster), options ...grpc.ServerOption) {
	clearEnvironment(t)
	synctest.Test(t, func(t *testing.T) {
		f := &fakeCluster{T: t, calls: make(chan *fakeCall), streams: make(chan *fakeStream), automatic: map[string]func() any{}}
		listener := bufconn.Listen(1 << 20)
		server := grpc.NewServer(append(options, grpc.UnknownServiceHandler(f.serve))...)
		go server.Serve(listener)

		if config.Endpoint == "" {
			config.Endpoint = firstBroker + "," + secondBroker
		}
		config.Logger = slog.New(slog.NewTextHandler(f, nil))
		f.client = must(NewClient(&config))
		dial := func(ctx context.Context, address string) (net.Conn, error) {
			f.mu.Lock()
			f.dialed = append(f.dialed, address)
			f.mu.Unlock()
			if address == downBroker {
				return nil, fmt.Errorf("%s is down", address)
			}
			return listener.DialContext(ctx)
		}
		f.client.caller.pool.options = append(f.client.caller.pool.options, grpc.WithContextDialer(dial))
		defer server.Stop()
		defer f.client.caller.pool.close()
		test(f)
	})
}

func (f *fakeCluster) serve(_ any, stream grpc.ServerStream) error {
	method, _ := grpc.MethodFromServerStream(stream)
	if name := path.Base(method); name == "ProduceStream" || name == "Consume" {
		return f.serveStream(stream)
	}
	var request emptypb.Empty
	if err := stream.RecvMsg(&request); err != nil {
		return err
	}
	call := &fakeCall{body: request.ProtoReflect().GetUnknown(), result: make(chan any, 1)}
	call.method = method
	call.headers, _ = metadata.FromIncomingContext(stream.Context())
	calls := f.calls
	f.mu.Lock()
	if result := f.automatic[path.Base(method)]; result != nil {
		call.result <- result()
		calls = nil
	}
	f.mu.Unlock()
	for ; ; calls = nil {
		select {
		case calls <- call:
		case result := <-call.result:
			if err, ok := result.(error); ok {
				return err
			}
			return stream.SendMsg(result)
		case <-stream.Context().Done():
			return stream.Context().Err()
		}
	}
}

// fakeStream is the broker's side of a bidirectional call.
type fakeStream struct {
	grpc.ServerStream
	requests chan []byte
	end      chan error
}

func (f *fakeCluster) serveStream(stream grpc.ServerStream) error {
	fake := &fakeStream{stream, make(chan []byte, 1000), make(chan error, 1)}
	go func() {
		for request := new(emptypb.Empty); stream.RecvMsg(request) == nil; {
			fake.requests <- request.ProtoReflect().GetUnknown()
		}
	}()
	for streams := f.streams; ; streams = nil {
		select {
		case streams <- fake:
		case err := <-fake.end:
			return err
		case <-stream.Context().Done():
			return stream.Context().Err()
		}
	}
}

func within[T any](f *fakeCluster, events <-chan T) T {
	f.Helper()
	select {
	case event := <-events:
		return event
	case <-time.After(time.Hour):
		f.Fatal("received nothing")
		panic("unreachable")
	}
}

func (f *fakeCluster) next(stream *fakeStream, request proto.Message) {
	f.Helper()
	equal(f, proto.Unmarshal(within(f, stream.requests), request), nil)
}

func (f *fakeCluster) automate(method string, result func() any) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.automatic[method] = result
}

// describe makes the fake cluster report a topic named "orders" and one live broker.
func (f *fakeCluster) describe(topicID string, partitions int32) {
	topic := &v1.TopicMetadata{Name: "default/orders", TopicId: topicID, MessageBytesMax: topicBatchBytesMax}
	for partition := range partitions {
		topic.Partitions = append(topic.Partitions, &v1.PartitionMetadata{Partition: partition, Leader: 1})
	}
	response := &v1.GetMetadataResponse{Metadata: &v1.Metadata{Topics: []*v1.TopicMetadata{topic}, Brokers: []*v1.Broker{{BrokerId: 1}}}}
	f.automate("GetMetadata", func() any { return response })
}

func (f *fakeCluster) Write(line []byte) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.logged.Write(line)
}

func (f *fakeCluster) log() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.logged.String()
}

func (f *fakeCluster) addresses() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.dialed)
}

// receive decodes the next call into `request`. The test fails if the call is for another method.
func (f *fakeCluster) receive(request proto.Message) *fakeCall {
	f.Helper()
	method := "/" + strings.TrimSuffix(string(request.ProtoReflect().Descriptor().Name()), "Request")
	select {
	case call := <-f.calls:
		if err := proto.Unmarshal(call.body, request); err != nil || !strings.HasSuffix(call.method, method) {
			f.Fatalf("received %s, expected %s: %v", call.method, method, err)
		}
		return call
	case <-time.After(time.Hour):
		f.Fatalf("received no call of %s", method)
		return nil
	}
}

// respond completes the next call, and returns its request.
func respond[R any, P interface {
	*R
	proto.Message
}](f *fakeCluster, result any) P {
	f.Helper()
	request := P(new(R))
	f.receive(request).result <- result
	return request
}

func (f *fakeCluster) getTopic() <-chan error {
	return start(func() error {
		_, err := f.client.GetTopic(f.Context(), "orders")
		return err
	})
}

func topicResponse(partitions int32) *v1.GetTopicResponse {
	return &v1.GetTopicResponse{Topic: &Topic{Name: "default/orders", TopicId: "id", Partitions: partitions}}
}

func rejection(code codes.Code, reason string) error {
	info := &errdetails.ErrorInfo{Domain: "headwater.dev", Reason: reason, Metadata: map[string]string{"limit": "3"}}
	return must(status.New(code, "rejected").WithDetails(info)).Err()
}

func withRetryInfo(err error, delay time.Duration) error {
	return must(status.Convert(err).WithDetails(&errdetails.RetryInfo{RetryDelay: durationpb.New(delay)})).Err()
}

func start[T any](task func() T) <-chan T {
	result := make(chan T, 1)
	go func() { result <- task() }()
	return result
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func equal[T any](t testing.TB, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %+v, want %+v", got, want)
	}
}

func contains(t testing.TB, got any, part string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(got), part) {
		t.Fatalf("%q lacks %q", fmt.Sprint(got), part)
	}
}
