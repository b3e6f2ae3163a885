package integration

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	v1 "headwater.dev/sdk/gen/headwater/v1"
	"headwater.dev/sdk/headwater"
)

type storedBatch struct {
	codec      headwater.Compression
	producerID uint64
	bytes      int
}

func (s *site) batches(partition int32) (batches []storedBatch) {
	request := &v1.FetchRequest{Encoding: v1.Encoding_ENCODING_BATCHES, AcceptsGaps: true, Partitions: []*v1.FetchPartition{
		{Topic: "orders", Partition: partition, Position: &v1.Position{Position: &v1.Position_Offset{}}},
	}}
	stored := must(v1.NewConsumerServiceClient(s.stubs()).Fetch(s.ctx, request)).Partitions[0].Batches
	for len(stored) > 0 {
		size := 12 + int(binary.BigEndian.Uint32(stored[8:]))
		batches = append(batches, storedBatch{headwater.CompressionNone + headwater.Compression(stored[22]&7), binary.BigEndian.Uint64(stored[43:]), size})
		stored = stored[size:]
	}
	return batches
}

func flushError(t testing.TB, err error) *headwater.FlushError {
	t.Helper()
	failure, ok := errors.AsType[*headwater.FlushError](err)
	if !ok {
		t.Fatalf("%v is no FlushError", err)
	}
	return failure
}

func TestEveryFieldSurvivesEveryCodec(t *testing.T) {
	s := newSite(t, partitions(1))
	codecs := []headwater.Compression{
		headwater.CompressionNone, headwater.CompressionGzip, headwater.CompressionSnappy, headwater.CompressionLZ4, headwater.CompressionZstd,
	}
	var want []headwater.Record
	for _, codec := range codecs {
		producer := s.client.Producer("orders", &headwater.ProducerOptions{Compression: codec, Linger: time.Minute})
		for _, record := range []headwater.Record{
			{Key: []byte("tombstone"), Timestamp: time.UnixMilli(5000)},
			{Key: []byte{}, Value: []byte{}, Timestamp: time.UnixMilli(1)},
			{Value: bytes.Repeat([]byte("tea"), 50_000), Timestamp: time.UnixMilli(1 << 39)},
			{Headers: []headwater.Header{{Name: "größe", Value: []byte("1")}, {Name: "", Value: []byte{}}, {Name: "größe"}}, Timestamp: time.UnixMilli(7)},
		} {
			producer.Send(s.ctx, record)
			record.Topic, record.TopicName, record.Offset = "default/orders", "orders", int64(len(want))
			want = append(want, record)
		}
		succeeds(s, producer.Close())
	}
	equal(s, s.stored(), want)
	equal(s, s.take(s.group(nil), len(want)), want)
	var stored []headwater.Compression
	for _, batch := range s.batches(0) {
		stored = append(stored, batch.codec)
	}
	equal(s, slices.Compact(stored), codecs)
}

func TestKeysGoWhereTheBrokerPutsThem(t *testing.T) {
	s := newSite(t, partitions(7))
	request := &v1.ProduceRecordsRequest{Topic: "orders"}
	var futures []*headwater.Future
	for size := range 200 {
		key := make([]byte, size%13)
		for i := range key {
			key[i] = byte(size*31 + i*101)
		}
		request.Records = append(request.Records, &v1.Record{Key: key})
		futures = append(futures, s.client.Producer("orders", nil).Send(s.ctx, headwater.Record{Key: key}))
	}
	for i, want := range must(v1.NewProducerServiceClient(s.stubs()).ProduceRecords(s.ctx, request)).Records {
		equal(s, must(futures[i].Wait(s.ctx)).Partition, want.Partition)
	}
}

