// Measures the records per second of the Go SDK and of franz-go.
package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log"
	"os"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"headwater.dev/sdk/headwater"
)

const (
	keyCount       = 1024
	pollRecordsMax = 5000
	usage          = "usage: run (headwater|kafka) (produce|consume) ADDRESS TOPIC COUNT VALUE_BYTES"
)

type workload struct {
	address, topic string
	count          int
	keys           [keyCount][]byte
	value          []byte
}

// meter counts records from its first use. A consumer's first batch counts, but takes no time.
type meter struct {
	start, end time.Time
	count      int
}

func (m *meter) add(count int) {
	m.end, m.count = time.Now(), m.count+count
	if m.start.IsZero() {
		m.start = m.end
	}
}

var benchmarks = map[string]func(context.Context, *workload, *meter) error{
	"headwater produce": produceHeadwater,
	"headwater consume": consumeHeadwater,
	"kafka produce":     produceKafka,
	"kafka consume":     consumeKafka,
}

func main() {
	if len(os.Args) != 7 {
		log.Fatal(usage)
	}
	benchmark := benchmarks[os.Args[1]+" "+os.Args[2]]
	count, countErr := strconv.ParseUint(os.Args[5], 10, 31)
	valueBytes, sizeErr := strconv.ParseUint(os.Args[6], 10, 31)
	if benchmark == nil || countErr != nil || sizeErr != nil {
		log.Fatal(usage)
	}
	load := workload{address: os.Args[3], topic: os.Args[4], count: int(count), value: make([]byte, valueBytes)}
	rand.Read(load.value)
	for i := range load.keys {
		load.keys[i] = fmt.Appendf(nil, "k%d", i)
	}
	var measured meter
	if err := benchmark(context.Background(), &load, &measured); err != nil {
		log.Fatal(err)
	}
	fmt.Println(int(float64(measured.count) / measured.end.Sub(measured.start).Seconds()))
}

func produceHeadwater(ctx context.Context, load *workload, measured *meter) error {
	client, err := headwater.NewClient(&headwater.Config{Endpoint: load.address})
	if err != nil {
		return err
	}
	producer := client.Producer(load.topic, nil)
	measured.add(0)
	for n := range load.count {
		producer.Send(ctx, headwater.Record{Key: load.keys[n%keyCount], Value: load.value})
	}
	err = producer.Flush(ctx)
	measured.add(load.count)
	return errors.Join(err, client.Close())
}

func consumeHeadwater(ctx context.Context, load *workload, measured *meter) error {
	client, err := headwater.NewClient(&headwater.Config{Endpoint: load.address})
	if err != nil {
		return err
	}
	group := client.Group(rand.Text(), []string{load.topic}, &headwater.GroupOptions{MaxRecords: pollRecordsMax})
	for batch, err := range group.Batches(ctx) {
		if err != nil {
			return err
		}
		if measured.add(len(batch)); measured.count >= load.count {
			break
		}
	}
	err = group.CommitAndClose()
	measured.add(0)
	return errors.Join(err, client.Close())
}

// produceKafka relies on franz-go's default of idempotent writes. Its buffer is as large as the SDK's.
func produceKafka(ctx context.Context, load *workload, measured *meter) error {
	client, err := kgo.NewClient(
		kgo.SeedBrokers(load.address),
		kgo.DefaultProduceTopic(load.topic),
		kgo.RequiredAcks(kgo.AllISRAcks()),
		kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.ProducerLinger(5*time.Millisecond),
		kgo.MaxBufferedRecords(100_000),
		kgo.MaxBufferedBytes(32<<20),
	)
	if err != nil {
		return err
	}
	defer client.Close()
	var failure error
	var once sync.Once
	keepFailure := func(_ *kgo.Record, err error) {
		if err != nil {
			once.Do(func() { failure = err })
		}
	}
	measured.add(0)
	for n := range load.count {
		client.Produce(ctx, &kgo.Record{Key: load.keys[n%keyCount], Value: load.value}, keepFailure)
	}
	err = client.Flush(ctx)
	measured.add(load.count)
	return errors.Join(err, failure)
}

// consumeKafka commits in the background, as franz-go does by default, and once at the end.
func consumeKafka(ctx context.Context, load *workload, measured *meter) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(load.address), kgo.ConsumerGroup(rand.Text()), kgo.ConsumeTopics(load.topic))
	if err != nil {
		return err
	}
	defer client.Close()
	for measured.count < load.count {
		fetches := client.PollRecords(ctx, pollRecordsMax)
		if err := fetches.Err(); err != nil {
			return err
		}
		if !fetches.Empty() {
			measured.add(fetches.NumRecords())
		}
	}
	err = client.CommitUncommittedOffsets(ctx)
	measured.add(0)
	return err
}
