// The tests of the Go SDK on real brokers. They are a module of their own, so that users of the SDK
// do not depend on franz-go and OpenTelemetry.
package integration

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	v1 "headwater.dev/sdk/gen/headwater/v1"
	"headwater.dev/sdk/headwater"
	"headwater.dev/sdk/headwatertest"
)

// The time limit of one test. It is generous, because the machine may be under load.
const testTimeout = 90 * time.Second

var errStop = errors.New("the test has seen enough")

// site is the fixture of a test: a broker with the topic "orders", and a client.
type site struct {
	*testing.T
	ctx    context.Context
	broker *headwatertest.Broker
	client *headwater.Client

	mu     sync.Mutex
	logged strings.Builder
}

func newSite(t *testing.T, topic headwater.TopicOptions, settings ...string) *site {
	t.Parallel()
	s := startSite(t, settings...)
	must(s.client.CreateTopic(s.ctx, "orders", &topic))
	return s
}

func startSite(t *testing.T, settings ...string) *site {
	s := &site{T: t, broker: headwatertest.Start(t, settings...)}
	ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
	t.Cleanup(func() {
		cancel()
		if t.Failed() {
			t.Log(s.log())
		}
	})
	s.ctx = ctx
	s.client = s.connect(headwater.Config{})
	return s
}

func partitions(count int32) headwater.TopicOptions {
	return headwater.TopicOptions{Partitions: count}
}

func (s *site) connect(config headwater.Config) *headwater.Client {
	if config.Endpoint == "" {
		config.Endpoint = s.broker.Endpoint
	}
	config.Logger = s.logger()
	client := must(headwater.NewClient(&config))
	s.Cleanup(func() { client.Close() })
	return client
}

func (s *site) logger() *slog.Logger {
	return slog.New(slog.NewTextHandler(s, nil))
}

func (s *site) Write(line []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.logged.Write(line)
}

func (s *site) log() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.logged.String()
}

func (s *site) until(event string, hasHappened func() bool) {
	s.Helper()
	for !hasHappened() {
		select {
		case <-time.After(20 * time.Millisecond):
		case <-s.ctx.Done():
			s.Fatalf("timed out before %s", event)
		}
	}
}

func (s *site) untilLogged(part string) {
	s.Helper()
	s.until("the log has "+part, func() bool { return strings.Contains(s.log(), part) })
}

func (s *site) stubs() *grpc.ClientConn {
	conn := must(grpc.NewClient(s.broker.Endpoint, grpc.WithTransportCredentials(insecure.NewCredentials())))
	s.Cleanup(func() { conn.Close() })
	return conn
}

// committed returns the sum of the group's offsets.
func (s *site) committed() (sum int64) {
	response := must(v1.NewGroupServiceClient(s.stubs()).FetchOffsets(s.ctx, &v1.FetchOffsetsRequest{Group: "billing"}))
	for _, offset := range response.Offsets {
		sum += offset.Offset
	}
	return sum
}

func (s *site) administer(arguments ...string) {
	s.Helper()
	command := exec.CommandContext(s.ctx, os.Getenv("HEADWATER_PROGRAM"), append(arguments, "--endpoint", s.broker.Endpoint)...)
	if output, err := command.CombinedOutput(); err != nil {
		s.Fatalf("%v: %v: %s", arguments, err, output)
	}
}

// fill stores `count` numbered records in one partition.
func (s *site) fill(partition int32, count int) {
	s.Helper()
	producer := s.client.Producer("orders", &headwater.ProducerOptions{Partition: &partition})
	for n := range count {
		producer.Send(s.ctx, numbered(n))
	}
	succeeds(s, producer.Close())
}

func (s *site) stored() (records []headwater.Record) {
	s.Helper()
	for record, err := range s.client.Read(s.ctx, "orders", nil) {
		succeeds(s, err)
		records = append(records, record)
	}
	return records
}

func (s *site) group(options *headwater.GroupOptions) *headwater.Group {
	return s.client.Group("billing", []string{"orders"}, options)
}

// take polls until it has at least `count` records.
func (s *site) take(group *headwater.Group, count int) (records []headwater.Record) {
	s.Helper()
	for len(records) < count {
		batch, err := group.Poll(s.ctx, time.Second)
		succeeds(s, err)
		records = append(records, batch...)
	}
	return records
}

// subprocess returns a command that runs one test of this test binary in a new process. That test
// finds the broker's address in HELPER_ENDPOINT.
func (s *site) subprocess(test string) *exec.Cmd {
	command := exec.CommandContext(s.ctx, os.Args[0], "-test.run=^"+test+"$")
	command.Env = append(os.Environ(), "HELPER_ENDPOINT="+s.broker.Endpoint)
	return command
}

func numbered(n int) headwater.Record {
	return headwater.Record{Key: fmt.Appendf(nil, "k%d", n%32), Value: []byte(strconv.Itoa(n))}
}

func numbers(records []headwater.Record) (values []int) {
	for _, record := range records {
		values = append(values, must(strconv.Atoi(string(record.Value))))
	}
	return values
}

func sequence(first, end int) (values []int) {
	for n := first; n < end; n++ {
		values = append(values, n)
	}
	return values
}

// proxy forwards TCP connections to a broker. A test can make it drop the data.
type proxy struct {
	address string

	mu             sync.Mutex
	conns          []net.Conn
	dropsRequests  bool
	dropsResponses bool
}

func (s *site) proxy() *proxy {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	p := &proxy{address: listener.Addr().String()}
	s.Cleanup(func() {
		listener.Close()
		p.reset()
	})
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			broker, err := net.Dial("tcp", s.broker.Endpoint)
			if err != nil {
				client.Close()
				continue
			}
			p.mu.Lock()
			p.conns = append(p.conns, client, broker)
			p.mu.Unlock()
			go p.forward(broker, client, &p.dropsRequests)
			go p.forward(client, broker, &p.dropsResponses)
		}
	}()
	return p
}

func (p *proxy) forward(to, from net.Conn, isDropped *bool) {
	defer to.Close()
	buffer := make([]byte, 32<<10)
	for {
		size, err := from.Read(buffer)
		p.mu.Lock()
		output := io.Writer(to)
		if *isDropped {
			output = io.Discard
		}
		p.mu.Unlock()
		if _, writeErr := output.Write(buffer[:size]); err != nil || writeErr != nil {
			return
		}
	}
}

func (p *proxy) drop(requests, responses bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.dropsRequests, p.dropsResponses = requests, responses
}

// reset ends all connections, and lets new ones work.
func (p *proxy) reset() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, conn := range p.conns {
		conn.Close()
	}
	p.conns, p.dropsRequests, p.dropsResponses = nil, false, false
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

func errorOf[T any](_ T, err error) error {
	return err
}

func succeeds(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func equal[T any](t testing.TB, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %.600s, want %.600s", fmt.Sprintf("%+v", got), fmt.Sprintf("%+v", want))
	}
}

func contains(t testing.TB, got any, part string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(got), part) {
		t.Fatalf("%q lacks %q", fmt.Sprint(got), part)
	}
}