func TestTheTopicsCodecAndLimitApplyAlsoToALoginThatMayOnlyWrite(t *testing.T) {
	config := &headwater.TopicConfig{Compression: new(headwater.CompressionGzip), MessageBytesMax: new(int32(4096))}
	s := newSite(t, headwater.TopicOptions{Partitions: 2, Config: config})
	passwordFile := filepath.Join(t.TempDir(), "password")
	succeeds(s, os.WriteFile(passwordFile, []byte("a long password"), 0o600))
	s.administer("user", "create", "writer", "--action", "write", "--topic", "orders", "--new-password-file", passwordFile)
	writer := s.connect(headwater.Config{Credentials: headwater.PasswordFile("writer", passwordFile)})
	equal(s, must(writer.GetTopic(s.ctx, "orders")).EffectiveConfig, nil)

	for partition, client := range []*headwater.Client{s.client, writer} {
		producer := client.Producer("orders", &headwater.ProducerOptions{Partition: new(int32(partition))})
		for n := range 2000 {
			producer.Send(s.ctx, numbered(n))
		}
		succeeds(s, producer.Flush(s.ctx))
		for _, batch := range s.batches(int32(partition)) {
			equal(s, []any{batch.codec, batch.bytes <= 4096}, []any{headwater.CompressionGzip, true})
		}
	}
	equal(s, len(s.stored()), 4000)
	equal(s, headwater.Reason(errorOf(writer.Producer("other", nil).Send(s.ctx, numbered(0)).Wait(s.ctx))), "DENIED")
}

func TestInvalidOptionsFailWithTheBrokersReason(t *testing.T) {
	s := newSite(t, partitions(2))
	for reason, options := range map[string][]headwater.ProducerOptions{
		"PARTITION_NOT_FOUND": {{Partition: new(int32(2))}},
		"INVALID_FIELD":       {{RackAware: true}, {Compression: 17}},
	} {
		for _, invalid := range options {
			equal(s, headwater.Reason(errorOf(s.client.Producer("orders", &invalid).Send(s.ctx, numbered(0)).Wait(s.ctx))), reason)
		}
	}
	s.client.Producer("orders", nil).Send(s.ctx, headwater.Record{Headers: []headwater.Header{{Name: "\xff"}}})
	s.client.Producer("ordres", nil).Send(s.ctx, numbered(0))
	closed := flushError(s, s.client.Close())
	equal(s, []int{closed.Failed, len(closed.Records)}, []int{5, 5})
	contains(s, closed.Records[3].Err, "must be UTF-8")
	contains(s, closed.Records[4].Err, "no record was sent to ordres: TOPIC_NOT_FOUND")
}

func TestHandlesShareAProducerIDAndCloseSeparately(t *testing.T) {
	s := newSite(t, partitions(1))
	first, second := s.client.Producer("orders", nil), s.client.Producer("orders", &headwater.ProducerOptions{})
	first.Send(s.ctx, numbered(0))
	first.Send(s.ctx, headwater.Record{Key: []byte("large"), Value: make([]byte, 2<<20)})
	second.Send(s.ctx, numbered(1))
	succeeds(s, second.Flush(s.ctx))

	failure := flushError(s, first.FlushAndReport(s.ctx))
	equal(s, []any{failure.Failed, string(failure.Records[0].Key), len(failure.Records[0].Value)}, []any{1, "large", 128})
	succeeds(s, first.Close())
	equal(s, errorOf(first.Send(s.ctx, numbered(9)).Wait(s.ctx)), headwater.ErrClosed)
	must(second.Send(s.ctx, numbered(2)).Wait(s.ctx))
	equal(s, numbers(s.stored()), sequence(0, 3))
	for _, batch := range s.batches(0) {
		equal(s, batch.producerID, s.batches(0)[0].producerID)
	}
}

func TestAProducerFollowsAddedPartitionsAndAReplacedTopic(t *testing.T) {
	s := newSite(t, partitions(1))
	producer := s.client.Producer("orders", nil)
	must(producer.Send(s.ctx, numbered(0)).Wait(s.ctx))
	must(s.client.AddPartitions(s.ctx, "orders", 8))
	s.until("a record goes to a new partition", func() bool {
		return must(producer.Send(s.ctx, headwater.Record{}).Wait(s.ctx)).Partition > 0
	})
	for n := range 64 {
		producer.Send(s.ctx, numbered(n))
	}
	succeeds(s, producer.Flush(s.ctx))

	succeeds(s, s.client.DeleteTopic(s.ctx, "orders"))
	must(s.client.CreateTopic(s.ctx, "orders", &headwater.TopicOptions{Partitions: 2}))
	var futures []*headwater.Future
	for n := range 64 {
		futures = append(futures, producer.Send(s.ctx, numbered(n)))
	}
	succeeds(s, producer.Flush(s.ctx))
	stored := s.stored()
	equal(s, len(stored), 64)
	for i, n := range numbers(stored) {
		equal(s, must(futures[n].Wait(s.ctx)), headwater.RecordMetadata{Partition: stored[i].Partition, Offset: stored[i].Offset})
	}

	succeeds(s, s.client.DeleteTopic(s.ctx, "orders"))
	equal(s, headwater.Reason(errorOf(producer.Send(s.ctx, numbered(0)).Wait(s.ctx))), "TOPIC_NOT_FOUND")
}

