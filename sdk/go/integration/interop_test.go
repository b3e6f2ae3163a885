package integration

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

	v1 "headwater.dev/sdk/gen/headwater/v1"
	"headwater.dev/sdk/headwater"
	"headwater.dev/sdk/headwatertest"
)

func (s *site) kafka(options ...kgo.Opt) *kgo.Client {
	client := must(kgo.NewClient(append(options, kgo.SeedBrokers(s.broker.KafkaAddress), kgo.DefaultProduceTopic("orders"))...))
	s.Cleanup(client.Close)
	return client
}

func (s *site) produceKafka(client *kgo.Client, first, end int) {
	s.Helper()
	var records []*kgo.Record
	for n := first; n < end; n++ {
		padding := kgo.RecordHeader{Key: "padding", Value: make([]byte, 500)}
		records = append(records, &kgo.Record{Key: numbered(n).Key, Value: numbered(n).Value, Headers: []kgo.RecordHeader{padding}})
	}
	succeeds(s, client.ProduceSync(s.ctx, records...).FirstErr())
}

func TestAGroupReadsAKafkaProducersCodecsWithAppendTimes(t *testing.T) {
	config := &headwater.TopicConfig{TimestampType: new(v1.TimestampType_TIMESTAMP_TYPE_APPEND_TIME)}
	s := newSite(t, headwater.TopicOptions{Partitions: 1, Config: config})
	codecs := []kgo.CompressionCodec{kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(), kgo.ZstdCompression()}
	for i, codec := range codecs {
		s.produceKafka(s.kafka(kgo.ProducerBatchCompression(codec)), 200*i, 200*i+200)
	}
	must(s.client.Producer("orders", nil).Send(s.ctx, headwater.Record{Timestamp: time.UnixMilli(1)}).Wait(s.ctx))
	// Offset 7 lies inside the first batch, so the SDK must skip that batch's earlier records.
	equal(s, s.take(s.group(&headwater.GroupOptions{Start: headwater.AtOffset(7)}), 794), s.stored()[7:])
	equal(s, s.log(), "")
}

func TestAGroupSkipsAbortedRecordsAndCommitsPastMarkers(t *testing.T) {
	s := newSite(t, partitions(1))
	kafka := s.kafka(kgo.TransactionalID("shop"))
	for i, end := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort, kgo.TryCommit, kgo.TryAbort} {
		succeeds(s, kafka.BeginTransaction())
		s.produceKafka(kafka, 2*i, 2*i+2)
		succeeds(s, kafka.EndTransaction(s.ctx, end))
	}
	group := s.group(nil)
	equal(s, numbers(s.take(group, 4)), []int{0, 1, 4, 5})
	s.until("the last marker is committed", func() bool {
		equal(s, must(group.Poll(s.ctx, 0)), nil)
		return s.committed() == 12
	})
	all := s.client.Group("audit", []string{"orders"}, &headwater.GroupOptions{Isolation: headwater.ReadUncommitted})
	equal(s, numbers(s.take(all, 8)), sequence(0, 8))
}

func TestABatchThatExpandsBeyondTheLimitIsAnErrorUntilASeekSkipsIt(t *testing.T) {
	s := newSite(t, partitions(1))
	s.fill(0, 1)
	kafka := s.kafka(kgo.ProducerBatchCompression(kgo.ZstdCompression()), kgo.ProducerBatchMaxBytes(64<<20), kgo.ManualFlushing())
	value := make([]byte, 1<<20)
	for range 34 {
		kafka.Produce(s.ctx, &kgo.Record{Value: value}, nil)
	}
	succeeds(s, kafka.Flush(s.ctx))
	s.fill(0, 1)
	group := s.group(nil)
	equal(s, len(s.take(group, 1)), 1)
	for range 2 {
		contains(s, errorOf(group.Poll(s.ctx, time.Minute)), "DATA_LOSS: cannot decode partition 0 of default/orders at offset 1")
	}
	succeeds(s, group.Seek(s.ctx, firstPartition, headwater.AtOffset(35)))
	equal(s, s.take(group, 1)[0].Offset, 35)
}

func TestHandlersRunInTheTraceOfTheProducer(t *testing.T) {
	s := newSite(t, partitions(1))
	client := s.connect(headwater.Config{Propagator: headwater.OpenTelemetry(propagation.TraceContext{})})
	span := trace.NewSpanContext(trace.SpanContextConfig{TraceID: trace.TraceID{1}, SpanID: trace.SpanID{2}})
	headers := []headwater.Header{{Name: "traceparent", Value: []byte("of an earlier hop")}}
	must(client.Producer("orders", nil).Send(trace.ContextWithSpanContext(s.ctx, span), headwater.Record{Headers: headers}).Wait(s.ctx))
	equal(s, []any{string(headers[0].Value), len(s.stored()[0].Headers)}, []any{"of an earlier hop", 1})

	spans := make(chan trace.SpanContext, 2)
	equal(s, client.Group("billing", []string{"orders"}, nil).EachContext(s.ctx, func(ctx context.Context, _ headwater.Record) error {
		spans <- trace.SpanContextFromContext(ctx)
		return errStop
	}), errStop)
	must(client.DeclareQueue(s.ctx, "jobs", []string{"orders"}, nil))
	go client.Worker("jobs", nil).Run(s.ctx, func(ctx context.Context, _ *headwater.Delivery) error {
		spans <- trace.SpanContextFromContext(ctx)
		return nil
	})
	for range 2 {
		equal(s, (<-spans).Equal(span.WithRemote(true)), true)
	}
}

func TestTheFixturesBrokerEndsWithAKilledTest(t *testing.T) {
	if os.Getenv("HELPER_ENDPOINT") != "" {
		broker := headwatertest.Start(t)
		must(broker.Client().ListTopics(t.Context()))
		fmt.Println(broker.Endpoint)
		io.Copy(io.Discard, os.Stdin)
		return
	}
	s := newSite(t, partitions(1))
	helper := s.subprocess(t.Name())
	helper.Env = append(helper.Env, "TMPDIR="+t.TempDir())
	defer must(helper.StdinPipe()).Close()
	output := must(helper.StdoutPipe())
	succeeds(s, helper.Start())
	var endpoint string
	must(fmt.Fscanln(output, &endpoint))
	contains(s, errorOf(net.Listen("tcp", endpoint)), "in use")
	succeeds(s, helper.Process.Kill())
	contains(s, helper.Wait(), "killed")
	s.until("the port is free", func() bool {
		listener, err := net.Listen("tcp", endpoint)
		return err == nil && listener.Close() == nil
	})

	missing := s.subprocess(t.Name())
	missing.Env = append(missing.Env, "HEADWATER_PROGRAM=", "PATH=")
	message, err := missing.CombinedOutput()
	equal(s, []bool{err != nil, strings.Contains(string(message), "set HEADWATER_PROGRAM")}, []bool{true, true})
}
