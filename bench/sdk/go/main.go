// Measures the records per second and the CPU time per record of the Go SDK and of franz-go. Both have
// their default settings, and do the same work.
package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log"
	"os"
	"runtime/pprof"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"headwater.dev/sdk/headwater"
)

const (
	keyCount = 1024
	// Each record's value is a slice of a random buffer of this size. franz-go compresses with
	// snappy by default, and random values keep its batches from shrinking.
	randomBytes = 16 << 20
	usage       = "usage: run (headwater|franz-go) (produce|consume) ADDRESS TOPIC COUNT VALUE_BYTES"
)

type workload struct {
	address, topic    string
	count, valueBytes int
	keys              [keyCount][]byte
	random            []byte
}

func (w *workload) key(n int) []byte {
	return w.keys[n%keyCount]
}

func (w *workload) value(n int) []byte {
	return w.random[n*w.valueBytes%randomBytes:][:w.valueBytes]
}

// meter measures time and CPU use. It starts at the first stored or consumed record, so that
// connecting and joining the group are not measured.
type meter struct {
	startedAt  time.Time
	startedCPU time.Duration
	elapsed    time.Duration
	cpu        time.Duration
	count      int
	checksum   byte
}

func (m *meter) start() {
	m.startedAt, m.startedCPU = time.Now(), cpuTime()
}

func (m *meter) stop() {
	m.elapsed, m.cpu = time.Since(m.startedAt), cpuTime()-m.startedCPU
}

// consume reads a record's key and value, and reports whether the workload's last record has
// arrived.
func (m *meter) consume(load *workload, key, value []byte) bool {
	if len(key) == 0 || len(value) != load.valueBytes {
		log.Fatalf("a record has a key of %d bytes and a value of %d", len(key), len(value))
	}
	if m.count == 0 {
		m.start()
	}
	m.checksum ^= key[0] ^ value[0] ^ value[len(value)-1]
	m.count++
	if m.count == load.count {
		m.stop()
	}
	return m.count == load.count
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		log.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

var benchmarks = map[string]func(context.Context, *workload, *meter) error{
	"headwater produce": produceHeadwater,
	"headwater consume": consumeHeadwater,
	"franz-go produce":  produceFranz,
	"franz-go consume":  consumeFranz,
}

func main() {
	if len(os.Args) != 7 {
		log.Fatal(usage)
	}
	benchmark := benchmarks[os.Args[1]+" "+os.Args[2]]
	count, countErr := strconv.Atoi(os.Args[5])
	valueBytes, sizeErr := strconv.Atoi(os.Args[6])
	if benchmark == nil || countErr != nil || sizeErr != nil || count < 2 || valueBytes < 1 {
		log.Fatal(usage)
	}
	load := workload{address: os.Args[3], topic: os.Args[4], count: count, valueBytes: valueBytes}
	load.random = make([]byte, randomBytes+valueBytes)
	rand.Read(load.random)
	for i := range load.keys {
		load.keys[i] = fmt.Appendf(nil, "k%d", i)
	}
	if path := os.Getenv("CPU_PROFILE"); path != "" {
		file, err := os.Create(path)
		if err != nil || pprof.StartCPUProfile(file) != nil {
			log.Fatalf("cannot write the profile %s: %v", path, err)
		}
		defer pprof.StopCPUProfile()
	}
	var measured meter
	if err := benchmark(context.Background(), &load, &measured); err != nil {
		log.Fatal(err)
	}
	timed := float64(count - 1)
	fmt.Printf("%.0f %.3f\n", timed/measured.elapsed.Seconds(), measured.cpu.Seconds()*1e6/timed)
}

func produceHeadwater(ctx context.Context, load *workload, measured *meter) (err error) {
	client, err := headwater.NewClient(&headwater.Config{Endpoint: load.address})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, client.Close()) }()
	producer := client.Producer(load.topic, nil)
	if _, err := producer.Send(ctx, headwater.Record{Key: load.key(0), Value: load.value(0)}).Wait(ctx); err != nil {
		return err
	}
	measured.start()
	defer measured.stop()
	for n := 1; n < load.count; n++ {
		producer.Send(ctx, headwater.Record{Key: load.key(n), Value: load.value(n)})
	}
	// Flush returns an error if any record has failed, so the loop need not check each result.
	return producer.Flush(ctx)
}

func produceFranz(ctx context.Context, load *workload, measured *meter) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(load.address), kgo.DefaultProduceTopic(load.topic))
	if err != nil {
		return err
	}
	defer client.Close()
	if err := client.ProduceSync(ctx, &kgo.Record{Key: load.key(0), Value: load.value(0)}).FirstErr(); err != nil {
		return err
	}
	var failure atomic.Pointer[error]
	check := func(_ *kgo.Record, err error) {
		if err != nil {
			failure.CompareAndSwap(nil, new(err))
		}
	}
	measured.start()
	defer measured.stop()
	for n := 1; n < load.count; n++ {
		client.Produce(ctx, &kgo.Record{Key: load.key(n), Value: load.value(n)}, check)
	}
	if err := client.Flush(ctx); err != nil || failure.Load() == nil {
		return err
	}
	return *failure.Load()
}

// consumeHeadwater commits offsets in the background while it is timed, as consumeFranz does.
func consumeHeadwater(ctx context.Context, load *workload, measured *meter) (err error) {
	client, err := headwater.NewClient(&headwater.Config{Endpoint: load.address})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, client.Close()) }()
	errDone := errors.New("all records are consumed")
	err = client.Group(rand.Text(), []string{load.topic}, nil).Each(ctx, func(record headwater.Record) error {
		if measured.consume(load, record.Key, record.Value) {
			return errDone
		}
		return nil
	})
	if err == errDone {
		return nil
	}
	return err
}

func consumeFranz(ctx context.Context, load *workload, measured *meter) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(load.address), kgo.ConsumerGroup(rand.Text()), kgo.ConsumeTopics(load.topic))
	if err != nil {
		return err
	}
	defer client.Close()
	for {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return err
		}
		for record := range fetches.RecordsAll() {
			if measured.consume(load, record.Key, record.Value) {
				return nil
			}
		}
	}
}