func TestAKeyGoesToItsPartitionOfAReplacedTopicAtOnce(t *testing.T) {
	s := newSite(t, partitions(2))
	producer := s.client.Producer("orders", nil)
	must(producer.Send(s.ctx, headwater.Record{Key: []byte("a")}).Wait(s.ctx))
	// This key belongs to partition 1 of 2, to partition 3 of 5, and to partition 7 of 11. So stale
	// metadata would choose partition 1 in the first round, and partition 3 in the second. That
	// covers both a partition that the producer has never written to, and one that it has.
	record := headwater.Record{Key: []byte("d")}
	for _, count := range []int32{5, 11} {
		succeeds(s, s.client.DeleteTopic(s.ctx, "orders"))
		must(s.client.CreateTopic(s.ctx, "orders", &headwater.TopicOptions{Partitions: count}))
		got := must(producer.Send(s.ctx, record).Wait(s.ctx))
		request := &v1.ProduceRecordsRequest{Topic: "orders", Records: []*v1.Record{{Key: record.Key}}}
		equal(s, got.Partition, must(v1.NewProducerServiceClient(s.stubs()).ProduceRecords(s.ctx, request)).Records[0].Partition)
	}
}

func TestOnlyASentRecordMayBeStoredAndItsSequenceIsNotReused(t *testing.T) {
	s := newSite(t, partitions(1))
	link := s.proxy()
	client := s.connect(headwater.Config{Endpoint: link.address, RequestTimeout: 2 * time.Second, RetryTimeout: time.Second})
	producer := client.Producer("orders", nil)
	must(producer.Send(s.ctx, numbered(0)).Wait(s.ctx))
	link.drop(false, true)
	sent := producer.Send(s.ctx, numbered(1))
	s.until("the record is stored", func() bool { return len(s.stored()) == 2 })
	queued := producer.Send(s.ctx, numbered(9))
	equal(s, errors.Is(errorOf(sent.Wait(s.ctx)), headwater.ErrMayBeStored), true)
	contains(s, errorOf(queued.Wait(s.ctx)), "was not stored")
	equal(s, flushError(s, producer.FlushAndReport(s.ctx)).Failed, 2)

	link.reset()
	equal(s, must(producer.Send(s.ctx, numbered(2)).Wait(s.ctx)).Offset, 2)
	equal(s, numbers(s.stored()), sequence(0, 3))
}

func TestAFlushHasADeadlineAndDeliveryContinues(t *testing.T) {
	s := newSite(t, partitions(1))
	s.broker.Stop()
	producer := s.client.Producer("orders", &headwater.ProducerOptions{FlushTimeout: 100 * time.Millisecond})
	producer.Send(s.ctx, numbered(0))
	last := producer.Send(s.ctx, numbered(1))
	err := producer.Flush(s.ctx)
	equal(s, []any{flushError(s, err).Pending, errors.Is(err, context.DeadlineExceeded)}, []any{2, true})
	contains(s, err, "2 records pending")
	s.broker.Restart()
	equal(s, must(last.Wait(s.ctx)).Offset, 1)

	s.broker.Stop()
	abandoned := producer.Send(s.ctx, numbered(2))
	equal(s, flushError(s, s.client.Close()).Failed, 1)
	equal(s, errors.Is(errorOf(abandoned.Wait(s.ctx)), headwater.ErrClosed), true)
}

func TestAProducerStaysWithinASmallCredit(t *testing.T) {
	s := newSite(t, partitions(2), "limits.produce_stream_credit_bytes=16KiB")
	producer := s.client.Producer("orders", nil)
	for n := range 300 {
		// Some records are larger than the stream's whole flow-control credit.
		producer.Send(s.ctx, headwater.Record{Key: numbered(n).Key, Value: make([]byte, 1000+n%50/49*40_000)})
	}
	succeeds(s, producer.Flush(s.ctx))
	equal(s, []any{len(s.stored()), s.log()}, []any{300, ""})
}

func TestConcurrentCallersLoseAndRepeatNothingAcrossBrokenConnectionsAndARestart(t *testing.T) {
	s := newSite(t, partitions(4))
	seed := rand.Uint64()
	t.Log("seed", seed)
	random, link := rand.New(rand.NewPCG(seed, 0)), s.proxy()
	client := s.connect(headwater.Config{Endpoint: link.address})
	const callers = 4

	var consumed sync.Map
	group := client.Group("billing", []string{"orders"}, nil)
	consuming := start(func() error {
		return group.Each(s.ctx, func(record headwater.Record) error {
			consumed.Store(headwater.RecordMetadata{Partition: record.Partition, Offset: record.Offset}, true)
			return nil
		})
	})
	sending, stop := context.WithCancel(s.ctx)
	defer stop()
	var results []<-chan []*headwater.Future
	for caller := range callers {
		results = append(results, start(func() (futures []*headwater.Future) {
			producer := client.Producer("orders", &headwater.ProducerOptions{BatchBytes: 300, QueueBytes: 64 << 10})
			for sending.Err() == nil {
				for range 50 {
					record := headwater.Record{Key: []byte{byte(caller)}, Value: numbered(len(futures)).Value}
					futures = append(futures, producer.Send(s.ctx, record))
				}
				if err := producer.Flush(s.ctx); err != nil {
					t.Error(err)
				}
			}
			return futures
		}))
	}
	probe := client.Producer("orders", &headwater.ProducerOptions{BatchBytes: 300, QueueBytes: 64 << 10})
	for round := range 12 {
		must(probe.Send(s.ctx, headwater.Record{Key: []byte{callers}, Value: numbered(round).Value}).Wait(s.ctx))
		link.drop(false, random.IntN(2) == 0)
		time.Sleep(time.Duration(random.IntN(30)) * time.Millisecond)
		if round == 6 {
			s.broker.Restart()
		}
		link.reset()
	}
	stop()

	var futures [][]*headwater.Future
	for _, result := range results {
		futures = append(futures, <-result)
	}
	stored, byCaller := s.stored(), make([][]headwater.Record, callers+1)
	for _, record := range stored {
		byCaller[record.Key[0]] = append(byCaller[record.Key[0]], record)
	}
	for caller, sent := range futures {
		equal(s, numbers(byCaller[caller]), sequence(0, len(sent)))
		for n, future := range sent {
			equal(s, must(future.Wait(s.ctx)).Offset, byCaller[caller][n].Offset)
		}
	}
	s.until("all records are committed", func() bool { return s.committed() == int64(len(stored)) })
	succeeds(s, errors.Join(group.Close(), <-consuming))
	for _, record := range stored {
		_, isConsumed := consumed.Load(headwater.RecordMetadata{Partition: record.Partition, Offset: record.Offset})
		equal(s, isConsumed, true)
	}
}

func TestJSONValues(t *testing.T) {
	s := newSite(t, partitions(1))
	type order struct{ Item string }
	producer := s.client.Producer("orders", nil)
	producer.SendJSON(s.ctx, headwater.Record{Key: []byte("alice")}, order{"tea"})
	producer.SendJSON(s.ctx, headwater.Record{}, nil)
	producer.Send(s.ctx, headwater.Record{Key: []byte("alice")})
	producer.Send(s.ctx, headwater.Record{Value: []byte("tea")})
	contains(s, errorOf(producer.SendJSON(s.ctx, headwater.Record{}, math.NaN()).Wait(s.ctx)), "unsupported value: NaN")
	contains(s, errorOf(producer.SendJSON(s.ctx, numbered(0), 1).Wait(s.ctx)), "already has a Value")
	equal(s, flushError(s, producer.FlushAndReport(s.ctx)).Failed, 2)

	var decoded order
	stored := s.stored()
	succeeds(s, stored[0].JSON(&decoded))
	equal(s, []any{len(stored), decoded.Item, string(stored[1].Value)}, []any{4, "tea", "null"})
	contains(s, stored[2].JSON(&decoded), "offset 2 in partition 0 of default/orders as JSON: it is a tombstone")
	contains(s, stored[3].JSON(&decoded), "offset 3 in partition 0 of default/orders as JSON: invalid character")
}
